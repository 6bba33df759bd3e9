import type { ChangeOf } from '../../../src/core/changes/change.ts';
import type { ClusterReader, GuestSetup, Node, Volume } from '../../../src/core/cluster.ts';
import { fromConfig } from '../../../src/core/pve/guest-config.ts';
import { begun } from '../../../src/core/slices.ts';
import { size } from '../../../src/core/text/format.ts';
import { answerOf, attempt } from '../attempt.ts';
import { type Arrival, arrival } from './arrival.ts';
import { canRunOn } from './can-run.ts';
import { type Equipment, readEquipment } from './equipment.ts';
import { withFiles } from './files.ts';
import { byRightToUse, type NetworkRights } from './network.ts';
import { FINE, obstacle, together, type Verdict } from './verdict.ts';

/** This file answers "can it run there?" for a guest that is created or restored. */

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

/** Starts the reads of `checkCanBeCreatedOn`, so that their answers are there when the backup has been read. */
export function lookAheadAt(node: string, reader: ClusterReader): void {
  begun(Promise.all([readEquipment(reader, [node]), reader.vnetZones()]));
}

/** Returns a verdict for each of `nodes` that is up. */
export async function canBeMadeOn(
  nodes: readonly string[],
  creation: Making,
  reader: ClusterReader,
): Promise<ReadonlyMap<string, Verdict>> {
  const guest = arrival({ type: creation.type }, setupOf(creation), creation.starts);
  const [equipment, zones] = await Promise.all([
    readEquipment(reader, nodes).then((read) => withFiles(read, [guest.setup], reader)),
    attempt(() => reader.vnetZones()),
  ]);
  const candidates = equipment.nodes.filter(({ name, online }) => online && nodes.includes(name));
  const facts = {
    ...equipment,
    tokenId: reader.tokenId,
    zones: answerOf(zones) ?? new Map<string, string>(),
  };
  return new Map(candidates.map((node) => [node.name, verdictOn(node, guest, creation, facts)]));
}

function verdictOn(
  node: Node,
  guest: Arrival,
  { archived }: Making,
  facts: Equipment & Pick<NetworkRights, 'tokenId' | 'zones'>,
): Verdict {
  const { networks, volumes } = guest.setup;
  const canRun = canRunOn(guest, node, facts);
  // A bridge that is not there needs no right.
  const cards = networks.filter(({ bridge }) => !canRun.against.some(({ code }) => code === `bridge:${bridge ?? ''}`));
  const verdicts = [...byRightToUse(cards, { ...facts, listed: facts.bridges.get(node.name) ?? [] }), canRun];
  // How much a restore writes follows from its archive, and not from the sizes of the disks.
  if (!archived) verdicts.push(...checkFreeSpace(volumes, node.name, facts));
  return together(verdicts);
}

/** What the call gives wins over the backup, setting by setting. */
function setupOf({ given, archived }: Making): GuestSetup {
  const givenSetup = fromConfig(given);
  if (!archived) return givenSetup;
  const givenCards = new Set(givenSetup.networks.map(({ name }) => name));
  const storage = given['storage'];
  const onGivenStorage = (volume: Volume): Volume => {
    if (storage === undefined || volume.storage === undefined || volume.volid.includes(':iso/')) return volume;
    return { ...volume, storage };
  };
  const kept = archived.volumes.filter(({ key }) => !(key in given)).map(onGivenStorage);
  return {
    ...archived,
    memory: givenSetup.memory ?? archived.memory,
    processors: givenSetup.processors ?? archived.processors,
    networks: [...givenSetup.networks, ...archived.networks.filter(({ name }) => !givenCards.has(name))],
    volumes: [...givenSetup.volumes, ...kept],
  };
}

const GIB = 1024 ** 3;

/** A new disk is asked for as `local-zfs:16`, in GiB. */
function checkFreeSpace(volumes: readonly Volume[], node: string, { storages }: Equipment): readonly Verdict[] {
  return [...Map.groupBy(volumes, ({ storage }) => storage)].map(([storage, disks]) => {
    const free = storages.get(node)?.find(({ id }) => id === storage)?.free;
    const needs = disks.reduce((sum, { volid }) => sum + (Number(volid.split(':')[1]) || 0) * GIB, 0);
    if (free === undefined || needs <= free) return FINE;
    const why = `Its disks need ${size(needs)}, and ${storage ?? 'the storage'} of ${node} has ${size(free)} free`;
    return obstacle(`room:${storage ?? 'the storage'}`, why, `free space on ${node}`);
  });
}
