import { expect, test } from 'vitest';
import type { GuestHistory } from '../../../../src/core/twins/history.ts';
import { findIdleStandbys } from '../../../../src/monitoring/shared-backups/idle-standbys.ts';

const wiki: GuestHistory = { type: 'lxc', name: 'wiki', node: 'virt2', absentUntil: 0, runs: [] };
const standbys = [{ node: 'virt2', vmid: 101, sentAt: 500, volumes: [], isNewerThanBackups: true }];
const ran = (from: number, until?: number) => ({ runs: [{ from, seenAt: from, ...(until && { until }) }] });

test.each<[string, Partial<GuestHistory>, Partial<GuestHistory>, boolean, string | undefined]>([
  ['a standby that never ran is idle', {}, { standbys }, false, 'known'],
  ['so is one that the job has overwritten since it ran', ran(100, 200), { standbys }, false, 'known'],
  ['one that runs is not', ran(100), { standbys }, true, undefined],
  ['nor one that has run since its last copy', ran(600, 700), { standbys }, false, undefined],
  ['nor one whose original is gone', {}, { standbys, goneAt: 600 }, false, undefined],
  ['nor a namesake on another node', { node: 'virt3' }, { standbys }, false, undefined],
  ['nor an ordinary stopped guest', {}, {}, false, undefined],
  ['but that may be one until the copies are read', {}, {}, true, 'maybe'],
])('%s', (_, guest, original, mayBeUnread, expected) => {
  const idle = findIdleStandbys('spare', { 101: { ...wiki, ...guest } }, [{ ...wiki, ...original }], mayBeUnread);
  expect(idle?.[101]).toBe(expected);
});
