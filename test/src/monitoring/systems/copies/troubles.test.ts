import { expect, test } from 'vitest';
import { stalledCopiesKey, stalledSnapshotsKey } from '../../../../../src/monitoring/systems/copies/guests.ts';
import { copyTroublesAndEnds } from '../../../../../src/monitoring/systems/copies/troubles.ts';
import { NOW } from '../../alert-state.ts';

/** When stalled copies to the machine nas count as arriving again. */

const KEY = stalledCopiesKey('nas');
const timing = (state: string) => ({ state, isExpected: true, at: NOW - 9000, seenAt: NOW, until: NOW + 60 });
const copied = (vmid: number, state: string, more: object = {}, ignoredBy?: string) => ({
  ...{ guest: { vmid, name: `g${vmid}` }, node: 'ovh1', ignoredBy },
  disks: [{ copies: [{ ...timing(state), link: { host: 'nas' }, ...more }] }],
});
const well = (vmid: number) => copied(vmid, 'on-time');

function assess(guests: readonly object[], stalled: Record<string, number[]>) {
  const memory = { stalled, hosts: { nas: {}, other: {} } };
  const context = { at: NOW, world: { limits: { copyHosts: { nas: {} } } } };
  return { ...copyTroublesAndEnds(guests as never, memory as never, context as never), memory };
}

// biome-ignore format: this is a table
test.each<[string, object[], number[] | true | RegExp]>([
  ['both arrive', [well(103), well(110)], true],
  ['both do, and a third has missed its turn', [well(103), well(110), copied(117, 'missed')], true],
  ['one has missed its turn again', [well(103), copied(110, 'missed'), copied(110, 'missed')], [110]],
  ['a third is late, and a fourth has missed its turn', [well(103), copied(117, 'late'), copied(120, 'missed')], [117, 120]],
  ['one is removed', [well(103), well(103), well(117)], /stalled copies to nas, which were removed/],
  ['both are removed', [], /were removed/],
  ['one is excepted by a tag', [well(103), copied(110, 'late', {}, 'quiet')], /the tag quiet/],
  ['one is no longer expected', [well(103), copied(110, 'late', { isExpected: false })], /made once/],
])('the copies of 103 and 110 were stalled, and %s', (_, guests, outcome) => {
  const { troubles, isHealthy, ended, memory } = assess(guests, { [KEY]: [103, 110] });
  const isOpen = Array.isArray(outcome);
  expect([troubles.map(({ key }) => key), memory.stalled]).toEqual(isOpen ? [[KEY], { [KEY]: outcome }] : [[], {}]);
  expect(ended).toEqual(outcome instanceof RegExp ? { [KEY]: expect.stringMatching(outcome) } : {});
  if (!isOpen) expect(isHealthy(KEY)).toBe(outcome === true);
});

test('stalled snapshots end apart from the copies', () => {
  const key = stalledSnapshotsKey('ovh1');
  expect(assess([well(103)], { [key]: [103] }).ended).toEqual({ [key]: expect.stringContaining('snapshots on ovh1') });
});

test.each<[string, string, object[], boolean]>([
  ['nas', 'all its copies are read', [well(103), well(110)], true],
  ['nas', 'one is not', [well(103), copied(110, 'on-time', { unknown: 'silent' })], false],
  ['other', 'only those of another machine are', [well(103)], false],
])('%s could not be read, and %s', (host, _, guests, isHealthy) => {
  expect(assess(guests, {}).isHealthy(`copies/unread/${host}`)).toBe(isHealthy);
});
