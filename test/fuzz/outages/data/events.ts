import { randomUUID } from 'node:crypto';
import { nowInSeconds } from '../../../../adapters/simulator/cluster/clock.ts';
import { simulatedTaskType } from '../../../../adapters/simulator/cluster/world.ts';
import { DAY, HOUR, MINUTE } from '../../../../src/core/basics/time-units.ts';
import type { DataWorld, PlacedGuest } from './world.ts';

/** What happens without the bot. To add an event, give it an entry here, and a weight in `stories.ts`. */

/** One way in which an event can happen now. */
export interface Happening {
  /** The node, guest or storage that it happens to. */
  readonly to: string;
  /** How likely it is, compared with the other ways. Default 1. */
  readonly weight?: number;
  /** Whatever this deletes is not the bot's doing. */
  happen(): unknown;
  /** So many seconds then pass, in which the bot notices it. Hours are leapt over. */
  readonly takes: number;
}

const nameOf = ({ cluster, guest }: PlacedGuest): string => `${guest.vmid} in ${cluster}`;
const toolOf = ({ guest }: PlacedGuest): string => (guest.kind === 'lxc' ? 'pct' : 'qm');
const disksOf = ({ guest, simulator }: PlacedGuest) => simulator.world.data.disksOf(guest);

const forGuests = (guests: readonly PlacedGuest[], takes: number, happen: (one: PlacedGuest) => unknown): Happening[] =>
  guests.map((one) => ({ to: nameOf(one), takes, happen: () => happen(one) }));

/** By then HA has started its guests, and the alert about a lone host offers its recovery on the spare. */
function minutesUntilCards({ nodes, world }: PlacedGuest['simulator']): number {
  if (world.state.ha.resources.size > 0) return 5;
  return nodes.length === 1 ? 4 : 2;
}

/** A cluster keeps its quorum, since nothing can be done without. The loss of a node without guests changes nothing. */
function loseNode(world: DataWorld): Happening[] {
  const candidates = world.nodes.filter(
    ({ name, powered, simulator }) =>
      powered &&
      simulator.nodes.every((other) => simulator.world.node(other).powered) &&
      world.guests.some(({ guest }) => guest.node === name),
  );
  return candidates.map(({ name, simulator }) => ({
    to: name,
    weight: world.guests.some(({ guest }) => guest.node === name && guest.running) ? 4 : 1,
    takes: minutesUntilCards(simulator) * MINUTE,
    happen: () => simulator.unplug(name, 'reset'),
  }));
}

const bootNode = (world: DataWorld): Happening[] =>
  world.nodes
    .filter(({ powered }) => !powered)
    .map(({ name, simulator }) => ({ to: name, takes: 2 * MINUTE, happen: () => simulator.plug(name) }));

/** Root restores the guest's newest backup on the spare, with all its settings, and does not start it. */
export async function restoreOnSpare(world: DataWorld, vmid: number): Promise<void> {
  const { backups, nodes } = world.clusters.get('spare')!;
  const { volid, format } = backups.of(vmid).at(-1)!;
  const restore = format === 'pbs-ct' ? `pct restore ${vmid} ${volid}` : `qmrestore ${volid} ${vmid}`;
  await world.asRoot(nodes[0]!, `${restore} --storage tank`);
}

/** Root restores it first if the spare has none. Whoever starts one without the bot has seen to its sender. */
function startStandby(world: DataWorld): Happening[] {
  const spare = world.clusters.get('spare');
  const [node = ''] = spare?.nodes ?? [];
  if (!spare?.world.node(node).powered) return [];
  const atHome = world.guests.filter(
    ({ cluster, guest }) => cluster === 'off' && !spare.world.guest(guest.vmid)?.running,
  );
  return forGuests(atHome, 2 * MINUTE, async (one) => {
    if (world.sender) world.sender.isStopped = true;
    if (!spare.world.guest(one.guest.vmid)) await restoreOnSpare(world, one.guest.vmid);
    await world.asRoot(node, `${toolOf(one)} start ${one.guest.vmid}`);
  });
}

/** A disk that had this key stays in the config as an unused one. */
function plugInNewDisk(one: PlacedGuest, key: string, options: string): void {
  const { guest, simulator } = one;
  const { world } = simulator;
  const first = disksOf(one)[0]!.volume;
  const names = [0, 1, 2, 3, 4, 5, 6, 7, 8, 9].map((number) => first.volid.replace(/\d+$/, String(number)));
  const volid = names.find((name) => !world.volumeOn(guest.node, name))!;
  world.data.flush(guest);
  world.volumes.push({ ...first, volid, made: randomUUID(), ctime: nowInSeconds(world.clock), sent: undefined });
  const unused = Object.keys(guest.config).filter((other) => other.startsWith('unused')).length;
  if (guest.config[key]) guest.config[`unused${unused}`] = String(guest.config[key]).replace(/,.*/, '');
  guest.config[key] = `${volid},${options}`;
}

const withDisks = (world: DataWorld, isWanted: (count: number) => boolean) =>
  world.reachableGuests.filter((one) => isWanted(disksOf(one).length));

const addDisk = (world: DataWorld): Happening[] =>
  forGuests(
    withDisks(world, (count) => count === 1 || count === 2),
    HOUR,
    (one) => {
      const { length } = disksOf(one);
      if (one.guest.kind === 'qemu') plugInNewDisk(one, `scsi${length + 1}`, 'size=8G');
      else plugInNewDisk(one, `mp${length}`, `mp=/data${length},backup=1,size=8G`);
    },
  );

const replaceDisk = (world: DataWorld): Happening[] =>
  forGuests(
    withDisks(world, (count) => count > 1),
    HOUR,
    (one) => {
      const { key } = dataDiskOf(one);
      plugInNewDisk(one, key, String(one.guest.config[key]).replace(/^[^,]*,/, ''));
    },
  );

const dataDiskOf = (one: PlacedGuest) => disksOf(one).findLast(({ key }) => key !== 'rootfs' && key !== 'scsi0')!;

const excludeDisk = (world: DataWorld): Happening[] =>
  forGuests(
    withDisks(world, (count) => count > 1).filter((one) => dataDiskOf(one).isBackedUp),
    HOUR,
    (one) => {
      const { key } = dataDiskOf(one);
      one.guest.config[key] = `${String(one.guest.config[key]).replace(',backup=1', '')},backup=0`;
    },
  );

const failBackup = (world: DataWorld): Happening[] =>
  [...world.clusters].map(([to, simulator]) => ({
    to,
    takes: 0,
    happen: () => simulator.onTask({ type: 'vzdump' }, { fail: 'job errors' }),
  }));

/** The next start of that guest fails, in each cluster. */
const failStart = (world: DataWorld): Happening[] =>
  forGuests(world.guests, 0, ({ guest }) => {
    const match = { type: simulatedTaskType(guest, 'start'), id: String(guest.vmid) };
    for (const simulator of world.clusters.values())
      simulator.onTask(match, { fail: 'start failed', stage: 'starting' });
  });

/** Root shuts the guests down that have disks on it. */
function disableStorage(world: DataWorld): Happening[] {
  const usersOf = (storage: string, cluster: string) =>
    world.reachableGuests.filter(
      (one) => one.cluster === cluster && disksOf(one).some(({ volume }) => volume.storage === storage),
    );
  return storagesOf(world)
    .filter(({ storage, cluster }) => !storage.isDisabled && usersOf(storage.id, cluster).length > 0)
    .map(({ to, storage, cluster }) => ({
      to,
      takes: MINUTE,
      async happen() {
        for (const one of usersOf(storage.id, cluster).filter(({ guest }) => guest.running))
          await world.asRoot(one.guest.node, `${toolOf(one)} shutdown ${one.guest.vmid}`);
        storage.isDisabled = true;
      },
    }));
}

const enableStorage = (world: DataWorld): Happening[] =>
  storagesOf(world)
    .filter(({ storage }) => storage.isDisabled)
    .map(({ to, storage }) => ({ to, takes: MINUTE, happen: () => delete storage.isDisabled }));

const storagesOf = ({ clusters }: DataWorld) =>
  [...clusters].flatMap(([cluster, { world }]) =>
    [...world.state.storages.values()].map((storage) => ({ to: `${storage.id} in ${cluster}`, storage, cluster })),
  );

const restartBot = (world: DataWorld): Happening[] => [
  { to: 'the bot', takes: MINUTE, happen: () => world.killBot().then(() => world.startBot()) },
];

const waitFor = (takes: number) => (): Happening[] => [{ to: 'all', takes, happen() {} }];

/** Each lists the ways in which it can happen now, which may be none. */
export const EVENTS = {
  'a node is lost': loseNode,
  'a node boots': bootNode,
  'a standby copy starts': startStandby,
  'a disk is added': addDisk,
  'a disk is replaced': replaceDisk,
  'a disk is left out of backups': excludeDisk,
  'a backup will fail': failBackup,
  'a start will fail': failStart,
  'a storage is disabled': disableStorage,
  'a storage is enabled': enableStorage,
  'the bot restarts': restartBot,
  'two hours pass': waitFor(2 * HOUR),
  'a day passes': waitFor(DAY),
} satisfies Record<string, (world: DataWorld) => Happening[]>;
