import { afterEach, expect, test } from 'vitest';
import { haltGuest } from '../../../../adapters/simulator/cluster/world.ts';
import { summarizeOutcomes } from '../../../../src/core/alerts/outcome-text.ts';
import { MONITORING_STARTED } from '../../../../src/core/text/common-words.ts';
import { ClusterSummaries, summarizeCluster } from '../../../../src/spread/summaries.ts';
import { PEOPLE } from '../../../support/fakes/bot-world.ts';
import { type FleetWorld, openFleetWorld } from '../../../support/fakes/fleet-world.ts';

/** Everything that may show green gives the same answer. */

let world: FleetWorld;
afterEach(() => world.close());

const COMMANDS = ['alert list', 'cluster status', 'ha list'];

async function answerTo(line: string): Promise<string> {
  const answers = () => world.alice.sees();
  const before = answers().length;
  await world.alice.says(line);
  await expect.poll(() => answers().length).toBeGreaterThan(before);
  return answers().at(-1) ?? '';
}

test('each tick says what was checked, and none is left while a guest is down or nothing is known', async () => {
  const site = { at: '2027-01-12T07:50', isTidy: true, automations: [], nights: 1, snapshots: 0 };
  world = await openFleetWorld({ ...site, clusters: ['z3'] });
  await world.startBot();
  await world.passes(12, 2);
  const checked = /^✅.*\d+ guests run\. .*have a backup from the last 26 hours/s;
  expect(world.alice.sees().find((text) => text.includes(MONITORING_STARTED))).toMatch(checked);
  expect(world.alice.sees().find((text) => text.includes('Daily report'))).toMatch(checked);
  for (const line of COMMANDS) expect(await answerTo(line)).toMatch(/^✅.*(\d+ guests run\.|Guests: \d+ running)/s);

  const cluster = world.fleet.cluster('z3');
  cluster.onTask({ type: 'vzstart', id: '103100' }, { delayMs: 9e9 });
  haltGuest(cluster.world.guest(103100)!);
  await world.passes(30, 3);
  for (const line of COMMANDS) expect(await answerTo(line)).toMatch(/^[^✅].*103100/s);

  // With `spread`, the leader learns the same from the owner's summary.
  const { pulse, guests } = summarizeCluster(world.bot.poller, 'z3')!;
  const leader = new ClusterSummaries(world);
  await leader.refresh({ pulses: async () => [{ cluster: 'z3', edition: 1, pulse }], guests: async () => guests });
  const [told, own] = [leader.seen, world.bot.poller].map((side) =>
    summarizeOutcomes(side.outcomes('z3')!.all, { now: world.now(), zone: 'UTC' }),
  );
  expect(told).toEqual(own);
  expect(told).toMatchObject({ headline: '1 guest DOWN', counts: { backupAge: 26 * 3600 } });

  // The guests of a fenced node are down, as its own card says.
  await cluster.unplug('z3b', 'reset');
  await world.passes(4, 1);
  expect(await answerTo('cluster status')).toMatch(/103107 z3-g7.*: the node has failed/);
  expect((await world.hears(() => world.passes(12, 6))).messages).toEqual([]);

  await world.fleet.switchLines(false, ['z3']);
  await world.passes(1);
  expect(await answerTo('alert list')).not.toMatch(/guests run/);
});

async function openSite(at: string) {
  world = await openFleetWorld({ at, isTidy: true, automations: [], nights: 1, snapshots: 0, clusters: ['s1'] });
  return world.fleet.cluster('s1');
}

async function declare(line: string, cluster: string): Promise<void> {
  const count = async () => (await world.bot.incidents.exceptions(cluster)).length;
  const before = await count();
  if ((await answerTo(line)).includes('[Run it')) await world.alice.runsIt();
  await expect.poll(() => world.passes(0.25, 0.25).then(count), { timeout: 30_000 }).toBeGreaterThan(before);
}

test('no summary is green beside an open error, until that is accepted', async () => {
  const site = { at: '2027-01-12T09:00', isTidy: true, automations: [], nights: 1, snapshots: 0, scale: 0.25 };
  world = await openFleetWorld({ ...site, clusters: ['z3'] });
  await world.startBot();
  await world.passes(8, 4);
  const summaries = ['cluster status', 'quorum', 'node list', 'node show z3a', 'backup list'];
  for (const line of summaries) expect(await answerTo(line), line).toMatch(/^✅/);

  world.fleet.cluster('z3').world.node('z3a').pools = new Map([['local-zfs', 'DEGRADED']]);
  await world.passes(18, 9);
  for (const line of summaries) expect(await answerTo(line), line).toMatch(/^[^✅].*1 open (error|problem)/s);
  for (const line of ['cluster status', 'node show z3a'])
    expect(await answerTo(line)).toMatch(/^⚠.*with 1 open problem.*local-zfs/s);
  const [home] = await world.bot.receiver.home({ platform: 'slack', id: PEOPLE.alice.slack, name: 'alice' });
  expect(home).toMatchObject({ title: 'No pending requests', tone: 'plain' });

  await declare('alert silence kind:zfs-degraded reason:"the disk is on order"', 'z3');
  for (const line of summaries) expect(await answerTo(line), line).toMatch(/^✅/);
});

test('a guest that is exempt from backups allows green and is named, until its exception ends', async () => {
  const cluster = await openSite('2027-01-12T19:00');
  for (const job of cluster.world.state.backupJobs.values()) Object.assign(job, { exclude: '103' });
  await world.startBot();
  await world.passes(4, 2);
  expect(world.alice.sees().find((text) => text.includes(MONITORING_STARTED))).toContain('This is expected…');
  expect(await answerTo('alert list')).toMatch(/1 open problem.*This is expected…/s);

  await declare('rules except 103 backup reason:scratch for:2h', 's1');
  for (const line of ['alert list', 'cluster status', 'backup list'])
    expect(await answerTo(line)).toMatch(/^✅.*; \S+ is exempt\./s);
  expect(await answerTo('alert list')).toMatch(/guest 103.*scratch.*rules enforce/);
  const { pulse, guests } = summarizeCluster(world.bot.poller, 's1')!;
  const leader = new ClusterSummaries(world);
  await leader.refresh({ pulses: async () => [{ cluster: 's1', edition: 1, pulse }], guests: async () => guests });
  expect(leader.seen.exceptions('s1')).toMatchObject([{ source: 'rule', vmid: 103 }]);

  await world.passes(360, 180);
  expect(await answerTo('cluster status')).toContain('1 backup MISSING');
});

test('a guest that stays down much longer than was accepted is no longer shown as expected', async () => {
  const cluster = await openSite('2027-01-12T09:00');
  await world.startBot();
  await world.passes(8, 4);
  const guest = cluster.world.guest(101)!;
  haltGuest(guest);
  await world.passes(4, 1);
  const [alert] = await world.store.incidents({ states: ['open'] });
  await declare(`alert silence id:${alert!.id} regular:yes reason:sleeps`, 's1');
  Object.assign(guest, { running: true, startedAt: world.now() });
  await world.passes(40, 10);
  haltGuest(guest);
  await world.passes(4, 1);
  expect(await answerTo('cluster status')).toMatch(/^✅.*Expected: Guest/s);
  await world.passes(120, 30);
  expect(await answerTo('cluster status')).toMatch(/^⚠️.*1 guest DOWN/);
});

test('the guests of a node that may be off are not shown as expected after a power cut', async () => {
  const site = { at: '2027-01-12T09:00', isTidy: true, automations: [], nights: 1, snapshots: 0 };
  world = await openFleetWorld({ ...site, clusters: ['z1'], scale: 0.25 });
  await world.startBot();
  await world.passes(8, 4);
  await declare('alert silence node:z1b reason:standby', 'z1');
  await world.fleet.cluster('z1').unplug('z1b');
  await world.passes(4, 1);
  const list = await answerTo('alert list');
  expect(list).toContain('NO quorum');
  expect(list).not.toContain('Expected:');
});

test('the last listing of a sleeping Backup Server counts until its job is due again', async () => {
  await openSite('2027-01-12T09:00');
  await world.startBot();
  await world.passes(8, 4);
  await declare('alert silence storage:pbs reason:sleeps', 's1');
  await world.fleet.switchBackupServer(false);
  await world.passes(8 * 60, 120);
  for (const line of ['alert list', 'cluster status', 'backup list'])
    expect(await answerTo(line)).toMatch(/^✅.*the last listing counts: .*pbs/s);

  await world.passes(10 * 60, 200);
  expect(await answerTo('cluster status')).toMatch(/backups MISSING/);
  expect(await answerTo('backup list')).toMatch(/Backup OVERDUE/);
});

test('a host that is off on purpose allows green, until its backups are too old', async () => {
  const cluster = await openSite('2027-01-12T09:00');
  await world.startBot();
  await world.passes(8, 4);
  await declare('alert silence node:s1a reason:sleeps', 's1');
  const off = cluster.shutDown('s1a', 'shutdown');
  while (cluster.world.node('s1a').powered) await world.passes(0.25, 0.25);
  await off;
  await world.passes(8 * 60, 120);
  expect(await answerTo('alert list')).toMatch(/^✅.*5 guests have a backup.*Expected: NO ANSWER/s);
  expect(await answerTo('cluster status')).toMatch(/^Expected: NO ANSWER/);
  expect(await answerTo('system list')).toMatch(/^No fault seen/);

  const { messages } = await world.hears(() => world.passes(12 * 60, 120));
  expect(messages.map(({ title }) => title)).toEqual([expect.stringContaining('No RECENT backup')]);
});

test('a storage that is dead at the start goes on the first card, whose button accepts it', async () => {
  await openSite('2027-01-12T09:00');
  await world.fleet.switchBackupServer(false);
  // Proxmox shows its last report for some minutes.
  await world.passes(12, 6);
  await world.startBot();
  await world.passes(12, 2);
  const [first, ...others] = world.alice.sees();
  expect(first).toMatch(/existing problem.*pbs/s);
  expect(others).toEqual([]);
  await world.alice.fills(/\[([^\]]*This is expected…)/.exec(first!)![1]!, { reason: 'sleeps' });
  await world.alice.reads('Confirmation needed', 'sleeps');
});
