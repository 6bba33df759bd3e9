import { z } from 'zod';
import type { Detector, News, Observation } from '../../../core/news.ts';
import { count } from '../../../core/text/format.ts';
import { isWebhook, readNotification } from '../notification-text.ts';
import { name, pathOf, rows, text } from '../read.ts';
import { stepped } from '../step.ts';
import { diskName } from './disk-mail.ts';
import { type Labels, labelledNode, labelOf, seeLabels } from './pools/labels.ts';
import {
  disksIn,
  errorsIn,
  hasFailed,
  isResilvering,
  LIST,
  POOL,
  type PoolDisk,
  progressOf,
  secondsLeft,
} from './pools/status.ts';
import { readZedMail, type ZedMail } from './zed-mail.ts';

/** ZFS pools: their health, the disks that fail in them, and data that is damaged; from polls and the mails of ZED. */

export interface ZfsMemory {
  /** By node/pool, the health told; only of pools that are not well. */
  bad: Record<string, string>;
  /** By node/pool, the disks told. */
  disks?: Record<string, string[]>;
  /** By node/pool: when a mail last said so; the pool may still be shown as ONLINE. */
  mailed?: Record<string, number>;
  /** By node/pool, the number of data errors told. */
  damaged?: Record<string, number>;
  /** By node, the pools it listed. */
  pools?: Record<string, string[]>;
  /** Pools whose state in full is to be read. */
  ask?: string[];
  labels?: Labels;
  /** By node/pool: the labels told, and whether the time of a resilver was. */
  details?: Record<string, string[]>;
}

type Kept = Required<ZfsMemory>;
type Untold = Omit<News, 'cluster' | 'at'>;

const poolRow = z.object({ name, health: name });
/** Seconds that a pool may be shown as ONLINE after a mail said that a disk of it failed. */
const MAIL_HOLDS = 3600;

export const zfsDetector: Detector<ZfsMemory> = {
  name: 'zfs',
  blank: { bad: {} },
  wants: (endpoint) =>
    isWebhook(endpoint) ||
    LIST.test(pathOf(endpoint)) ||
    POOL.test(pathOf(endpoint)) ||
    labelledNode(endpoint) !== undefined,
  see(before, observation, world) {
    const whole: Kept = { disks: {}, mailed: {}, damaged: {}, pools: {}, ask: [], labels: {}, details: {}, ...before };
    return stepped(whole, world, (memory) => seen(memory, observation).map((one) => ({ ...one, at: observation.at })));
  },
};

/** The state of each pool in full, once after each list. */
export const poolsToAsk = ({ ask = [] }: ZfsMemory): string[] =>
  ask.map((key) => {
    const [node, pool] = split(key);
    return `/nodes/${node}/disks/zfs/${encodeURIComponent(pool)}`;
  });

const split = (key: string): [node: string, pool: string] => {
  const at = key.indexOf('/');
  return [key.slice(0, at), key.slice(at + 1)];
};

function seen(memory: Kept, observation: Observation): Untold[] {
  const { endpoint, status, data, at } = observation;
  if (labelledNode(endpoint)) {
    seeLabels(memory.labels, observation);
    return [];
  }
  if (isWebhook(endpoint)) return mailed(memory, data, at);
  const [, node, pool] = POOL.exec(pathOf(endpoint)) ?? [];
  if (node && pool) {
    const key = `${node}/${decodeURIComponent(pool)}`;
    memory.ask = memory.ask.filter((one) => one !== key);
    return status === 200 ? detailed(memory, key, data, at) : [];
  }
  return status === 200 ? listed(memory, LIST.exec(pathOf(endpoint))![1]!, data, at) : [];
}

function listed(memory: Kept, node: string, data: unknown, at: number): Untold[] {
  const told = rows(poolRow, data);
  memory.pools[node] = told.map(({ name: pool }) => pool);
  memory.ask.push(...told.map(({ name: pool }) => `${node}/${pool}`).filter((key) => !memory.ask.includes(key)));
  // ZED may know a pool by its number alone: that one is well when all are.
  const isWell = told.length > 0 && told.every(({ health }) => health === 'ONLINE');
  const numbered = Object.keys(memory.bad).filter((key) => isWell && key.startsWith(`${node}/0x`));
  return [
    ...told.flatMap(({ name: pool, health }) => changed(memory, `${node}/${pool}`, health, at)),
    ...numbered.flatMap((key) => changed(memory, key, 'ONLINE', at)),
    ...(Array.isArray(data) && data.length === told.length ? unlisted(memory, node, at) : []),
  ];
}

/** Nothing else would end the alerts of a pool that is gone. */
function unlisted(memory: Kept, node: string, at: number): Untold[] {
  const { bad, damaged, disks, details, mailed: mails } = memory;
  const pools = memory.pools[node]!;
  return Object.keys({ ...bad, ...damaged }).flatMap((key) => {
    const [of, pool] = split(key);
    const mayBeThere = pool.startsWith('0x') ? pools.length > 0 : pools.includes(pool);
    if (of !== node || mayBeThere || at - (mails[key] ?? Number.NEGATIVE_INFINITY) < MAIL_HOLDS) return [];
    const open = [...(key in bad ? [`zfs/${key}`] : []), ...(key in damaged ? [`zfs/${key}/data`] : [])];
    for (const byPool of [bad, damaged, disks, details, mails]) delete byPool[key];
    const text = `ZFS pool ${pool} on ${node} is gone: destroyed, exported or not imported`;
    return open.map(
      (incident): Untold => ({
        kind: 'zfs-ok',
        severity: 'info',
        phase: 'ends',
        incident,
        node,
        text,
        facts: { pool },
      }),
    );
  });
}

function changed(memory: Kept, key: string, health: string, at: number): Untold[] {
  const [node, pool] = split(key);
  const before = memory.bad[key];
  if (health !== 'ONLINE') delete memory.mailed[key];
  if (health === (before ?? 'ONLINE') || at - (memory.mailed[key] ?? Number.NEGATIVE_INFINITY) < MAIL_HOLDS) return [];
  if (health !== 'ONLINE') {
    memory.bad[key] = health;
    delete memory.details[key];
    return [unwell(memory, key, before !== undefined)];
  }
  delete memory.bad[key];
  delete memory.disks[key];
  delete memory.details[key];
  delete memory.mailed[key];
  const common = { incident: `zfs/${key}`, node, facts: { pool, health } };
  return [
    { kind: 'zfs-ok', severity: 'info', phase: 'ends', text: `ZFS pool ${pool} on ${node} is ONLINE again`, ...common },
  ];
}

function unwell(
  { bad, disks }: Kept,
  key: string,
  isKnown: boolean,
  labels: readonly string[] = [],
  resilver?: string,
): Untold {
  const [node, pool] = split(key);
  const health = bad[key]!;
  const failed = disks[key] ?? [];
  const isLost = health !== 'DEGRADED';
  const next =
    failed.length > 0
      ? `Next: check ${failed.length === 1 ? 'this disk' : 'these disks'}, and replace what is broken.`
      : `Next: run zpool status ${pool} on ${node}, and replace the disk it names.`;
  const text = [
    `ZFS pool ${health}: ${pool} on ${node}${failed.length > 0 ? `, ${failed.join(', ')} failed` : ''}`,
    isLost ? 'Its data cannot be used.' : 'The pool works, but is less protected if another disk fails.',
    ...labels,
    ...(resilver && !isLost
      ? [resilver, 'Next: wait for the resilver, and pull no other disk until it ends.']
      : [next]),
  ].join('\n');
  return {
    kind: 'zfs-degraded',
    severity: isLost ? 'critical' : 'error',
    phase: isKnown ? 'goes-on' : 'opens',
    incident: `zfs/${key}`,
    node,
    text,
    facts: { pool, health, ...(failed.length > 0 ? { disks: failed } : {}) },
  };
}

function mailed(memory: Kept, data: unknown, at: number): Untold[] {
  const notification = readNotification(data);
  const mail = notification && readZedMail(notification);
  if (!mail) return [];
  const all = memory.pools[mail.node] ?? [];
  const pool = mail.pool.startsWith('0x') && all.length === 1 ? all[0]! : mail.pool;
  const key = `${mail.node}/${pool}`;
  if (mail.about === 'statechange') return diskFailed(memory, key, mail, at);
  if (mail.about === 'data') {
    // How many there are stands in the state of the pool, which is read next.
    memory.ask = [...new Set([...memory.ask, key])];
    return key in memory.damaged ? [] : damage(memory, key, 1, '');
  }
  if (mail.about === 'checksum' || mail.about === 'io') return [diskErrors(key, mail, mail.disk ? [mail.disk] : [])];
  return happened(memory, key, mail, at);
}

/** ZED writes again and again while a disk fails; each disk is told once. */
function diskFailed(memory: Kept, key: string, { disk, state }: ZedMail, at: number): Untold[] {
  const [node, pool] = split(key);
  const isKnown = key in memory.bad;
  const known = memory.disks[key] ?? [];
  // After a poll has seen the pool fail, the next poll that finds it well ends it.
  if (!isKnown || key in memory.mailed) memory.mailed[key] = at;
  if (isKnown && (!disk || known.includes(disk))) return [];
  memory.bad[key] ??= 'DEGRADED';
  memory.disks[key] = disk ? [...known, disk] : known;
  const labels = disk ? labelLines(memory, node, [{ path: disk, state: state ?? '' }], at) : [];
  memory.details[key] = [...(memory.details[key] ?? []), ...labels];
  const isGone = state === 'REMOVED' || state === 'UNAVAIL';
  const text = [
    `ZFS disk ${state}: ${disk || 'one disk'} in pool ${pool} on ${node}`,
    'If another disk fails, data may be lost.',
    ...labels,
    `Next: ${isGone ? 'check its cable and power, or replace it.' : 'check this disk and replace it.'}`,
  ].join('\n');
  const facts = { pool, state, ...(disk ? { disks: memory.disks[key] } : {}) };
  const phase = isKnown ? 'goes-on' : 'opens';
  return [{ kind: 'zfs-degraded', severity: 'error', phase, incident: `zfs/${key}`, node, text, facts }];
}

/** It still works, and may not for long. */
function diskErrors(key: string, { about }: ZedMail, disks: readonly string[]): Untold {
  const [node, pool] = split(key);
  const what = { checksum: ': it returned wrong data', io: ': reading or writing failed' }[about] ?? '';
  const text = [
    `Disk ERRORS on ${node}: ${disks.join(', ') || 'one disk'} in ZFS pool ${pool}`,
    `ZFS counts errors of ${disks.length > 1 ? 'these disks' : 'this disk'}${what}.`,
    `Next: check its cable and its SMART values; if there are more errors, replace it.`,
  ].join('\n');
  const incident = `zfs/${key}/${disks.join('+') || 'disk'}`;
  return {
    kind: 'system-mail',
    severity: 'warning',
    phase: 'opens',
    incident,
    node,
    text,
    facts: { pool, disks: [...disks] },
  };
}

/** Classes that mean trouble, also where the pool still says ONLINE. */
const TROUBLE = /fail|error|fault|deadman|^delay$|corrupt|unavail|no_replicas|bad_|too_small|authentication|log_replay/;

/** A scrub, a new disk, an import: what the pool says below decides whether that is good news. */
function happened(memory: Kept, key: string, mail: ZedMail, at: number): Untold[] {
  const [node, pool] = split(key);
  const { about, disk, pools } = mail;
  const news: Untold[] = [];
  if (pools) {
    const { health, errors, failed, counted } = pools;
    delete memory.mailed[key];
    if (failed.length > 0 && health !== 'ONLINE') memory.disks[key] = [...failed];
    news.push(...changed(memory, key, health, at), ...damage(memory, key, errorsIn(errors)));
    if (health === 'ONLINE' && counted.length > 0) news.push(diskErrors(key, mail, counted));
  }
  if (news.some(({ phase }) => phase !== 'ends') || key in memory.bad || key in memory.damaged) return news;
  const isTrouble = TROUBLE.test(about);
  const what = about.replaceAll(/[_.]/g, ' ').replace(/ finish$/, ' finished');
  const text = isTrouble
    ? [
        `ZFS PROBLEM on ${node}: ${what}, pool ${pool}${disk ? `, ${disk}` : ''}`,
        `Next: run zpool status ${pool} on ${node}.`,
      ].join('\n')
    : `ZFS pool ${pool} on ${node}: ${what}${pools?.health === 'ONLINE' ? ', no errors' : ''}`;
  const common = { kind: 'system-mail', incident: `zfs/${key}/${about}`, node, text, facts: { pool } } as const;
  return [
    ...news,
    { ...common, ...(isTrouble ? { severity: 'warning', phase: 'opens' } : { severity: 'notice', phase: 'note' }) },
  ];
}

const detail = z.object({ errors: text.catch(''), scan: text.catch(''), children: z.unknown().optional() });

/** A pool can be ONLINE and hold data that no copy could mend. */
function detailed(memory: Kept, key: string, data: unknown, at: number): Untold[] {
  const read = detail.safeParse(data);
  if (!read.success) return [];
  const { errors, scan, children } = read.data;
  const news = damage(memory, key, errorsIn(errors));
  if (!(key in memory.bad)) return news;
  const failed = disksIn(children).filter(hasFailed);
  const labels = labelLines(memory, split(key)[0], failed, at);
  const resilver = isResilvering(scan) ? progressOf(scan) : undefined;
  // The time left changes with every look: it is posted once.
  const details = [...labels, ...(resilver && secondsLeft(scan) !== undefined ? ['resilver'] : [])];
  const told = memory.details[key] ?? [];
  // A label that has only lost its bay is no news.
  const untold = details.filter((one) => !told.some((said) => said.startsWith(one.slice(0, -1))));
  if (untold.length === 0 && (memory.disks[key]?.length || failed.length === 0)) return news;
  memory.details[key] = [...told, ...untold];
  if (failed.length > 0) memory.disks[key] = failed.map(({ path, was }) => diskName(was ?? path));
  return [unwell(memory, key, true, labels, resilver), ...news];
}

function labelLines({ labels }: Kept, node: string, disks: readonly PoolDisk[], at: number): string[] {
  return disks.flatMap((disk) => {
    const label = labelOf(labels[node], disk, at);
    return label ? `Disk ${diskName(disk.was ?? disk.path)}: ${label}.` : [];
  });
}

function damage(
  memory: Kept,
  key: string,
  errors: number | undefined,
  counted = `, ${count(errors ?? 0, 'error')}`,
): Untold[] {
  const [node, pool] = split(key);
  const before = memory.damaged[key];
  const common = { incident: `zfs/${key}/data`, node, facts: { pool, ...(errors ? { dataErrors: errors } : {}) } };
  if (errors === 0 && before !== undefined) {
    delete memory.damaged[key];
    const text = `ZFS pool ${pool} on ${node} has no known data errors any more`;
    return [{ kind: 'zfs-ok', severity: 'info', phase: 'ends', text, ...common }];
  }
  // A scrub finds them one by one.
  if (!errors || (before !== undefined && errors < 2 * before)) return [];
  memory.damaged[key] = errors;
  const text = [
    `ZFS data DAMAGED: ${pool} on ${node}${counted}`,
    'Files or disks of guests on it are broken. New backups and replicas copy the damage.',
    `Next: run zpool status -v ${pool} on ${node}, and restore what it names from an older backup.`,
  ].join('\n');
  return [{ kind: 'zfs-degraded', severity: 'critical', phase: before ? 'goes-on' : 'opens', text, ...common }];
}
