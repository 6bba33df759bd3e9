import { afterEach, beforeEach, describe, expect, test } from 'vitest';
import { defaults, goldenPlan, planOf, refusalOf } from '../../support/commands/call-command.ts';
import { fourNodes, job, NOW } from '../../support/commands/fake-cluster-reader.ts';
import { fakeNodes, zfsOf, zfsSnapshot } from '../../support/commands/fake-nodes.ts';
import { openWorld, type World } from '../../support/fakes/bot-world.ts';

/** 104 mongodb is on ovh2, with a replica on ovh1, and HA does not manage it. */
const SEEN = 'seen:"power is off in the panel"';

describe('the plan', () => {
  const volume = 'vm-200-disk-0';
  const config = {
    name: 'win',
    scsi0: `local-zfs:${volume},size=32G`,
    net0: 'virtio=BC:24:11:00:02:00',
    usb0: 'host=1-2',
  };
  const nodes = (more: Readonly<Record<string, string>> = {}) =>
    fakeNodes(['ovh1', 'ovh4'], {
      lostGuest: async () => ({ quorate: true, member: false, config: { ...config, ...more } }),
      zfsSnapshots: async (node) =>
        zfsOf([zfsSnapshot('__replicate_200-0_1__', node === 'ovh4' ? 1 : 2, { volume })], 200),
      dryRun: async () => ({ would: [] }),
    });
  const off = () => {
    const world = fourNodes();
    world.nodes[2] = { ...world.nodes[2]!, online: false };
    world.jobs = [job('200-0', 'ovh3', 'ovh1'), job('200-1', 'ovh3', 'ovh4')];
    return world;
  };

  test('takes the newest copy, and HA’s fencing as proof', async () => {
    const outage = { fencedAt: NOW / 1000 - 600 };
    const plan = await planOf('vm recover', { vmid: '200' }, off(), { nodes: nodes(), outage });
    expect(plan.steps.map(({ name }) => name)).toEqual(['pause-200-0', 'pause-200-1', 'take', 'start']);
    const { text, file } = goldenPlan('vm recover', plan);
    await expect(text).toMatchFileSnapshot(file);
  });

  test('of a container says who saw that its node is off, and how old the copy is', async () => {
    const world = fourNodes();
    world.nodes[1] = { ...world.nodes[1]!, online: false };
    world.jobs = [job('117-0', 'ovh2', 'ovh4')];
    const wiki = { hostname: 'wiki', rootfs: 'local-zfs:subvol-117-disk-0,size=8G' };
    const given = fakeNodes(['ovh4'], {
      lostGuest: async () => ({ quorate: true, member: false, config: wiki }),
      zfsSnapshots: async () => zfsOf([zfsSnapshot('__replicate_117-0_1__', 1, { volume: 'subvol-117-disk-0' })], 117),
      dryRun: async () => ({ would: [] }),
    });
    const plan = await planOf('ct recover', { vmid: '117', seen: 'power is off in the panel' }, world, {
      nodes: given,
    });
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
    expect(await said(planOf('vm recover', { vmid: '200', seen }, off(), { ...around, nodes: nodes() }))).toContain(
      'Guests on ovh3 use the gateway 10.1.0.3, and those on ovh4 10.1.0.4',
    );

    const world = fourNodes();
    world.nodes[1] = { ...world.nodes[1]!, online: false };
    world.jobs = [job('117-0', 'ovh2', 'ovh4')];
    const wiki = {
      rootfs: 'local-zfs:subvol-117-disk-0,size=8G',
      net0: 'name=eth0,bridge=vmbr0,ip=10.1.0.117/24,gw=10.1.0.2',
    };
    const given = fakeNodes(['ovh4'], {
      lostGuest: async () => ({ quorate: true, member: false, config: wiki }),
      zfsSnapshots: async () => zfsOf([zfsSnapshot('__replicate_117-0_1__', 1, { volume: 'subvol-117-disk-0' })], 117),
      dryRun: async () => ({ would: [] }),
    });
    expect(await said(planOf('ct recover', { vmid: '117', seen }, world, { ...around, nodes: given }))).toContain(
      'keeps its gateway 10.1.0.2, but guests on ovh4 use 10.1.0.4',
    );
  });

  test('is refused while the node answers the bot, or a lock says that its disks may be half changed', async () => {
    const given = { vmid: '200', seen: 'it is off in the panel' };
    const world = off();
    expect((await refusalOf('vm recover', given, world, { nodes: nodes({ lock: 'rollback' }) })).why).toContain(
      'rollback',
    );
    world.answering = ['ovh3'];
    expect((await refusalOf('vm recover', given, world, { nodes: nodes() })).why).toContain('ovh3 is still running');
    const { next } = await refusalOf('vm recover', given, { ...world, jobs: [] }, { nodes: nodes() });
    expect(next).toContain('only if all its disks are on shared storage: switch ovh3 off');
    for (const seen of ['yes', '"  .    ,   .  "', 'off       !'])
      await expect(refusalOf('vm recover', { vmid: '200', seen }, world)).rejects.toThrow(/does not say what you saw/);
  });

  test('where the bot reaches no node, the line to type stops replication before it moves the guest', async () => {
    const given = { vmid: '200', seen: 'power is off in the panel' };
    const { next } = await refusalOf('vm recover', given, off(), { nodes: fakeNodes([], {}) });
    expect(next).toMatch(
      /pvesh set \/cluster\/replication\/200-0 --disable 1 && pvesh set .*200-1 --disable 1 && mv .*200\.conf .* && qm start 200$/,
    );
  });

  test('does not take the words of the example for what somebody saw', async () => {
    const seen = 'The provider panel says it is powered off.';
    const refusal = await refusalOf('vm recover', { vmid: '200', seen }, off(), { nodes: nodes() });
    expect(refusal.why).toBe('These are the words of the example, not yours');
    expect(refusal.next).toContain('check whether ovh3 is off');
  });

  test('made again before its run, it does not rely on what was seen of another node, or before this one was back', async () => {
    const given = { vmid: '200', seen: 'its power light is dark' };
    const previous = await planOf('vm recover', given, off(), { nodes: nodes() });
    const later = { nodes: nodes(), now: NOW + 1_800_000 };
    const same = await planOf('vm recover', given, off(), { ...later, previous, outage: { aliveAt: NOW / 1000 - 60 } });
    expect(same.intent).toEqual(previous.intent);
    const back = { ...later, previous, outage: { aliveAt: NOW / 1000 + 600 } };
    expect((await refusalOf('vm recover', given, off(), back)).why).toMatch(/^ovh3 was there again at .* after Alice/);
    const other = { ...previous, intent: { ...previous.intent, from: 'ovh2' } };
    expect((await refusalOf('vm recover', given, off(), { ...later, previous: other })).why).toBe(
      'The guest is on ovh3 now, but Alice checked ovh2',
    );
  });

  test('is refused while a replication is being removed, which would delete the newest data', async () => {
    const world = off();
    world.jobs = [job('200-0', 'ovh3', 'ovh1'), job('200-1', 'ovh3', 'ovh4', { removing: true })];
    const given = { vmid: '200', seen: 'its power light is dark' };
    const { why, next } = await refusalOf('vm recover', given, world, { nodes: nodes() });
    expect(why).toContain('Replication 200-1 is being removed');
    expect(why).toContain('deletes its newest data on ovh3');
    expect(next).toContain('pvesr delete 200-1 --force 1');
  });

  test('warns of a newer copy on a node that cannot be asked, or that was not chosen', async () => {
    const given = { vmid: '200', seen: 'its power light is dark' };
    const says = async (more: Readonly<Record<string, string>>, reached = nodes()) =>
      (await planOf('vm recover', { ...given, ...more }, off(), { nodes: reached })).risks.map((risk) => risk.says);
    expect(await says({})).not.toContainEqual(expect.stringContaining('ewer copy'));
    expect(await says({ target: 'ovh1' })).toContain('ovh4 has a newer copy.');
    const half = { ...nodes(), has: (name: string) => name === 'ovh1' };
    expect(await says({}, half)).toContain('ovh4 may have a newer copy: it cannot be checked now.');
  });

  test('tells apart disks of one name on two storages, and copies of different times', async () => {
    const given = { vmid: '200', seen: 'its power light is dark' };
    const two = (...datasets: readonly (readonly [string, number])[]) => ({
      ...nodes({ scsi1: `tank:${volume},size=32G` }),
      zfsSnapshots: async () =>
        zfsOf(
          datasets.map(([pool, hours]) =>
            zfsSnapshot(`__replicate_200-0_${hours}__`, hours, { volume, dataset: `${pool}/${volume}` }),
          ),
          200,
        ),
    });
    const refusal = await refusalOf('vm recover', given, off(), { nodes: two(['rpool/data', 1]) });
    expect(refusal.why).toContain('ovh1 lacks scsi0 or scsi1');
    const plan = async (hours: number) =>
      (await planOf('vm recover', given, off(), { nodes: two(['rpool/data', 1], ['tank', hours]) })).risks;
    expect((await plan(1)).map(({ code }) => code)).not.toContain('uneven-copy');
    expect((await plan(2)).find(({ code }) => code === 'uneven-copy')?.says).toContain('copied at different times');
  });
});

describe('ct recover', () => {
  let world: World;
  beforeEach(async () => {
    // At a faster pace a busy machine would see the node fenced before the bot has answered.
    world = await openWorld({ ssh: true, simulator: { speed: 1 } });
    world.simulator.replicationRound();
  });
  afterEach(() => world.close());

  const place = () => ({ node: world.guest(104)!.node, running: world.guest(104)!.running });
  const disabled = () => world.simulator.world.state.jobs.get('104-0')!.disable === true;

  test('the guest of a node that is off runs from its replica, and its replication waits for a person', async () => {
    await world.simulator.unplug('ovh2');
    await world.oscar.says(`ct recover 104 ${SEEN}`);
    const plan = await world.nina.reads('start CT 104 mongodb on ovh1 instead of ovh2');
    expect(plan).toContain('oscar saw: power is off in the panel');
    expect(plan).toMatch(/Data written after .* is missing on ovh1\. Only ovh2 may still have it\./);
    await world.nina.clicks('Approve', 'mongodb');
    await world.becomes('done', 'ct recover');
    const told = await world.oscar.reads('CT 104 mongodb runs on ovh1');
    expect(told).toContain('replication enable job:104-0');
    expect(place()).toEqual({ node: 'ovh1', running: true });
    expect(disabled()).toBe(true);
    expect(world.writes()).toEqual(['PUT /cluster/replication/104-0', 'POST /nodes/ovh1/lxc/104/status/start']);

    await world.simulator.plug('ovh2');
    world.simulator.replicationRound();
    // Nothing runs twice, and what only ovh2 has is still there.
    expect(place()).toEqual({ node: 'ovh1', running: true });
    expect(world.simulator.world.node('ovh1').replication.get('104-0')?.lastTry ?? 0).toBe(0);
  });

  describe('it is refused', () => {
    test('without proof that the node is off', async () => {
      await world.simulator.unplug('ovh2');
      await world.oscar.says('ct recover 104');
      const told = await world.oscar.reads('was not started on another node');
      expect(told).toContain('Nothing proves that ovh2 is off');
      expect(told).toContain('ct recover vmid:104 seen:');
    });

    test('while the node is only cut off, whatever somebody saw', async () => {
      world.simulator.partition(['ovh2'], ['ovh1', 'ovh3', 'ovh4']);
      await world.oscar.says(`ct recover 104 ${SEEN}`);
      expect(await world.oscar.reads('ovh2 is still running')).toContain('it is cut off from the cluster');
      await world.simulator.silence('ovh2');
      world.simulator.nodeProgram('ovh1').answering.add(world.simulator.world.node('ovh2').ip);
      await world.oscar.says(`ct recover 104 ${SEEN}`);
      await world.oscar.reads('ovh2 still answers at');
      expect(place()).toEqual({ node: 'ovh2', running: true });
      expect(world.writes()).toEqual([]);
    });

    test('while its node is online, for a guest under HA, and for one without a copy', async () => {
      await world.oscar.says(`ct recover 104 ${SEEN}`);
      await world.oscar.reads('The guest’s node ovh2 is online');
      await world.simulator.unplug('ovh2');
      await world.oscar.says(`ct recover 103 ${SEEN}`);
      await world.oscar.reads('HA manages this guest, and starts it on another node once ovh2 is fenced');
      await world.simulator.unplug('ovh4');
      await world.oscar.says(`ct recover 104 ${SEEN}`);
      expect(await world.oscar.reads('The cluster has no quorum')).toContain('pvecm expected 1');
    });

    test('without a copy of its disks', async () => {
      await world.simulator.unplug('ovh4');
      await world.oscar.says(`ct recover 120 ${SEEN}`);
      await world.oscar.reads('No other node has a copy of all its disks', 'lacks rootfs');
    });
  });

  test('a start that fails gives the guest back to its node, and its replication stays disabled', async () => {
    world.guest(104)!.startFails = 'no such device';
    await world.simulator.unplug('ovh2');
    await world.oscar.says(`ct recover 104 ${SEEN}`);
    await world.nina.clicks('Approve', 'mongodb');
    await world.becomes('failed', 'ct recover');
    expect(await world.oscar.reads('Replication 104-0 stays disabled')).toContain('startup for container');
    expect(place()).toEqual({ node: 'ovh2', running: false });
    expect(disabled()).toBe(true);
  });

  test('one that a backup held is moved, and its card says how to start it', async () => {
    world.guest(104)!.lock = 'backup';
    await world.simulator.unplug('ovh2');
    await world.oscar.says(`ct recover 104 ${SEEN}`);
    await world.nina.clicks('Approve', 'mongodb');
    await world.becomes('done', 'ct recover');
    expect(await world.oscar.reads('NOT started yet: CT 104 mongodb')).toContain('ct unlock vmid:104');
    expect(place()).toEqual({ node: 'ovh1', running: false });
  });
});
