import { expect, test } from 'vitest';
import { refusalOf } from '../../support/commands/call-command.ts';
import { fourNodes } from '../../support/commands/fake-cluster-reader.ts';

test('alert silence needs a subject that exists, and an end or a reason', async () => {
  const refused = async (options: Record<string, string>) =>
    (await refusalOf('alert silence', options, fourNodes())).why;
  expect(await refused({})).toBe('You did not say what to silence');
  expect(await refused({ kind: 'backup-failed' })).toBe('Without an end, a reason is needed');
  expect(await refused({ node: 'ovh9', for: '1h' })).toBe('There is no node ovh9');
  expect((await refusalOf('alert unsilence', { id: 's234567' }, fourNodes())).why).toContain(
    'There is no silence s234567',
  );
});
