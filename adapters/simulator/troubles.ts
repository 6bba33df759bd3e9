import { MINUTE, toSeconds } from '../../src/core/basics/time-units.ts';
import { nowInSeconds } from './cluster/clock.ts';
import { replicationStateOn } from './cluster/replication.ts';
import type { World } from './cluster/world.ts';
import type { Simulator } from './simulator.ts';
import { addCeph, lastCephDiskState, setCephDisk } from './systems/ceph.ts';
import { addBonds, isBondLegUp, setBondLeg } from './systems/network.ts';
import { addShare, isShareHanging, setShareHanging } from './systems/shares.ts';
import { addTunnels, isTunnelUp, setTunnel } from './systems/vpn.ts';
import { syncoidDemoTroubles } from './troubles/copies.ts';
import { driveDemoTroubles } from './troubles/drives.ts';
import { externalCephDemoTrouble } from './troubles/external-ceph.ts';
import { serviceDemoTroubles } from './troubles/services.ts';
import { spaceDemoTroubles } from './troubles/space.ts';
import { type DemoTrouble, demoGuest } from './troubles/trouble.ts';
import { failingBoot, failingUpdate, updateDemoTroubles } from './troubles/updates.ts';
import { webDemoTroubles } from './troubles/web.ts';

export type { DemoTrouble };

/** A guest keeps this lock when the deletion of a snapshot was interrupted. */
const LOCK = 'snapshot-delete';

/** Runs every enabled backup job now instead of at night. */
function backUpNow({ backupJobs, world }: Simulator): void {
  for (const job of world.state.backupJobs.values()) if (job.enabled) backupJobs.runOnAll(job);
}

/** A shared storage gives the same answer on every node. */
function hasFreeSpace({ world }: Simulator, node: string, id: string): boolean {
  const storage = world.state.storages.get(id);
  return storage === undefined || world.used(node, storage) < 0.95 * storage.total;
}

/** Makes all replication jobs to that node due, and runs them. */
function replicateNow(simulator: Simulator, target: string): void {
  const { nodes, state } = simulator.world;
  for (const job of state.jobs.values()) {
    const source = nodes.get(state.guests.get(job.guest)?.node ?? '');
    if (job.target === target && source) replicationStateOn(source, job.id).lastTry = 0;
  }
  simulator.replicationRound();
}

const backupTroubles = (node: string, storage: string, vmid: number, label: string): readonly DemoTrouble[] => [
  {
    id: 'backup-storage',
    group: 'Backups',
    label: 'Backup storage',
    breaks: 'Fill it. The nightly backup runs now, and fails',
    mends: 'Full. Free the space again',
    isWell: (simulator) => hasFreeSpace(simulator, node, storage),
    begin(simulator) {
      simulator.fillStorage(node, storage);
      backUpNow(simulator);
    },
    end: ({ world }) => world.drain(node, storage),
  },
  {
    id: 'guest-lock',
    group: 'Backups',
    label,
    breaks: 'Lock it. The nightly backup runs now, without it',
    mends: 'Locked. Unlock it',
    isWell: ({ world }) => world.guest(vmid)?.lock !== LOCK,
    begin(simulator) {
      demoGuest(simulator, vmid).lock = LOCK;
      backUpNow(simulator);
    },
    end({ world }) {
      const guest = world.guest(vmid);
      if (guest?.lock === LOCK) guest.lock = undefined;
    },
  },
];

const diskTroubles: readonly DemoTrouble[] = [
  {
    id: 'replica-space',
    group: 'Disks and certificates',
    label: 'Replication to ovh3',
    breaks: 'Fill the disks of ovh3. The next run fails',
    mends: 'No space on ovh3. Free it again',
    isWell: (simulator) => hasFreeSpace(simulator, 'ovh3', 'local-zfs'),
    begin(simulator) {
      simulator.fillStorage('ovh3', 'local-zfs');
      replicateNow(simulator, 'ovh3');
    },
    end: ({ world }) => world.drain('ovh3', 'local-zfs'),
  },
  {
    id: 'system-disk',
    group: 'Disks and certificates',
    label: 'System disk of ovh4',
    breaks: 'Fill it to 97 %',
    mends: 'Almost full. Free the space again',
    isWell: (simulator) => hasFreeSpace(simulator, 'ovh4', 'local'),
    begin(simulator) {
      const { total = 0 } = simulator.world.state.storages.get('local') ?? {};
      simulator.fillStorage('ovh4', 'local', 0.03 * total);
    },
    end: ({ world }) => world.drain('ovh4', 'local'),
  },
  {
    id: 'pool-errors',
    group: 'Disks and certificates',
    label: 'ZFS pool of ovh4',
    breaks: 'Damage 3 files on it',
    mends: 'Damaged. Repair it',
    isWell: ({ world }) => !world.node('ovh4').damaged?.size,
    begin({ world }) {
      world.node('ovh4').damaged = new Map([['local-zfs', 3]]);
    },
    end({ world }) {
      delete world.node('ovh4').damaged;
    },
  },
  {
    id: 'certificate',
    group: 'Disks and certificates',
    label: 'Certificate of ovh4',
    breaks: 'Let it expire',
    mends: 'Expired. Renew it',
    isWell: ({ world }) =>
      (world.node('ovh4').certificateEnds ?? Number.POSITIVE_INFINITY) > toSeconds(world.clock.now()),
    begin({ world }) {
      world.node('ovh4').certificateEnds = nowInSeconds(world.clock) - MINUTE;
    },
    end({ world }) {
      delete world.node('ovh4').certificateEnds;
    },
  },
];

/** The nodes that are cut off from ovh1 by each cable. */
const CABLES = { 'node-network': ['ovh2'], 'site-link': ['ovh3', 'ovh4'] } as const;
type Cable = keyof typeof CABLES;

const isConnected = ({ world }: Simulator, cable: Cable): boolean =>
  world.node(CABLES[cable][0]).side === world.node('ovh1').side;

/** Each cable can be cut while the other one is cut too. */
function switchCable(simulator: Simulator, cable: Cable, on: boolean): void {
  const isCut = (other: Cable): boolean => {
    if (other === cable) return !on;
    return !isConnected(simulator, other);
  };
  const cut = (Object.keys(CABLES) as Cable[]).filter(isCut);
  if (cut.length === 0) simulator.heal();
  else simulator.partition(...cut.map((cutCable) => [...CABLES[cutCable]]));
}

const networkTroubles: readonly DemoTrouble[] = [
  {
    id: 'site-link',
    group: 'Network',
    label: 'Link between the two sites',
    breaks: 'Cut it: 2 nodes on each side, and no quorum',
    mends: 'Cut. Connect it again',
    isWell: (simulator) => isConnected(simulator, 'site-link'),
    begin: (simulator) => switchCable(simulator, 'site-link', false),
    end: (simulator) => switchCable(simulator, 'site-link', true),
  },
  {
    id: 'node-network',
    group: 'Network',
    label: 'Network of ovh2',
    breaks: 'Cut it off from the others: it still runs',
    mends: 'Cut off. Connect it again',
    isWell: (simulator) => isConnected(simulator, 'node-network'),
    begin: (simulator) => switchCable(simulator, 'node-network', false),
    end: (simulator) => switchCable(simulator, 'node-network', true),
  },
  {
    id: 'corosync-link',
    group: 'Network',
    label: 'Second cable of ovh1',
    breaks: 'Unplug one of its two Corosync links',
    mends: 'Unplugged. Plug it in again',
    isWell: ({ world }) => !world.cutLinks.has('ovh1/1'),
    begin: (simulator) => simulator.switchLink('ovh1', 1, false),
    end: (simulator) => simulator.switchLink('ovh1', 1, true),
  },
];

/** A cluster that lacks the system gets it, or there would be nothing to break. */
function systemSwitches(add: (world: World) => void, set: (world: World, isWell: boolean) => void) {
  const switchTo =
    (isWell: boolean) =>
    ({ world }: Simulator) => {
      add(world);
      set(world, isWell);
    };
  return { group: 'What the guests stand on', begin: switchTo(false), end: switchTo(true) };
}

const systemTroubles: readonly DemoTrouble[] = [
  {
    id: 'bond-leg',
    label: 'Bond of ovh1',
    breaks: 'Pull one of its two cables',
    mends: 'Pulled. Plug it in again',
    isWell: ({ world }) => isBondLegUp(world, 'ovh1'),
    ...systemSwitches(addBonds, (world, isWell) => setBondLeg(world, 'ovh1', isWell)),
  },
  {
    id: 'ceph-disk',
    label: 'Ceph disk of ovh3',
    breaks: 'Fill it to 95 %',
    mends: 'Full. Free the space again',
    isWell: ({ world }) => lastCephDiskState(world) === 'ok',
    ...systemSwitches(addCeph, (world, isWell) => setCephDisk(world, isWell ? 'ok' : 'full')),
  },
  externalCephDemoTrouble,
  {
    id: 'tunnel',
    label: 'VPN between the two sites',
    breaks: 'Cut the tunnel. Quorum does not need it',
    mends: 'Cut. Connect it again',
    isWell: ({ world }) => isTunnelUp(world, 'ovh3'),
    ...systemSwitches(addTunnels, (world, isWell) => setTunnel(world, 'ovh3', isWell)),
  },
  {
    id: 'share',
    label: 'NFS share for backups',
    breaks: 'Let its server hang',
    mends: 'Hangs. Let it answer again',
    isWell: ({ world }) => !isShareHanging(world),
    ...systemSwitches(addShare, (world, isWell) => setShareHanging(world, !isWell)),
  },
];

export const demoTroubles: readonly DemoTrouble[] = [
  ...backupTroubles('ovh1', 'backups', 117, 'Container 117 wiki'),
  ...syncoidDemoTroubles,
  ...diskTroubles,
  ...spaceDemoTroubles,
  ...driveDemoTroubles,
  ...networkTroubles,
  ...systemTroubles,
  ...webDemoTroubles,
  ...serviceDemoTroubles,
  ...updateDemoTroubles,
];

/** This switch stands for root's shell, since the bot never forces quorum. */
const forcedQuorum: DemoTrouble = {
  id: 'expected-votes',
  group: 'Power',
  label: 'Quorum needs both nodes',
  breaks: 'While one is off, run pvecm expected 1 on the other',
  mends: 'One is enough now. Run pvecm expected 2',
  isWell: ({ world, nodes }) => nodes.every((node) => world.votes(node).expected !== 1),
  begin: ({ world }) => world.expect(1),
  end: ({ world }) => world.expect(2),
};

const smallSiteTroubles = (node: string, backupStorage: string) => [
  ...backupTroubles(node, backupStorage, 102, 'VM 102 office'),
  failingUpdate(node),
  failingBoot(node),
];
export const untidyTroubles = [
  ...backupTroubles('pve2', 'pbs', 100, 'Container 100 wiki'),
  failingUpdate('pve2'),
  failingBoot('pve2'),
];
export const oneHostTroubles = smallSiteTroubles('pve', 'usb');
export const twoNodesTroubles = [forcedQuorum, ...smallSiteTroubles('pve2', 'backups')];
