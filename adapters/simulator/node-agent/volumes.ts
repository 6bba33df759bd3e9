import type { SimulatedStorage } from '../cluster/state.ts';
import { datasetOf } from '../cluster/zfs.ts';
import type { DiskSnapshot, SimulatedDisk } from '../disks/index.ts';
import { compareBytes, fault } from './answer.ts';
import { type AgentCall, isBefore150 } from './call.ts';
import { localConfig } from './guest.ts';

/**
 * This finds the volumes of a guest among a node's ZFS data sets. Before 1.5.0 the program knew them only by the last
 * part of their names.
 */

export interface GuestDataset {
  /** This is the full name, such as `rpool/data/subvol-103-disk-0`. */
  readonly dataset: string;
  /** A copy outside of every storage has none. */
  readonly storage: string | undefined;
  readonly disk: SimulatedDisk;
  readonly type: 'filesystem' | 'volume';
  /** This is the key in the guest's config, such as `rootfs` or `mp0`, and null for a guest of another node. */
  readonly role: string | null;
  /** zfs lists no earlier data set whose name ends the same. */
  readonly isFirstOfItsName: boolean;
}

export interface NamedVolume {
  readonly storage: string | undefined;
  readonly volume: string;
  readonly owner: number;
}

/** Parses `[storage:][base/]name`. Returns undefined for a file on a storage, and for a folder of the node. */
export function parsedVolume(volid: string): NamedVolume | undefined {
  const pattern = /^(?:([A-Za-z][\w.-]*):(?:base(?:vol)?-[^/]+\/)?)?((?:subvol|basevol|vm|base)-(\d{3,9})-[\w.:-]+)$/;
  const [, storage, volume, owner] = pattern.exec(volid) ?? [];
  if (volume === undefined) return undefined;
  return { storage, volume, owner: Number(owner) };
}

/** Splits a disk line of a guest's config into its settings. The volume needs no key, and may stand anywhere. */
export function diskSettings(value = ''): Readonly<Record<string, string>> & { readonly volume: string } {
  const pairs = value.split(',').map((part) => /^([^=]+)=(.*)$/s.exec(part)?.slice(1) ?? ['volume', part]);
  const settings: Record<string, string> = Object.fromEntries(pairs);
  return { ...settings, volume: settings['volume'] ?? settings['file'] ?? '' };
}

function namedDisks({ agent }: AgentCall, vmid: number) {
  const config = agent.world.viewFrom(agent.node).guests.get(vmid)?.config ?? {};
  return Object.entries(config).flatMap(([key, value]) => {
    if (!/^(?:rootfs|(?:mp|scsi|virtio|sata|ide|efidisk|tpmstate)[0-9]{1,3})$/.test(key)) return [];
    const settings = diskSettings(String(value));
    const parsed = parsedVolume(settings.volume);
    if (!parsed?.storage) return [];
    return [{ ...parsed, storage: parsed.storage, key, isReplicated: settings['replicate'] !== '0' }];
  });
}

const isZfsHere = ({ agent }: AgentCall, storage: SimulatedStorage | undefined): storage is SimulatedStorage =>
  storage?.type === 'zfspool' && (storage.nodes?.includes(agent.node) ?? true);

const isSuspended = ({ agent }: AgentCall, id: string): boolean =>
  agent.world.node(agent.node).pools?.get(id) === 'SUSPENDED';

const isListed = (call: AgentCall, id: string): boolean =>
  !isSuspended(call, id) && !call.agent.world.node(call.agent.node).exported?.has(id);

/** Lists the data sets with the guest's volume names as `zfs list` would. It leaves out a pool that it cannot read. */
function zfsList(call: AgentCall, vmid: number): GuestDataset[] {
  const { disks, node, world } = call.agent;
  const own = disks.on(node, vmid).flatMap((disk) => {
    const storage = world.state.storages.get(disk.volume.storage);
    if (!isZfsHere(call, storage) || !isListed(call, storage.id)) return [];
    return [{ dataset: `${datasetOf(storage)}/${disk.name}`, storage: storage.id, disk }];
  });
  const copies = disks.copiesOn(node, vmid).map((copy) => ({ ...copy, storage: undefined }));
  const configured = localConfig(call, vmid) ? namedDisks(call, vmid) : [];
  const roleOf = (name: string, storage: string | undefined) =>
    configured.findLast(
      (candidate) => candidate.volume === name && (isBefore150(call) || candidate.storage === storage),
    )?.key;
  return [...own, ...copies]
    .sort((a, b) => compareBytes(a.dataset, b.dataset))
    .map((found, index, all) => ({
      ...found,
      type: found.disk.volume.content === 'rootdir' ? 'filesystem' : 'volume',
      role: roleOf(found.disk.name, found.storage) ?? null,
      isFirstOfItsName: all.findIndex(({ disk }) => disk.name === found.disk.name) === index,
    }));
}

const volumesIn = (call: AgentCall, vmid: number): GuestDataset[] =>
  zfsList(call, vmid).filter(({ storage }) => storage !== undefined);

function mustBeListed(call: AgentCall, what: string, storage: SimulatedStorage): void {
  if (isListed(call, storage.id)) return;
  const pool = datasetOf(storage).replace(/\/.*/s, '');
  const refuse = (state: string, next: string) =>
    fault('unavailable', what, `the ZFS pool ${pool} is ${state}, so what is on it is unknown`, next);
  if (isSuspended(call, storage.id)) refuse('suspended', `reconnect its disks, then on the node: zpool clear ${pool}`);
  refuse('not imported, or cannot be read', `on the node: zpool status ${pool}, then zpool import`);
}

function mustAllBeListed(call: AgentCall, what: string, storages: Iterable<SimulatedStorage>): void {
  for (const storage of storages) if (isZfsHere(call, storage)) mustBeListed(call, what, storage);
}

const requireStorage = ({ agent }: AgentCall, what: string, id: string): SimulatedStorage =>
  agent.world.state.storages.get(id) ??
  fault(
    'unavailable',
    what,
    `/etc/pve/storage.cfg has no storage ${id}, so it is unknown where its volumes lie`,
    'check pvesm status',
  );

/** Lists all volumes of a guest on this node, replicas included. The call ends if some of them cannot be known. */
export function guestDatasets(call: AgentCall, vmid: number): GuestDataset[] {
  if (isBefore150(call)) return zfsList(call, vmid);
  const what = `the volumes of guest ${vmid} are unknown`;
  const volumes = volumesIn(call, vmid);
  const disks = namedDisks(call, vmid);
  const isHere = localConfig(call, vmid) !== undefined;
  const expected = disks.filter((disk) => isHere || disk.isReplicated);
  const expectedStorages = expected.map(({ storage }) => requireStorage(call, what, storage));
  // Without a config, any storage may hold what was not found.
  const isAnywhere = !isHere && disks.length + volumes.length === 0;
  mustAllBeListed(call, what, isAnywhere ? call.agent.world.state.storages.values() : expectedStorages);
  return volumes;
}

const failAsNotHere = (what: string, name: string): never =>
  fault('not-found', what, `${name} is not a ZFS volume of this node`, 'ask the node it is on');

/** Finds the storage of a volume that was named without one. */
function onlyStorage(call: AgentCall, what: string, vmid: number, volume: string): string {
  const { storages } = call.agent.world.state;
  const configured = namedDisks(call, vmid).filter((disk) => disk.volume === volume);
  const found = volumesIn(call, vmid).filter(({ disk }) => disk.name === volume);
  const all = new Set([...configured, ...found].flatMap(({ storage }) => storage ?? []));
  const ids = [...all].filter((id) => isZfsHere(call, storages.get(id))).sort();
  const names = ids.map((id) => `${id}:${volume}`).join(' or ');
  if (ids.length > 1)
    fault('conflict', what, `${volume} may be ${names}`, 'name it with its storage; a bot that does not is too old');
  if (ids[0] !== undefined) return ids[0];
  mustAllBeListed(call, what, storages.values());
  return failAsNotHere(what, volume);
}

/** Finds one volume of a container. Returns undefined when its storage is not ZFS. */
export function requireVolume(call: AgentCall, what: string, wanted: NamedVolume): GuestDataset | undefined {
  const { volume, owner } = wanted;
  const namesakes = zfsList(call, owner).filter(({ disk, type }) => disk.name === volume && type === 'filesystem');
  if (isBefore150(call)) return namesakes[0] ?? failAsNotHere(what, volume);
  const storage = requireStorage(call, what, wanted.storage ?? onlyStorage(call, what, owner, volume));
  if (storage.type !== 'zfspool') return undefined;
  mustAllBeListed(call, what, [storage]);
  return (
    namesakes.find((candidate) => candidate.storage === storage.id) ?? failAsNotHere(what, `${storage.id}:${volume}`)
  );
}

/** Lists the snapshots oldest first. Before 1.5.0 the program left out those with a blank in their names. */
export const snapshotsOf = (call: AgentCall, disk: SimulatedDisk): readonly DiskSnapshot[] =>
  disk.snapshots.filter(({ name }) => !isBefore150(call) || !name.includes(' '));
