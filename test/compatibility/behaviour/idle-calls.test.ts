import { expect, test } from 'vitest';
import { compareIdleCalls } from './idle-calls.ts';

const [STATUS, TOTAL] = ['one host: API GET /cluster/status', 'one host: API, all calls'];
const DAILY = 'one host: API GET /nodes/{node}/disks/list';
const RELEASED = [STATUS, TOTAL, DAILY].map((id) => ({ id, callsADay: id === DAILY ? 1 : 1000 }));

test.each([
  [STATUS, 0, []],
  [STATUS, 1510, []],
  [STATUS, 1511, ['asks much more']],
  [TOTAL, 1210, []],
  [TOTAL, 1211, ['asks much more']],
  [DAILY, 2, []],
  [DAILY, 3, ['asks much more']],
  ['one host: API GET /nodes/{node}/disks/zfs', 1, ['new kind of call']],
])('%s, %i times a day, differs from a release by %j', (id, callsADay, differences) => {
  expect(compareIdleCalls(RELEASED, [{ id, callsADay }]).map(({ what }) => what)).toEqual(differences);
});
