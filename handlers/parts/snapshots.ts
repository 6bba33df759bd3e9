import type {
  Guest,
  GuestDetail,
  ReplicationJob,
  ReplicationState,
  Snapshot,
  Snapshots,
} from '../../src/core/cluster.ts';
import type { PlanContext, ReadContext } from '../../src/core/command.ts';
import { fail } from '../../src/core/failure.ts';
import type { Guard, Risk } from '../../src/core/plan.ts';
import { count, size, span } from '../../src/core/text/format.ts';
import { attempt } from './guests.ts';

/** What Proxmox knows of snapshots, and the traps of ZFS beneath them. */

type Reader = Pick<ReadContext | PlanContext, 'reader' | 'clock' | 'root'>;

/** `bascule`: carries the mark of a run. `auto …`: named as proxmox-autosnap does. */
export function madeBy({ name, description }: Snapshot): 'bascule' | 'hand' | `auto ${string}` {
  const auto = AUTO.exec(name)?.[1];
  if (auto) return `auto ${auto}`;
  return MARK.test(description) ? 'bascule' : 'hand';
}

/** `autodaily261112020001` */
export const AUTO = /^auto(hourly|daily|weekly|monthly|yearly)\d{12}$/;
/** The marker of any run, as MARKER leaves it. */
export const MARK = /(?<![\w-])bascule:[\w-]+/;

/** What people wrote, without our mark. */
export function remark({ description }: Snapshot): string {
  return description.replaceAll(new RegExp(MARK, 'g'), '').trim().split('\n')[0] ?? '';
}

export function ageOf(snapshot: Snapshot, { clock }: Pick<Reader, 'clock'>): string {
  return snapshot.at > 0 ? `${span(clock.now() / 1000 - snapshot.at)} old` : 'of unknown age';
}

export function overview({ all }: Snapshots, context: Pick<Reader, 'clock'>): string {
  const newest = all.at(-1);
  return newest ? `${count(all.length, 'snapshot')}, newest ${newest.name}, ${ageOf(newest, context)}` : 'none';
}

/** The snapshot of that name, whole, and the guard that it is this one. */
export function findSnapshot(
  list: Snapshots,
  wanted: string,
  guest: Guest,
  what: string,
  { root }: Pick<Reader, 'root'>,
): { readonly snapshot: Snapshot; readonly guard: Guard } {
  const snapshot = list.all.find((each) => each.name === wanted);
  if (!snapshot) {
    const alike = list.all.filter((each) => each.name.toLowerCase().startsWith(wanted.toLowerCase().slice(0, 3)));
    return fail('not-found', {
      what,
      why: `It has no snapshot ${wanted}`,
      next:
        alike.length > 0
          ? `did you mean ${alike
              .slice(-3)
              .map((each) => each.name)
              .join(' or ')}?`
          : `${root}snapshot list vmid:${guest.vmid} shows them`,
    });
  }
  if (!snapshot.usable) {
    return fail('conflict', {
      what,
      why: `Snapshot ${wanted} is incomplete: creating or deleting it was interrupted`,
      next: `if no task still uses it, on ${guest.node}: ${guest.type === 'lxc' ? 'pct' : 'qm'} delsnapshot ${guest.vmid} ${wanted} --force 1`,
    });
  }
  return {
    snapshot,
    guard: { code: `snapshot:${wanted}@${snapshot.at}`, says: `snapshot ${wanted} is the one that was seen` },
  };
}

/** Storages of the guest's disks, and whether one is ZFS; `unknown` when our token may not see storages. */
export interface Ground {
  readonly zfs: boolean | 'unknown';
  /** `local-zfs 412 GiB`, for people. */
  readonly free: string;
  /** Storages with less than a tenth free. */
  readonly tight: readonly string[];
}

export async function groundOf(detail: GuestDetail, { reader }: Pick<Reader, 'reader'>): Promise<Ground> {
  const storages = await attempt(() => reader.storages(detail.node));
  if ('failed' in storages) return { zfs: 'unknown', free: `cannot be read: ${storages.failed}`, tight: [] };
  const ids = new Set(detail.volumes.map((volume) => volume.storage));
  const own = storages.value.filter((storage) => ids.has(storage.id));
  const known = own.filter((storage) => storage.free !== undefined);
  return {
    zfs: own.length === 0 ? 'unknown' : own.some((storage) => storage.type === 'zfspool'),
    free: known.map((storage) => `${storage.id} ${size(storage.free ?? 0)}`).join(', ') || 'unknown',
    tight: known
      .filter((storage) => (storage.total ?? 0) > 0 && storage.free! < storage.total! / 10)
      .map(({ id }) => id),
  };
}

export interface Copy {
  readonly job: ReplicationJob;
  /** Undefined when the node does not tell. */
  readonly state?: ReplicationState;
}

/** The replication jobs of a guest, with what its node says of their last runs. */
export async function copiesOf(guest: Guest, { reader }: Pick<Reader, 'reader'>): Promise<readonly Copy[]> {
  const jobs = (await reader.replicationJobs()).filter((job) => job.guest === guest.vmid && !job.removing);
  if (jobs.length === 0) return [];
  const states = await attempt(() => reader.replicationState(guest.node));
  return jobs.map((job) => {
    const state = 'value' in states ? states.value.find((each) => each.id === job.id) : undefined;
    return { job, ...(state ? { state } : {}) };
  });
}

/** A job that is disabled takes a snapshot nowhere. */
export const targetsOf = (copies: readonly Copy[]): string =>
  copies.flatMap(({ job }) => (job.disabled ? [] : [`${job.id} to ${job.target}`])).join(', ');

/** For people: Proxmox itself waits ten seconds for a run to end before it gives up. */
export function busyText(copies: readonly Copy[]): string | undefined {
  const running = copies.filter(({ state }) => state?.running).map(({ job }) => job.id);
  return running.length > 0 ? `${running.join(', ')} runs now; Proxmox waits 10 s for it` : undefined;
}

/** ZFS keeps what is deleted as long as a snapshot holds it. */
export function littleRoom({ tight }: Ground): readonly Risk[] {
  if (tight.length === 0) return [];
  const says = `Less than a tenth of ${tight.join(', ')} is free, and with a snapshot deleted files still use space.`;
  return [{ code: 'little-room', says }];
}
