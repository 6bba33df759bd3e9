import type { Guest, GuestDetail, Storage } from '../../../src/core/cluster.ts';
import type { ReadContext } from '../../../src/core/command.ts';
import {
  type CopiedDisk,
  type CopyStanding,
  copiedDisks,
  isSearched,
  noCopyOf,
  type SeenCopies,
  standingOf,
} from '../../../src/core/copies.ts';
import { isRealTime, replicationHealth } from '../../../src/core/pve/replication.ts';
import { allInSlices } from '../../../src/core/slices.ts';
import { count, span } from '../../../src/core/text/format.ts';
import { attempt } from '../../parts/guests.ts';
import { serviceOf } from '../../parts/risks.ts';
import { obstacleToReplication, usualTarget } from './obstacle.ts';

/** A guest that another node could not start with its current data. */
export interface NoCopy {
  readonly guest: Guest;
  readonly isHa: boolean;
  /** `old`: it has a replication job or a copy, but no current one. */
  readonly state: 'none' | 'old' | 'unknown';
  /** `NO copy`, `copy is 3 d old`, `unknown: …` */
  readonly says: string;
  /** It has no replication job, and `replication add` would take it. */
  readonly canAdd: boolean;
  /** Its disks are on a storage that cannot be replicated, which somebody has chosen. */
  readonly isByChoice?: true;
  /** It may have a copy by syncoid that the bot cannot see. */
  readonly isUnsure?: true;
}

/** Those under HA first: HA starts them elsewhere, copy or not, and only from a replica of Proxmox.
 * `only`: of these guests, not of all. */
export async function missingCopies(
  { reader, clock, defaults }: Pick<ReadContext, 'reader' | 'clock' | 'defaults'>,
  seen: SeenCopies | undefined,
  only?: ReadonlySet<number>,
): Promise<readonly NoCopy[]> {
  const now = clock.now() / 1000;
  const [all, nodes, jobs, services] = await Promise.all([
    reader.guests(),
    reader.nodes(),
    reader.replicationJobs(),
    reader.haServices(),
  ]);
  const guests = only ? all.filter(({ vmid }) => only.has(vmid)) : all;
  const hosts = new Set(guests.map(({ node }) => node));
  const up = nodes.filter(({ name, online }) => online && hosts.has(name)).map(({ name }) => name);
  const jobsOf = Map.groupBy(
    jobs.filter(({ removing }) => !removing),
    ({ guest }) => guest,
  );
  const withoutJob = guests.filter(({ vmid, node }) => !jobsOf.has(vmid) && up.includes(node));
  const [looks, details] = await Promise.all([
    allInSlices(up, async (node) => {
      const [storages, states] = await Promise.all([
        attempt(() => reader.storages(node)),
        attempt(() => reader.replicationState(node)),
      ]);
      return [node, { storages, states }] as const;
    }),
    allInSlices(withoutJob, async (guest) => [guest.vmid, await attempt(() => reader.guestConfigured(guest))] as const),
  ]);
  const [lookAt, detailOf] = [new Map(looks), new Map(details)];
  const rows = await allInSlices(guests, async (guest): Promise<readonly NoCopy[]> => {
    const isHa = serviceOf(guest, services) !== undefined;
    const searched = isSearched(guest, seen);
    const row = (state: NoCopy['state'], says: string, more: Partial<NoCopy> = {}): NoCopy[] => [
      {
        guest,
        isHa,
        state,
        says,
        canAdd: false,
        ...(state === 'none' && !searched ? { isUnsure: true } : {}),
        ...more,
      },
    ];
    const copied = copiedDisks(guest, seen);
    const sent = standingOf(copied, now, searched);
    const look = lookAt.get(guest.node);
    if (!look) return row('unknown', `${sent ? `${sent.says};` : 'unknown:'} ${guest.node} is unreachable`);
    if (sent?.state === 'current' && !isHa) return [];
    const own = jobsOf.get(guest.vmid) ?? [];
    if (own.length > 0) {
      if ('failed' in look.states) return row('unknown', `unknown: ${look.states.failed}`);
      const states = look.states.value;
      const each = own.map((job) => {
        const state = states.find(({ id }) => id === job.id);
        const health = state ? replicationHealth({ ...job, ...state }, now) : 'never-synced';
        return { health, lastSync: state?.lastSync ?? 0 };
      });
      const isCurrent = each.some(
        ({ health, lastSync }) => health === 'ok' || (health === 'running' && isRealTime(lastSync)),
      );
      if (!isCurrent) return row('old', oldText(Math.max(...each.map(({ lastSync }) => lastSync)), now));
      const leftOut = copied.filter(({ excluded }) => excluded);
      const rest = standingOf(leftOut, now, searched);
      if (leftOut.length === 0 || rest?.state === 'current') return [];
      if (rest && rest.state !== 'partly') return row(rest.state, `what replication leaves out: ${rest.says}`);
      const bare = leftOut.filter(({ copies }) => copies.length === 0);
      return row('old', `replicated, but ${noCopyOf(bare, searched)}`, { isByChoice: true });
    }
    const disks = localDisks(guest, detailOf.get(guest.vmid)!, look.storages);
    if ('unread' in disks) return row('unknown', `unknown: ${disks.unread}`);
    if (!disks.isLocal) return [];
    const lack = lackText(sent, copied, searched);
    if (disks.why) return row('none', `${lack}: ${disks.why}`, { isByChoice: true });
    // Then the job that sends it needs a look, and not a second way of copying.
    if (sent && !isHa && sent.state !== 'current') return row(sent.state === 'partly' ? 'none' : sent.state, sent.says);
    const obstacle = await obstacleToReplication(disks.detail, usualTarget(defaults, guest.node), reader);
    return obstacle === undefined ? row('none', lack, { canAdd: true }) : row('none', `${lack}: ${obstacle}`);
  });
  return rows.flat().toSorted((a, b) => Number(b.isHa) - Number(a.isHa) || a.guest.vmid - b.guest.vmid);
}

function lackText(sent: CopyStanding | undefined, disks: readonly CopiedDisk[], searched: boolean): string {
  if (sent?.state === 'partly') return sent.says;
  if (sent) return `${sent.says}, but HA needs a replica`;
  if (!searched) return 'NO replica';
  return disks.some(({ isCopiedBeside }) => isCopiedBeside) ? 'NO copy but on its own node' : 'NO copy';
}

/** Why the list may name guests that have a copy. */
export function unsureLines(found: readonly NoCopy[], seen: SeenCopies | undefined): readonly string[] {
  if (!found.some(({ isUnsure }) => isUnsure)) return [];
  if (!seen) return ['Copies by syncoid or zfs send are UNKNOWN: they are seen only by monitoring with SSH access.'];
  const where =
    seen.unread.length > 0
      ? `on ${seen.unread.slice(0, 3).join(', ')}${seen.unread.length > 3 ? ' and more' : ''}`
      : 'for some guests';
  return [`Copies by syncoid or zfs send are UNKNOWN ${where}: {root}system show copies`];
}

export const missingTitle = (found: readonly NoCopy[], cluster: string): string =>
  `${count(found.length, 'guest')} without a ${found.some(({ isUnsure }) => isUnsure) ? 'known ' : ''}current copy on another node: cluster ${cluster}`;

const oldText = (lastSync: number, now: number): string =>
  isRealTime(lastSync) ? `copy is ${span(now - lastSync)} old` : 'not copied yet';

type Read<T> = { readonly value: T } | { readonly failed: string };

type LocalDisks =
  | { readonly unread: string }
  /** `why`: they cannot be replicated. */
  | { readonly detail: GuestDetail; readonly isLocal: boolean; readonly why?: string };

/** Whether only its own node has its disks. */
function localDisks(guest: Guest, detail: Read<GuestDetail>, storages: Read<readonly Storage[]>): LocalDisks {
  if ('failed' in detail) return { unread: `its disks cannot be read: ${detail.failed}` };
  if ('failed' in storages) return { unread: `the storages of ${guest.node} cannot be read: ${storages.failed}` };
  const ids = new Set(
    detail.value.volumes.flatMap(({ storage, volid }) => (storage && !volid.includes(':iso/') ? [storage] : [])),
  );
  const local = storages.value.filter(({ id, shared }) => ids.has(id) && !shared);
  const other = local.find(({ type }) => type !== 'zfspool');
  const why = other && `${other.id} is ${other.type}, only ZFS can be replicated`;
  return { detail: detail.value, isLocal: local.length > 0, ...(why ? { why } : {}) };
}
