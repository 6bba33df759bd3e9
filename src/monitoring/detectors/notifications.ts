import { createHash } from 'node:crypto';
import type { Detector, DetectorWorld, News, Observation, Step } from '../../core/news.ts';
import { guestNames } from './guest-names.ts';
import { isWebhook, labelled, type Notification, readNotification } from './notification-text.ts';
import { stepped } from './step.ts';
import { type DiskMail, driveCause, readDiskMail } from './systems/disk-mail.ts';
import { readZedMail } from './systems/zed-mail.ts';

/**
 * Webhooks that no other watcher reads: fencing, forwarded mail, tests, and what cannot be read at all: it is told as
 * it came. Backups, replication, updates and the backup server's own work are told by their watchers.
 */

export interface NotificationsMemory {
  /** What was told lately: several matchers send the same thing. */
  heard: string[];
  /** Nodes that a mail alone said are being fenced, and when. */
  fenced: Record<string, number>;
  /** Disks that smartd complained of, by incident, and when it last did. */
  disks?: Record<string, Pick<DiskMail, 'node' | 'disk'> & { readonly at: number }>;
}

const HEARD = 100;
/** Seconds after which a fencing that nobody sees did not happen. */
const UNSEEN = 600;
const SHOWN = 1500;
/** smartd writes again each day for as long as something is wrong (smartmontools 7.4 as Debian builds it). */
const DISK_QUIET = 2 * 86_400;

/** Types that other watchers tell, and what they need to do so. */
function elsewhere(notification: Notification): boolean {
  const { type, hostname, jobId, title } = notification;
  if (readZedMail(notification)) return true;
  if (type === 'vzdump') return hostname !== undefined;
  if (type === 'replication') return /^\d+-\d+$/.test(jobId ?? /'(\d+-\d+)'/.exec(title)?.[1] ?? '');
  return ['acme', 'package-updates', 'gc', 'verify', 'prune', 'sync', 'tape-backup'].includes(type);
}

export const notificationsDetector: Detector<NotificationsMemory> = {
  name: 'notifications',
  blank: { heard: [], fenced: {} },
  wants: isWebhook,
  see(before, observation, world): Step<NotificationsMemory> {
    const { data, at } = observation;
    const read = readNotification(data);
    if (read && elsewhere(read)) return { memory: before, news: [] };
    // A backup of no node, a replication of no job: nobody can make anything of it.
    const notification = read && !['vzdump', 'replication'].includes(read.type) ? read : undefined;
    const key = keyOf(notification ?? data);
    if (before.heard.includes(key)) return { memory: before, news: [] };
    return stepped(before, world, (memory) => {
      memory.heard = [...memory.heard.slice(1 - HEARD), key];
      return [notification ? told(memory, notification, at, world) : unreadable(observation, world)];
    });
  },
  pass(before, at, world) {
    const over = Object.entries(before.fenced).filter(
      ([node, since]) => at - since >= UNSEEN && world.nodes[node]?.online === true && !(node in world.trouble),
    );
    const quiet = Object.entries(before.disks ?? {}).filter(([, last]) => at - last.at >= DISK_QUIET);
    if (over.length + quiet.length === 0) return { memory: before, news: [] };
    return stepped(before, world, (memory) => {
      for (const [incident] of quiet) delete memory.disks![incident];
      const fine = quiet.map(([incident, disk]) => ({ ...diskIsQuiet(incident, disk), at }));
      const news = over.map(([node, since]): Omit<News, 'cluster'> => {
        delete memory.fenced[node];
        const text = `Node ${node} is online; the fencing that a mail announced was not seen`;
        return {
          kind: 'node-back',
          severity: 'info',
          incident: `node/${node}`,
          phase: 'ends',
          node,
          startedAt: since,
          endedAt: at,
          at,
          text,
        };
      });
      return [...news, ...fine];
    });
  },
};

/** It may have been replaced, or have died. Silence does not say which. */
function diskIsQuiet(incident: string, { node, disk }: Pick<DiskMail, 'node' | 'disk'>): Omit<News, 'cluster'> {
  const text = `errors of disk ${disk} on ${node}\nSMART has not reported it for 2 days. That does not prove that it is well.`;
  return { kind: 'system-mail', severity: 'info', incident, phase: 'ends', unseen: true, node, text, facts: { disk } };
}

/** Stable for the same message; short, for it is kept. */
function keyOf(data: unknown): string {
  const text = typeof data === 'string' ? data : (JSON.stringify(data) ?? 'undefined');
  return createHash('sha256').update(text).digest('hex').slice(0, 24);
}

function unreadable({ data, at, endpoint }: Observation, { cluster }: DetectorWorld): News {
  const text = (typeof data === 'string' ? data : (JSON.stringify(data) ?? '')).trim();
  return {
    kind: 'unparseable-notification',
    severity: 'warning',
    cluster,
    incident: `notification/${keyOf(data)}`,
    phase: isAlarming(text) ? 'opens' : 'note',
    at,
    text: `Notification could not be read: ${text ? text.slice(0, SHOWN) : '(empty)'}`,
    facts: { raw: text.slice(0, 4000), endpoint },
  };
}

function told(memory: NotificationsMemory, notification: Notification, at: number, world: DetectorWorld): News {
  const { type, title, message, hostname, timestamp } = notification;
  const common = { cluster: world.cluster, at: timestamp ?? at, ...(hostname ? { node: hostname } : {}) };
  const text = [title, message.trim().slice(0, SHOWN)].filter(Boolean).join('\n');
  const nodes = Object.keys(world.nodes);
  // Whoever has the secret could else make up nodes, and have everybody called for each.
  if (type === 'fencing' && (nodes.length === 0 || nodes.includes(failedNode(notification))))
    return fencing(memory, notification, at, world);
  if (type === 'test')
    return {
      kind: 'test',
      severity: 'info',
      incident: 'notification/test',
      phase: 'note',
      ...common,
      text: `Test notification: ${message.trim().split('\n')[0] || title}`,
    };
  const disk = readDiskMail(notification);
  if (disk) {
    const news = diskNews(disk);
    const isKnown = memory.disks?.[news.incident] !== undefined;
    memory.disks = { ...memory.disks, [news.incident]: { node: disk.node, disk: disk.disk, at: timestamp ?? at } };
    return { ...common, ...news, phase: isKnown ? 'goes-on' : 'opens' };
  }
  const severity = mailSeverity(notification);
  return {
    kind: 'system-mail',
    severity,
    // Of its own, so that the next mail of that node does not take its place.
    incident: `mail/${hostname ?? type}/${keyOf(title)}`,
    phase: severity === 'warning' || severity === 'error' ? 'opens' : 'note',
    ...common,
    text,
    facts: { title, type, message: message.slice(0, 4000), saidSeverity: notification.severity },
  };
}

function diskNews(mail: DiskMail): Omit<News, 'cluster'> {
  const { node, disk, what, model, serial = disk, isHot, isFailing, isGone } = mail;
  const named = model ? ` (${model})` : '';
  const [title, meaning, next] = isHot
    ? ['too HOT', 'Heat wears it out.', 'check fans and air flow.']
    : isGone
      ? [
          'NOT FOUND',
          'It has failed or lost its connection.',
          `check its cable, and replace it if it stays away${named}.`,
        ]
      : [
          'ERRORS',
          isFailing ? 'The disk says that it fails: it may stop at any time.' : 'The disk may fail soon.',
          `check its backups, then replace it${named}.`,
        ];
  const text = [`Disk ${title} on ${node}: ${disk}, ${what}`, meaning, `Next: ${next}`].join('\n');
  return {
    kind: 'system-mail',
    severity: isFailing ? 'critical' : isHot ? 'warning' : 'error',
    incident: `disk/${node}${disk.replace('/dev', '').replace(' ', '/')}`,
    phase: 'opens',
    node,
    // The name of a disk may be that of another after a boot.
    parts: [serial],
    cause: driveCause(node, serial),
    text,
    facts: { disk, what, ...(model ? { model } : {}) },
  };
}

const ALARMING =
  /\b(SMART|smartd|ZFS|zed|mdadm|DegradedArray|DeviceDisappeared|SparesMissing|FailSpare|(on|low) battery|degraded|faulted|fail(ed|ure|ing)?|errors?|critical|emerg)\b/i;

/** What ends well is told as well, when ZED is set to do so; and smartd can send a test. */
const isAlarming = (text: string): boolean => ALARMING.test(text) && !/_finish event|EmailTest/.test(text);

/** Forwarded mail has no severity of its own; of SMART and ZED it is `unknown`, too (PVE 9.2). */
function mailSeverity({ severity, title, type, message }: Notification): News['severity'] {
  if (severity === 'error' || severity === 'warning' || severity === 'notice') return severity;
  if (type !== 'system-mail') return severity === 'info' ? 'info' : 'notice';
  return isAlarming(title) || /with [1-9]\d* errors/.test(message) ? 'warning' : 'notice';
}

/** `hostname` is the node that failed, not the one that sends (PVE 9.2). */
const failedNode = ({ hostname, title }: Notification): string =>
  hostname ?? /node '([^']+)'/.exec(title)?.[1] ?? 'unknown';

/** Success is sent as an error as well. */
function fencing(memory: NotificationsMemory, notification: Notification, at: number, world: DetectorWorld): News {
  const { title, message, fields } = notification;
  const node = failedNode(notification);
  const done = /^success/i.test(title) || /successfully fenced|acknowledged/i.test(fields['fence-status'] ?? message);
  const when = notification.timestamp ?? at;
  const mine = message.split(/^The other HA resources/m)[0] ?? message;
  const affected = [...mine.matchAll(/^- ((?:ct|vm):\d+) \[/gm)].map(([, sid]) => sid!);
  // Of a node that was shut down in order HA says the same, and takes its guests elsewhere.
  const isOrdered = /^node-(shutdown|reboot|maintenance)$/.test(world.nodes[node]?.state ?? '');
  const isKnown = node in world.trouble || node in memory.fenced;
  if (!(node in world.trouble)) memory.fenced[node] ??= when;
  if (done && node in world.trouble) delete memory.fenced[node];
  const status = labelled(notification, 'Status');
  const guests = affected.map((sid) => {
    const vmid = Number(sid.slice(3));
    const known = world.guests[vmid]?.name;
    const type = sid.startsWith('vm:') ? ('qemu' as const) : ('lxc' as const);
    return { vmid, sid, type, ...(known ? { name: known } : {}) };
  });
  return {
    kind: done ? 'node-fenced' : 'node-fencing-started',
    severity: isOrdered ? 'info' : 'critical',
    cluster: world.cluster,
    incident: `node/${node}`,
    phase: isOrdered ? 'note' : isKnown ? 'goes-on' : 'opens',
    node,
    at: when,
    guests,
    text: [
      isOrdered
        ? `HA takes over from ${node}, which was shut down in order`
        : done
          ? `Node FENCED: ${node}`
          : `Node UNREACHABLE: ${node}, HA is fencing it`,
      ...(guests.length > 0 ? [`HA starts on other nodes: ${guestNames(guests)}`] : []),
    ].join('\n'),
    facts: { affected, ...(status ? { status } : {}), source: 'notification' },
  };
}
