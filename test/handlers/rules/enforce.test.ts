import { expect, test } from 'vitest';
import { goldenPlan, planOf } from '../../support/commands/call-command.ts';
import { expectPlan, typed } from '../../support/commands/command-cases.ts';
import { guest, scenarioWith } from '../../support/commands/scenario.ts';

const given = { vmid: '117', rule: 'swap' };

test('rules enforce removes an exception’s tag and its line of the notes, and keeps the others', async () => {
  const noted = guest(117, { description: 'The wiki.\nexcept-swap: old reason' });
  const { text, file } = goldenPlan('rules enforce', await planOf('rules enforce', given, scenarioWith(noted).world));
  await expect(text).toMatchFileSnapshot(file);
  const sent = expect.arrayContaining([{ tags: 'web' }, { description: 'The wiki.' }]);
  await expectPlan('rules enforce', { sent }, typed(given), noted, guest(117, { tags: ['except-swap', 'web'] }));
});

test('only an exception that exists can be ended', () =>
  expectPlan('rules enforce', { why: 'The guest has no exception from the rule swap' }, typed(given)));
