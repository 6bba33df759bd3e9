import { toSeconds } from '../../../src/core/basics/time-units.ts';
import type { Guest, Snapshot } from '../../../src/core/cluster/cluster.ts';
import type { ReadContext } from '../../../src/core/commands/command.ts';
import type { Defaults } from '../../../src/core/site/house-rules.ts';
import { countOf } from '../../../src/core/text/format.ts';
import { AUTOSNAP_NAME, readSnapshotsOfEach } from '../../guest/snapshots.ts';
import { snapshotKeptUntil, snapshotRetentionOf } from '../../snapshot/schedule/retention.ts';

/** This file finds forgotten snapshots: those that are older than `house.maxSnapshotAge`, and that nothing will delete. */

export interface OldSnapshot {
  readonly name: string;
  /** Seconds. */
  readonly age: number;
}

export interface OldSnapshotsReport {
  /** The key is the vmid. The oldest snapshot comes first. */
  readonly byGuest: ReadonlyMap<number, readonly OldSnapshot[]>;
  /** These lines say what could not be checked. */
  readonly gaps: readonly string[];
}

/**
 * Every guest is asked, also one whose configuration has no `parent`: after a rollback, deleting that snapshot leaves the
 * newer ones on a branch of their own.
 */
export async function findOldSnapshots(
  guests: readonly Guest[],
  { reader, defaults, clock }: Pick<ReadContext, 'reader' | 'defaults' | 'clock'>,
): Promise<OldSnapshotsReport> {
  const answers = await readSnapshotsOfEach(guests, reader);
  const now = toSeconds(clock.now());
  const byGuest = new Map<number, readonly OldSnapshot[]>();
  const unread: number[] = [];
  const undated: number[] = [];
  for (const { guest, snapshots } of answers) {
    if (!snapshots) {
      unread.push(guest.vmid);
      continue;
    }
    const unmanaged = snapshots.filter((snapshot) => !isManaged(snapshot, guest, defaults));
    if (unmanaged.some(({ at }) => at === 0)) undated.push(guest.vmid);
    const old = unmanaged.filter(({ at }) => at > 0 && now - at > defaults.maxSnapshotAge);
    byGuest.set(
      guest.vmid,
      old.map(({ name, at }) => ({ name, age: now - at })).sort((a, b) => b.age - a.age),
    );
  }
  const gaps: string[] = [];
  if (unread.length > 0) gaps.push(`The snapshots of ${nameGuests(unread)} could not be read.`);
  if (undated.length > 0) gaps.push(`Snapshots of ${nameGuests(undated)} could not be checked: their age is unknown.`);
  return { byGuest, gaps };
}

const MAX_NAMED = 5;

const nameGuests = (vmids: readonly number[]): string =>
  vmids.length > MAX_NAMED ? countOf(vmids.length, 'guest') : vmids.join(', ');

/** Proxmox keeps these names for backups and replication. */
const PROXMOX_OWN_NAME = /^(?:vzdump$|__replicate_)/;
/** cv4pve-autosnap takes any label and format for the name, but always writes this description, as its forerunner did. */
const AUTOSNAP_DESCRIPTION = /^(?:cv|eve)4pve-autosnap$/;

/** A snapshot of the bot's own schedule is managed only while a rule still keeps its class for this guest. */
function isManaged(snapshot: Snapshot, guest: Guest, defaults: Defaults): boolean {
  const { name, description } = snapshot;
  if (PROXMOX_OWN_NAME.test(name) || AUTOSNAP_NAME.test(name) || AUTOSNAP_DESCRIPTION.test(description)) return true;
  return snapshotKeptUntil(snapshot, snapshotRetentionOf(guest, defaults.snapshots)) !== undefined;
}
