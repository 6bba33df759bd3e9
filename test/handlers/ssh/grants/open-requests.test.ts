import { expect, test } from 'vitest';
import { withoutGuestsInDoubt } from '../../../../handlers/ssh/grants/open-requests.ts';

test.each([
  ['is left out while a run there has an unknown result', 'in-doubt', 'off', 103, 0],
  ['is cleaned beside a request that only waits', 'waiting', 'off', 103, 1],
  ['is cleaned if that run is in another guest', 'in-doubt', 'off', 110, 1],
  ['is cleaned if that run is in another cluster', 'in-doubt', 'lab', 103, 1],
])('a guest with stray keys %s', (_, state, cluster, vmid, count) => {
  const open = [
    { request: { state }, cluster, vmid },
    { request: { state: 'in-doubt' }, cluster: 'off', vmid: 117 },
  ];
  expect(withoutGuestsInDoubt([{ cluster: 'off', guest: { vmid: 103 } }] as never, open as never)).toHaveLength(count);
});
