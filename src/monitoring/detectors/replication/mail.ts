import { DateTime } from 'luxon';
import type { DetectorWorld, Observation } from '../../../core/news.ts';
import { duration, sentence } from '../../../core/text/format.ts';
import { guestName } from '../guest-names.ts';
import { labelled, readNotification } from '../notification-text.ts';
import { isOutOfReach, nextStep, rootCause } from './job.ts';
import { causeOf, failedText, guestOf, incidentOf, type Known, type Untold } from './news.ts';

/** The mail that PVE sends of a failing replication, at failure 1, 2, 3, then 48, 96 …; never of a recovery. */

interface Mail {
  readonly jobId: string;
  readonly failCount: number;
  readonly at: number;
  readonly from?: string;
  readonly to?: string;
  readonly lastSync?: number;
  /** It says 1970: the job is new, or was just taken over and its state is lost (PVE 9.2). */
  readonly neverSynced: boolean;
  readonly rootCause?: string;
}

/** A time as mails write it; of the two that the clocks show once a year twice, the later one that has been. */
function localTime(text: string, zone: string | undefined, now: number): number | undefined {
  const read = DateTime.fromFormat(text, 'yyyy-MM-dd HH:mm:ss', { zone });
  if (zone === undefined || !read.isValid) return undefined;
  const times = read.getPossibleOffsets().map((one) => one.toSeconds());
  return times.findLast((time) => time <= now);
}

function readReplicationMail(
  { data, at, zone }: Pick<Observation, 'data' | 'at' | 'zone'>,
  world: Pick<DetectorWorld, 'syncs'>,
): Mail | undefined {
  const notification = readNotification(data);
  if (notification?.type !== 'replication') return undefined;
  const { message, title, hostname } = notification;
  const jobId = notification.jobId ?? /'(\d+-\d+)'/.exec(title)?.[1];
  if (!jobId || !/^\d+-\d+$/.test(jobId)) return undefined;
  const to = /with target '([^']+)'/.exec(message)?.[1];
  const told = labelled(notification, 'Last successful sync') ?? '';
  const neverSynced = /^(1970-01-01|1969-12-31|never|-|0$)/i.test(told);
  // The text is local time, mostly of an unknown zone; the base snapshot of the command is the very epoch.
  const base = Number(/(?:-base __replicate_\d+-\d+_|--last_sync )(\d+)/.exec(message)?.[1]) || undefined;
  const sentAt = notification.timestamp ?? at;
  const lastSync = neverSynced ? undefined : (base ?? world.syncs[jobId]?.lastSync ?? localTime(told, zone, sentAt));
  const error = message.split(/^Error:\s*$/m)[1]?.trim();
  const cause = to ? rootCause([], { source: hostname, target: to, error }) : undefined;
  return {
    jobId,
    failCount: Number(labelled(notification, 'Failure count')) || 1,
    at: sentAt,
    neverSynced,
    ...(hostname ? { from: hostname } : {}),
    ...(to ? { to } : {}),
    ...(lastSync === undefined ? {} : { lastSync }),
    ...(cause ? { rootCause: cause } : {}),
  };
}

export interface MailMemory {
  jobs: Record<string, Known>;
  /** Incidents a mail opened, of jobs not yet seen. */
  mailed: Record<string, NonNullable<Known['open']>>;
  heard: string[];
}

/** The polled row is the truth, where it is known. */
export function mailed(memory: MailMemory, observation: Observation, world: DetectorWorld): Untold[] {
  const mail = readReplicationMail(observation, world);
  if (!mail) return [];
  const key = `${mail.jobId}/${mail.failCount}/${mail.at}`;
  const known = memory.jobs[mail.jobId];
  if (memory.heard.includes(key) || known?.open?.kind === 'replication-failed') return [];
  memory.heard = [...memory.heard.slice(-49), key];
  const guest = guestOf({ id: mail.jobId, guest: undefined }, world);
  const fact = {
    jobId: mail.jobId,
    guest,
    ...(mail.from ? { from: mail.from } : {}),
    ...(mail.to ? { to: mail.to } : {}),
    at: mail.at,
    facts: {
      failCount: mail.failCount,
      ...(mail.lastSync === undefined ? {} : { lastSync: mail.lastSync, exposureSeconds: mail.at - mail.lastSync }),
      ...(mail.rootCause ? { rootCause: mail.rootCause } : {}),
      source: 'notification',
    },
  };
  const job = `${guestName(guest)}${mail.to ? ` to ${mail.to}` : ''}`;
  const away = mail.to !== undefined && mail.to in world.trouble;
  // It ran from there before: a failover turned it round.
  const before = world.syncs[mail.jobId]?.source;
  // Where nothing else is known: a job just turned round says 1970 and fails once, at the dead node (PVE 9.2).
  const alone = !known && before === undefined && mail.failCount === 1 && isOutOfReach(mail.rootCause);
  const turned = mail.neverSynced && mail.to !== undefined && (before === mail.to || alone);
  if (away || turned)
    return [
      {
        kind: 'replication-followup-of-failover',
        severity: 'info',
        incident: away ? `node/${mail.to}` : incidentOf(mail.jobId),
        phase: away ? 'goes-on' : 'note',
        ...fact,
        text: `Replication of ${job} waits for ${mail.to ?? 'its new target'}`,
      },
    ];
  const grave =
    mail.failCount >= world.limits.replicationMisses ||
    (mail.lastSync !== undefined && mail.at - mail.lastSync >= world.limits.replicationSeconds);
  const open: Known['open'] = {
    kind: 'replication-failed',
    at: mail.at,
    ...(mail.rootCause ? { cause: mail.rootCause } : {}),
  };
  if (grave && known) known.open = open;
  else if (grave) memory.mailed[mail.jobId] = open;
  return [
    {
      kind: 'replication-failed',
      severity: 'error',
      incident: incidentOf(mail.jobId),
      phase: grave ? 'opens' : 'note',
      ...causeOf(mail.rootCause, mail.from),
      ...fact,
      text: [
        `Replication ${failedText(mail.failCount)}: ${job}`,
        ...(mail.rootCause ? [sentence(mail.rootCause)] : []),
        ...(mail.neverSynced ? ['It has never run successfully.'] : []),
        ...(mail.lastSync === undefined ? [] : [`Last successful run: ${duration(mail.at - mail.lastSync)} ago.`]),
        grave ? nextStep(mail.rootCause) : 'It tries again by itself.',
      ].join('\n'),
    },
  ];
}
