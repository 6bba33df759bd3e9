import type { ClusterReader, GuestSetup } from '../../../src/core/cluster.ts';
import { hasRight } from '../../../src/core/pve/rights.ts';
import { fewAtOnce } from '../../../src/core/slices.ts';
import { attempt } from '../guests.ts';
import type { Arrival } from './arrival.ts';
import type { Equipment } from './equipment.ts';
import { doubt, FINE, obstacle, type Verdict } from './verdict.ts';

/** Files that a node reads when it starts a guest, and that nothing takes along: snippets and ISO images. */

interface File {
  readonly kind: 'snippet' | 'medium';
  /** The setting that names it. */
  readonly key: string;
  readonly volid: string;
  readonly storage: string;
}

function filesOf({ snippets = [], volumes }: GuestSetup): readonly File[] {
  const images = volumes
    .filter(({ volid }) => volid.includes(':iso/'))
    .map(({ key, volid, storage = '' }): File => ({ kind: 'medium', key, volid, storage }));
  return [...snippets.map((snippet): File => ({ kind: 'snippet', ...snippet })), ...images];
}

/** Adds what the nodes have on the storages where these guests keep files. Most guests have none, and nothing is asked. */
export async function withFiles<E extends Equipment>(
  equipment: E,
  setups: readonly GuestSetup[],
  reader: ClusterReader,
): Promise<E> {
  const wanted = new Set(setups.flatMap(filesOf).map(({ storage }) => storage));
  if (wanted.size === 0) return equipment;
  const places = [...equipment.storages].flatMap(([node, storages]) =>
    storages.filter(({ id, active, shared }) => wanted.has(id) && active && !shared).map(({ id }) => ({ node, id })),
  );
  const lists = await fewAtOnce(places, async ({ node, id }) => {
    const list = await attempt(() => reader.contents(node, id));
    return 'value' in list ? [[`${node}/${id}`, new Set(list.value.map(({ volid }) => volid))] as const] : [];
  });
  return { ...equipment, files: new Map(lists.flat()) };
}

export function byFiles({ setup }: Arrival, node: string, equipment: Equipment): readonly Verdict[] {
  return filesOf(setup).map((file) => byFile(file, node, equipment));
}

function byFile(file: File, node: string, equipment: Equipment): Verdict {
  const { kind, key, volid, storage } = file;
  const storages = equipment.storages.get(node);
  const holder = storages?.find(({ id, active }) => id === storage && active);
  const listed = equipment.files.get(`${node}/${storage}`);
  if (holder?.shared || listed?.has(volid)) return FINE;
  const lacksStorage = storages !== undefined && holder === undefined;
  if (!lacksStorage && !(listed && wouldBeListed(file, equipment)))
    return doubt(kind, `Without ${volid} on ${node} it does not start, and the bot cannot see whether it is there.`);
  const next = kind === 'medium' ? `set ${key} to "no media" in Proxmox` : `copy that file to ${node} first`;
  return obstacle(`${kind}:${volid}`, `${node} lacks ${volid}, which the guest's ${key} names`, next);
}

/** Proxmox lists snippets only for those who may manage the storage (pve-storage 9, source). */
function wouldBeListed({ kind, volid, storage }: File, { files, rights }: Equipment): boolean {
  if (kind === 'medium' || hasRight(rights, `/storage/${storage}`, 'Datastore.Allocate')) return true;
  return [...files.values()].some((listed) => listed.has(volid));
}
