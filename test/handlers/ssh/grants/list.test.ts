import { expect, test } from 'vitest';
import { type Around, answerOf, commandNamed } from '../../../support/commands/call-command.ts';
import { accessGranted, around } from '../../../support/commands/fake-access.ts';
import { fourNodes } from '../../../support/commands/fake-cluster-reader.ts';

test('ssh list shows the recorded grants of the guests that the asker may see, and counts no others', async () => {
  expect(commandNamed('ssh who').aliases).toContain('ssh list');
  const list = (more: Around) => answerOf('ssh who', {}, fourNodes(), { ...around(accessGranted()), ...more });
  expect((await list({})).table?.rows).toEqual([
    ['CT 103 robotoff', 'Alice as alice-hub', 'until Sun 2026-11-15 19:02 CET'],
  ]);
  const hidden = await list({ sees: (vmid) => vmid !== 103 });
  expect([hidden.title, hidden.table]).toEqual(['0 SSH grants: cluster off', undefined]);
});
