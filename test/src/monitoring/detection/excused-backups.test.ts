import { expect, test } from 'vitest';
import type { GuestBackup } from '../../../../src/core/pve/vzdump-log.ts';
import { withoutExcusedBackups } from '../../../../src/monitoring/detection/excused-backups.ts';

const backup = (vmid: number, error?: string) => ({ vmid, result: error ? 'failed' : 'ok', error }) as GuestBackup;
const MISSING = backup(101, "unable to find VM '101'");
const START = 100;
const HELD = { held: { 101: { node: 'pve2' } } };
const releasedAt = (at: number) => ({ held: { 101: { node: 'pve2', releasedAt: at } } });
const copy = (until?: number) => ({ testCopies: [{ vmid: 101, node: 'pve', from: 50, until }] });

// biome-ignore format: this is a table
test.each<[string, GuestBackup[], object, object, [number[], string] | undefined]>([
  ['has worked if it only missed a guest that waits for its restore', [backup(100), MISSING], HELD, {}, [[100], 'OK']],
  ['also where the restore had locked it', [backup(100), backup(101, 'CT is locked (create)')], HELD, {}, [[100], 'OK']],
  ['also where the restore ended during the job', [backup(100), MISSING], releasedAt(START + 1), {}, [[100], 'OK']],
  ['has worked if only the copy of a test failed', [backup(100), backup(101, 'no space')], copy(), {}, [[100], 'OK']],
  ['has worked if it only missed a guest that has left for another cluster', [backup(100), MISSING], { away: [101] }, {}, [[100], 'OK']],
  ['is no news if it had nothing else', [MISSING], HELD, {}, undefined],
  ['keeps the failure of another guest', [backup(100, 'no space'), MISSING], HELD, {}, [[100], 'job errors']],
  ['keeps another failure of the waiting guest', [backup(101, 'no space')], HELD, {}, [[101], 'job errors']],
  ['keeps its good backup', [backup(101)], HELD, { exit: 'OK' }, [[101], 'OK']],
  ['keeps a guest that is missing after its restore', [MISSING], releasedAt(START - 1), {}, [[101], 'job errors']],
  ['keeps a missing guest that nobody restores', [MISSING], {}, {}, [[101], 'job errors']],
  ['keeps a guest that has the number of an earlier copy', [MISSING], copy(START), {}, [[101], 'job errors']],
  ['has failed if a part of its log is unread', [backup(100), MISSING], HELD, { isLogWhole: false }, [[100], 'job errors']],
  ['has failed for another cause than the copy', [backup(100), backup(101)], copy(), {}, [[100], 'job errors']],
  ['has failed if it was stopped', [backup(100), MISSING], copy(), { exit: 'interrupted by signal' }, [[100], 'interrupted by signal']],
  ['has failed with an error of its own', [], HELD, { log: { guests: [backup(100), MISSING], errors: ['hook failed'] } }, [[100], 'job errors']],
  ['has failed after a good backup', [{ ...backup(100), after: 'prune failed' } as never, MISSING], HELD, {}, [[100], 'job errors']],
])('a backup job %s', (_, guests, world, change, expected) => {
  const run = { log: { guests, errors: [] }, exit: 'job errors', start: START, end: 200, isLogWhole: true, ...change };
  const left = withoutExcusedBackups(run, world);
  expect(left && [left.log.guests.map(({ vmid }) => vmid), left.exit]).toEqual(expected);
});
