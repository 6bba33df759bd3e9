import { describe, expect, test } from 'vitest';
import type { GuestSetup } from '../../../src/core/cluster/cluster.ts';
import type { Plan } from '../../../src/core/plans/plan.ts';
import { parseGuestSetup } from '../../../src/core/pve/guest-config.ts';
import { answerOf, planOf, refusalOf } from '../../support/commands/call-command.ts';
import {
  backup,
  type FakeWorld,
  fourNodes,
  GIB,
  job,
  NOW,
  ROUTINE_RIGHTS,
} from '../../support/commands/fake-cluster-reader.ts';
import { fakeNodes, zfsOf, zfsSnapshot } from '../../support/commands/fake-nodes.ts';
import { changeGuest, switchOff } from './danger.ts';

type Config = Readonly<Record<string, string>>;

const USUAL: Readonly<Record<number, Config>> = {
  103: { rootfs: 'local-zfs:subvol-103-disk-0,size=8G', net0: 'name=eth0,bridge=vmbr0' },
  200: { scsi0: 'local-zfs:vm-200-disk-0,size=8G', net0: 'virtio=BC:24:11:00:02:00,bridge=vmbr0' },
};

/** 103 is a running container on ovh1 with a replica on ovh3, and 200 a running VM on ovh3. */
function having(vmid: number, now: Config, pending?: Config): FakeWorld {
  const world = fourNodes();
  const setup = (more: Config): GuestSetup => parseGuestSetup({ ...USUAL[vmid], unprivileged: '1', ...now, ...more });
  changeGuest(world, vmid, { ...setup({}), next: pending && setup(pending) });
  const rights = ['Sys.Audit', 'Sys.Console', 'VM.Audit', 'VM.Backup', 'VM.Replicate', 'Datastore.Audit', 'SDN.Audit'];
  world.permissions = { '/': [...rights, ...ROUTINE_RIGHTS] };
  world.permissions['/sdn/zones/localnetwork'] = ['SDN.Audit', 'SDN.Use'];
  return world;
}

function withBridge(world: FakeWorld, ...nodes: string[]): FakeWorld {
  for (const node of nodes) world.bridges[node] = ['vmbr0', 'vmbr7'];
  return world;
}

const ON_7 = { net1: 'name=eth1,bridge=vmbr7' };
const says = ({ risks }: Plan) => risks.map((risk) => risk.says).join('\n');
const CT = { vmid: '103', target: 'ovh2' };
const VM = { vmid: '200', target: 'ovh2' };

describe('a bridge', () => {
  test('that only some nodes have decides where a guest goes, even against its replica', async () => {
    const world = withBridge(having(103, ON_7), 'ovh1', 'ovh4');
    expect((await planOf('ct migrate', { vmid: '103' }, world)).title).toContain('to ovh4');
    expect(await refusalOf('ct migrate', CT, world)).toMatchObject({
      why: "ovh2 has no bridge vmbr7, which the guest's eth1 needs",
      next: expect.stringContaining('choose target:ovh4'),
    });
  });

  test('that the token may not see is unknown and not missing', async () => {
    const world = having(103, {});
    for (const { name } of world.nodes) world.bridges[name] = [];
    expect(says(await planOf('ct migrate', CT, world))).toContain('the bot cannot see it on any node');
  });

  test('that is pending counts for a container, which is started anew, and only later for a running VM', async () => {
    expect((await refusalOf('ct migrate', CT, withBridge(having(103, {}, ON_7), 'ovh1'))).why).toContain('vmbr7');
    const given = withBridge(having(103, ON_7, { net1: 'name=eth1,bridge=vmbr0' }), 'ovh1');
    expect(says(await planOf('ct migrate', CT, given))).toBe('');
    const machine = withBridge(having(200, {}, { net1: 'virtio,bridge=vmbr7' }), 'ovh3');
    expect(says(await planOf('vm migrate', VM, machine))).toContain(
      'the guest will fail to start there: ovh2 has no bridge',
    );
  });

  test('that its replica lacks keeps a guest out of HA, and the recovery plan says so', async () => {
    const world = withBridge(having(103, ON_7), 'ovh1');
    expect((await refusalOf('ha add', { vmid: '103' }, world)).why).toContain('ovh3 has no bridge vmbr7');
    const { files = [] } = await answerOf('recovery plan', {}, world);
    expect(files.at(-1)?.text).toContain('ovh3 has no bridge vmbr7');
  });
});

describe('a snippet', () => {
  const volid = 'local:snippets/nas.sh';
  const listed = [{ volid, content: 'snippets', size: 1, at: 0, protected: false }];

  test('must be on the other node', async () => {
    const world = having(103, { hookscript: volid });
    world.contents = { 'ovh1/local': listed, 'ovh4/local': listed };
    expect((await refusalOf('ct migrate', CT, world)).why).toBe(
      `ovh2 lacks ${volid}, which the guest's hookscript names`,
    );
    expect(says(await planOf('ct migrate', { ...CT, target: 'ovh4' }, world))).toBe('');
  });

  test('that the token may not list is named, unless its storage is shared', async () => {
    expect(says(await planOf('vm migrate', VM, having(200, { cicustom: `user=${volid}` })))).toContain(volid);
    expect(says(await planOf('vm migrate', VM, having(200, { cicustom: 'user=backups:snippets/a.yaml' })))).toBe('');
  });
});

test('a VM goes to no node with fewer cores than its sockets have together; a container does', async () => {
  const many = { sockets: '4', cores: '16' };
  expect((await refusalOf('vm migrate', VM, having(200, many))).why).toMatch(
    /^The guest has 64 cores, and ovh2 has only \d+/,
  );
  expect(says(await planOf('ct migrate', CT, having(103, { cores: '64' })))).toBe('');
});

test.each([
  ['lxc.mount.entry: /srv/media media none bind,create=dir', '/srv/media of ovh1: without the same on ovh2'],
  ['lxc.mount.entry = /dev/dri dev/dri none bind,optional', '/dev/dri of ovh1: on ovh2 it may have to run without'],
  ['lxc.hook.pre-start: /root/mount.sh --password secret', 'The container uses /root/mount.sh of ovh1:'],
  ['lxc.idmap: u 1000 1000 1', 'its own id map'],
  ['lxc.mount.entry: /dev/net/tun dev/net/tun none bind\nlxc.apparmor.profile: unconfined', /^$/],
])('a move names what a raw line takes from the node: %s', async (lxc, said) => {
  expect(says(await planOf('ct migrate', CT, having(103, { lxc })))).toMatch(said);
});

describe('a disk', () => {
  test.each([
    ['local-zfs:basevol-900-disk-0/subvol-103-disk-1', 'is a linked clone'],
    ['local-zfs:900/base-900-disk-0.qcow2/103/vm-103-disk-1.qcow2', 'is a linked clone'],
    ['local-zfs:subvol-999-disk-0', 'belongs to the number 999'],
  ])('%s does not move, be it in use or pending', async (volid, why) => {
    const mp0 = `${volid},mp=/data,size=1G`;
    expect((await refusalOf('ct migrate', CT, having(103, { mp0 }))).why).toContain(why);
    expect((await refusalOf('ct migrate', CT, having(103, {}, { mp0 }))).why).toContain(why);
  });

  test('without a limit counts with what it holds', async () => {
    const world = having(103, { rootfs: 'local-zfs:subvol-103-disk-0,size=0T' });
    changeGuest(world, 103, { disk: 600 * GIB });
    expect((await refusalOf('ct migrate', CT, world)).why).toContain('The disks need 600 GiB');
  });

  test('without a size counts with what its storage lists, or nothing is promised', async () => {
    const volid = 'local-zfs:subvol-103-disk-1';
    const world = having(103, { mp0: `${volid},mp=/data` });
    const unknown = await planOf('ct migrate', CT, world);
    expect(unknown.observations[0]?.value).toContain('The time for that cannot be estimated');
    expect(says(unknown)).toContain('The size of mp0 is unknown');
    world.contents = { 'ovh1/local-zfs': [{ volid, content: 'rootdir', size: 92 * GIB, at: 0, protected: false }] };
    expect((await planOf('ct migrate', CT, world)).observations[0]?.value).toContain('up to 100 GiB');
  });
});

describe('a recovery', () => {
  const nodes = fakeNodes(['ovh2', 'ovh3'], {
    lostGuest: async () => ({ quorate: true, member: false, config: { ...USUAL[103], ...ON_7 } }),
    zfsSnapshots: async (node) =>
      zfsOf([zfsSnapshot('__replicate_103-0_1__', node === 'ovh3' ? 1 : 2, { volume: 'subvol-103-disk-0' })], 103),
    dryRun: async () => ({ would: [] }),
  });
  const recovered = (world: FakeWorld) => {
    switchOff(world, 'ovh1');
    return planOf('ct recover', { vmid: '103' }, world, { nodes, outage: { fencedAt: NOW / 1000 - 600 } });
  };

  test('goes to its one replica although that lacks the bridge, and says so', async () => {
    expect(says(await recovered(having(103, ON_7)))).toContain(
      'The guest may fail to start on ovh3. ovh3 has no bridge vmbr7',
    );
  });

  test('says what the program of an earlier release cannot tell', async () => {
    const world = fourNodes();
    expect(says(await recovered(world))).not.toContain('could not be checked');
    const around = { nodes: { ...nodes, reportsNodeTies: async () => false }, outage: { fencedAt: NOW / 1000 - 600 } };
    expect(says(await planOf('ct recover', { vmid: '103' }, world, around))).toContain(
      'raw mounts (lxc.mount.entry) and id map could not be checked',
    );
  });

  test('prefers a replica where it starts, and names the newer one', async () => {
    const world = withBridge(having(103, ON_7), 'ovh2');
    world.jobs.push(job('103-1', 'ovh1', 'ovh2'));
    const plan = await recovered(world);
    expect(plan.title).toContain('on ovh2');
    expect(says(plan)).toContain('ovh3 has a newer copy');
  });
});

describe('a restore', () => {
  function backedUp(world: FakeWorld): FakeWorld {
    const made = backup(103, 11, { volid: 'backups:backup/vzdump-lxc-103-2026_11_15-02_30_00.zst' });
    const cards = [{ key: 'net1', rest: ON_7.net1 }];
    return Object.assign(world, { backups: [made], archived: { [made.volid]: { cards } } });
  }

  test('goes to a node that has the bridge in the backup', async () => {
    const world = backedUp(withBridge(having(103, ON_7), 'ovh4'));
    expect((await planOf('ct restore', { vmid: '103' }, world)).title).toContain('on ovh4');
    expect((await refusalOf('ct restore', { vmid: '103', node: 'ovh2' }, world)).why).toContain('no bridge vmbr7');
  });

  test('brings back the data where no node has that bridge, but starts nothing', async () => {
    const world = backedUp(having(103, ON_7));
    expect(says(await planOf('ct restore', { vmid: '103' }, world))).toContain('The guest may fail to start on ovh1');
    expect((await refusalOf('ct restore', { vmid: '103', start: 'yes' }, world)).why).toContain('no bridge vmbr7');
  });

  test('keeps away from an emptied node, as a new container does', async () => {
    const world = backedUp(withBridge(having(103, ON_7), 'ovh1', 'ovh2'));
    expect((await planOf('ct create', { hostname: 'shop' }, world)).target.node).toBe('ovh1');
    world.nodes[0] = { ...world.nodes[0]!, hastate: 'maintenance' };
    expect((await planOf('ct restore', { vmid: '103' }, world)).title).toContain('on ovh2');
    expect((await planOf('ct create', { hostname: 'shop' }, world)).target.node).not.toBe('ovh1');
  });
});
