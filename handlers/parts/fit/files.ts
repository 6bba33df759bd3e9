import type { GuestSetup } from '../../../src/core/cluster.ts';
import type { Arrival } from './arrival.ts';
import type { Equipment } from './equipment.ts';
import { hasRight } from './rights.ts';
import { doubt, FINE, obstacle, type Verdict } from './verdict.ts';

/** Files that a node reads when it starts a guest, and that nothing takes along: snippets and ISO images. */

interface File {
  readonly kind: 'snippet' | 'medium';
  /** The setting that names it. */
  readonly key: string;
  readonly volid: string;
  readonly storage: string;
}

export function filesOf({ snippets = [], volumes }: GuestSetup): readonly File[] {
  const images = volumes.flatMap(({ key, volid, storage }): File[] =>
    storage !== undefined && volid.includes(':iso/') ? [{ kind: 'medium', key, volid, storage }] : [],
  );
  return [...snippets.map((snippet): File => ({ kind: 'snippet', ...snippet })), ...images];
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
  return obstacle(`${kind}:${volid}`, `${node} lacks ${volid}, which its ${key} names`, next);
}

/** Proxmox lists snippets only for those who may manage the storage (pve-storage 9, source). */
function wouldBeListed({ kind, volid, storage }: File, { files, rights }: Equipment): boolean {
  if (kind === 'medium' || hasRight(rights, `/storage/${storage}`, 'Datastore.Allocate')) return true;
  return [...files.values()].some((listed) => listed.has(volid));
}
