import { expect, test } from 'vitest';
import {
  guestJobsAfterEdit,
  jobsAfterMove,
  leavesOnlyDamaged,
  predictLostBackups,
} from '../../../../handlers/backup/losses/lost-backups.ts';
import type { Backup, BackupJob } from '../../../../src/core/cluster/cluster.ts';
import { planContext } from '../../../support/commands/call-command.ts';
import { backup, backupJob, fourNodes, prunable } from '../../../support/commands/fake-cluster-reader.ts';

const SOUND = {};
const FAILED = { verified: 'failed' } as const;
const FOREIGN = { owner: 'another-cluster' } as const;

test.each<[string, boolean, Partial<Backup>[], Partial<Backup>[]]>([
  ['deletes the only sound one', true, [FAILED, { isUnproven: true }], [SOUND]],
  ['deletes it together with a damaged one', true, [FAILED], [FAILED, SOUND]],
  ['keeps a damaged one, and a sound one of another cluster', true, [FAILED, FOREIGN], [SOUND]],
  ['keeps a damaged one, and a sound one of unknown owner', true, [FAILED, { owner: 'unknown' }], [SOUND]],
  ['keeps a sound one beside a damaged one', false, [FAILED, SOUND], [SOUND]],
  ['deletes only damaged ones', false, [FAILED], [FAILED, FAILED]],
  ['deletes only another cluster’s', false, [FAILED], [FOREIGN]],
  ['keeps nothing but the new backup', false, [], [SOUND, SOUND]],
])('pruning that %s leaves only damaged backups: %s', (_, isSo, kept, deleted) => {
  const all = [...kept, ...deleted].map((marks, index) => backup(103, 24 * index, marks));
  const lost = all.slice(kept.length);
  expect(leavesOnlyDamaged(all, lost, new Set(lost))).toBe(isSo);
});

const nightly = backupJob('nightly', [103], { keep: { last: 30 } });
const strict = { keep: { last: 1 } };

/** The ages in days of the backups of CT 103 that the next run deletes, once the job nightly keeps only three. */
async function lostToShorterRule(marks: Partial<Backup>[], ...otherJobs: BackupJob[]): Promise<number[]> {
  const backups = marks.map((one, index) => prunable(103, 24 * (index + 1), 'lxc', one));
  const context = planContext({ ...fourNodes(), backups, backupJobs: [nightly, ...otherJobs] });
  const { known } = await predictLostBackups(
    await guestJobsAfterEdit(nightly, { keep: { last: 3 } }, context),
    context,
  );
  return known.flatMap(({ first }) => first.map(({ volid }) => backups.findIndex((one) => one.volid === volid) + 1));
}

const FOUR = [SOUND, SOUND, SOUND, SOUND];

// biome-ignore format: this is a table
test.each<[string, number[], Partial<Backup>[], ...BackupJob[]]>([
  ['all but the two newest', [4, 3], FOUR],
  ['no protected one, which takes no place either', [5], [{ protected: true }, SOUND, SOUND, { protected: true }, SOUND]],
  ['the same beside a stricter job that is disabled', [4, 3], FOUR, backupJob('off', [103], { ...strict, enabled: false })],
  ['the same beside a stricter job of another guest', [4, 3], FOUR, backupJob('other', [110], strict)],
  ['the same beside a stricter job on another storage', [4, 3], FOUR, backupJob('near', [103], { ...strict, storage: 'local' })],
  ['the same beside a job that keeps all', [4, 3], FOUR, backupJob('archive', [103], { keep: 'all', schedule: 'sun 05:00' })],
])('a shorter rule deletes %s', async (_, days, marks, ...otherJobs) => {
  expect(await lostToShorterRule(marks, ...otherJobs)).toEqual(days);
});

test('after a move, a guest is in the enabled jobs of its new node', async () => {
  const guest = await planContext(fourNodes()).reader.findGuest('103');
  const bound = (node: string, enabled = true) => backupJob(`${node}-${enabled}`, [103], { node, enabled });
  const [here, there] = [bound('ovh1'), bound('ovh2')];
  const { before, after } = jobsAfterMove('ovh2', guest, [here, there, bound('ovh2', false)]);
  expect([before, after]).toEqual([[here], [there]]);
});
