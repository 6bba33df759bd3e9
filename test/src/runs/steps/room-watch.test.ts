import { expect, test } from 'vitest';
import { BACKUP_TEST } from '../../../../src/core/backups/restore-tests/verdict.ts';
import { copyPlan, overwritePlan, recoveryPlan, runOnSite, type SiteStory } from '../scripted-site.ts';

/** The storage is half full, and each restore writes for ten minutes. */

type Requests = Parameters<typeof runOnSite>[0];
type Row = [string, Requests, SiteStory, string, number];
const FAST = { seconds: 100, mayNotFit: true };
const writing = (vmid: number, writes: number, more = {}) => ({ vmid, writes, seconds: 600, ...more });
const stops = (log: string) => (log.match(/stop\d/g) ?? []).join(' ');

// biome-ignore format: this is a table
test.each<Row>([
  ['a restore that stays below 95 % goes on', [[copyPlan(writing(1, 44))]], {}, '', 94],
  ['one that reaches it is stopped', [[copyPlan(writing(1, 60))]], {}, 'stop1', 95.5],
  ['an overwrite goes on beyond it', [[overwritePlan(writing(1, 48))]], {}, '', 98],
  ['and is stopped at 99 %', [[overwritePlan(writing(1, 60))]], {}, 'stop1', 99.5],
  ['but not by figures from before its old disks were deleted', [[overwritePlan(writing(1, 0))]], { fill: 99.5, at: { 12: { fill: 60 } } }, '', 99.5],
  ['a restore to another storage is left alone', [[copyPlan(writing(1, 10, { storage: 'other' }))]], { fill: 97 }, '', 97],
  ['of two requests, the larger restore is stopped and the other goes on', [[copyPlan(writing(1, 30))], [copyPlan(writing(2, 40))]], {}, 'stop2', 95.6],
  ['one that was warned of goes before a larger one', [[copyPlan(writing(1, 30, { mayNotFit: true }))], [copyPlan(writing(2, 40))]], {}, 'stop1', 95.6],
  ['a storage of the same name on another node has its own turn', [[copyPlan(writing(1, 30))], [copyPlan(writing(2, 40, { node: 'ovh3' }))]], { at: { 30: { fill: 92 } } }, 'stop1 stop2', 96.2],
  ['the next is stopped if there is still no room', [[copyPlan(writing(1, 1))], [copyPlan(writing(2, 2))]], { at: { 30: { fill: 96 } } }, 'stop2 stop1', 96.2],
  ['a backup test goes before a larger restore', [[copyPlan(writing(1, 30), BACKUP_TEST)], [copyPlan(writing(2, 40))]], {}, 'stop1', 95.6],
  ['a larger restore that has ended is not waited for', [[copyPlan(writing(1, 30))], [copyPlan(writing(2, 31, { seconds: 60 }))]], {}, 'stop1', 95.6],
  ['nor is a larger one that writes to another storage', [[copyPlan(writing(1, 50))], [copyPlan(writing(2, 60, { storage: 'other' }))]], {}, 'stop1', 95.6],
  ['within a recovery too, the guest that was warned of goes first', [[recoveryPlan(writing(1, 30, { mayNotFit: true })), recoveryPlan(writing(2, 40))]], {}, 'stop1', 95.6],
  ['without its backup, a restore is known by the storage that it names', [[copyPlan(writing(1, 60))]], { isBackupUnread: true }, 'stop1', 95.5],
  ['so one that names another is left alone', [[copyPlan(writing(1, 10, { storage: 'other' }))]], { fill: 97, isBackupUnread: true }, '', 97],
  ['a backup that was not read is asked for again', [[copyPlan(writing(1, 30))], [copyPlan(writing(2, 40))]], { isBackupUnread: true, at: { 360: { isBackupUnread: false } } }, 'stop2', 95.6],
  ['a storage that is not reported for a while is measured again', [[copyPlan(writing(1, 60))]], { areStoragesUnread: true, at: { 60: { areStoragesUnread: false } } }, 'stop1', 95.5],
  ['a recovery goes on with its other guests', [[recoveryPlan(writing(1, 40)), recoveryPlan(writing(2, 30))]], {}, 'stop1', 95.6],
  ['a stop that does not arrive is sent again', [[copyPlan(writing(1, 60))]], { cannotSend: ['stop1'], at: { 460: { cannotSend: [] } } }, 'stop1', 96.5],
  ...[1, 4, 6, 9].map((reportsFrom): Row => [`a fast one is stopped before the pool is full, with reports from second ${reportsFrom}`, [[copyPlan(writing(1, 100, FAST))]], { reportsFrom }, 'stop1', 96]),
  ['also if the first report is the last in time', [[copyPlan(writing(1, 100, FAST))]], { reportsFrom: 4.9, fill: 86 }, 'stop1', 92],
  ['a fast one that fits goes on', [[copyPlan(writing(1, 44, { seconds: 44 }))]], { reportsFrom: 1 }, '', 94],
  ['what was written while nothing was reported is not taken for one report', [[copyPlan(writing(1, 44, { mayNotFit: true }))]], { at: { 10: { areStoragesUnread: true }, 500: { areStoragesUnread: false } } }, '', 94],
])('%s', async (_, requests, story, stopped, mostPercent) => {
  const { fullest, log, note } = await runOnSite(requests, story);
  expect(stops(log)).toBe(stopped);
  expect(fullest).toBeLessThanOrEqual(mostPercent);
  expect(note).toMatch(stopped ? /Bascule stopped the restore, since tank of ovh1 had only [\d.]+.[GM]iB of 100.GiB free/ : /^$/);
  expect(note).not.toContain('may have stayed');
});

test('the disk of a restore that Proxmox had to kill may have stayed, and the note says where to look', async () => {
  const { note } = await runOnSite([[copyPlan(writing(1, 60))]], { killsOnStop: true });
  expect(note).toMatch(/disk may have stayed.*storage space node:ovh1 storage:tank/);
});
