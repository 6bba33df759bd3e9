import type { Backup, ClusterReader, Guest, GuestType } from '../core/cluster.ts';
import { Failed, fail } from '../core/failure.ts';
import type { Judge } from '../core/policy.ts';
import { guestResource, question, type Scene } from './questions.ts';

/** Guests that were destroyed, as their newest backup knows them: number, name and tags. */

interface Stored extends Backup {
  readonly node: string;
}

const typeOf = ({ volid }: Backup): GuestType => (/vzdump-qemu-|:backup\/vm\//.test(volid) ? 'qemu' : 'lxc');

/** Those of that number or name that no guest has now. A name is looked for in the notes, and then in the backup itself. */
export async function goneGuests(
  reader: ClusterReader,
  nodes: readonly string[],
  wanted: string,
  type: GuestType | undefined,
): Promise<readonly Guest[]> {
  const asked = wanted.trim().toLowerCase();
  const unread = new Set<string>();
  const there = new Set((await reader.guests()).map(({ vmid }) => vmid));
  const fits = (backup: Backup) =>
    !there.has(backup.vmid) &&
    (type === undefined || typeOf(backup) === type) &&
    (String(backup.vmid) === asked || (asked !== '' && backup.notes?.toLowerCase().includes(asked)));
  const newest = new Map<number, Stored>();
  for (const backup of await storedOn(reader, nodes, unread)) {
    if (fits(backup) && backup.at > (newest.get(backup.vmid)?.at ?? 0)) newest.set(backup.vmid, backup);
  }
  const found: Guest[] = [];
  for (const backup of newest.values()) {
    const guest = await guestIn(reader, backup);
    if (guest && (String(guest.vmid) === asked || guest.name.toLowerCase() === asked)) found.push(guest);
  }
  // The same for a number that is somebody's whom the asker may not see.
  if (found.length > 0 || unread.size === 0 || !/^\d+$/.test(asked)) return found;
  return fail('unavailable', {
    what: `There is no guest ${wanted}`,
    why: `If it was destroyed, its backups may be on ${[...unread].sort().join(', ')}, which cannot be read now`,
    next: 'check the spelling, or ask again when that storage answers',
  });
}

/** A shared storage is asked once. */
async function storedOn(reader: ClusterReader, nodes: readonly string[], unread: Set<string>) {
  const done = new Set<string>();
  const found: Stored[] = [];
  for (const node of nodes) {
    const storages = await ifRead(() => reader.storages(node));
    if (!storages) unread.add(node);
    for (const { active, content, id, shared } of storages ?? []) {
      if (done.has(id) || !content.includes('backup')) continue;
      const backups = active ? await ifRead(() => reader.storedBackups(node, id)) : undefined;
      if (!backups) unread.add(id);
      else {
        if (shared) done.add(id);
        found.push(...backups.map((backup) => ({ ...backup, node })));
      }
    }
  }
  return found;
}

/**
 * Templates, and guests that our token may not see, have their numbers still. Of a backup that cannot be read nobody can
 * tell who may see it.
 */
async function guestIn(reader: ClusterReader, backup: Stored): Promise<Guest | undefined> {
  const { node, vmid, volid } = backup;
  if (!(await reader.vmidFree(vmid))) return undefined;
  const archived = await ifRead(() => reader.backupGuest(node, volid));
  if (!archived?.name) return undefined;
  const { name, tags = [] } = archived;
  return { vmid, type: typeOf(backup), name, node, status: 'unknown', tags, template: false };
}

async function ifRead<T>(look: () => Promise<T>): Promise<T | undefined> {
  try {
    return await look();
  } catch (error) {
    if (error instanceof Failed) return undefined;
    throw error;
  }
}

/** Where a guest may have been: no backup tells its node or pool, and clusters may share a storage. */
export interface Places {
  readonly nodes: readonly string[];
  readonly pools: readonly string[];
  readonly clusters: readonly string[];
}

/** Whether policy lets somebody see and restore it, and on the same terms wherever it was. */
export function mayRestoreGone(judge: Judge, scene: Scene, guest: Guest, { nodes, pools, clusters }: Places): boolean {
  const action = guest.type === 'lxc' ? 'ct.restore' : 'vm.restore';
  // Read-only mode keeps nobody from looking.
  const looking = { ...scene, readonly: false };
  const terms = (cluster: string, node: string, pool: string | undefined): string | undefined => {
    // Proxmox destroys no protected guest.
    const about = { ...guestResource(cluster, { ...guest, node, pool }), protected: false };
    if (!judge.allows(question(looking, 'guest.see', 'read', about))) return undefined;
    const { answer, needs } = judge.decide(question(looking, action, 'disruptive', about));
    return answer === 'denied' ? undefined : JSON.stringify(needs);
  };
  const all = new Set(
    clusters.flatMap((cluster) =>
      nodes.flatMap((node) =>
        [undefined, ...new Set([...pools, ...judge.pools])].map((pool) => terms(cluster, node, pool)),
      ),
    ),
  );
  return all.size === 1 && !all.has(undefined);
}
