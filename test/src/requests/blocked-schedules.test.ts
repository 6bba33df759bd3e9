import { expect, test } from 'vitest';
import { MINUTE, toMs } from '../../../src/core/basics/time-units.ts';
import { blockedScheduleNews } from '../../../src/requests/blocked-schedules.ts';

const NOW = Date.UTC(2027, 0, 13, 4);
const request = (minutesAgo: number, platform: 'bot' | 'slack' = 'bot', id = 'k3f9w2ab') => ({
  id,
  cluster: 'off',
  actor: { platform, id: 'snapshots', name: 'snapshots' },
  createdAt: NOW - toMs(60 * MINUTE),
  endedAt: NOW - toMs(minutesAgo * MINUTE),
  plan: { title: 'Take a snapshot of CT 103 db' },
});
const told = blockedScheduleNews([request(5)], [], NOW);

// biome-ignore format: this is a table
test.each([
  ['of a schedule opens an alert after five minutes', [request(5)], [], ['opens request/k3f9w2ab']],
  ['has a little time to be settled by its schedule', [request(4)], [], []],
  ['of a person is left to that person', [request(50, 'slack')], [], []],
  ['is posted once', [request(50)], told, []],
  ['ends its alert once it is closed', [], told, ['ends request/k3f9w2ab']],
  ['is not hidden by the alert of another', [request(50), request(6, 'bot', 'other')], told, ['opens request/other']],
])('a request in doubt %s', (_name, inDoubt, shown, expected) => {
  expect(blockedScheduleNews(inDoubt, shown, NOW).map(({ phase, incident }) => `${phase} ${incident}`)).toEqual(expected);
});
