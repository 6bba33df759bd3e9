import type { ChangeOf } from '../../../src/core/changes/change.ts';
import type { ClusterReader, GuestSetup, Node, Volume } from '../../../src/core/cluster.ts';
import { fromConfig } from '../../../src/core/pve/guest-config.ts';
import { begun } from '../../../src/core/slices.ts';
import { size } from '../../../src/core/text/format.ts';
import { attempt } from '../guests.ts';
import { type Arrival, arrival } from './arrival.ts';
import { canRunOn } from './can-run.ts';
import { type Equipment, readEquipment } from './equipment.ts';
import { withFiles } from './files.ts';
import { byRightToUse, type NetworkRights } from './network.ts';
import { FINE, obstacle, together, type Verdict } from './verdict.ts';

/** "Can it run there?" for a guest that is made or restored. */

export interface Making extends Pick<ChangeOf<'create'>, 'type' | 'given'> {
  /** The configuration in its backup. */
  readonly archived?: GuestSetup;
  /** It is started at once, and then needs its memory. */
  readonly starts: boolean;
}

/** A copy loses its hook script, or its card says how to take that away. */
export const withoutHookScript = (setup: GuestSetup): GuestSetup => ({
  ...setup,
  snippets: setup.snippets?.filter(({ key }) => key !== 'hookscript'),
});

/** Begins the questions of {@link canBeMadeOn}, so that their answers are there when the backup has been read. */
export function lookAheadAt(node: string, reader: ClusterReader): void {
  begun(Promise.all([readEquipment(reader, [node]), reader.vnetZones()]));
}

/** By node, of those among `nodes` that are up. */
export async function canBeMadeOn(
  nodes: readonly string[],
  making: Making,
  reader: ClusterReader,
): Promise<ReadonlyMap<string, Verdict>> {
  const guest = arrival({ type: making.type }, setupOf(making), making.starts);
  const [equipment, zones] = await Promise.all([
    readEquipment(reader, nodes).then((read) => withFiles(read, [guest.setup], reader)),
    attempt(() => reader.vnetZones()),
  ]);
  const asked = equipment.nodes.filter(({ name, online }) => online && nodes.includes(name));
  const known = {
    ...equipment,
    tokenId: reader.tokenId,
    zones: 'value' in zones ? zones.value : new Map<string, string>(),
  };
  return new Map(asked.map((node) => [node.name, verdictOn(node, guest, making, known)]));
}

function verdictOn(
  node: Node,
  guest: Arrival,
  { archived }: Making,
  known: Equipment & Pick<NetworkRights, 'tokenId' | 'zones'>,
): Verdict {
  const { networks, volumes } = guest.setup;
  const runs = canRunOn(guest, node, known);
  // A bridge that is not there needs no right.
  const cards = networks.filter(({ bridge }) => !runs.against.some(({ code }) => code === `bridge:${bridge ?? ''}`));
  const right = byRightToUse(cards, { ...known, listed: known.bridges.get(node.name) ?? [] });
  // How much a restore writes follows from its archive, and not from the sizes of the disks.
  return together([...right, runs, ...(archived ? [] : byRoom(volumes, node.name, known))]);
}

/** What the call gives wins over the backup, setting by setting. */
function setupOf({ given, archived }: Making): GuestSetup {
  const own = fromConfig(given);
  if (!archived) return own;
  const givenCards = new Set(own.networks.map(({ name }) => name));
  const storage = given['storage'];
  const restored = (volume: Volume) =>
    storage === undefined || volume.storage === undefined || volume.volid.includes(':iso/')
      ? volume
      : { ...volume, storage };
  const kept = archived.volumes.filter(({ key }) => !(key in given)).map(restored);
  return {
    ...archived,
    memory: own.memory ?? archived.memory,
    processors: own.processors ?? archived.processors,
    networks: [...own.networks, ...archived.networks.filter(({ name }) => !givenCards.has(name))],
    volumes: [...own.volumes, ...kept],
  };
}

const GIB = 1024 ** 3;

/** A new disk is asked for as `local-zfs:16`, in GiB. */
function byRoom(volumes: readonly Volume[], node: string, { storages }: Equipment): readonly Verdict[] {
  return [...Map.groupBy(volumes, ({ storage }) => storage)].map(([storage, disks]) => {
    const free = storages.get(node)?.find(({ id }) => id === storage)?.free;
    const needs = disks.reduce((sum, { volid }) => sum + (Number(volid.split(':')[1]) || 0) * GIB, 0);
    if (free === undefined || needs <= free) return FINE;
    const why = `Its disks need ${size(needs)}, and ${storage ?? 'the storage'} of ${node} has ${size(free)} free`;
    return obstacle(`room:${storage ?? 'the storage'}`, why, `free space on ${node}`);
  });
}
