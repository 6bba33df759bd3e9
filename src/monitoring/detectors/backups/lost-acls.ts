import { worded } from '../../../core/alerts/advice.ts';
import { type DetectedNews, type DetectorWorld, endsAs } from '../../../core/alerts/news.ts';
import { GIB } from '../../../core/basics/byte-units.ts';
import type { VzdumpLog } from '../../../core/pve/vzdump-log.ts';
import { cardText } from '../../../core/text/card-text.ts';
import { listFirstNames } from '../../../core/text/format.ts';
import { guestList } from '../../detection/guest-names.ts';
import { type OpenTroubles, type Trouble, type TroubleEnd, trackTroubles } from '../../detection/tracking.ts';
import { storageInVzdumpLog } from './awaited-backups.ts';
import type { MonitoredBackupJob } from './jobs.ts';

/**
 * A container without snapshots is copied to a temporary folder before it is packed. If that folder is on NFS, vzdump
 * leaves out ACLs and extended attributes, says so only at the level INFO, and succeeds. This is a notice, so it is not
 * posted: the daily report has its title until it is fixed or accepted.
 */

type Told = { readonly vmids: readonly number[] };

export interface LostAcls {
  /** By vmid, the containers whose last backup lacks them. */
  readonly guests: Record<number, { readonly node: string; readonly storage?: string; readonly bytes?: number }>;
  readonly open: OpenTroubles<Told>;
}

const KEY = 'backup-acls';
const RULES = {
  kinds: { bad: 'system-backup-missing', ok: 'system-backup-ok' },
  postsAgainOn: ['vmids'],
  hasNoDuration: true,
} as const;

export function noteLostAcls(lost: LostAcls, log: VzdumpLog, node: string, jobs: readonly MonitoredBackupJob[]): void {
  const storage = storageInVzdumpLog(log);
  const isStillUsed = (id?: string) => jobs.some((job) => job.enabled && job.storage === id);
  for (const { vmid, result, lacksAcls, packedBytes } of log.guests) {
    if (result !== 'ok') continue;
    const lackingOn = lost.guests[vmid]?.storage;
    if (lacksAcls) lost.guests[vmid] = { node, storage, bytes: packedBytes };
    else if (storage === lackingOn || !isStillUsed(lackingOn)) delete lost.guests[vmid];
  }
}

export function reportLostAcls(lost: LostAcls, at: number, world: DetectorWorld): DetectedNews[] {
  // Before the first list of the cluster's guests, none counts as removed.
  if (Object.keys(world.guests).length === 0) return [];
  for (const vmid of Object.keys(lost.guests).map(Number)) if (!world.guests[vmid]) delete lost.guests[vmid];
  const troubles = Object.keys(lost.guests).length > 0 ? [troubleOf(lost, world)] : [];
  return trackTroubles<Told>(RULES, lost.open, { troubles, endOf: (told) => endOf(told, world) }, at);
}

function troubleOf({ guests: lacking }: LostAcls, world: DetectorWorld): Trouble<Told> {
  const vmids = Object.keys(lacking).map(Number);
  const guests = vmids.map((vmid) => ({ vmid, name: world.guests[vmid]?.name }));
  const nodes = [...new Set(Object.values(lacking).map(({ node }) => node))].sort();
  const where = listFirstNames(nodes, 2);
  const room = roomNeeded(Object.values(lacking).map(({ bytes }) => bytes));
  const title = cardText`Backups lack ACLs and attributes: ${guestList(guests, 1)}. Set a local tmpdir with ${room} in vzdump.conf on ${where}`;
  const means = 'vzdump copies them to NFS first, and leaves these out. A restored folder can be open to more users.';
  const says = `on ${where}, add a line such as tmpdir: /var/tmp to /etc/vzdump.conf. That folder needs ${room}.`;
  const words = worded(title, [means, cardText`Containers: ${guestList(guests)}`], {
    id: 'set-tmpdir',
    says,
    needs: nodes,
  });
  return { key: KEY, told: { vmids }, severity: 'notice', guests, ...words };
}

/** vzdump copies one container at a time, so the largest decides. */
function roomNeeded(sizes: readonly (number | undefined)[]): string {
  const known = sizes.filter((bytes) => bytes !== undefined);
  if (known.length < sizes.length) return 'room for the largest container';
  return `${Math.max(1, Math.ceil(Math.max(...known) / GIB))} GiB free`;
}

function endOf({ vmids }: Told, world: DetectorWorld): TroubleEnd {
  const guests = vmids.flatMap((vmid) => world.guests[vmid] ?? []);
  if (guests.length === 0) return { ...endsAs(false), ...worded('backups without ACLs', ['The containers are gone.']) };
  return { ...endsAs(true), ...worded(cardText`The newest backup has ACLs and attributes: ${guestList(guests, 2)}`) };
}
