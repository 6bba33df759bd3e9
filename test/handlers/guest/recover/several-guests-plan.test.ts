import { expect, test } from 'vitest';
import { DAY, HOUR, MINUTE } from '../../../../src/core/basics/time-units.ts';
import { asLeftOut, describeLeftOut, jointRefusal } from '../../../../src/core/changes/joint-text.ts';
import { Failed, failure } from '../../../../src/core/failure.ts';
import { cardTextAsString } from '../../../../src/core/text/card-text.ts';
import { takeOutBlocks, withLinesFolded } from '../../../../src/core/text/folded.ts';
import { failureCard } from '../../../../src/requests/refusal-cards.ts';
import { cardOfRecovery, fromBackup, fromReplica, leftOut, recovery } from './joint-recovery.ts';

const linesOf = (...given: Parameters<typeof cardOfRecovery>) =>
  (cardOfRecovery(...given).lines ?? []).map(cardTextAsString).join('\n');

// biome-ignore format: this is a table
test.each([
  ['a replica that is older than the backups is the first loss that it names', [fromBackup(101, 6 * HOUR), fromReplica(102, 3 * DAY)],
    /^Waiting for pve2 .* 102 g102 goes back furthest, to Sun 10:00\.\n.*From a replica of Sun 10:00, 3 d old: 102 g102\nFrom a backup/s],
  ['without a backup, the danger has the worst loss', [fromReplica(101, MINUTE), fromReplica(102, HOUR)],
    /⚠️ The guests lack their latest data\. 102 g102 goes back furthest, to Wed 09:00\. Only pve2 may/],
  ['a fencing is the proof, and no ping is doubted', [fromReplica(101, MINUTE)], /^⚠️ pve2 must be switched off\. HA fenced it at 09:58\. If it still runs/],
  ['what somebody saw is quoted once, beside the doubt', [101, 102].map((vmid) => fromReplica(vmid, MINUTE, { proof: 'oscar saw: dark', seenAt: 1 })),
    /^pve2 counts as off\. oscar saw: dark\n⚠️ pve2 must be switched off\. A failed ping is no proof/],
  ['shared disks lose nothing', [recovery(101), recovery(102)], /their data\.\nFrom shared storage, with nothing missing: 101 g101, 102 g102\n/],
  ['a failed pool needs no node off', [fromBackup(101, HOUR, { lostPool: 'failed', proof: 'tank has failed on pve2' })],
    /\ntank has failed on pve2\.\n⚠️ The guest lacks its latest data and settings\. Only the failed pool of pve2 may/],
  ['an empty pool has nothing that is missing', [fromBackup(101, HOUR, { lostPool: 'empty' })], /^Recovering now takes.*latest data and settings\.\n/s],
  ['disks of an earlier outage are no replica', [fromReplica(101, DAY, { until: 1 })], /From its old disks of Tue 10:00, 1 d old/],
])('in the plan for several guests, %s', (_, plans, words) => expect(linesOf(plans)).toMatch(words));

// biome-ignore format: this is a table
test.each([
  ['waits for the node, and its short reason is on the card', leftOut(103, { brief: 'It has bind mounts' }), '103 g103 stays down until pve2 is back. It has bind mounts.'],
  ['of another node does not wait for this one', leftOut(103, { nodes: ['pve3'] }), '103 g103 stays down. Details says why, and what can be done.'],
  ['runs already', leftOut(103, { needless: true }), '103 g103 runs.'],
  ['is started by HA', leftOut(103, { needless: true, isLeftToHa: true }), '103 g103 is left to HA.'],
  ['may be given up by HA', leftOut(103, { isLeftToHa: true }), '103 g103 is left to HA, and may stay down. Details'],
])('a guest that is left out %s', (_, guest, words) => {
  const lines = linesOf([recovery(101)], { leftOut: [guest] });
  expect(lines).toContain(words);
  expect(lines).not.toContain(guest.why);
});

test('a request that has only notes about its left-out guests shows them all', () => {
  const notes = describeLeftOut([leftOut(103, { rootLines: 'as root on pve1: pct restore 103 x' })]);
  const lines = linesOf([fromBackup(101, HOUR)], { notes });
  for (const words of [...notes, 'From a backup of Wed 09:00, 1 h old: 101 g101']) expect(lines).toContain(words);
});

test('a request that leaves out every guest names them, and has each reason and root’s line in Details', () => {
  const refused = (vmid: number, why: string, rootLines?: string) => ({
    guest: { type: 'lxc', vmid, name: `g${vmid}` } as const,
    failure: asLeftOut(new Failed(failure('conflict', { what: '', why, next: 'wait', rootLines }))).failure,
  });
  const guests = [refused(101, 'It is privileged', 'as root on pve1: a && b'), refused(102, 'It has no backup')];
  const { lines = [], details = [] } = withLinesFolded(failureCard(jointRefusal(guests, []).failure));
  expect(lines.map(cardTextAsString)).toEqual([
    'Left out: 101 g101, 102 g102. Details says why, and what can be done.',
  ]);
  expect(takeOutBlocks(details)).toEqual({
    lines: ['Left out: 101 g101: It is privileged', 'Left out: 102 g102: It has no backup. Next: wait'],
    code: ['# For CT 101 g101, as root on pve1:\na && b'],
  });
});
