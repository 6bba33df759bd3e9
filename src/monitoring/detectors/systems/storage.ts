import { z } from 'zod';
import type { Detector, DetectorWorld, News, Severity, Step } from '../../../core/news.ts';
import { sentence, size } from '../../../core/text/format.ts';
import { maybe, name, num, pathOf, rows, text } from '../read.ts';
import { onlineNodes, type StorageRow, storageRows } from '../resources.ts';
import { stepped } from '../step.ts';
import { type Absence, isHabit } from './habit.ts';
import { isToldAsShare } from './shares/trouble.ts';

/** Storages: nearly full, gone, well again. A shared one is one storage, on however many nodes. */

export interface StorageMemory {
  /** By key, the severity told. */
  full: Record<string, Severity>;
  /** By key, by node: since when it is away, and how often that was seen. */
  away: Record<string, Record<string, { since: number; looks: number }>>;
  /** By key, the nodes told. */
  offline: Record<string, string[]>;
  /** By key: when it was last away, and came back. */
  absences?: Record<string, Absence>;
}

/** Seconds and looks before a storage that is not available counts as offline: a mount may take its time. */
const AWAY = 180;
const LOOKS = 3;

export const storageDetector: Detector<StorageMemory> = {
  name: 'storage',
  blank: { full: {}, away: {}, offline: {} },
  wants: (endpoint) => ['/cluster/resources', '/status/datastore-usage'].includes(pathOf(endpoint)),
  see(before, { status, data, at, endpoint, via, error }, world): Step<StorageMemory> {
    const pbs = pathOf(endpoint) === '/status/datastore-usage';
    const read = status === 200 && Array.isArray(data);
    if (!read && !pbs) return { memory: before, news: [] };
    return stepped(before, world, (memory) => {
      const server = pbs
        ? serverAnswers(memory, via, read ? undefined : { status, error }, { at, world, online: {} })
        : [];
      if (!read) return server;
      const told = pbs ? datastores(data, via) : storageRows(data);
      const online = onlineNodes(data);
      const news = pbs ? [...server, ...brokenDatastores(memory, data, via, at)] : [];
      for (const [key, group] of byKey(told)) {
        const filled = group.find(({ disk, maxdisk }) => disk !== undefined && (maxdisk ?? 0) > 0);
        if (filled) news.push(...filling(memory, key, filled, at, world));
        if (!pbs) news.push(...availability(memory, key, group, { at, world, online }));
      }
      return news;
    });
  },
};

const usage = z.object({ store: name, used: num, total: num });

/** A PBS tells its datastores in its own words. */
function datastores(data: unknown, via: string): StorageRow[] {
  return rows(usage, data).map(({ store, used, total }) => ({
    type: 'storage',
    storage: `${via}/${store}`,
    node: via,
    status: 'available',
    shared: true,
    plugintype: 'datastore',
    content: 'backup',
    disk: used,
    maxdisk: total,
  }));
}

interface Trouble {
  readonly status: number;
  readonly error: string | undefined;
}

/** A backup server of the config is judged as a storage is, so that one which sleeps by day is told once. */
function serverAnswers(memory: StorageMemory, via: string, trouble: Trouble | undefined, look: Look) {
  const server = via.replace(/^pbs:/, '');
  const row = { type: 'storage', storage: via, node: via, shared: true, content: 'backup' } as const;
  const found = availability(memory, via, [{ ...row, status: trouble ? 'unknown' : 'available' }], look);
  return found.map((news) => {
    const isRefused = trouble?.status === 401 || trouble?.status === 403;
    const text = !trouble
      ? `Backup server ${server} answers again`
      : [
          `Backup server ${isRefused ? 'REFUSES the token of Bascule' : 'does NOT ANSWER'}: ${server}`,
          ...(trouble.error ? [sentence(trouble.error.slice(0, 200))] : []),
          'Until it answers, no alert about its jobs and datastores is posted.',
          isRefused
            ? `Next: check pbs.${server}.token in the config, and its role Audit on /.`
            : `Next: check power and network of ${server}.`,
        ].join('\n');
    return { ...news, text, facts: { server } };
  });
}

const unusable = z.object({ store: name, total: maybe(num), error: maybe(text) });
/** Somebody switched it off for a while (PBS 3.2: `offline maintenance mode`). */
const ON_PURPOSE = /maintenance mode/i;

/** A datastore that the server cannot open has no sizes, but the reason (PBS 3.2). */
function brokenDatastores(memory: StorageMemory, data: unknown, via: string, at: number): Omit<News, 'cluster'>[] {
  const server = via.replace(/^pbs:/, '');
  return rows(unusable, data).flatMap(({ store, total, error }): Omit<News, 'cluster'>[] => {
    const key = `${via}/${store}`;
    const isKnown = key in memory.offline;
    const common = { incident: `storage/${key}`, at };
    const facts = { storage: store, server, shared: true };
    if (error && !ON_PURPOSE.test(error)) {
      if (isKnown) return [];
      memory.offline[key] = [via];
      const lines = [
        `Datastore NOT AVAILABLE: ${store} on ${server}`,
        sentence(error.slice(0, 300)),
        'Backups to it fail, and nothing can be restored from it.',
        `Next: check on ${server} that its disk or share is mounted.`,
      ];
      const phase = memory.full[key] ? 'goes-on' : 'opens';
      return [
        {
          kind: 'storage-offline',
          severity: 'error',
          phase,
          text: lines.join('\n'),
          ...common,
          facts: { ...facts, error },
        },
      ];
    }
    if (!isKnown || total === undefined) return [];
    delete memory.offline[key];
    const phase = memory.full[key] ? 'goes-on' : 'ends';
    return [
      {
        kind: 'storage-ok',
        severity: 'info',
        phase,
        text: `Datastore ${store} on ${server} is available again`,
        ...common,
        facts,
      },
    ];
  });
}

function byKey(told: readonly StorageRow[]): Map<string, StorageRow[]> {
  return Map.groupBy(told, (row) => (row.shared ? row.storage : `${row.node}/${row.storage}`));
}

/** Where it is, as people say it. */
function placeName(row: StorageRow): string {
  return row.shared ? row.storage : `${row.storage} on ${row.node}`;
}

const LEVELS: readonly Severity[] = ['warning', 'error', 'critical'];

function levelOf(used: number, { storageFull }: DetectorWorld['limits']): Severity | undefined {
  const rest = 1 - storageFull;
  if (used < storageFull) return undefined;
  if (used >= 1 - rest / 10) return 'critical';
  return used >= 1 - rest / 2 ? 'error' : 'warning';
}

/** Percent from which on nothing more can be written. */
const FULL = 99.5;

/** What a full one stops, by what it is for. */
function failsNow({ content }: StorageRow): string[] {
  const holds = content.split(',');
  const stops = [
    ...(holds.includes('images') || holds.includes('rootdir') ? ['Guests on it cannot write, and may stop.'] : []),
    ...(holds.includes('backup') ? ['Backups to it fail.'] : []),
  ];
  return stops.length > 0 ? [stops.join(' ')] : [];
}

function filling(
  memory: StorageMemory,
  key: string,
  row: StorageRow,
  at: number,
  { limits }: DetectorWorld,
): Omit<News, 'cluster'>[] {
  const used = row.disk! / row.maxdisk!;
  const level = levelOf(used, limits);
  const told = memory.full[key];
  if (!level && !told) return [];
  const percent = Math.round(used * 1000) / 10;
  const common = {
    incident: `storage/${key}`,
    ...(row.shared ? {} : { node: row.node }),
    at,
    facts: { storage: row.storage, shared: row.shared, percent, used: row.disk!, total: row.maxdisk! },
  };
  const amount = `${size(row.disk!)} of ${size(row.maxdisk!)}`;
  if (level && (!told || LEVELS.indexOf(level) > LEVELS.indexOf(told))) {
    memory.full[key] = level;
    const text =
      percent >= FULL
        ? [`Storage FULL: ${placeName(row)}, ${size(row.maxdisk!)}`, ...failsNow(row), 'Next: free space on it.']
        : [
            `Storage ${percent} % full: ${placeName(row)}, ${amount}`,
            'Next: free space on it, before backups and guests fail.',
          ];
    return [
      { kind: 'storage-full', severity: level, phase: told ? 'goes-on' : 'opens', text: text.join('\n'), ...common },
    ];
  }
  if (told && used < limits.storageFull - limits.hysteresis) {
    delete memory.full[key];
    const text = `Storage ${placeName(row)} has space again: ${percent} % full, ${amount}`;
    return [{ kind: 'storage-ok', severity: 'info', phase: memory.offline[key] ? 'goes-on' : 'ends', text, ...common }];
  }
  return [];
}

interface Look {
  readonly at: number;
  readonly world: DetectorWorld;
  readonly online: Readonly<Record<string, boolean>>;
}

/** `unknown` is what a dead node's storages say, too: only nodes that are well can miss a storage. */
function availability(
  memory: StorageMemory,
  key: string,
  group: readonly StorageRow[],
  look: Look,
): Omit<News, 'cluster'>[] {
  if (!memory.away[key] && !memory.offline[key] && group.every(({ status }) => status === 'available')) return [];
  const { at, world, online } = look;
  if (!memory.offline[key] && isToldAsShare(group[0]!.storage, world)) {
    delete memory.away[key];
    return [];
  }
  const well = ({ node }: StorageRow) =>
    online[node] !== false && world.nodes[node]?.online !== false && !(node in world.trouble);
  const seen = group.filter(well);
  const before = memory.away[key] ?? {};
  const since = Math.min(...Object.values(before).map((one) => one.since));
  const away: StorageMemory['away'][string] = {};
  for (const { node, status } of seen)
    if (status !== 'available')
      away[node] = { since: before[node]?.since ?? at, looks: (before[node]?.looks ?? 0) + 1 };
  if (Object.keys(away).length > 0) memory.away[key] = away;
  else delete memory.away[key];
  const gone = Object.entries(away).filter(([, { since, looks }]) => at - since >= AWAY && looks >= LOOKS);
  const nodes = gone.map(([node]) => node).sort();
  const told = memory.offline[key];
  const absence = memory.absences?.[key];
  if (seen.length > 0 && Object.keys(away).length === 0 && at - since >= AWAY)
    memory.absences = { ...memory.absences, [key]: { from: since, to: at } };
  // Told once, it is no news that it is switched off at the same hour again, until it does not come back as it did.
  if (!told && absence && gone.length > 0 && isHabit(absence, since, at)) return [];
  const row = group[0]!;
  const common = { incident: `storage/${key}`, ...(row.shared ? {} : { node: row.node }), at };
  if (nodes.length > (told?.length ?? 0)) {
    memory.offline[key] = nodes;
    const everywhere = seen.length > 0 && nodes.length === seen.length;
    const where = row.shared ? (everywhere ? ' on every node' : ` on ${nodes.join(', ')}`) : '';
    return [
      {
        kind: 'storage-offline',
        severity: everywhere ? 'error' : 'warning',
        phase: told || memory.full[key] ? 'goes-on' : 'opens',
        startedAt: Math.min(...gone.map(([, { since }]) => since)),
        text: [
          `Storage NOT AVAILABLE: ${placeName(row)}${where}`,
          'Guests and backups on it cannot be used there.',
          row.shared ? 'Next: check its server and the network to it.' : `Next: check its disks on ${row.node}.`,
        ].join('\n'),
        facts: { storage: row.storage, shared: row.shared, nodes, everywhere },
        ...common,
      },
    ];
  }
  if (told && seen.length > 0 && Object.keys(away).length === 0) {
    delete memory.offline[key];
    return [
      {
        kind: 'storage-ok',
        severity: 'info',
        phase: memory.full[key] ? 'goes-on' : 'ends',
        text: `Storage ${placeName(row)} is available again`,
        facts: { storage: row.storage, shared: row.shared, nodes: told },
        ...common,
      },
    ];
  }
  return [];
}
