import { configuredDiskBytes } from '../../../../adapters/simulator/api/guest-rows.ts';
import { startGuest } from '../../../../adapters/simulator/api/power.ts';
import { hangVm } from '../../../../adapters/simulator/cluster/hung-vms.ts';
import { stopNodeGuests } from '../../../../adapters/simulator/cluster/shutdown.ts';
import { haltGuest, simulatedTaskType } from '../../../../adapters/simulator/cluster/world.ts';
import type { WorldSpec } from '../../../../adapters/simulator/index.ts';
import { addCeph, setCephDisk } from '../../../../adapters/simulator/systems/ceph.ts';
import { driveOf } from '../../../../adapters/simulator/systems/drives.ts';
import { fillDisk } from '../../../../adapters/simulator/systems/space.ts';
import type { NewsKind } from '../../../../src/core/alerts/news-kinds.ts';
import { GIB } from '../../../../src/core/basics/byte-units.ts';
import { DAY } from '../../../../src/core/basics/time-units.ts';
import { GUESTS, SERVER_JOBS } from '../hangs/scenario.ts';
import type { HangingWorld } from '../hangs/world.ts';

/** What goes wrong, and how it can get worse. Whether it has got worse is for ground-truth.ts to say. */

export type Event = (world: HangingWorld) => unknown;
export type Nodes = 1 | 2 | 3;

export interface Problem {
  readonly name: string;
  /** The sites on which it occurs, by their number of nodes, and the kind of alert that it raises there. */
  readonly raises: Partial<Record<Nodes, NewsKind>>;
  /** What people type in a silence. Without it, they only press the button. */
  readonly subject?: string;
  /** The bot looks so many minutes after each change, and has noticed it by the last time. */
  readonly looks: readonly number[];
  /** Something is away, so it can be away for much longer. */
  readonly isAbsence?: true;
  /** The button closes its alert, and asks for nothing but a reason. */
  readonly isPastEvent?: true;
  /** Otherwise the seed chooses the version. */
  readonly pve?: '9.2';
  equip?(cluster: WorldSpec): void;
  readonly prepare?: Event;
  readonly begin: Event;
  readonly end: Event;
  /** What can happen while it lasts. */
  readonly worsens?: Readonly<Record<string, Event>>;
  /** How it can come back after its end, other than as it was. */
  readonly returns?: Readonly<Record<string, Event>>;
}

const SOON = [1, 2, 3, 5];
const PAST_A_REBOOT = [1, 2, 3, 6, 12, 17, 19];
const QUARTER_HOUR = [1, 7, 16, 18, 22];
const HOUR = [1, 16, 22, 33, 50, 65];
/** One look lists the drives, and the next reads their SMART values. */
const A_DAY = [12 * 60, 12 * 60 + 2, 24 * 60 + 5, 24 * 60 + 7, 24 * 60 + 25];

const { ledger, mailer, shop, spare, crm } = GUESTS;
const everywhere = (kind: NewsKind) => ({ 1: kind, 2: kind, 3: kind });
const guestOf = ({ simulator }: HangingWorld, vmid: number) => simulator.world.guest(vmid)!;
const nodeOf = ({ simulator }: HangingWorld, name = 'pve1') => simulator.world.node(name);

function start(world: HangingWorld, vmid: number): void {
  const { simulator } = world;
  const guest = guestOf(world, vmid);
  const context = { world: simulator.world, tasks: simulator.tasks, effects: simulator.effects, by: 'root@pam' };
  const task = { node: guest.node, type: simulatedTaskType(guest, 'start'), id: String(vmid) };
  simulator.tasks.start(task, (run) => startGuest(context, guest, run));
}

/** A real node takes longer to shut down than the bot pauses between two polls. */
async function shutDown(world: HangingWorld, node: string, mode: 'shutdown' | 'restart' = 'shutdown'): Promise<void> {
  await world.finishes(stopNodeGuests(world.simulator, node, mode));
  await world.jumpTo(world.now() + 10);
  await world.botLooks();
  await world.simulator.unplug(node);
}

/** The guest `spare` is stopped on this node, until somebody puts it to use. */
const withSpareOn = (node: string) => (cluster: WorldSpec) =>
  Object.assign(cluster.guests!.find(({ vmid }) => vmid === spare)!, { node, running: false, onboot: false });

async function useSpare(world: HangingWorld): Promise<void> {
  guestOf(world, spare).config['onboot'] = 1;
  start(world, spare);
  for (const seconds of [40, 40]) {
    await world.jumpTo(world.now() + seconds);
    await world.botLooks();
  }
}

const nodeProblem = (node: string) =>
  ({
    subject: `node:${node}`,
    looks: PAST_A_REBOOT,
    equip: withSpareOn(node),
    end: ({ simulator }) => simulator.plug(node),
  }) satisfies Partial<Problem>;

const shutdownOf = (name: string, node: string, raises: Problem['raises']): Problem => ({
  ...nodeProblem(node),
  name,
  raises,
  begin: (world) => shutDown(world, node),
  returns: {
    'as a power cut': ({ simulator }) => simulator.unplug(node),
    'with one more guest': (world) => useSpare(world).then(() => shutDown(world, node)),
    'as a power cut with one more guest': (world) => useSpare(world).then(() => world.simulator.unplug(node)),
  },
});

const powerCutOf = (name: string, node: string, raises: Problem['raises']): Problem => ({
  ...nodeProblem(node),
  name,
  raises,
  isAbsence: true,
  begin: ({ simulator }) => simulator.unplug(node),
  returns: { 'with one more guest': (world) => useSpare(world).then(() => world.simulator.unplug(node)) },
});

function addStorages({ storages }: WorldSpec): void {
  for (const id of ['media', 'films'])
    storages.push({ id, type: 'nfs', content: ['iso'], shared: true, total: 1000 * GIB, used: 840 * GIB });
}

function setPool(world: HangingWorld, health: string, node = 'pve1'): void {
  nodeOf(world, node).pools = new Map([['local-zfs', health]]);
  nodeOf(world, node).faulted = new Map(health === 'ONLINE' ? [] : [['local-zfs', `ata-ST4000-${node}-A`]]);
}

function fillRootDisk(world: HangingWorld, vmid: number, share: number): void {
  const guest = guestOf(world, vmid);
  fillDisk(guest, 'rootfs', Math.ceil(share * configuredDiskBytes(guest, 'rootfs')));
}

function setBackedUp({ simulator }: HangingWorld, ...vmids: number[]): void {
  simulator.world.state.backupJobs.get('nightly')!.vmid = [shop, spare, crm, ...vmids].join();
}

function setSystemDiskBackup(world: HangingWorld, vmid: number, flag: 0 | 1): void {
  const { config } = guestOf(world, vmid);
  config['scsi0'] = `${String(config['scsi0']).replace(/,backup=\d/, '')},backup=${flag}`;
}

function failReplication({ simulator }: HangingWorld, fail: string, ...vmids: number[]): void {
  simulator.faults.clear();
  for (const vmid of vmids) simulator.onTask({ type: 'replication', id: `${vmid}-0`, times: Infinity }, { fail });
}

function backUpLedger({ simulator }: HangingWorld, fail?: string): void {
  const vmid = String(ledger);
  if (fail) simulator.onTask({ type: 'vzdump', id: vmid }, { fail, stage: 'writing' });
  simulator.backupJobs.run({ ...simulator.world.state.backupJobs.get('nightly')!, id: '', vmid }, 'pve1');
}

function serverJob(job: keyof typeof SERVER_JOBS, kind: NewsKind): Problem {
  const run = (error?: string) => (world: HangingWorld) => {
    const { jobs } = world.server;
    return job === 'collection' ? jobs.collectGarbage(undefined, { error }) : jobs.run(SERVER_JOBS[job], { error });
  };
  return {
    name: `a ${job} job fails`,
    raises: everywhere(kind),
    looks: QUARTER_HOUR,
    begin: run('Input/output error (os error 5)'),
    end: run(),
    worsens: { 'it fails for another cause': run('Permission denied (os error 13)') },
    returns: { 'for another cause': run('Permission denied (os error 13)') },
  };
}

const NO_SPACE = 'cannot receive incremental stream: out of space';

export const PROBLEMS: readonly Problem[] = [
  { ...shutdownOf('the host is shut down', 'pve1', { 1: 'cluster-blind' }), isAbsence: true },
  { ...shutdownOf('a node is shut down', 'pve2', { 2: 'quorum-lost', 3: 'node-shutdown' }), isAbsence: true },
  shutdownOf('an empty standby is shut down', 'pve3', { 3: 'node-shutdown' }),
  powerCutOf('the host loses power', 'pve1', { 1: 'cluster-blind' }),
  powerCutOf('a node loses power', 'pve2', { 2: 'quorum-lost', 3: 'node-lost' }),
  {
    ...nodeProblem('pve1'),
    name: 'a node with an HA guest stays off after a reboot',
    raises: { 3: 'node-lost' },
    begin: (world) => shutDown(world, 'pve1', 'restart'),
    returns: {
      'as a power cut, with a failover': ({ simulator }) => simulator.unplug('pve1'),
      'as a shutdown, with a failover': (world) => shutDown(world, 'pve1'),
    },
  },
  {
    name: 'the line drops',
    raises: everywhere('cluster-blind'),
    looks: [1, 2, 3, 4],
    isAbsence: true,
    begin: ({ simulator }) => simulator.switchLine(false),
    end: ({ simulator }) => simulator.switchLine(true),
    returns: {
      'as a much longer power cut': ({ simulator }) =>
        Promise.all(simulator.nodes.map((node) => simulator.unplug(node))),
    },
  },
  {
    name: 'the QDevice is away',
    raises: { 2: 'qdevice-lost' },
    subject: 'kind:qdevice-lost',
    looks: SOON,
    isAbsence: true,
    equip: (cluster) => Object.assign(cluster, { qdevice: { host: '10.0.9.9:5403' } }),
    begin: ({ simulator }) => simulator.setQdevice(false),
    end: ({ simulator }) => simulator.setQdevice(true),
    worsens: { 'a node dies too': ({ simulator }) => simulator.unplug('pve2') },
  },
  {
    name: 'a guest crashes',
    raises: everywhere('guest-down'),
    subject: `vmid:${ledger}`,
    looks: SOON,
    isAbsence: true,
    begin: (world) => haltGuest(guestOf(world, ledger)),
    end: (world) => start(world, ledger),
    worsens: {
      'another guest crashes': (world) => haltGuest(guestOf(world, mailer)),
      'its node dies': ({ simulator }) => simulator.unplug('pve1'),
    },
  },
  {
    name: 'a VM hangs',
    // Before version 9, a token that only watches may not ask guest agents.
    pve: '9.2',
    raises: everywhere('guest-unresponsive'),
    subject: `vmid:${crm}`,
    looks: [1, 6, 8, 10, 12, 14, 16, 22],
    isAbsence: true,
    prepare: (world) => Object.assign(guestOf(world, crm).config, { agent: '1' }),
    begin: (world) => hangVm(guestOf(world, crm)),
    end: (world) => Object.assign(guestOf(world, crm), { hung: undefined, isAgentSilent: false }),
    worsens: { 'it crashes': (world) => haltGuest(guestOf(world, crm)) },
  },
  {
    name: 'a guest is left locked',
    raises: everywhere('guest-locked'),
    subject: `vmid:${ledger}`,
    looks: QUARTER_HOUR,
    begin: (world) => Object.assign(guestOf(world, ledger), { lock: 'snapshot-delete' }),
    end: (world) => Object.assign(guestOf(world, ledger), { lock: undefined }),
    worsens: { 'another guest is locked': (world) => Object.assign(guestOf(world, crm), { lock: 'snapshot-delete' }) },
  },
  {
    name: 'the disk of a guest is almost full',
    raises: everywhere('disk-full'),
    subject: `vmid:${ledger}`,
    looks: QUARTER_HOUR,
    begin: (world) => fillRootDisk(world, ledger, 0.92),
    end: (world) => fillRootDisk(world, ledger, 0.3),
    worsens: {
      'it fills up': (world) => fillRootDisk(world, ledger, 1),
      'that of another guest is too': (world) => fillRootDisk(world, spare, 0.92),
    },
  },
  {
    name: 'a storage is almost full',
    raises: everywhere('storage-full'),
    subject: 'storage:media',
    looks: QUARTER_HOUR,
    equip: addStorages,
    begin: ({ simulator }) => simulator.fillStorage('pve1', 'media', 80 * GIB),
    end: ({ simulator }) => simulator.world.drain('pve1', 'media'),
    worsens: {
      'it fills up': ({ simulator }) => simulator.fillStorage('pve1', 'media'),
      'another one is too': ({ simulator }) => simulator.fillStorage('pve1', 'films', 80 * GIB),
      'it goes away': ({ simulator }) => simulator.switchStorage('media', false),
    },
    returns: { 'completely full': ({ simulator }) => simulator.fillStorage('pve1', 'media') },
  },
  {
    name: 'a storage is away',
    raises: everywhere('storage-offline'),
    subject: 'storage:media',
    looks: [1, 6, 8, 10, 12],
    isAbsence: true,
    equip: addStorages,
    begin: ({ simulator }) => simulator.switchStorage('media', false),
    end: ({ simulator }) => simulator.switchStorage('media', true),
    worsens: { 'another one goes away': ({ simulator }) => simulator.switchStorage('films', false) },
  },
  {
    name: 'a pool is degraded',
    raises: everywhere('zfs-degraded'),
    subject: 'node:pve1',
    looks: QUARTER_HOUR,
    begin: (world) => setPool(world, 'DEGRADED'),
    end: (world) => setPool(world, 'ONLINE'),
    worsens: {
      'it stops': (world) => setPool(world, 'SUSPENDED'),
      'data is damaged': (world) => Object.assign(nodeOf(world), { damaged: new Map([['local-zfs', 3]]) }),
    },
    returns: { stopped: (world) => setPool(world, 'SUSPENDED') },
  },
  {
    name: 'a drive has unreadable sectors',
    raises: everywhere('drive-trouble'),
    subject: 'node:pve1',
    looks: A_DAY,
    begin: ({ simulator }) => Object.assign(driveOf(simulator.world, 'pve1', 'sda'), { pending: 8 }),
    end: ({ simulator }) => Object.assign(driveOf(simulator.world, 'pve1', 'sda'), { pending: 0 }),
    worsens: {
      'it fails its health check': ({ simulator }) =>
        Object.assign(driveOf(simulator.world, 'pve1', 'sda'), { health: 'FAILED!' }),
      'another drive has some too': ({ simulator }) =>
        Object.assign(driveOf(simulator.world, 'pve1', 'sdb'), { pending: 8 }),
    },
  },
  {
    name: 'a disk of Ceph is down',
    raises: { 3: 'ceph-health' },
    looks: QUARTER_HOUR,
    prepare: ({ simulator }) => addCeph(simulator.world),
    begin: ({ simulator }) => setCephDisk(simulator.world, 'down'),
    end: ({ simulator }) => setCephDisk(simulator.world, 'ok'),
    worsens: { 'Ceph fills up': ({ simulator }) => setCephDisk(simulator.world, 'full') },
  },
  {
    name: 'a certificate expires soon',
    raises: everywhere('certificate-expiring'),
    subject: 'node:pve1',
    looks: A_DAY,
    begin: (world) => Object.assign(nodeOf(world), { certificateEnds: world.now() + 13 * DAY }),
    end: (world) => Object.assign(nodeOf(world), { certificateEnds: world.now() + 300 * DAY }),
    worsens: { 'it has expired': (world) => Object.assign(nodeOf(world), { certificateEnds: world.now() }) },
  },
  {
    name: 'a guest has no backup job',
    raises: everywhere('backup-not-covered'),
    subject: `vmid:${ledger}`,
    looks: [61, 63],
    begin: (world) => setBackedUp(world, mailer),
    end: (world) => setBackedUp(world, mailer, ledger),
    worsens: { 'another guest has none': (world) => setBackedUp(world) },
  },
  {
    name: 'the system disk is left out of backups',
    raises: everywhere('system-disk-left-out'),
    subject: `vmid:${mailer}`,
    looks: [61, 63],
    begin: (world) => setSystemDiskBackup(world, mailer, 0),
    end(world) {
      setSystemDiskBackup(world, mailer, 1);
      world.simulator.backups.addRunOfEachJob(world.now() + 1);
    },
    worsens: { 'that of another guest is too': (world) => setSystemDiskBackup(world, crm, 0) },
  },
  {
    name: 'a backup fails',
    raises: everywhere('backup-failed'),
    looks: SOON,
    isPastEvent: true,
    begin: (world) => backUpLedger(world, 'Input/output error'),
    end: (world) => backUpLedger(world),
  },
  {
    name: 'a replication fails',
    raises: { 2: 'replication-failed', 3: 'replication-failed' },
    subject: `vmid:${mailer}`,
    looks: HOUR,
    begin: (world) => failReplication(world, NO_SPACE, mailer),
    end: (world) => failReplication(world, ''),
    worsens: {
      'it fails for another cause': (world) => failReplication(world, 'No common base snapshot on volume(s)', mailer),
      'that of another guest fails': (world) => failReplication(world, NO_SPACE, mailer, shop),
    },
  },
  serverJob('sync', 'backup-sync-failed'),
  serverJob('verify', 'backup-verify-failed'),
  serverJob('prune', 'datastore-prune-failed'),
  serverJob('collection', 'datastore-gc-failed'),
];
