import { expect, test } from 'vitest';
import { nextRun, parseSchedule } from '../../../../adapters/simulator/cluster/calendar-events.ts';
import { demoWorld, ManualClock } from '../../../../adapters/simulator/index.ts';
import { type Client, openTestClient } from '../../../support/fakes/simulator-client.ts';

/** What a cluster does by itself, and what people do to its nodes. */
let client: Client;

const MINUTE = 60_000;
const jobs = [{ id: 'nightly', storage: 'backups', schedule: '02:30', vmid: '101,103' }];

async function opened(start: string, zone = 'Europe/Paris') {
  const clock = new ManualClock(Date.parse(start));
  const world = { ...demoWorld(), backupJobs: jobs, zone };
  client = await openTestClient({ clock, world, speed: 1, taskMs: 1000 });
  const { simulator } = client;
  const tasks = (node: string) =>
    simulator.tasks.of(node).map(({ type, id, exitstatus }) => `${type} ${id} ${exitstatus}`);
  const passes = async (minutes: number) => {
    for (let n = 0; n < minutes; n += 1) {
      await clock.advance(MINUTE);
      simulator.backupJobs.round();
    }
  };
  return { simulator, tasks, passes, clock };
}

test('a backup job runs at its time by the clocks of the nodes, on every node that has guests of it', async () => {
  const { simulator, tasks, passes } = await opened('2026-10-24T00:25:00Z');
  await passes(10);
  expect(tasks('ovh1')).toEqual(['vzdump 101 OK']);
  expect(tasks('ovh2')).toEqual(['vzdump 103 OK']);
  expect(tasks('ovh3')).toEqual([]);
  const [log] = simulator.tasks.of('ovh1').map((task) => task.log);
  expect(log![0]).toMatch(/^INFO: starting new backup job: vzdump 101 --storage backups .*--quiet 1$/);
  expect(log!).toContain('INFO: skip external VMs: 103');
  expect(log!.join('\n')).toContain('vzdump-lxc-101-2026_10_24-02_30_0');
});

test('where clocks change, a time that comes twice counts once, and one that is skipped not at all', () => {
  const runs = (text: string, after: string, count: number) => {
    const found = [Date.parse(after) / 1000];
    for (let n = 0; n < count; n += 1) found.push(nextRun(parseSchedule(text)!, found.at(-1)!, 'Europe/Paris'));
    return found.slice(1).map((at) => new Date(at * 1000).toISOString().slice(5, 16));
  };
  expect(runs('02:30', '2026-10-24T12:00Z', 2)).toEqual(['10-25T00:30', '10-26T01:30']);
  expect(runs('*/15', '2026-10-25T00:30Z', 2)).toEqual(['10-25T00:45', '10-25T02:00']);
  expect(runs('02:30', '2027-03-27T12:00Z', 2)).toEqual(['03-29T00:30', '03-30T00:30']);
  expect(runs('*/15', '2027-03-28T00:30Z', 2)).toEqual(['03-28T00:45', '03-28T01:00']);
});

test('a node that reboots stops its guests, keeps what HA manages, and starts them again', async () => {
  const { simulator, tasks, passes, clock } = await opened('2026-10-07T10:00:00Z');
  const off = simulator.shutDown('ovh2', 'restart');
  await clock.advance(MINUTE / 2);
  await off;
  expect(tasks('ovh2')).toContain('stopall  OK');
  await passes(3);
  const { data } = await client.call('GET', '/cluster/ha/status/current');
  const service = data.find(({ sid }: { sid?: string }) => sid === 'ct:103');
  expect(service).toMatchObject({ node: 'ovh2', crm_state: 'freeze' });
  await simulator.plug('ovh2');
  await passes(2);
  expect(simulator.world.guest(103)).toMatchObject({ node: 'ovh2', running: true });
  expect(tasks('ovh2')).toContain('startall  OK');
});

test('HA learns of a shutdown, and stops its guests, only after stopall', async () => {
  const { simulator, clock } = await opened('2026-10-07T10:00:00Z');
  simulator.onTask({ type: 'stopall' }, { delayMs: MINUTE });
  const off = simulator.shutDown('ovh2', 'restart');
  await clock.advance(MINUTE / 2);
  const { lrm } = simulator.world.state.ha.manager;
  expect([lrm['ovh2']?.mode, simulator.world.guest(103)?.running]).toEqual(['active', true]);
  await clock.advance(MINUTE);
  await off;
  expect(lrm['ovh2']?.mode).toBe('restart');
  expect(simulator.tasks.of('ovh2')[0]).toMatchObject({ type: 'vzshutdown', id: '103', exitstatus: 'OK' });
});

test('of a node that is shut down HA starts the guests elsewhere, and takes them home when it is back', async () => {
  const { simulator, passes, clock } = await opened('2026-10-07T10:00:00Z');
  const off = simulator.shutDown('ovh2');
  await clock.advance(MINUTE / 2);
  await off;
  await passes(4);
  const guest = simulator.world.guest(103)!;
  expect(guest).toMatchObject({ node: 'ovh3', running: true });
  await simulator.plug('ovh2');
  await passes(3);
  expect(guest).toMatchObject({ node: 'ovh2', running: true });
});

test('a storage whose server is away is shown as it was for five minutes more', async () => {
  const { simulator, passes } = await opened('2026-10-07T10:00:00Z');
  const status = async () => {
    const { data } = await client.call('GET', '/cluster/resources', { type: 'storage' });
    return data.find(({ storage }: { storage: string }) => storage === 'backups').status;
  };
  simulator.switchStorage('backups', false);
  await passes(4);
  expect(await status()).toBe('available');
  await passes(2);
  expect(await status()).toBe('unknown');
  simulator.switchStorage('backups', true);
  expect(await status()).toBe('available');
});

test('where HA migrates at a shutdown, the node is empty before it is off, and gets its guests back', async () => {
  const { simulator, passes, clock } = await opened('2026-10-07T10:00:00Z');
  const off = simulator.shutDown('ovh2', 'maintenance');
  await clock.advance(2 * MINUTE);
  await off;
  const guest = simulator.world.guest(103)!;
  expect(guest).toMatchObject({ node: 'ovh3', running: true });
  const { data } = await client.call('GET', '/cluster/ha/status/manager_status');
  expect(data.manager_status.node_status.ovh2).toBe('maintenance');
  expect(data.manager_status.service_status['ct:103'].maintenance_node).toBe('ovh2');
  await passes(3);
  await simulator.plug('ovh2');
  await passes(3);
  expect(guest).toMatchObject({ node: 'ovh2', running: true });
});
