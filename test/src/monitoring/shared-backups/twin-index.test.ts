import { expect, test } from 'vitest';
import type { ClusterHistory, GuestHistory } from '../../../../src/core/twins/history.ts';
import { TwinIndex } from '../../../../src/monitoring/shared-backups/twin-index.ts';
import { OTHER_MAC, plugged, wiki } from '../../core/twins/sample-twins.ts';

const OWN = wiki([]);
const history = (guests: Record<number, GuestHistory>, edition = 1, since = 0) =>
  ({ since, edition, guests }) as unknown as ClusterHistory;
const TWIN = history({ 101: OWN });

// biome-ignore format: this is a table
test.each<[string, (ClusterHistory | undefined)[], boolean, string[]]>([
  ['has its number and MAC address', [TWIN], true, ['spare']],
  ['has its number with another MAC address', [history({ 101: wiki([], { network: { ...plugged(OTHER_MAC), readAt: 0 } }) })], true, []],
  ['has its MAC address under another number', [history({ 102: OWN })], false, []],
  ['has a VM of that number', [history({ 101: wiki([], { type: 'qemu' }) })], false, []],
  ['had a twin that is gone', [TWIN, history({ 101: wiki([], { goneAt: 5 }) }, 2)], false, []],
  ['has begun its history anew', [TWIN, history({}, 1, 9)], false, []],
  ['is no longer known', [TWIN, undefined], false, []],
  ['is not read again while its edition stays', [TWIN, history({})], true, ['spare']],
])('what the index knows of a cluster that %s', (_, histories, hasNamesake, twins) => {
  const index = new TwinIndex();
  for (const ofSpare of histories) index.refresh(['prod', 'spare'], (name) => (name === 'prod' ? TWIN : ofSpare));
  expect([index.hasNamesake('prod', 101, OWN), index.clustersWithTwin('prod', 101, OWN)]).toEqual([hasNamesake, twins]);
});

test('a guest that its own cluster has not listed yet has a namesake only where another has its number', () => {
  const index = new TwinIndex();
  index.refresh(['spare'], () => TWIN);
  expect([101, 102].map((vmid) => index.hasNamesake('prod', vmid, OWN))).toEqual([true, false]);
});
