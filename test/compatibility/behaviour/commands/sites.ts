import { join } from 'node:path';
import {
  DEMO_VM_SETTINGS,
  SITE_WORLDS,
  type Simulator,
  type SimulatorOptions,
  type WorldSpec,
  withVmSources,
} from '../../../../adapters/simulator/index.ts';
import { GIB } from '../../../../src/core/basics/byte-units.ts';
import { addSecondDisk, NEGLECTED } from './neglected-site.ts';

export interface Lines {
  readonly healthy: readonly string[];
  readonly outage: readonly string[];
}

/** The clusters on which the lines are typed. Every release meets today's simulator, so that only the bot differs. */
export interface Site {
  readonly name: string;
  readonly simulator: Partial<SimulatorOptions> & { readonly world: WorldSpec };
  readonly people: readonly string[];
  /** Part of the cluster's config. Every recorded release must accept it. */
  readonly cluster: object;
  /** The site's own scripts, as the config declares them. */
  readonly scripts?: object;
  /** The bot has the token and the settings of the level `watch`. */
  readonly onlyWatches?: boolean;
  /** Changes the cluster before the bot starts. In lines, `{name}` stands for each value of the result. */
  readonly stage: (simulator: Simulator) => Readonly<Record<string, string>>;
  /** These are typed in place of the examples. */
  readonly lines?: Lines;
  /** What stands here for the guests, nodes and storages that the examples name. */
  readonly words: Readonly<Record<string, string>>;
  /** These lines really run first, so that there is something to revoke or undo. `{name}` is the id of each. */
  readonly past: Readonly<Record<string, string>>;
  /** The node that fails at the end, and is `ovh2` in the examples. */
  readonly fails?: string;
}

/** The examples need these guests too: many commands take only one that is stopped, protected or without backups. */
export const SPARE = { ct: 150, vm: 250, protectedCt: 151, protectedVm: 251 } as const;

function withSpares(world: WorldSpec, node: string, storage: string): WorldSpec {
  const own = world.guests ?? [];
  const stopped = { node, storage, running: false };
  const whole = withVmSources({
    ...world,
    guests: [
      ...own,
      { ...stopped, vmid: SPARE.ct, name: 'spare-ct', tags: 'spare-ct' },
      { ...stopped, vmid: SPARE.vm, name: 'spare-vm', tags: 'spare-vm', kind: 'qemu' },
      { ...stopped, vmid: SPARE.protectedCt, name: 'kept-ct', tags: 'spare-ct', protection: true },
      { ...stopped, vmid: SPARE.protectedVm, name: 'kept-vm', tags: 'spare-vm', protection: true, kind: 'qemu' },
    ],
    pools: world.pools ?? [{ id: 'web' }],
    storages: [
      ...world.storages,
      { id: 'tank', type: 'zfspool', content: ['images', 'rootdir'], total: 4000 * GIB },
      // It raises the alert that lines acknowledge and silence.
      { id: 'nas', type: 'nfs', content: ['iso'], shared: true, total: 100 * GIB, used: 99 * GIB },
    ],
    backupJobs: (world.backupJobs ?? []).flatMap((job) => [
      { ...job, id: 'nightly', vmid: job.vmid === 'all' ? own.map(({ vmid }) => vmid).join() : job.vmid },
      { ...job, id: 'spares', schedule: 'sun 01:00', vmid: `${SPARE.ct},${SPARE.vm}` },
    ]),
  });
  return { ...whole, guests: whole.guests?.map((guest) => (guest.template ? { ...guest, node } : guest)) };
}

function stageSpares(simulator: Simulator) {
  for (const vmid of [SPARE.protectedCt, SPARE.protectedVm]) addSecondDisk(simulator, vmid, 'unused0');
  const backup = simulator.world.volumes.find(({ vmid, content }) => vmid === SPARE.ct && content === 'backup');
  return { backup: backup!.volid };
}

/** The releases were recorded with VMs that have one disk, no other drive and no notes. */
function asRecorded(site: 'one-host' | 'two-nodes'): WorldSpec {
  const world = SITE_WORLDS[site]('9.2');
  const plain = { drives: [], config: { agent: '1', ostype: 'l26' } };
  return {
    ...world,
    templates: world.templates?.filter(({ volid }) => !volid.includes(':iso/')),
    guests: world.guests?.map((guest) => (guest.kind === 'qemu' ? { ...guest, ...plain } : guest)),
  };
}

/** The examples choose guests by tag and pool. */
function labelled(world: WorldSpec): WorldSpec {
  const labels: Record<number, object> = {
    100: { tags: 'vms' },
    103: { tags: 'vms' },
    104: { tags: 'cts', pool: 'web' },
    105: { tags: 'cts;db;web', pool: 'web' },
  };
  return { ...world, guests: world.guests?.map((guest) => ({ ...guest, ...labels[guest.vmid] })) };
}

const SIMULATOR_FILES = join(import.meta.dirname, '../../../../adapters/simulator');
const SCRIPTS = { base: join(SIMULATOR_FILES, 'demo-setup.sh') };
const SNAPSHOTS = [{ tags: ['db'], keep: { hourly: '36h', daily: '5d' } }];
const RULES = { onboot: true, protection: true, swap: true, backup: true };

const homeHouse = (ct: object, storage: string) => ({
  ct: { bridge: 'vmbr0', address: 'dhcp', template: 'debian-12-standard', storage, ...ct },
  vm: DEMO_VM_SETTINGS,
  rules: RULES,
  scripts: SCRIPTS,
  snapshots: SNAPSHOTS,
  units: [{ guests: [105], restart: ['nginx'], log: ['nginx'] }],
});

const HOME_WORDS = {
  102: '104',
  103: '105',
  110: '104',
  115: '105',
  117: '105',
  200: '103',
  '10.1.0.210': '192.168.1.210/24',
};

const PAST = {
  snapshot: 'snapshot create 103 before-upgrade',
  grant: 'ssh grant person:@alice vmid:103 expires:1h',
  staleKey: 'ssh grant person:@vera vmid:110 expires:1h',
  job: 'backup add monthly schedule:"sun 05:00" vmid:150 storage:backups',
  exception: 'rules except 150 backup reason:spare',
  silencing: 'alert silence vmid:151 for:4h reason:locked',
  request: 'file restore vmid:103 path:/etc/motd from:before-upgrade overwrite:yes',
};

const ONE_HOST: Site = {
  name: 'one host',
  simulator: { world: withSpares(labelled(asRecorded('one-host')), 'pve', 'local-lvm') },
  people: ['alice'],
  cluster: { house: homeHouse({}, 'local-lvm') },
  words: { ...HOME_WORDS, ovh1: 'pve', ovh2: 'pve', ovh3: 'pve', backups: 'usb', 'local-zfs': 'local-lvm' },
  stage: stageSpares,
  past: PAST,
};

const TWO_NODES: Site = {
  name: 'two nodes',
  simulator: { world: withSpares(labelled(asRecorded('two-nodes')), 'pve1', 'local-zfs') },
  people: ['alice', 'oscar'],
  cluster: { house: homeHouse({ replicateTo: ['pve1', 'pve2'] }, 'local-zfs') },
  words: { ...HOME_WORDS, 102: '105', 200: '102', ovh1: 'pve1', ovh2: 'pve2', ovh3: 'pve2' },
  stage: stageSpares,
  past: PAST,
  fails: 'pve2',
};

export const FOUR_NODES: Site = {
  name: 'four nodes',
  simulator: {
    world: withSpares(SITE_WORLDS.demo('9.2'), 'ovh1', 'local-zfs'),
    pbs: true,
    systems: true,
    past: true,
  },
  people: ['alice', 'oscar', 'nina'],
  cluster: {
    house: {
      ct: { replicateTo: ['ovh3', 'ovh1'] },
      vm: DEMO_VM_SETTINGS,
      rules: RULES,
      scripts: SCRIPTS,
      snapshots: SNAPSHOTS,
      units: [{ guests: [103], restart: ['nginx'], log: ['nginx'] }],
      proxy: {
        vmid: 101,
        template: join(SIMULATOR_FILES, 'demo-site.conf'),
        templates: { password: join(SIMULATOR_FILES, 'demo-site-password.conf') },
        upstreams: ['10.1.0.0/24'],
        addresses: ['203.0.113.10'],
      },
      ssh: { jump: { node: 'ovh1', host: 'ovh1.example.org' } },
    },
  },
  words: { cts: 'ml', vms: 'dev' },
  stage: stageSpares,
  past: { ...PAST, site: 'proxy add old.example.org 117 80' },
  fails: 'ovh2',
};

const WATCHING: Site = { ...TWO_NODES, name: 'watching', people: ['alice'], cluster: {}, onlyWatches: true, past: {} };

export const SITES: readonly Site[] = [ONE_HOST, TWO_NODES, FOUR_NODES, NEGLECTED, WATCHING];
