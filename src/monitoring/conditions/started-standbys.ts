import { worded } from '../../core/alerts/advice.ts';
import { type DetectorWorld, endsAs, type GuestName, type Observation } from '../../core/alerts/news.ts';
import { MINUTE } from '../../core/basics/time-units.ts';
import { isAttachedDisk } from '../../core/pve/volumes.ts';
import { LIST_SENDING_JOBS } from '../../core/recovery/sender-lines.ts';
import { cardText } from '../../core/text/card-text.ts';
import { guestPart } from '../../core/text/parts.ts';
import type { KnownStandby } from '../../core/twins/history.ts';
import { defineCondition } from '../detection/condition.ts';
import { configQuery, GUEST_CONFIG_PATH, readGuestConfig } from '../detection/guest-configs.ts';
import type { Trouble } from '../detection/tracking.ts';

/**
 * A guest that runs on the target of a ZFS job loses all that it has written when the job runs again. The bot cannot see
 * the job, so this reminder lasts until a person marks it as done, or the guest has left those disks.
 */

/** The bot answers this itself. */
export const STANDBYS_ENDPOINT = 'bascule:standbys';

export interface StandbysAnswer {
  /** The guests that run on such disks, as far as the copies tell. `sentAt` is the time of their newest snapshot. */
  readonly running: readonly Pick<KnownStandby, 'vmid' | 'volumes' | 'sentAt'>[];
  /** By vmid, when a guest that is remembered was last restored. */
  readonly restoredAt: Readonly<Record<number, number | undefined>>;
}

interface StartedStandby {
  readonly volumes: readonly string[];
  /** When it was first seen running, in epoch seconds. */
  readonly since: number;
  /** What is known of copies may be an hour old, so the guest's config decides. It is undefined until that was read. */
  isOnTarget?: boolean;
}

interface Memory {
  /** By vmid. */
  readonly started: Record<number, StartedStandby>;
}

type Told = { readonly guest: GuestName; readonly since: number };

const READ_CONFIG_EVERY = 10 * MINUTE;

export const startedStandbysDetector = defineCondition<Memory, Told>({
  name: 'started standbys',
  kinds: { bad: 'sender-may-return', ok: 'sender-may-return' },
  postsAgainOn: ['since'],
  hasNoDuration: true,
  initialMemory: { started: {} },
  readsEndpoint: (endpoint) => endpoint === STANDBYS_ENDPOINT || GUEST_CONFIG_PATH.test(endpoint),
  queries: ({ started }, { guests }) =>
    Object.entries(started).flatMap(([vmid, { isOnTarget }]) => {
      const guest = guests[Number(vmid)];
      return guest && isOnTarget !== false ? configQuery(guest, isOnTarget ? READ_CONFIG_EVERY : MINUTE) : [];
    }),
  readAnswer(memory, answer, { at, world }) {
    if (answer.endpoint !== STANDBYS_ENDPOINT) return void recordConfig(memory, answer);
    recordRunning(memory, answer.data as StandbysAnswer, at, world);
    return {
      troubles: Object.entries(memory.started).flatMap(([vmid, { isOnTarget, since }]) => {
        const guest = world.guests[Number(vmid)];
        return guest && isOnTarget ? reminderOf(guest, since) : [];
      }),
      endOf: ({ guest }) => ({
        ...endsAs(true),
        guest,
        ...worded(cardText`${guestPart(guest)} has left the disks that its sender writes to`),
      }),
    };
  },
});

function recordConfig({ started }: Memory, answer: Observation): void {
  const { vmid, setup } = readGuestConfig(answer);
  const standby = started[vmid];
  if (!standby || !setup || standby.isOnTarget === false) return;
  standby.isOnTarget = setup.volumes.some((disk) => isAttachedDisk(disk) && standby.volumes.includes(disk.volid));
}

function recordRunning({ started }: Memory, { running, restoredAt }: StandbysAnswer, at: number, world: DetectorWorld) {
  for (const { vmid, volumes, sentAt } of running) {
    const known = started[vmid];
    // The job has run since the last start, so whoever has marked it as done was wrong, or has switched it on again.
    if (!known || sentAt > known.since)
      started[vmid] = { volumes, since: at, isOnTarget: known?.isOnTarget || undefined };
  }
  for (const [key, standby] of Object.entries(started)) {
    const vmid = Number(key);
    // A restore gives its new disks the names of the old ones.
    if (!world.guests[vmid] || (restoredAt[vmid] ?? 0) > standby.since) standby.isOnTarget = false;
    if (standby.isOnTarget === false && !running.some((one) => one.vmid === vmid)) delete started[vmid];
  }
}

function reminderOf({ vmid, type, name, node }: DetectorWorld['guests'][number], since: number): Trouble<Told> {
  const guest = { vmid, type, name };
  const reason = 'The next run of the sending job discards all new data.';
  const words = worded(
    cardText`${guestPart(guest)} was started on a ZFS copy, which its sender can OVERWRITE`,
    [reason],
    {
      id: 'stop-sender',
      says: `switch that job off for good, on ${node} and on the host that had the guest. Then mark this as done.`,
      needs: [],
      shell: [LIST_SENDING_JOBS],
    },
  );
  const about = { key: `guest/${vmid}/sender`, guest, facts: { isUncheckable: true, reason } } as const;
  // One job sends them all, also where they start minutes apart.
  const cause = `sender/${node}`;
  return { ...about, cause, told: { guest, since }, severity: 'warning', isQuiet: true, ...words };
}
