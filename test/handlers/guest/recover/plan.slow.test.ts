import { describe, expect, test } from 'vitest';
import { defaults, goldenPlan, planOf, refusalOf } from '../../../support/commands/call-command.ts';
import { fourNodes, job, NOW, withNodesOff } from '../../../support/commands/fake-cluster-reader.ts';
import { fakeNodes, zfsOf, zfsSnapshot } from '../../../support/commands/fake-nodes.ts';
import type { World } from '../../../support/fakes/bot-world.ts';
import {
  approveRecovery,
  disabled,
  nodesWithReplicas,
  openWithOvh2Off,
  openWithReplica,
  place,
  withOvh3Off,
} from './replicated-guests.ts';

function recoverWiki(config: Record<string, string>, around = {}) {
  const world = withNodesOff(fourNodes(), 'ovh2');
  world.jobs = [job('117-0', 'ovh2', 'ovh4')];
  const wiki = { ...config, rootfs: 'local-zfs:subvol-117-disk-0,size=8G' };
  const nodes = fakeNodes(['ovh4'], {
    lostGuest: async () => ({ quorate: true, member: false, config: wiki }),
    zfsSnapshots: async () => zfsOf([zfsSnapshot('__replicate_117-0_1__', 1, { volume: 'subvol-117-disk-0' })], 117),
    dryRun: async () => ({ would: [] }),
  });
  return planOf('ct recover', { vmid: '117', seen: 'power is off in the panel' }, world, { ...around, nodes });
}

describe('the plan to recover a guest', () => {
  test('takes the newest copy, and HA’s fencing as proof', async () => {
    const outage = { fencedAt: NOW / 1000 - 600 };
    const plan = await planOf('vm recover', { vmid: '200' }, withOvh3Off(), { nodes: nodesWithReplicas(), outage });
    expect(plan.steps.map(({ name }) => name)).toEqual(['pause-200-0', 'pause-200-1', 'end-receive', 'take', 'start']);
    const { text, file } = goldenPlan('vm recover', plan);
    await expect(text).toMatchFileSnapshot(file);
  });

  test('says who saw that a container’s node is off, and the age of the replica', async () => {
    const plan = await recoverWiki({ hostname: 'wiki' });
    expect(plan.observations).toContainEqual({
      label: 'Why ovh2 is off',
      value: 'Alice saw: power is off in the panel',
      stands: 'in-summary',
    });
    const { text, file } = goldenPlan('ct recover', plan);
    await expect(text).toMatchFileSnapshot(file);
  });

  test('says that the guest keeps the gateway of its node, where each node has its own', async () => {
    const gateway = { ovh1: '10.1.0.1', ovh2: '10.1.0.2', ovh3: '10.1.0.3', ovh4: '10.1.0.4' };
    const around = { defaults: { ...defaults, ct: { ...defaults.ct, gateway } } };
    const seen = 'power is off in the panel';
    const said = async (planning: ReturnType<typeof planOf>) =>
      (await planning).risks.find(({ code }) => code === 'leaves-gateway')?.says;
    expect(
      await said(planOf('vm recover', { vmid: '200', seen }, withOvh3Off(), { ...around, nodes: nodesWithReplicas() })),
    ).toContain('Guests on ovh3 use the gateway 10.1.0.3, and those on ovh4 10.1.0.4');

    expect(await said(recoverWiki({ net0: 'name=eth0,bridge=vmbr0,ip=10.1.0.117/24,gw=10.1.0.2' }, around))).toContain(
      'keeps its gateway 10.1.0.2, but guests on ovh4 use 10.1.0.4',
    );
  });

  test('is refused while a lock says that its disks may be half changed', async () => {
    const given = { vmid: '200', seen: 'it is off in the panel' };
    const world = withOvh3Off();
    expect(
      (await refusalOf('vm recover', given, world, { nodes: nodesWithReplicas({ lock: 'rollback' }) })).why,
    ).toContain('rollback');
  });

  test('is refused while a replication is being removed, which would delete the newest data', async () => {
    const world = withOvh3Off();
    world.jobs = [job('200-0', 'ovh3', 'ovh1'), job('200-1', 'ovh3', 'ovh4', { removing: true })];
    const given = { vmid: '200', seen: 'its power light is dark' };
    const { why, next } = await refusalOf('vm recover', given, world, { nodes: nodesWithReplicas() });
    expect(why).toContain('Replication 200-1 is being removed');
    expect(why).toContain('deletes its newest data on ovh3');
    expect(next).toContain('pvesr delete 200-1 --force 1');
  });
});

test('a start that fails gives the guest back to its node, and its replication is enabled again', async () => {
  const world = await openWithReplica();
  world.guest(104)!.startFails = 'no such device';
  await world.simulator.unplug('ovh2');
  await approveRecovery(world);
  await world.becomes('failed', 'ct recover');
  expect(await world.oscar.reads('startup for container')).not.toContain('stays disabled');
  expect(place(world)).toEqual({ node: 'ovh2', running: false });
  expect(disabled(world)).toBe(false);
});

const starts = (world: World) => world.simulator.effects.all.filter(({ kind, id }) => kind === 'start' && id === '104');
const moves = (world: World) =>
  world.simulator.effects.all.filter(({ kind, id }) => kind === 'guest.moved' && id === '104');

test('an answer that is lost when the guest is moved: it moves once, and starts once', async () => {
  const world = await openWithOvh2Off();
  world.simulator.onSsh({ verb: 'guest.adopt', mode: 'run' }, { kind: 'lose-answer' });
  await approveRecovery(world);
  await world.becomes('done', 'ct recover');
  expect([moves(world).length, starts(world).length]).toEqual([1, 1]);
  expect(world.guest(104)).toMatchObject({ node: 'ovh1', running: true });
});

/** The bot dies once the guest belongs to ovh1, and before it starts there. */
async function diesBeforeTheStart(world: World, meanwhile: () => Promise<void> | void): Promise<void> {
  const { store } = world;
  const write = store.writeStep.bind(store);
  let died = false;
  store.writeStep = async (step, entries) => {
    if (died) throw new Error('the process is gone');
    await write(step, entries);
    died = step.name === 'take' && step.state === 'done';
  };
  await approveRecovery(world);
  await expect.poll(() => died).toBe(true);
  await world.restart(meanwhile);
}

async function bootCutOff(world: World): Promise<void> {
  world.simulator.partition(['ovh2'], ['ovh1', 'ovh3', 'ovh4']);
  await world.simulator.plug('ovh2');
}

test('its node, only cut off, is there again while the bot waits for a lost answer: the guest is not started twice', async () => {
  const world = await openWithOvh2Off();
  const { store } = world;
  const write = store.writeStep.bind(store);
  store.writeStep = async (step, entries) => {
    await write(step, entries);
    if (step.name !== 'take' || step.state !== 'done') return;
    world.clock.passes(2 * 60_000);
    await bootCutOff(world);
  };
  await approveRecovery(world);
  await world.becomes('failed', 'ct recover');
  await world.oscar.reads('not done, ovh2 still runs');
  expect(starts(world)).toEqual([]);
  expect(world.guest(104)!.node).toBe('ovh2');
});

// biome-ignore format: this is a table
test.each<[string, (world: World) => Promise<void> | void, string]>([
  ['its node is back', (world) => world.simulator.plug('ovh2'), 'ovh2 is back'],
  ['its node answers', bootCutOff, 'ovh2 still runs'],
  ['nobody knows what its node did', (world) => world.clock.passes(10 * 60_000), 'the bot was away for 10 min'],
])('a restarted bot gives the guest back with its replication, and does not start it, if %s', async (_, meanwhile, why) => {
  const world = await openWithOvh2Off();
  await diesBeforeTheStart(world, () => meanwhile(world));
  await world.becomes('failed', 'ct recover');
  await world.oscar.reads(`not done, ${why}`);
  expect(starts(world)).toEqual([]);
  expect([world.guest(104)!.node, disabled(world)]).toEqual(['ovh2', false]);
});

const movesByHand = ({ simulator, guest }: World, node: string) => simulator.world.reassign(guest(104)!, node);

async function runsAndIsMovedBack(world: World): Promise<void> {
  const upid = world.simulator.tasks.start({ node: 'ovh1', type: 'vzstart', id: '104' }, async () => {});
  await expect.poll(() => world.simulator.tasks.find(upid)?.status).not.toBe('running');
  movesByHand(world, 'ovh2');
}

test.each<[string, (world: World) => Promise<void> | void]>([
  ['somebody has moved the guest to a third node', (world) => movesByHand(world, 'ovh4')],
  ['the guest has run elsewhere, and was moved back by hand', runsAndIsMovedBack],
])('a recovery that is given up leaves replication disabled if %s', async (_, meanwhile) => {
  const world = await openWithOvh2Off();
  await diesBeforeTheStart(world, async () => {
    await meanwhile(world);
    await world.simulator.plug('ovh2');
  });
  await world.becomes('failed', 'ct recover');
  await world.oscar.reads('Replication 104-0 stays disabled');
  expect(disabled(world)).toBe(true);
});

test('a bot that ends while the guest starts: the next one goes on, and nothing is done twice', async () => {
  const world = await openWithOvh2Off();
  world.tasks.hold();
  await approveRecovery(world);
  await expect.poll(() => world.writes(), { timeout: 10_000 }).toContain('POST /nodes/ovh1/lxc/104/status/start');
  await world.restart(() => world.tasks.release());
  await world.becomes('done', 'ct recover');
  expect([moves(world).length, starts(world).length]).toEqual([1, 1]);
  expect(world.simulator.world.state.jobs.get('104-0')?.disable).toBe(true);
});
