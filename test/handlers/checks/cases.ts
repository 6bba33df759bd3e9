import { commands } from '../../../handlers/index.ts';
import { sharedOptions } from '../../../handlers/options/index.ts';
import { translateShellHabit } from '../../../handlers/shell-habits.ts';
import { parseCommandText } from '../../../src/commands/parse.ts';
import { makeRegistry } from '../../../src/commands/registry.ts';
import type { ChangeCommand } from '../../../src/core/commands/command.ts';
import { type Around, defaults } from '../../support/commands/call-command.ts';
import {
  anywhere,
  backup,
  backupJob,
  type FakeWorld,
  fourNodes,
  GIB,
  job,
  NOW,
  withNodesOff,
} from '../../support/commands/fake-cluster-reader.ts';
import { fakeNodes, zfsOf, zfsSnapshot } from '../../support/commands/fake-nodes.ts';
import {
  changed,
  type Normal,
  normal,
  readyToClone,
  withTank,
  withUnusedDisk,
} from '../../support/commands/normal-cases.ts';
import { SET_PRIVILEGES } from './danger.ts';

/** A command in a world where nothing speaks against it. */
export interface Case {
  readonly title: string;
  readonly command: ChangeCommand;
  readonly options: Readonly<Record<string, string>>;
  /** A new one each time. */
  world(): FakeWorld;
  readonly around: Around;
}

const nothing = () => {};
const mayAll = (world: FakeWorld) => {
  world.permissions = { '/': [...world.permissions['/']!, 'Sys.Modify', 'Sys.Console', 'Datastore.Audit'] };
};
const maySet = (world: FakeWorld) => {
  world.permissions = { '/': [...world.permissions['/']!, ...SET_PRIVILEGES] };
};
const withCard = (world: FakeWorld) => {
  const now = 'name=eth0,bridge=vmbr0,gw=10.1.0.1,hwaddr=BC:24:11:00:01:03,ip=10.1.0.103/24,type=veth';
  world.settings = { 103: { net0: { now } } };
};
const ceph = (noout: boolean) => (world: FakeWorld) => {
  mayAll(world);
  world.ceph = { whole: true, agreeing: ['ovh1'], monitors: 1, disksOn: [], pools: [], disksDown: 0, noout };
};
const underHa = (world: FakeWorld) => {
  mayAll(world);
  const nodes = ['ovh1', 'ovh3'].map((name, at) => ({ name, priority: 2 - at }));
  world.services = [{ sid: 'ct:103', node: 'ovh1', crmState: 'started', state: 'started' }];
  world.homes = [{ ...anywhere('ct:103'), rule: 'web', nodes, strict: true }];
};
const backedUp = (vmid: number) => (world: FakeWorld) => {
  const volid = `backups:backup/vzdump-${vmid === 200 ? 'qemu' : 'lxc'}-${vmid}-2026_11_15-02_30_00.zst`;
  world.backups = [backup(vmid, 11, { volid })];
  if (vmid !== 200) return;
  const disk = { key: 'scsi0', storage: 'local-zfs', size: 8 * GIB, held: true, rest: '' };
  world.archived = { [volid]: { cards: [{ key: 'net0', rest: 'virtio,bridge=vmbr0' }], disks: [disk] } };
};
const all =
  (...steps: readonly ((world: FakeWorld) => void)[]) =>
  (world: FakeWorld) => {
    for (const step of steps) step(world);
  };

/** The node of that guest is off, and ovh4 has its replica. */
function lost(vmid: number, node: string, volume: string, config: Readonly<Record<string, string>>): Normal {
  const nodes = fakeNodes(['ovh4'], {
    lostGuest: async () => ({ quorate: true, member: false, config }),
    zfsSnapshots: async () => zfsOf([zfsSnapshot(`__replicate_${vmid}-0_1__`, 1, { volume })], vmid),
    dryRun: async () => ({ would: [] }),
  });
  const arrange = (world: FakeWorld) => {
    withNodesOff(world, node);
    world.jobs = [job(`${vmid}-0`, node, 'ovh4')];
  };
  return [{ vmid: String(vmid) }, arrange, { nodes, outage: { fencedAt: NOW / 1000 - 600 } }];
}

/** The node of that guest is off, and it has only a backup. */
function lostWithBackup(vmid: number, node: string, config: Readonly<Record<string, string>>): Normal {
  const nodes = fakeNodes(['ovh4'], {
    lostGuest: async () => ({ quorate: true, member: false, config, digest: 'a'.repeat(40) }),
    zfsSnapshots: async () => zfsOf([], vmid),
    dryRun: async () => ({ would: [] }),
  });
  const arrange = (world: FakeWorld) => {
    backedUp(vmid)(world);
    withNodesOff(world, node);
    world.jobs = [];
  };
  return [{ vmid: String(vmid) }, arrange, { nodes, outage: { fencedAt: NOW / 1000 - 600 } }];
}

function withProxy(published: boolean): Around {
  const site = { domain: 'wiki.example.org', guest: 103, owner: 'BC:24:11:00:01:03', address: '10.1.0.103' };
  const sites = published ? [{ ...site, port: 8080, marker: 'bascule:r-1', https: true, edited: false }] : [];
  const template = { text: 'server {}', sha256: 'a'.repeat(64), https: true };
  return {
    defaults: { ...defaults, proxy: { vmid: 117, template, addresses: ['203.0.113.10'] } },
    nodes: fakeNodes(['ovh2'], {
      webSites: async () => ({ sites, names: [] }),
      hasExactSite: async () => true,
      checkReach: async () => ({ addresses: ['203.0.113.10'], open: true }),
      dryRun: async () => ({ would: [] }),
    }),
  };
}

function withJobFromChat(world: FakeWorld): void {
  world.backupJobs = [...world.backupJobs, backupJob('weekly', [103], { comment: 'bascule:r-1' })];
}

/** Commands whose example needs another world, and further plans of one command: the part behind the comma says which. */
const more: Readonly<Record<string, Normal>> = {
  'backup add': [{ vmid: '110', storage: 'backups', keep: 'last 1' }, mayAll],
  'backup cover': [{ vmid: '110' }, mayAll],
  'backup cover, of several guests': [{}, mayAll],
  'backup exclude': [{ vmid: '103' }, mayAll],
  'backup remove': [{ job: 'weekly' }, all(mayAll, withJobFromChat)],
  'backup retention': [{ job: 'nightly', keep: '3 daily' }, mayAll],
  'backup schedule': [{ job: 'nightly', schedule: '04:00' }, mayAll],
  'backup test': [{ vmid: '103' }, backedUp(103)],
  'ceph noout': [{ for: '2h' }, ceph(false)],
  'ceph unset': [{}, ceph(true)],
  'clone, of a VM': [{ vmid: '200', hostname: 'trial' }, readyToClone(200, 'virtio=BC:24:11:00:02:00,bridge=vmbr0')],
  'ct recover': lost(117, 'ovh2', 'subvol-117-disk-0', {
    hostname: 'wiki',
    rootfs: 'local-zfs:subvol-117-disk-0,size=8G',
    net0: 'name=eth0,bridge=vmbr0,hwaddr=BC:24:11:00:01:17,ip=10.1.0.117/24',
  }),
  'ct recover, from its backup': lostWithBackup(117, 'ovh2', {
    hostname: 'wiki',
    rootfs: 'local-zfs:subvol-117-disk-0,size=8G',
    net0: 'name=eth0,bridge=vmbr0,hwaddr=BC:24:11:00:01:17,ip=10.1.0.117/24',
  }),
  'ct resize': [{ vmid: '103', memory: '8192', disk: '+10G' }, nothing],
  'ct restore': [{ vmid: '110' }, backedUp(110)],
  'ct restore, started with network': [{ vmid: '110', start: 'yes', network: 'yes' }, backedUp(110)],
  'ct restore, in its place': [{ vmid: '110', overwrite: 'yes', start: 'yes' }, backedUp(110)],
  'disk add, to a VM': [{ vmid: '200', disk: '50' }, nothing],
  'disk attach, as a further disk': [{ vmid: '103', path: '/mnt/old' }, withUnusedDisk],
  'disk move, of a VM': [{ vmid: '200', storage: 'tank' }, withTank],
  'ha add': [{ vmid: '103' }, mayAll],
  'ha remove': [{ vmid: '103' }, underHa],
  'ha set': [{ vmid: '103', state: 'stopped' }, underHa],
  'proxy add': [{ domain: 'wiki.example.org', vmid: '103', port: '8080' }, nothing, withProxy(false)],
  'proxy add, of a published site': [{ domain: 'wiki.example.org', vmid: '103', port: '81' }, nothing, withProxy(true)],
  'proxy remove': [{ domain: 'wiki.example.org' }, nothing, withProxy(true)],
  'rules enforce': [
    { vmid: '117', rule: 'swap' },
    changed(117, { description: 'except-swap: why', tags: ['except-swap'] }),
  ],
  'rules except': [{ vmid: '117', rule: 'swap', reason: 'test' }, nothing],
  'rules fix': [{ vmid: '110' }, all(mayAll, changed(110, { onboot: false }))],
  'rules fix, of several guests': [{ rule: 'protection' }, nothing],
  set: [{ vmid: '110', tags: 'ignore-space', notes: 'Graphs' }, maySet],
  'set, of a VM’s hardware': [{ vmid: '200', sockets: '2', cpulimit: '1' }, maySet],
  'set, of its VLAN': [{ vmid: '103', vlan: '20' }, all(maySet, withCard)],
  'set, of its pool': [{ vmid: '110', pool: 'web' }, maySet],
  'set, of its address': [{ vmid: '103', address: '10.1.0.240' }, all(maySet, withCard)],
  'vm recover': lost(200, 'ovh3', 'vm-200-disk-0', {
    name: 'win',
    scsi0: 'local-zfs:vm-200-disk-0,size=32G',
    net0: 'virtio=BC:24:11:00:02:00,bridge=vmbr0',
  }),
  'vm recover, from its backup': lostWithBackup(200, 'ovh3', {
    name: 'win',
    scsi0: 'local-zfs:vm-200-disk-0,size=32G',
    net0: 'virtio=BC:24:11:00:02:00,bridge=vmbr0',
  }),
  'vm resize': [{ vmid: '200', cores: '4', memory: '4G' }, nothing],
  'vm restore': [{ vmid: '200' }, backedUp(200)],
  'vm restore, in its place': [
    { vmid: '200', overwrite: 'yes' },
    all(backedUp(200), changed(200, { status: 'stopped' })),
  ],
};

/** A command that is in no table is tried with its own first example, so that nobody has to add it. */
function byExample(command: ChangeCommand): Normal {
  const parsed = parseCommandText(
    command.examples[0]!,
    makeRegistry([command], ['off'], sharedOptions),
    translateShellHabit,
    '',
  );
  return [parsed.options, nothing];
}

export const cases: readonly Case[] = commands
  .filter((command) => 'plan' in command)
  .flatMap((command) => {
    const listed = Object.entries({ ...normal, ...more }).filter(([title]) => title.split(',')[0] === command.name);
    const found = listed.length > 0 ? listed : [[command.name, byExample(command)] as const];
    return found.map(([title, [options, arrange, around = {}]]) => {
      const world = () => {
        const made = fourNodes();
        arrange(made);
        return made;
      };
      return { title, command, options, around, world };
    });
  });

export const caseOf = (title: string): Case => cases.find((one) => one.title === title)!;
