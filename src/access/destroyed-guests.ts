import { guestTypeOfBackup } from '../core/backups/backup-owner.ts';
import { howToAddKey, isKeyFailure } from '../core/backups/missing-key.ts';
import type { Backup, ClusterReader, Guest, GuestType } from '../core/cluster/cluster.ts';
import { Failed, fail, unlessFailed } from '../core/failure.ts';
import type { PolicyJudge } from '../core/people/policy.ts';
import { asOptional } from '../core/waiting/bystanders.ts';
import { guestResource, type PolicyScene, policyQuestion } from './policy-questions.ts';

/** A guest that was destroyed is known only from its newest backup, which holds its number, name and tags. */

interface BackupOnNode extends Backup {
  readonly node: string;
}

const typeOf = ({ volid }: Backup): GuestType => guestTypeOfBackup(volid);

/** A number means the guest that this cluster had, and that of another cluster only where there was none. */
const otherClustersLast = ({ owner }: Backup): number => Number(owner === 'another-cluster');

/** Each opened backup occupies a worker of its node, and most names that no notes have are misspelt. */
const MAX_OPENED_UNNAMED = 10;

/** The guest that was backed up last comes first. */
function newestOfEachGuest(backups: readonly BackupOnNode[]): readonly BackupOnNode[] {
  const dated = backups.filter(({ at }) => at > 0);
  dated.sort((a, b) => otherClustersLast(a) - otherClustersLast(b) || b.at - a.at);
  return [...Map.groupBy(dated, ({ vmid }) => vmid).values()].flatMap((own) => own.slice(0, 1));
}

/**
 * Finds destroyed guests: all, or by number or name. A name is searched in the notes of backups, and confirmed in the
 * backup. Notes need not have it, so the guests that were backed up last are tried next.
 * The storages that lack the key of some backup are added to `withoutKey`.
 */
export async function findDestroyedGuests(
  reader: ClusterReader,
  nodes: readonly string[],
  wanted: string | undefined,
  type: GuestType | undefined,
  withoutKey = new Set<string>(),
): Promise<readonly Guest[]> {
  const typed = wanted?.trim().toLowerCase();
  const unreadable = new Set<string>();
  const existing = new Set((await reader.guests()).map(({ vmid }) => vmid));
  const all = await listBackups(reader, nodes, unreadable);
  const left = all.filter((one) => !existing.has(one.vmid) && (type === undefined || typeOf(one) === type));
  const isNamed = ({ vmid, notes }: Backup) =>
    typed === undefined || String(vmid) === typed || (typed !== '' && notes?.toLowerCase().includes(typed));
  const found: Guest[] = [];
  const lookInto = async (backups: readonly BackupOnNode[]) => {
    for (const backup of backups) {
      const guest = await readGuestFromBackup(reader, backup, withoutKey);
      if (guest && [undefined, String(guest.vmid), guest.name.toLowerCase()].includes(typed)) found.push(guest);
    }
  };
  const named = newestOfEachGuest(left.filter(isNamed));
  await lookInto(named);
  if (found.length === 0 && typed && !/^\d+$/.test(typed)) {
    const unopened = newestOfEachGuest(left).filter((one) => one.owner !== 'another-cluster' && !named.includes(one));
    await lookInto(unopened.slice(0, MAX_OPENED_UNNAMED));
  }
  if (typed === undefined) return found.sort((a, b) => a.vmid - b.vmid);
  if (found.length > 0) return found;
  // These answers are the same for a guest that this person may not see.
  const encrypted = all
    .filter(({ isEncrypted, vmid }) => isEncrypted && !existing.has(vmid))
    .sort((a, b) => b.at - a.at);
  for (const [storage, [backup]] of Map.groupBy(encrypted, (one) => one.storage))
    if (backup && !withoutKey.has(storage)) await openBackup(reader, backup, withoutKey);
  const [storage] = [...withoutKey].sort();
  if (storage)
    fail('unavailable', {
      what: `No guest ${typed} can be found`,
      why: `Storage ${storage} has encrypted backups, but not their key. If the guest has a backup there, nobody can read it`,
      next: `check the spelling. To read such a backup, ${howToAddKey(storage)}`,
    });
  if (unreadable.size === 0 || !/^\d+$/.test(typed)) return found;
  return fail('unavailable', {
    what: `There is no guest ${typed}`,
    why: `If it was destroyed, its backups may be on ${[...unreadable].sort().join(', ')}, which cannot be read now`,
    next: 'check the spelling, or ask again when that can be read',
  });
}

/** Lists the backups on these nodes, and adds the nodes and storages that cannot be read to `unreadable`. */
async function listBackups(reader: ClusterReader, nodes: readonly string[], unreadable: Set<string>) {
  const read = new Set<string>();
  const disabledSomewhere = new Set<string>();
  const found: BackupOnNode[] = [];
  for (const node of nodes) {
    const storages = await tryRead(() => reader.storages(node));
    if (!storages) unreadable.add(node);
    for (const { active, content, disabled, id, shared } of storages ?? []) {
      // A shared storage is read only once.
      if ((shared && read.has(id)) || !content.includes('backup')) continue;
      const backups = active ? await tryRead(() => reader.storedBackups(node, id)) : undefined;
      if (!backups) {
        (disabled ? disabledSomewhere : unreadable).add(id);
        continue;
      }
      read.add(id);
      found.push(...backups.map((backup) => ({ ...backup, node })));
    }
  }
  // A storage that is meant for one node is disabled on all others.
  for (const id of disabledSomewhere) if (!read.has(id)) unreadable.add(id);
  return found;
}

/**
 * Resolves undefined if the number is still taken, by a template or by a guest that our token may not see. It does so too
 * if the backup cannot be read, since nobody can then say who may see that guest.
 */
async function readGuestFromBackup(
  reader: ClusterReader,
  backup: BackupOnNode,
  withoutKey: Set<string>,
): Promise<Guest | undefined> {
  const { node, vmid } = backup;
  if (!(await reader.vmidFree(vmid))) return undefined;
  const archived = await openBackup(reader, backup, withoutKey);
  if (!archived?.name) return undefined;
  const { name, tags = [] } = archived;
  return { vmid, type: typeOf(backup), name, node, status: 'unknown', tags, template: false };
}

async function openBackup(reader: ClusterReader, { node, storage, volid }: BackupOnNode, withoutKey: Set<string>) {
  try {
    return await asOptional(() => reader.backupGuest(node, volid));
  } catch (error) {
    if (!(error instanceof Failed)) throw error;
    if (isKeyFailure(error.failure)) withoutKey.add(storage);
    return undefined;
  }
}

function tryRead<T>(read: () => Promise<T>): Promise<T | undefined> {
  return unlessFailed(() => asOptional(read));
}

/** Where a destroyed guest may have been. No backup records its node or pool, and clusters may share a storage. */
export interface FormerLocations {
  readonly nodes: readonly string[];
  readonly pools: readonly string[];
  readonly clusters: readonly string[];
}

/** Says whether the policies let somebody see and restore a destroyed guest, and on the same terms wherever it was. */
export function mayRestoreDestroyedGuest(
  judge: PolicyJudge,
  scene: PolicyScene,
  guest: Guest,
  { nodes, pools, clusters }: FormerLocations,
): boolean {
  const action = guest.type === 'lxc' ? 'ct.restore' : 'vm.restore';
  // Read-only mode keeps nobody from looking.
  const writable = { ...scene, readonly: false };
  const termsIn = (cluster: string, node: string, pool: string | undefined): string | undefined => {
    // Proxmox destroys no protected guest.
    const resource = { ...guestResource(cluster, { ...guest, node, pool }), protected: false };
    if (!judge.allows(policyQuestion(writable, 'guest.see', 'read', resource))) return undefined;
    const { answer, needs } = judge.decide(policyQuestion(writable, action, 'disruptive', resource));
    return answer === 'denied' ? undefined : JSON.stringify(needs);
  };
  const possiblePools = [undefined, ...new Set([...pools, ...judge.pools])];
  const terms = new Set<string | undefined>();
  for (const cluster of clusters)
    for (const node of nodes) for (const pool of possiblePools) terms.add(termsIn(cluster, node, pool));
  return terms.size === 1 && !terms.has(undefined);
}
