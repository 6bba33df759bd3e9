import { expect, test } from 'vitest';
import {
  noteReplacedDisks,
  recordReplacedDisks,
  withReplacedDisks,
} from '../../../../src/core/backups/replaced-disks.ts';
import type { ClusterConnection } from '../../../../src/core/cluster/cluster.ts';
import { replaceStep } from '../../../../src/core/operations/guest/restore.ts';
import type { StepState } from '../../../../src/core/plans/request.ts';
import { copiedAt, copiedBeforeRestoreAt } from '../../../support/commands/replication-times.ts';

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
  const connection = {
    name: 'off',
    reader: () => ({ replicationState: async () => [{ guest, ...copiedAt(lastSync) }] }),
  };
  const [job] = await withReplacedDisks(connection as unknown as ClusterConnection, store, async () => [])
    .reader()
    .replicationState('ovh1');
  expect(job).toMatchObject(expected ? copiedBeforeRestoreAt(lastSync) : copiedAt(lastSync));
});

test.each([
  ['has seen no copy since the overwrite', { 103: RESTORED_AT }, ['103-0'], [true, undefined]],
  ['has seen a newer copy', { 103: RESTORED_AT }, [], [undefined, undefined]],
  ['is not asked, since no guest of a job was overwritten', { 200: RESTORED_AT }, ['103-0'], [undefined, undefined]],
])('a job is marked for the failure of its node if monitoring %s', async (_, replaced, seen, expected) => {
  const store = { setting: async () => JSON.stringify(replaced), saveSetting: async () => undefined };
  const given = { replicationJobs: async () => [103, 104].map((guest) => ({ id: `${guest}-0`, guest })) };
  const connection = { name: 'off', reader: () => given } as unknown as ClusterConnection;
  const jobs = await withReplacedDisks(connection, store, async () => seen)
    .reader()
    .replicationJobs();
  expect(jobs.map((job) => job.lastSeenWithReplacedDisks)).toEqual(expected);
  expect(Object.keys(given)).toEqual(['replicationJobs']);
});

test.each([
  ['a later overwrite', { 103: 9 }, { 103: 9, 104: 5 }, 1],
  ['that of another guest', { 105: 1 }, { 103: 5, 104: 5, 105: 1 }, 1],
  ['no earlier one', { 103: 4 }, { 103: 5, 104: 5 }, 0],
  ['none twice', { 103: 5 }, { 103: 5, 104: 5 }, 0],
])('the record takes %s', async (_, seen, expected, writes) => {
  const saved: string[] = [];
  const store = {
    setting: async () => JSON.stringify({ 103: 5, 104: 5 }),
    saveSetting: async (_name: string, value: string) => void saved.push(value),
  };
  expect(await recordReplacedDisks(store, 'off', seen)).toEqual(expected);
  expect(saved).toEqual(Array(writes).fill(JSON.stringify(expected)));
});
