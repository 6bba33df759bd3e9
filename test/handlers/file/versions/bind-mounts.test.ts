import { expect, test } from 'vitest';
import { fileInBindMountLines, mayHoldSecrets } from '../../../../handlers/file/versions/bind-mounts.ts';
import { has } from '../../../support/commands/outcomes.ts';
import { FILE } from '../scenario.ts';

test('data is secret if any of its other paths is', () => {
  const bound = (path: string) => ({ bind: { key: 'mp0', dataset: 'tank', path } });
  const sharings = [
    bound('/tank/guest/etc/shadow'),
    bound('/etc/shadow'),
    { sharers: [{ path: '/etc/shadow' }] },
    bound('/tank/shadow'),
  ];
  expect(sharings.map((sharing) => mayHoldSecrets(FILE, sharing))).toEqual([true, true, true, false]);
  expect([{}, bound('/a')].map(fileInBindMountLines)).toEqual([[], [has('snapshots of tank')]]);
});
