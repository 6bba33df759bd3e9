import { worded } from '../../core/alerts/advice.ts';
import { type DetectorWorld, endsAs, type ListedGuest, type Observation } from '../../core/alerts/news.ts';
import { MISSING_MOUNTS_KEY, mountPointPart, type Outcome, withoutMountPoints } from '../../core/alerts/outcome.ts';
import { HOUR, MINUTE } from '../../core/basics/time-units.ts';
import { backupJobIncludes } from '../../core/pve/backup-jobs.ts';
import { forgottenMountPoints } from '../../core/pve/copied-disks.ts';
import { asCode, cardText } from '../../core/text/card-text.ts';
import { linesAtMost } from '../../core/text/format.ts';
import { guestPart, quoted } from '../../core/text/parts.ts';
import { defineCondition } from '../detection/condition.ts';
import { configQuery, GUEST_CONFIG_PATH, readGuestConfig } from '../detection/guest-configs.ts';
import { guestList } from '../detection/guest-names.ts';
import type { SystemQuery } from '../detection/system-query.ts';
import type { Trouble, TroubleEnd } from '../detection/tracking.ts';

/**
 * Detects the mount points of containers that are in no backup only because Proxmox leaves a new one out by default.
 * All share one alert, which mentions nobody.
 */

interface Memory {
  /** By vmid, only the containers that have such a mount point. */
  guests: Record<number, { readonly readAt: number; readonly mounts: readonly Mount[] }>;
  /** When a config last showed one that was not known before. */
  foundAt?: number;
}

/** Once the config includes it, the backups from before `until` still lack it. */
type Mount = { readonly key: string; readonly path: string; readonly until?: number };

type Told = { readonly parts: readonly string[]; readonly vmids: readonly number[] };

const MAX_LINES = 20;
/** A node's configs are read one after the other, and the first card should have them all. */
const WAIT_FOR_OTHERS = MINUTE;

export const forgottenMountsDetector = defineCondition<Memory, Told>({
  name: 'forgotten mounts',
  kinds: { bad: 'mount-not-backed-up', ok: 'mount-backed-up' },
  postsAgainOn: ['parts'],
  hasNoDuration: true,
  initialMemory: { guests: {} },
  readsEndpoint: (endpoint) => GUEST_CONFIG_PATH.test(endpoint),
  readAnswer: (memory, answer, { world }) => void seeConfig(memory, answer, world),
  passTime(memory, { at, world }) {
    // Without these lists, every container would seem to be gone, or to be in no job.
    if (!world.backups?.jobs || Object.keys(world.guests).length === 0) return undefined;
    for (const vmid of Object.keys(memory.guests).map(Number)) if (!world.guests[vmid]) delete memory.guests[vmid];
    if (Math.abs(at - (memory.foundAt ?? 0)) < WAIT_FOR_OTHERS) return undefined;
    const guests = Object.keys(memory.guests)
      .flatMap((vmid) => world.guests[Number(vmid)] ?? [])
      .filter((guest) => isInJob(guest, world) && missingMounts(memory, guest.vmid, world).length > 0);
    return {
      troubles: guests.length > 0 ? [troubleOf(guests, memory, world)] : [],
      endOf: (told) => endOf(told, world),
    };
  },
  queries: (_memory, world) => forgottenMountQueries(world),
  reviseOutcome: judgeByMountPoints,
});

const isInJob = (guest: ListedGuest, { backups }: DetectorWorld): boolean =>
  !guest.template && (backups?.jobs?.some((job) => job.enabled && backupJobIncludes(job, guest)) ?? false);

function seeConfig(memory: Memory, answer: Observation, world: DetectorWorld): void {
  const { vmid, setup } = readGuestConfig(answer);
  if (!setup) return;
  // The copy of a backup test looks like this, and is gone within minutes. A guest that stays is named after its first backup.
  if (setup.networks.every(({ linkDown }) => linkDown) && world.backups?.good[vmid] === undefined) return;
  const { readAt = 0, mounts: before = [] } = memory.guests[vmid] ?? {};
  const forgotten = forgottenMountPoints({ ...setup, vmid }, (owner) => owner in world.guests).map(
    ({ key, mountpoint = '' }): Mount => ({ key, path: mountpoint }),
  );
  // People tick Backup and back up at once. After a pause in monitoring, the order of the two is unknown.
  const until = answer.at - readAt > 2 * HOUR ? answer.at : readAt;
  const included = before
    .filter(({ key }) => setup.volumes.some((volume) => volume.key === key && !volume.notBackedUp))
    .map((mount) => ({ until, ...mount }))
    .filter((mount) => isStillMissing(mount, vmid, world));
  if (forgotten.some(({ key }) => !before.some((mount) => mount.key === key))) memory.foundAt = answer.at;
  if (forgotten.length + included.length === 0) delete memory.guests[vmid];
  else memory.guests[vmid] = { readAt: answer.at, mounts: [...forgotten, ...included] };
}

const isStillMissing = ({ until = Infinity }: Mount, vmid: number, { backups }: DetectorWorld): boolean =>
  (backups?.good[vmid] ?? Infinity) <= until;

const missingMounts = ({ guests }: Memory, vmid: number, world: DetectorWorld): readonly Mount[] =>
  guests[vmid]?.mounts.filter((mount) => isStillMissing(mount, vmid, world)) ?? [];

function troubleOf(listed: readonly ListedGuest[], memory: Memory, world: DetectorWorld): Trouble<Told> {
  const guests = listed.map(({ vmid, type, name }) => ({ vmid, type, name }));
  const all = guests.flatMap((guest) => missingMounts(memory, guest.vmid, world).map((mount) => ({ guest, ...mount })));
  const parts = all.map(({ guest, key }) => mountPointPart(guest.vmid, key));
  const lines = [
    'Proxmox leaves a mount point out of backups unless Backup is ticked for it. A restore would bring it back empty.',
    ...linesAtMost(
      all.map(({ guest, key, path }) => cardText`${guestPart(guest)}: ${key}, ${quoted(path)}`),
      MAX_LINES,
    ),
  ];
  const says = cardText`in Proxmox, edit each mount point and tick Backup. The alert ends with the next backup. One that needs none gets ${asCode('backup=0')}.`;
  const title = cardText`Mount point NOT BACKED UP: ${guestList(guests, 2)}`;
  const words = worded(title, lines, { id: 'include-disk', says, needs: [] });
  const told = { parts, vmids: guests.map(({ vmid }) => vmid) };
  return { key: MISSING_MOUNTS_KEY, told, severity: 'warning', isQuiet: true, guests, parts, ...words };
}

function endOf({ vmids }: Told, world: DetectorWorld): TroubleEnd {
  const guests = vmids.map((vmid) => world.guests[vmid] ?? { vmid });
  const isWell = vmids.every((vmid) => world.guests[vmid] && isInJob(world.guests[vmid], world));
  if (isWell)
    return { ...endsAs(true), ...worded(cardText`no mount point is left out by default: ${guestList(guests, 2)}`) };
  const title = cardText`mount points without a backup of ${guestList(guests, 2)}`;
  return { ...endsAs(false), ...worded(title, ['A container or its job is gone.']) };
}

function forgottenMountQueries(world: DetectorWorld): SystemQuery[] {
  const containers = Object.values(world.guests).filter((guest) => guest.type === 'lxc' && isInJob(guest, world));
  return containers.flatMap((guest) => configQuery(guest, HOUR));
}

/** A recent backup is good only if it has the container's data. */
function judgeByMountPoints(outcome: Outcome, memory: Memory, world: DetectorWorld): Outcome {
  const { question, guest, state } = outcome;
  if (!guest || question !== 'backup' || state !== 'good') return outcome;
  const keys = missingMounts(memory, guest.vmid, world).map(({ key }) => key);
  return keys.length > 0 ? { ...outcome, ...withoutMountPoints(guest, keys) } : outcome;
}
