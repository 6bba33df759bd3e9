import { count } from '../../../core/text/format.ts';
import { labelled, type Notification } from '../notification-text.ts';
import type { Run, Work } from './memory.ts';
import { readSnapshot } from './snapshots.ts';

/** Runs as the notifications of a backup server have them. */

const WORKS: readonly Work[] = ['verify', 'prune', 'gc', 'sync', 'tape-backup'];

export function mailedRun(notification: Notification, server: string, at: number): Run | undefined {
  const work = WORKS.find((one) => one === notification.type);
  if (!work) return undefined;
  const { title, severity, message } = notification;
  const good = severity === 'info' || (severity !== 'error' && !/ failed$/i.test(title));
  const bad = Number(labelled(notification, 'Still bad chunks') ?? labelled(notification, 'Leftover bad chunks') ?? 0);
  const remote = labelled(notification, 'Remote');
  const remoteStore = labelled(notification, 'Remote Store');
  const pool = notification.fields['media-pool'];
  const broken = listAfter(message, /failed on these snapshots/i);
  const reason = good ? undefined : reasonIn(notification, broken);
  const id = work === 'gc' ? '' : (notification.jobId ?? labelled(notification, 'Job ID') ?? '');
  return {
    server,
    datastore:
      notification.datastore ?? labelled(notification, 'Datastore') ?? /'([^']+)'/.exec(title)?.[1] ?? 'unknown',
    work,
    id,
    good,
    doubtful: bad > 0,
    at: notification.timestamp ?? at,
    ...(work === 'prune' && id ? { name: id } : {}),
    ...(reason ? { reason } : {}),
    ...(work === 'verify' && !good ? { damaged: broken.filter((one) => readSnapshot(one)) } : {}),
    facts: {
      ...(notification.hostname ? { hostname: notification.hostname } : {}),
      ...(remote ? { remote } : {}),
      ...(remoteStore ? { remoteStore } : {}),
      ...(pool ? { mediaPool: pool } : {}),
      ...(bad > 0 ? { stillBadChunks: bad } : {}),
      source: 'notification',
    },
  };
}

function reasonIn({ message }: Notification, broken: readonly string[]): string | undefined {
  if (broken.length > 0) return `${count(broken.length, 'backup')} did not pass`;
  return /^.*\bfailed: (.+)$/im.exec(message)?.[1]?.trim();
}

/** The indented or dashed lines under a heading. */
function listAfter(message: string, heading: RegExp): string[] {
  const lines = message.split(/\r?\n/);
  const start = lines.findIndex((line) => heading.test(line));
  if (start < 0) return [];
  const rest = lines.slice(start + 1);
  const first = rest.findIndex((line) => /\S/.test(line));
  const end = rest.findIndex((line, i) => i > first && !/\S/.test(line));
  return rest
    .slice(Math.max(first, 0), end < 0 ? undefined : end)
    .flatMap((line) => line.split(/\s{2,}/).flatMap((one) => one.replace(/^[\s*-]+/, '').trim() || []));
}
