import { expect, test } from 'vitest';
import { noteReplacedDisks, withReplacedDisks } from '../../../../src/core/backups/replaced-disks.ts';
import type { ClusterConnection } from '../../../../src/core/cluster/cluster.ts';
import { replaceStep } from '../../../../src/core/operations/guest/restore.ts';
import type { StepState } from '../../../../src/core/plans/request.ts';

const RESTORED_AT = 0x6b000000;
const UPID = 'UPID:ovh1:00000001:00000001:6B000000:vzrestore:103:bascule@pve!operate:';

test.each<[string, StepState, number, number, boolean]>([
  ['from before an overwrite', 'done', 103, RESTORED_AT - 1, true],
  ['from after it', 'done', 103, RESTORED_AT + 1, false],
  ['that was never made', 'done', 103, 0, false],
  ['of another guest', 'done', 104, RESTORED_AT - 1, false],
  ['from before an overwrite that failed', 'failed', 103, RESTORED_AT - 1, false],
])('a copy %s (%s, guest %s, at %s) is of replaced disks: %s', async (_, state, guest, lastSync, expected) => {
  const settings = new Map<string, string>();
  const store = {
    setting: async (name: string) => settings.get(name),
    saveSetting: async (name: string, value: string) => void settings.set(name, value),
  };
  const step = replaceStep({ node: 'ovh1', type: 'lxc', vmid: 103, name: 'wiki' }, 'nas:backup/a', '', {});
  await noteReplacedDisks(store, 'off', step, { name: 'replace', says: '', note: '', sent: 1, state, upid: UPID });
  const connection = { name: 'off', reader: () => ({ replicationState: async () => [{ guest, lastSync }] }) };
  const [job] = await withReplacedDisks(connection as unknown as ClusterConnection, store)
    .reader()
    .replicationState('ovh1');
  expect(job?.hasReplacedDisks === true).toBe(expected);
});
