import { expect, test } from 'vitest';
import type { GuestHistory } from '../../../../../src/core/twins/history.ts';
import { findRunningTwins } from '../../../../../src/monitoring/conditions/twins/running-twins.ts';
import { ran, restored, wiki } from '../../../core/twins/sample-twins.ts';

const [DIED, TOOK_OVER] = [[ran(0, 1000)], restored(1900, [ran(2000)])];
const UNREAD = wiki(DIED, { network: undefined });

// biome-ignore format: this is a table
test.each<[string, GuestHistory, GuestHistory, boolean | undefined]>([
  ['a guest that was down when its twin was restored and started is stale', wiki(DIED), TOOK_OVER, true],
  ['one that ran all the time is not', wiki([ran(0)]), TOOK_OVER, false],
  ['a stopped twin does not count', wiki(DIED), wiki([ran(2000, 3000)]), undefined],
  ['where no config was read, the name stands in', UNREAD, TOOK_OVER, true],
  ['so another name is another guest', UNREAD, { ...TOOK_OVER, name: 'mail' }, undefined],
])('%s', (_, guest, other, isStaleHere) => {
  const twins = guest.network ? [{ cluster: 'spare', guest: other }] : [];
  const found = findRunningTwins([{ vmid: 101, guest, twins }], () => [{ cluster: 'spare', guests: { 101: other } }], 4000);
  expect(found.get(101)?.staleBeside.includes('spare')).toBe(isStaleHere);
});
