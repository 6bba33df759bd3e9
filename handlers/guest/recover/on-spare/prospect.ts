import type { ClusterReader, Guest, GuestDetail } from '../../../../src/core/cluster/cluster.ts';
import { unlessFailed } from '../../../../src/core/failure.ts';
import { canonicalIp } from '../../../../src/core/network/ip-addresses.ts';
import { isArm } from '../../../../src/core/pve/processors.ts';
import { judgeComeback } from '../../../../src/core/recovery/judge-comeback.ts';
import { haveCommonMac, networkMarksOf } from '../../../../src/core/twins/history.ts';
import { mapWithLimit } from '../../../../src/core/waiting/slices.ts';
import { arrivingGuest } from '../../placement/arrival.ts';
import { freeMemoryOf } from '../../placement/hardware.ts';
import { checkCanBeCreatedOn } from '../../placement/new-guest.ts';
import { obstacleKind } from '../../placement/verdict.ts';
import { claimDisks, type PossiblePlace } from '../restore-place.ts';
import { readSpareSource, type SpareSource } from './backup.ts';
import { judgeOnSpare, type SpareRefusal } from './judge.ts';

/** Reads how a guest would come back on a spare from its backup. */

export interface SpareProspect extends SpareSource {
  readonly places: readonly PossiblePlace[];
  /** Its own copy on the spare, or the empty VM of a failed restore. */
  readonly twin: GuestDetail | undefined;
  readonly refusal: SpareRefusal | undefined;
  /** What root would have to see to after starting it from a ZFS copy, which needs nothing of the backup's data. */
  readonly leftForClone: SpareRefusal['root'];
}

/** `reader` is the spare's, and shows all that the token sees. Throws Failed if it reads no backup of the guest. */
export async function readSpareProspect(
  guest: Guest,
  home: string,
  reader: ClusterReader,
  approvedBackup?: string,
): Promise<SpareProspect> {
  const source = await readSpareSource(guest, home, reader, approvedBackup);
  const { places, ...facts } = await readSpareFacts(guest, source, reader);
  return {
    ...source,
    places,
    refusal: judgeOnSpare(facts),
    leftForClone: judgeOnSpare({ ...facts, comeback: { way: 'approval', source: 'sent', reattached: [] } })?.root,
    twin: typeof facts.holder === 'object' ? facts.holder : undefined,
  };
}

type Source = Pick<SpareSource, 'archived' | 'backup' | 'nodes'>;

export async function readSpareFacts(guest: Guest, source: Source, reader: ClusterReader) {
  const { archived, backup } = source;
  const [holder, places, takenAddress, rights, numberRule] = await Promise.all([
    readHolder(guest, source, reader),
    readPlaces(guest, source, reader),
    findTakenAddress(guest, source, reader),
    unlessFailed(() => reader.permissions()),
    unlessFailed(() => reader.nextIdRule()),
  ]);
  const comeback = judgeComeback({
    guest,
    setup: archived.setup,
    // The restore makes new disks, and sets no config of a failed node aside.
    sharedStorages: [],
    hasNodeProgram: true,
    backups: [{ ...backup, owner: undefined, archived }],
    downServers: [],
    numberRule,
    rights: rights ?? new Map(),
  });
  return { holder, comeback, takenAddress, places, obstacles: places.map(({ obstacle }) => obstacle) } as const;
}

/** That is all that a failed restore leaves of a VM. One that is still being restored has a lock. */
export const isEmptyVm = ({ lock, networks, status, type, volumes }: GuestDetail): boolean =>
  type === 'qemu' && status === 'stopped' && !lock && volumes.length + networks.length === 0;

async function readHolder({ type, vmid }: Guest, { archived }: Source, reader: ClusterReader) {
  const listed = (await reader.guests()).find((one) => one.vmid === vmid);
  if (!listed) return (await reader.vmidFree(vmid)) ? 'nobody' : 'stranger';
  if (listed.type !== type) return 'stranger';
  const detail = await reader.guestDetail(listed);
  if (isEmptyVm(detail)) return detail;
  return haveCommonMac(networkMarksOf(detail).macs, networkMarksOf(archived.setup).macs) ? detail : 'stranger';
}

async function readPlaces({ type }: Guest, source: Source, reader: ClusterReader) {
  const { setup } = source.archived;
  const nodes = await reader.nodes();
  const memory = arrivingGuest({ type }, setup, true).memoryTotal ?? 0;
  return mapWithLimit(source.nodes, async (node): Promise<PossiblePlace> => {
    const disks = claimDisks(type, source, await reader.storages(node));
    const storage = disks[0]?.storage.id;
    const given: Record<string, string> = storage === undefined ? {} : { storage };
    const creation = { type, archived: setup, given, starts: true };
    const verdict = (await checkCanBeCreatedOn([node], creation, reader)).get(node);
    // The plan empties a CD drive, and memory is counted for all guests.
    const against = verdict?.against.filter((one) => !['medium', 'memory'].includes(obstacleKind(one))) ?? [];
    const reasons =
      storage === undefined ? [`No active storage of ${node} takes its disks`] : against.map(({ why }) => why);
    const listed = nodes.find(({ name, memoryTotal }) => name === node && memoryTotal);
    return {
      ...{ node, memory, disks, freeMemory: listed && freeMemoryOf(listed) },
      obstacle: reasons.length > 0 ? reasons.join('. ') : undefined,
      drawbacks: [Number(isArm(nodes, node))],
      backupHarm: 0,
    };
  });
}

/** A stopped guest takes no address, and the checks of the plan warn of one that starts at boot. */
export async function findTakenAddress({ vmid }: Guest, { archived }: Pick<Source, 'archived'>, reader: ClusterReader) {
  const cards = archived.setup.networks.filter(({ ip, linkDown }) => canonicalIp(ip) && !linkDown);
  if (cards.length === 0) return undefined;
  const running = (await reader.guests()).filter((one) => one.vmid !== vmid && one.status === 'running');
  const details = await mapWithLimit(running, (one) => unlessFailed(() => reader.guestDetailFromConfig(one)));
  const inUse = details.flatMap((detail) => detail?.networks ?? []).filter(({ linkDown }) => !linkDown);
  const placeOf = ({ bridge, tag, ip }: (typeof cards)[number]) => [bridge, tag, canonicalIp(ip)].join();
  const taken = new Set(inUse.map(placeOf));
  return canonicalIp(cards.find((card) => taken.has(placeOf(card)))?.ip);
}
