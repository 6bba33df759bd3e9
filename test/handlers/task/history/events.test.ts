import { expect, test } from 'vitest';
import { type HistorySources, mergeHistory } from '../../../../handlers/task/history/events.ts';

const guest = { vmid: 100, type: 'qemu', name: 'web' } as const;
const task = (type: string, start: number) => ({ type, start, id: '100', upid: type, exit: 'OK' }) as never;
const request = (startedAt: number | undefined, state = 'done') =>
  ({ id: 'r', state, left: [], startedAt, requester: 'ann', plan: { title: 'Asked', steps: [] } }) as never;
const pastsWith = (earlierGuestAt?: number) => {
  const changes = [{ key: 'cores', from: '2', to: '4', after: 20_000, before: 40_000 }];
  return [{ guest, record: { since: 0, earlierGuestAt, changes, last: {} as never } }];
};
const NOTHING: HistorySources = {
  ...{ guest, tasks: [], laterTasks: [], requests: [], alerts: [], pasts: [] },
  starterOf: ({ type }) => ({ name: 'root', ...(type === 'qmreboot' && { request: 'r' }) }),
  nameOf: (id) => id,
};

test.each<[string, Partial<HistorySources>, string[]]>([
  [
    'the newest comes first',
    { tasks: [task('qmstop', 30)], alerts: [{ at: 50_000, title: 'down' }], pasts: pastsWith() },
    ['Alert: down', 'Cores: 2 → 4', 'Stop'],
  ],
  ['a request swallows its task', { tasks: [task('qmreboot', 31)], requests: [request(30_000)] }, ['Asked']],
  ['a hidden request leaves its task', { tasks: [task('qmreboot', 31)] }, ['Reboot']],
  ['a request that never ran is left out', { requests: [request(undefined, 'denied')] }, []],
  ['a failed request says so', { requests: [request(30_000, 'failed')] }, ['Asked (failed)']],
  [
    'nothing reaches across a destroy',
    { tasks: [task('qmcreate', 35), task('qmstop', 25)], laterTasks: [task('qmdestroy', 30)], pasts: pastsWith() },
    ['Create'],
  ],
  [
    'nor across one that Proxmox has forgotten',
    { requests: [request(5000)], pasts: pastsWith(6000) },
    ['Cores: 2 → 4'],
  ],
  ['a cluster’s history names the guest', { guest: undefined, pasts: pastsWith() }, ['100 web: Cores: 2 → 4']],
])('%s', (_, sources, rows) => {
  expect(mergeHistory({ ...NOTHING, ...sources }, { since: 0 }).events.map(({ what }) => what)).toEqual(rows);
});
