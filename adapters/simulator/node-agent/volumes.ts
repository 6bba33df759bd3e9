import type { Storage } from '../cluster/state.ts';
import { datasetOf } from '../cluster/zfs.ts';
import type { Disk, DiskSnapshot } from '../disks/index.ts';
import { fault } from './answer.ts';
import { type AgentCall, isBefore150 } from './call.ts';
import { localConfig } from './guest.ts';

/** The volumes of a guest as ZFS on a node has them. Before 1.5.0 the program knew them by their last names alone. */

export interface Dataset {
  /** `rpool/data/subvol-103-disk-0` */
  readonly dataset: string;
  /** Undefined: a copy outside of every storage. */
  readonly storage: string | undefined;
  readonly disk: Disk;
  readonly type: 'filesystem' | 'volume';
  /** `rootfs`, `mp0`; null for a guest of another node. */
  readonly role: string | null;
  /** No data set that zfs lists before it has its last name. */
  readonly isFirstOfItsName: boolean;
}

export interface NamedVolume {
  readonly storage: string | undefined;
  readonly volume: string;
  readonly owner: number;
}

/** Of `[storage:][base/]name`; undefined for a file of a storage, and for a folder of the node. */
export function parsedVolume(volid: string): NamedVolume | undefined {
  const named = /^(?:([A-Za-z][\w.-]*):(?:base(?:vol)?-[^/]+\/)?)?((?:subvol|basevol|vm|base)-(\d{3,9})-[\w.:-]+)$/;
  const [, storage, volume, owner] = named.exec(volid) ?? [];
  return volume === undefined ? undefined : { storage, volume, owner: Number(owner) };
}

/** One line of a guest's config by its settings. The volume needs no name, and may stand anywhere. */
export function diskSettings(value = ''): Readonly<Record<string, string>> & { readonly volume: string } {
  const pairs = value.split(',').map((part) => /^([^=]+)=(.*)$/s.exec(part)?.slice(1) ?? ['volume', part]);
  const said: Record<string, string> = Object.fromEntries(pairs);
  return { ...said, volume: said['volume'] ?? said['file'] ?? '' };
}

function namedDisks({ agent }: AgentCall, vmid: number) {
  const config = agent.world.viewFrom(agent.node).guests.get(vmid)?.config ?? {};
  return Object.entries(config).flatMap(([key, value]) => {
    if (!/^(?:rootfs|(?:mp|scsi|virtio|sata|ide|efidisk|tpmstate)[0-9]{1,3})$/.test(key)) return [];
    const said = diskSettings(String(value));
    const named = parsedVolume(said.volume);
    return named?.storage ? [{ ...named, storage: named.storage, key, isReplicated: said['replicate'] !== '0' }] : [];
  });
}

const isZfsHere = ({ agent }: AgentCall, storage: Storage | undefined): storage is Storage =>
  storage?.type === 'zfspool' && (storage.nodes?.includes(agent.node) ?? true);

const isSuspended = ({ agent }: AgentCall, id: string): boolean =>
  agent.world.node(agent.node).pools?.get(id) === 'SUSPENDED';

const isListed = (call: AgentCall, id: string): boolean =>
  !isSuspended(call, id) && !call.agent.world.node(call.agent.node).exported?.has(id);

/** What `zfs list` shows under the guest's names, in its order. It leaves out a pool that it cannot read. */
function listed(call: AgentCall, vmid: number): Dataset[] {
  const { disks, node, world } = call.agent;
  const own = disks.on(node, vmid).flatMap((disk) => {
    const storage = world.state.storages.get(disk.volume.storage);
    if (!isZfsHere(call, storage) || !isListed(call, storage.id)) return [];
    return [{ dataset: `${datasetOf(storage)}/${disk.name}`, storage: storage.id, disk }];
  });
  const copies = disks.copiesOn(node, vmid).map((copy) => ({ ...copy, storage: undefined }));
  const configured = localConfig(call, vmid) ? namedDisks(call, vmid) : [];
  const roleOf = (name: string, storage: string | undefined) =>
    configured.findLast((each) => each.volume === name && (isBefore150(call) || each.storage === storage))?.key;
  return [...own, ...copies]
    .sort((a, b) => (a.dataset < b.dataset ? -1 : 1))
    .map((found, at, all) => ({
      ...found,
      type: found.disk.volume.content === 'rootdir' ? 'filesystem' : 'volume',
      role: roleOf(found.disk.name, found.storage) ?? null,
      isFirstOfItsName: all.findIndex(({ disk }) => disk.name === found.disk.name) === at,
    }));
}

const volumesIn = (call: AgentCall, vmid: number): Dataset[] =>
  listed(call, vmid).filter(({ storage }) => storage !== undefined);

function mustBeListed(call: AgentCall, what: string, storage: Storage): void {
  if (isListed(call, storage.id)) return;
  const pool = datasetOf(storage).split('/')[0]!;
  const [state, next] = isSuspended(call, storage.id)
    ? ['suspended', `reconnect its disks, then on the node: zpool clear ${pool}`]
    : ['not imported, or cannot be read', `on the node: zpool status ${pool}, then zpool import`];
  fault('unavailable', what, `the ZFS pool ${pool} is ${state}, so what is on it is unknown`, next);
}

function mustAllBeListed(call: AgentCall, what: string, storages: Iterable<Storage>): void {
  for (const storage of storages) if (isZfsHere(call, storage)) mustBeListed(call, what, storage);
}

const neededStorage = ({ agent }: AgentCall, what: string, id: string): Storage =>
  agent.world.state.storages.get(id) ??
  fault(
    'unavailable',
    what,
    `/etc/pve/storage.cfg has no storage ${id}, so it is unknown where its volumes lie`,
    'check pvesm status',
  );

/** All volumes of a guest on this node, replicas included; or the call ends, where some of them cannot be known. */
export function datasets(call: AgentCall, vmid: number): Dataset[] {
  if (isBefore150(call)) return listed(call, vmid);
  const what = `the volumes of guest ${vmid} are unknown`;
  const [volumes, disks, isHere] = [volumesIn(call, vmid), namedDisks(call, vmid), localConfig(call, vmid)];
  const expected = disks.filter((disk) => isHere || disk.isReplicated);
  const named = expected.map(({ storage }) => neededStorage(call, what, storage));
  // Without a config, any storage may hold what was not found.
  const isAnywhere = !isHere && disks.length + volumes.length === 0;
  mustAllBeListed(call, what, isAnywhere ? call.agent.world.state.storages.values() : named);
  return volumes;
}

const notHere = (what: string, name: string): never =>
  fault('not-found', what, `${name} is not a ZFS volume of this node`, 'ask the node it is on');

/** The storage that a name without one means. */
function onlyStorage(call: AgentCall, what: string, vmid: number, volume: string): string {
  const { storages } = call.agent.world.state;
  const named = namedDisks(call, vmid).filter((disk) => disk.volume === volume);
  const found = volumesIn(call, vmid).filter(({ disk }) => disk.name === volume);
  const all = new Set([...named, ...found].map(({ storage }) => storage!));
  const ids = [...all].filter((id) => isZfsHere(call, storages.get(id))).sort();
  const names = ids.map((id) => `${id}:${volume}`).join(' or ');
  if (ids.length > 1)
    fault('conflict', what, `${volume} may be ${names}`, 'name it with its storage; a bot that does not is too old');
  if (ids[0] !== undefined) return ids[0];
  mustAllBeListed(call, what, storages.values());
  return notHere(what, volume);
}

/** One volume of a container; undefined when its storage is not ZFS. */
export function neededVolume(call: AgentCall, what: string, wanted: NamedVolume): Dataset | undefined {
  const { volume, owner } = wanted;
  const namesakes = listed(call, owner).filter(({ disk, type }) => disk.name === volume && type === 'filesystem');
  if (isBefore150(call)) return namesakes[0] ?? notHere(what, volume);
  const storage = neededStorage(call, what, wanted.storage ?? onlyStorage(call, what, owner, volume));
  if (storage.type !== 'zfspool') return undefined;
  mustAllBeListed(call, what, [storage]);
  return namesakes.find((each) => each.storage === storage.id) ?? notHere(what, `${storage.id}:${volume}`);
}

/** Oldest first. Before 1.5.0 the program left out those with a blank. */
export const snapshotsOf = (call: AgentCall, disk: Disk): readonly DiskSnapshot[] =>
  disk.snapshots.filter(({ name }) => !isBefore150(call) || !name.includes(' '));
