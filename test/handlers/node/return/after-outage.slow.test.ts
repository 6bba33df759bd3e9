import { expect, test } from 'vitest';
import { DEFAULT_PVE, demoWorld, type SimulatedPveVersion } from '../../../../adapters/simulator/index.ts';
import { DEMO_SITES } from '../../../../src/cli/demo-sites.ts';
import { OPS, type World, type WorldOptions } from '../../../support/fakes/bot-world.ts';
import { openTestWorld } from '../../../support/fakes/test-world.ts';
import { sitePolicy } from '../../site-policy.ts';

async function passes(world: World, seconds: number, { step = 60 } = {}): Promise<void> {
  for (let passed = 0; passed < seconds; passed += step) {
    for (const clock of [world.tasks, world.clock]) clock.passes(step * 1000);
    world.simulator.haRound();
    world.simulator.replicationRound();
    world.simulator.world.reports.catchUp();
    await world.bot.poller.poll('off');
    await world.bot.incidents.tick();
  }
  await world.bot.outbox.settled();
}

async function runEnds(world: World): Promise<string | undefined> {
  const newest = async () => (await world.store.requests({ limit: 1 }))[0]?.state;
  const hasEnded = async () => {
    await passes(world, 6, { step: 6 });
    return !/waiting|approved|running/.test((await newest()) ?? '');
  };
  await expect.poll(hasEnded, { timeout: 40_000, interval: 100 }).toBe(true);
  await world.settled();
  const { state, note } = await world.request();
  return state === 'done' ? state : `${state}: ${note}`;
}

async function twoNodes(more: WorldOptions = {}): Promise<World> {
  const site = DEMO_SITES['two-nodes'];
  const world = await openTestWorld({
    ssh: true,
    simulator: { ...site.simulate(), speed: 0 },
    cluster: { ...site.cluster, alerts: [{ slack: OPS }] },
    ...more,
  });
  site.prepare(world.simulator);
  await passes(world, 900, { step: 300 });
  return world;
}

/** pve2 has failed, the VM 101 and the container 104 were recovered one by one, and pve2 is back. */
async function afterRecovery(): Promise<World> {
  const world = await twoNodes();
  await world.simulator.unplug('pve2');
  await passes(world, 120);
  world.simulator.world.expect(1);
  await passes(world, 180);
  for (const vmid of [101, 104]) {
    await world.oscar.says(`recover ${vmid} seen:"its lights are dark and I pulled the plug"`);
    await world.nina.clicks('Approve', ` ${vmid} `);
    expect(await runEnds(world)).toBe('done');
  }
  await passes(world, 180);
  await world.simulator.plug('pve2');
  await passes(world, 180);
  return world;
}

const nodesOf = (world: World) => [101, 104].map((vmid) => world.guest(vmid)?.node);

test('one button and one approval replicate the recovered guests and move them home', async () => {
  const world = await afterRecovery();
  const left = await world.oscar.reads('Left to do after the outage of pve2');
  expect(left).toContain('only on its old disks on pve2: vm-101-disk-*');
  expect(world.oscar.sees().join()).not.toContain('Replication now runs');
  await world.oscar.says('file restore 101 /etc/hosts from:pve2:live');
  expect(await world.oscar.reads('The bot cannot read files', 'vm-101-disk-0')).not.toMatch(/clone|as a copy/);

  await world.oscar.clicks('Return pve2 to normal', 'Left to do');
  await world.nina.reads('Deletes the lost changes of 101 docker, 104 pihole.', '104 pihole is offline for up to');
  await world.nina.reads('101 docker keeps running while it moves');
  await world.nina.clicks('Approve', 'pve2 to normal');
  expect(await runEnds(world)).toBe('done');
  await world.oscar.reads('pve2 is back to normal', '2 guests moved back');
  expect(nodesOf(world)).toEqual(['pve2', 'pve2']);
  await passes(world, 120);
  await world.oscar.reads('Resolved: ', 'after the outage of pve2');
  // This pause has nothing to do with the outage.
  world.simulator.world.state.jobs.get('101-0')!.disable = true;
  await world.oscar.says('node return pve2');
  await world.oscar.reads('Nothing was changed for pve2', 'no guests to return');
});

const isDisabled = (world: World, job: string) => Boolean(world.simulator.world.state.jobs.get(job)?.disable);

test('a guest that is left out keeps its lost changes, and a restart of the bot does not end the return', async () => {
  const world = await afterRecovery();
  await world.oscar.says('node return pve2 except:docker');
  await world.nina.reads('Deletes the lost changes of 104 pihole.', 'lost changes of 101 are kept on pve2');
  await world.nina.clicks('Approve', 'pve2 to normal');
  await expect.poll(() => isDisabled(world, '104-0')).toBe(false);
  await world.bot.poller.poll('off');
  await world.bot.incidents.tick();
  await world.restart();
  expect(await runEnds(world)).toBe('done');
  expect(nodesOf(world)).toEqual(['pve1', 'pve2']);
  expect(isDisabled(world, '101-0')).toBe(true);
  await passes(world, 120);
  await world.oscar.reads('Left to do after the outage of pve2', 'The lost changes of 101 docker are kept on pve2');
});

test('after a failed move, the card offers the same request again, with the guests that were left out', async () => {
  const world = await afterRecovery();
  world.simulator.faults.onTask({ type: 'qmigrate', id: '101' }, { fail: 'migration aborted' });
  await world.oscar.says('node return pve2 except:104');
  await world.nina.clicks('Approve', 'pve2 to normal');
  expect(await runEnds(world)).toMatch(/failed.*migration aborted/s);
  await world.oscar.reads('FAILED in part', 'Next: fix the cause', 'except:104', 'Go on with the rest');
  await passes(world, 60);
  const buttons = (await world.oscar.reads('pve2 is back', 'Log of pve2')).split('[Return pve2 to normal]').length - 1;
  expect(buttons).toBe(1);
});

test('replication enable takes several jobs, and after that the guests go home with one button', async () => {
  const world = await afterRecovery();
  await world.oscar.says('replication enable 101-0,docker');
  await world.oscar.reads('one job for each guest');
  await world.oscar.says('replication enable 100-0,101-0,pihole');
  await world.nina.reads('Approval needed: enable replication of 2 guests', 'Left out', 'only copy');
  await world.nina.clicks('Approve', '2 guests');
  await world.becomes('done', 'replication enable');
  expect((await world.request()).options['job']).toBe('101-0,104');
  expect(['101-0', '104-0'].map((job) => isDisabled(world, job))).toEqual([false, false]);
  await passes(world, 180);
  await world.oscar.clicks('Return pve2 to normal', 'replication is in order');
  expect(await world.nina.reads('Approval needed: return pve2')).not.toContain('Deletes');
  await world.nina.clicks('Approve', 'pve2 to normal');
  expect(await runEnds(world)).toBe('done');
  expect(nodesOf(world)).toEqual(['pve2', 'pve2']);
});

test('after a recovery that was given up, the check of the node names its job, and none that was paused before', async () => {
  const world = await twoNodes();
  world.simulator.world.state.jobs.get('104-0')!.disable = true;
  await passes(world, 120);
  await world.simulator.unplug('pve2');
  await passes(world, 120);
  world.simulator.world.expect(1);
  await passes(world, 180);
  // This is the first step of `recover`.
  world.simulator.world.state.jobs.get('101-0')!.disable = true;
  await world.simulator.plug('pve2');
  await passes(world, 600);
  const check = await world.oscar.reads('pve2 is up after its outage, but replication is still DISABLED');
  expect(check).toContain('replication enable job:101-0');
  expect(check).not.toContain('104-0');
  expect(world.oscar.sees().join()).not.toContain('All back');
});

/** Between two polls, pve2 fails, 101 and 104 are recovered by hand, and pve2 returns. */
async function missesOutage(world: World, started = [101, 104]): Promise<void> {
  const cluster = world.simulator.world;
  await world.simulator.unplug('pve2');
  for (const vmid of [101, 104]) {
    cluster.state.jobs.get(`${vmid}-0`)!.disable = true;
    cluster.reassign(world.guest(vmid)!, 'pve1');
    world.guest(vmid)!.running = started.includes(vmid);
  }
  await world.simulator.plug('pve2');
  world.simulator.replicationRound();
  cluster.reports.catchUp();
}

test('one plan ends a drain and an outage that monitoring has not seen', async () => {
  const world = await twoNodes();
  await missesOutage(world);
  await world.oscar.says('node drain pve2');
  await world.nina.clicks('Approve', 'drain node pve2');
  await world.becomes('done', 'node drain');
  await world.oscar.says('node return pve2');
  await world.nina.clicks('Approve', 'Deletes the lost changes of 101 docker, 104 pihole.');
  expect(await runEnds(world)).toBe('done');
  await world.oscar.reads('pve2 is back to normal', '3 guests moved back');
  expect([...nodesOf(world), isDisabled(world, '101-0')]).toEqual(['pve2', 'pve2', false]);
});

test('a guest that never started on the survivor keeps its newer data, and the card leads back to it', async () => {
  const world = await twoNodes();
  await missesOutage(world, [104]);
  await world.oscar.says('node return pve2');
  await world.nina.clicks('Approve', 'Deletes the lost changes of 104 pihole.');
  expect(await runEnds(world)).toBe('done');
  await world.oscar.reads(
    'only PARTLY',
    'mv /etc/pve/nodes/pve1/qemu-server/101.conf /etc/pve/nodes/pve2/qemu-server/',
  );
  expect([...nodesOf(world), isDisabled(world, '101-0')]).toEqual(['pve1', 'pve2', true]);
  await passes(world, 120);
  world.simulator.world.reassign(world.guest(101)!, 'pve2');
  await passes(world, 180);
  await world.oscar.reads('Left to do after the outage of pve2', 'are used again by 101 docker');
  expect(world.oscar.sees().join()).not.toContain('outage of pve1');
});

test('the return is not green while a guest stays away that the person may not see', async () => {
  const policy = `@id("site.hidden") forbid (principal, action, resource is Guest) when { resource.vmid == 101 };`;
  const world = await twoNodes({ config: sitePolicy(policy) });
  await missesOutage(world);
  await world.oscar.says('node return pve2');
  await world.nina.clicks('Approve', 'Deletes the lost changes of 104 pihole.');
  expect(await runEnds(world)).toBe('done');
  expect(await world.oscar.reads('only PARTLY', 'Guests that you may not see')).not.toContain('docker');
  expect(isDisabled(world, '101-0')).toBe(true);
});

/** With this, HA may also take the guests to a node that lacks their disks. */
const LOOSE_RULE = { strict: false };

/** HA has started 103 and 104 on ovh3, their lost changes were kept, and ovh2 is back. */
async function afterFailover(pve: SimulatedPveVersion, more: WorldOptions = {}, rule = {}): Promise<World> {
  const demo = demoWorld(pve);
  const cluster = {
    ...demo,
    replication: ['103-0', '104-0'].map((id) => ({ id, target: 'ovh3' })),
    ha: ['ct:103', 'ct:104'].map((sid) => ({ sid, state: 'started' as const })),
    haRules: [{ ...demo.haRules![0]!, resources: 'ct:103,ct:104', ...rule }],
  };
  const simulator = { speed: 0, past: true, world: cluster };
  const world = await openTestWorld({
    ssh: true,
    automations: [],
    pve,
    simulator,
    cluster: { alerts: [{ slack: OPS }] },
    ...more,
  });
  if (pve !== '8.4') world.simulator.switchBalancer(true);
  await passes(world, 180);
  await world.simulator.unplug('ovh2');
  await passes(world, 300, { step: 30 });
  await world.oscar.says('replication keep ovh2');
  await world.oscar.runsIt('lost changes on ovh2');
  expect(await runEnds(world)).toBe('done');
  await passes(world, 120);
  await world.simulator.plug('ovh2');
  await passes(world, 180, { step: 30 });
  return world;
}

test.for(['8.4', DEFAULT_PVE] as const)('on %s, the return restores what was switched off in HA', async (pve) => {
  const world = await afterFailover(pve);
  await world.oscar.clicks('Return ovh2 to normal', 'Left to do');
  await world.nina.clicks('Approve', 'Deletes the lost changes of 103 nutrition, 104 mongodb.');
  expect(await runEnds(world)).toBe('done');
  expect([103, 104].map((vmid) => world.guest(vmid)?.node)).toEqual(['ovh2', 'ovh2']);
  await passes(world, 180);
  await world.oscar.reads('Resolved: ', 'after the outage of ovh2');
  const cleanups = (await world.store.incidents({})).filter(({ kind }) => kind === 'failover-cleanup');
  expect(
    cleanups.map(({ escalations = [] }) => escalations),
    'not posted again during the run',
  ).toEqual([[]]);
});

test.for(['8.4', DEFAULT_PVE] as const)(
  'on %s, one approval is enough under an HA rule that is not strict',
  async (pve) => {
    const world = await afterFailover(pve, {}, LOOSE_RULE);
    await world.oscar.says('node return ovh2');
    await world.nina.clicks('Approve', 'ovh2 to normal');
    expect(await runEnds(world)).toBe('done');
    expect([103, 104].map((vmid) => world.guest(vmid)?.node)).toEqual(['ovh2', 'ovh2']);
    await passes(world, 180);
    await world.oscar.reads('Resolved: ', 'after the outage of ovh2');
  },
);

test.for([
  ['strict', {}],
  ['not strict', LOOSE_RULE],
] as const)(
  'under a rule that is %s, a guest whose replication fails stays with its failback off',
  async ([, rule]) => {
    const world = await afterFailover(DEFAULT_PVE, {}, rule);
    world.simulator.faults.onTask({ type: 'replication', id: '103-0' }, { fail: 'out of space' });
    await world.oscar.says('node return ovh2');
    await world.nina.clicks('Approve', 'ovh2 to normal');
    expect(await runEnds(world)).toMatch(/failed.*103-0.*out of space/s);
    await passes(world, 120, { step: 30 });
    expect([103, 104].map((vmid) => world.guest(vmid)?.node)).toEqual(['ovh3', 'ovh2']);
    await world.oscar.reads('Left to do after the outage of ovh2', 'The HA failback of 103 nutrition is switched off');
  },
);

test('a guest that is back on its old disks gets no failback while its replication fails', async () => {
  const world = await afterFailover(DEFAULT_PVE);
  const cluster = world.simulator.world;
  // Root stops the guest, and moves only its configuration back.
  world.guest(103)!.running = false;
  cluster.reassign(world.guest(103)!, 'ovh2');
  cluster.state.ha.manager.services['ct:103']!.node = 'ovh2';
  await passes(world, 120, { step: 30 });
  world.simulator.faults.onTask({ type: 'replication', id: '103-0' }, { fail: 'out of space' });
  await world.oscar.says('node return ovh2');
  await world.nina.clicks('Approve', 'ovh2 to normal');
  expect(await runEnds(world)).toMatch(/failed.*103-0.*out of space/s);
  const steps = (await world.request()).plan.steps.map(({ name }) => name);
  expect(steps.filter((name) => /^(move|failback)-103/.test(name))).toEqual(['failback-103']);
  expect(['ct:103', 'ct:104'].map((sid) => cluster.state.ha.resources.get(sid)?.failback !== 0)).toEqual([false, true]);
});

test('a job that is kept again after the approval is not run by the move of its guest', async () => {
  const world = await afterFailover(DEFAULT_PVE);
  await world.oscar.says('node return ovh2');
  await world.nina.clicks('Approve', 'ovh2 to normal');
  await expect.poll(() => isDisabled(world, '103-0')).toBe(false);
  world.simulator.world.state.jobs.get('103-0')!.disable = true;
  expect(await runEnds(world)).toMatch(/failed.*103-0.*somebody disabled the job/s);
  expect(world.guest(103)?.node).toBe('ovh3');
  await passes(world, 120);
  await world.oscar.reads('Left to do after the outage of ovh2', 'The lost changes of 103 nutrition are kept on ovh2');
});

test('a policy against moving a guest holds for the return, and the guest can be left out', async () => {
  const policy = `@id("site.stays") forbid (principal, action == Action::"ct.migrate", resource is Guest) when { resource.vmid == 103 };`;
  const world = await afterFailover(DEFAULT_PVE, { config: sitePolicy(policy) });
  await world.oscar.says('node return ovh2');
  await world.oscar.reads('NOT ALLOWED', 'site.stays');
  await world.oscar.says('node return ovh2 except:103');
  await world.nina.reads('Approval needed', 'Deletes the lost changes of 104 mongodb.');
});

test('a node can be returned in the seconds before HA notices that it is back', async () => {
  const world = await openTestWorld({ ssh: true, simulator: { speed: 0 } });
  const { ha, jobs } = world.simulator.world.state;
  ha.resources.get('ct:103')!.failback = 0;
  await passes(world, 60);
  await world.simulator.unplug('ovh2');
  await passes(world, 240);
  await expect.poll(() => world.guest(103)).toMatchObject({ node: 'ovh3', running: true });
  jobs.get('103-0')!.disable = true;
  await passes(world, 60);
  await world.simulator.plug('ovh2');
  world.simulator.world.reports.catchUp();
  await world.oscar.says('node return ovh2');
  await world.oscar.reads('return ovh2 to normal after its outage');
  expect(ha.manager.nodeStatus['ovh2']).toBe('unknown');
  expect((await world.request()).plan.steps.map(({ name }) => name)).toContain('move-103');
});
