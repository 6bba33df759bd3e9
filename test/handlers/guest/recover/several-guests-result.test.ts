import { expect, test } from 'vitest';
import { cardTextAsString } from '../../../../src/core/text/card-text.ts';
import { cardOfRecovery, fromBackup, fromReplica, leftOut } from './joint-recovery.ts';

/** The row of a guest that has started, with what the run has found of its old disks. */
function started(vmid: number, copy: object = {}, report: object = {}) {
  const copies = [{ vmid, node: 'pve2', nodeIs: 'away', state: 'kept', threats: [], ...copy }];
  return { result: { oldCopies: [{ node: 'pve2', isAway: true, areOthersAtRisk: false, copies, ...report }] } };
}
const FAILED = { state: 'failed', note: 'no bridge' };
const OBSTACLES = { obstacles: { drives: [], cards: [], ties: ['usb0'] } };
const [FIRST, SECOND] = [fromReplica(101, 60), fromReplica(102, 60)];
const DOWN = [leftOut(103)];

// biome-ignore format: this is a table
test.each<[string, Parameters<typeof cardOfRecovery>, string, RegExp, string?]>([
  ['all guests run', [[FIRST, SECOND], { state: 'done', rows: [started(101), started(102)] }], 'good',
    /^Done: start them\nThese run on pve1: 101 g101, 102 g102\nOnly pve2 has the changes that the recovered guests lost\..*\npve2 may be started/],
  ['a guest waits for a node that may return', [[FIRST], { state: 'done', rows: [started(101)], leftOut: DOWN }], 'warning',
    /^Recovery PARTLY done: 1 guest of pve2 runs, 103 g103 stays DOWN\n.*intact\.\nNext: start or reconnect pve2, and delete nothing there\.$/s],
  ['the node must stay off for other changes', [[FIRST], { state: 'done', rows: [started(101, {}, { areOthersAtRisk: true })], leftOut: DOWN }], 'warning',
    /\nDo not start or reconnect pve2 yet.*\nNext: \{root\}replication keep node:pve2$/],
  ['nothing has checked whether the node may return', [[fromBackup(101, 60)], { state: 'done', rows: [{}], leftOut: DOWN }], 'warning', /\nNext: press Details/],
  ['HA may not start a guest', [[FIRST], { state: 'done', rows: [started(101)], leftOut: [leftOut(103, { isLeftToHa: true })] }], 'warning', /^.*103 g103 may stay DOWN\n/],
  ['a guest stays stopped on its new node', [[FIRST, fromReplica(102, 60, OBSTACLES)], { state: 'failed', rows: [started(101), FAILED] }], 'bad',
    /102 g102 is DOWN\n102 g102 did not start on pve1: no bridge\n.*\nNext: add what is missing on pve1, then start 102\.$/s, 'Start 102'],
  ['saving data comes before that start', [[FIRST, fromReplica(102, 60, OBSTACLES)], { state: 'failed', rows: [started(101, {}, { areOthersAtRisk: true }), FAILED] }], 'bad',
    /\nNext: \{root\}replication keep node:pve2$/],
  ['the only guest was given back', [[FIRST], { state: 'failed', rows: [FAILED] }], 'bad',
    /^Recovery FAILED: no guest of pve2 runs, 101 g101 is DOWN\n101 g101 could not be recovered: no bridge\nNext: fix the cause/],
  ['a restored guest lacks a disk', [[fromBackup(101, 60, { lacks: ['mp0'] })], { state: 'done', rows: [{}] }], 'warning', /\n101 g101 was restored on pve1, but did not start: it lacks mp0\./],
  ['the node has answered', [[FIRST, SECOND], { state: 'failed', rows: [started(101)], audit: [{ body: { signOfLife: true } }] }], 'bad',
    /^FAILED, 1 of 2 done: start them\n102 g102 was not recovered\.\n(?!.*may be started)/s],
  ['a start has no answer', [[FIRST], { state: 'in-doubt', rows: [{ state: 'in-doubt' }] }], 'bad', /^Result UNKNOWN.*\nResult unknown: 101 g101\nNext: check/],
])('the result of a recovery has one step if %s', (_, given, tone, words, green) => {
  const card = cardOfRecovery(...given);
  const lines = (card.lines ?? []).map(cardTextAsString);
  expect([card.title, ...lines].join('\n')).toMatch(words);
  expect(card.tone).toBe(tone);
  expect(lines.filter((line) => line.startsWith('Next: ')).length).toBeLessThan(2);
  expect(card.offers?.find(({ style }) => style === 'primary')?.label).toBe(green);
});

test('the result for a hundred guests is not cut, and Details names all that are down', () => {
  const vmids = Array.from({ length: 50 }, (_, n) => 100 + n);
  const rows = vmids.map((vmid) => ({ ...FAILED, note: `error ${vmid} `.repeat(40) }));
  const down = vmids.map((vmid) => leftOut(vmid + 100, { rootLines: `as root on pve1: ${'x'.repeat(400)}` }));
  const card = cardOfRecovery(
    vmids.map((vmid) => fromReplica(vmid, 60)),
    { state: 'failed', rows, leftOut: down },
  );
  expect(card.title).toContain('100 are DOWN');
  expect(card.files).toBeUndefined();
  const details = (card.details ?? []).map(cardTextAsString).join('\n');
  for (const vmid of vmids) expect(details).toMatch(new RegExp(`${vmid} g${vmid}.*# For CT ${vmid + 100} `, 's'));
});
