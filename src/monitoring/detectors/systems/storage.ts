import { z } from 'zod';
import type { Detector, DetectorWorld, News, Severity, Step } from '../../../core/news.ts';
import { maybe, num } from '../../../core/pve/answers/fields.ts';
import { sentence, size } from '../../../core/text/format.ts';
import { name, pathOf, rows, text } from '../read.ts';
import { listsAll, onlineNodes, type StorageRow, storageGroups, storageRows } from '../resources.ts';
import { stepped } from '../step.ts';
import { type Absence, isHabit } from './habit.ts';
import { isToldAsShare } from './shares/trouble.ts';
import { storageKey } from './space/memory.ts';
import { storageGone } from './space/words.ts';

/** Storages that are away, and back again. How full they are is judged in `space`, under the same alert. */

export interface StorageMemory {
  /** By key, the severity that an earlier version told. `space` takes these over, or they end here. */
  full: Record<string, Severity>;
  /** Keys with an open alert that the last list did not have. */
  missed?: string[];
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
      const listed = storageGroups(pbs ? datastores(data, via) : storageRows(data));
      const look = { at, world, online: onlineNodes(data) };
      const news = pbs ? [...server, ...brokenDatastores(memory, data, via, look)] : [];
      for (const [key, group] of listed) {
        if (key in memory.full) news.push(...toldEarlier(memory, key, group, look));
        if (!pbs) news.push(...availability(memory, key, group, look));
      }
      const isOfThisList = (key: string) =>
        pbs ? key.startsWith(`${via}/`) : !key.startsWith('pbs:') || world.limits.systems.hasPbs === false;
      const isWhole = pbs || (data.length > 0 && listsAll(endpoint, 'storage'));
      return isWhole ? [...news, ...unlisted(memory, isOfThisList, listed, look)] : news;
    });
  },
};

/** `parts`: the watchers' memories by name. */
export const isToldAsOffline = (parts: Readonly<Record<string, object>>, key: string): boolean =>
  (parts[storageDetector.name] as StorageMemory | undefined)?.offline[key] !== undefined;

type Untold = Omit<News, 'cluster'>;

const isFull = (memory: StorageMemory, key: string, { world }: Look): boolean =>
  key in memory.full || world.storageAlert(key).isFull;

/** The end of an absence. Where the storage is also full, its card goes on and says that again. */
function absenceEnds(
  memory: StorageMemory,
  key: string,
  end: Pick<News, 'text' | 'facts' | 'node' | 'unseen'>,
  look: Look,
): Untold {
  delete memory.offline[key];
  const { unseen: _, ...said } = end;
  const common = { kind: 'storage-ok', severity: 'info', incident: `storage/${key}`, at: look.at } as const;
  if (!isFull(memory, key, look)) return { ...common, ...end, phase: 'ends' };
  const troubles = look.world.systems.flatMap((report) => report.troubles);
  const full = troubles.find((trouble) => trouble.key === storageKey(key));
  if (!full) return { ...common, ...said, phase: 'goes-on' };
  const text = [full.title, ...full.means, `Next: ${full.next}`].join('\n');
  return { ...common, ...said, kind: 'storage-full', severity: full.severity, phase: 'goes-on', text };
}

/** Proxmox lists no storage that is disabled. One list without it is not enough: pvestatd may be restarting. */
function unlisted(
  memory: StorageMemory,
  isOfThisList: (key: string) => boolean,
  listed: ReadonlyMap<string, unknown>,
  { at, world }: Look,
): Untold[] {
  const before = memory.missed ?? [];
  const open = Object.keys({ ...memory.full, ...memory.offline, ...memory.away });
  const missing = open.filter((key) => isOfThisList(key) && !listed.has(key));
  memory.missed = [...before.filter((key) => !isOfThisList(key)), ...missing.filter((key) => !before.includes(key))];
  return missing
    .filter((key) => before.includes(key))
    .flatMap((key): Untold[] => {
      const wasTold = key in memory.full || key in memory.offline;
      for (const byKey of [memory.full, memory.offline, memory.away]) delete byKey[key];
      if (!wasTold || world.storageAlert(key).isFull) return [];
      const facts = { storage: key.split('/').at(-1)! };
      const text = storageGone(key);
      return [
        {
          kind: 'storage-ok',
          severity: 'info',
          phase: 'ends',
          unseen: true,
          incident: `storage/${key}`,
          at,
          text,
          facts,
        },
      ];
    });
}

const usage = z.object({ store: name, used: maybe(num), total: maybe(num) });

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
function brokenDatastores(memory: StorageMemory, data: unknown, via: string, look: Look): Untold[] {
  const { at } = look;
  const server = via.replace(/^pbs:/, '');
  return rows(unusable, data).flatMap(({ store, total, error }): Untold[] => {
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
      const phase = isFull(memory, key, look) ? 'goes-on' : 'opens';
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
    if (!isKnown || error || !total) return [];
    return [absenceEnds(memory, key, { text: `Datastore ${store} on ${server} is available again`, facts }, look)];
  });
}

/** Where it is, as people say it. */
function placeName(row: StorageRow): string {
  return row.shared ? row.storage : `${row.storage} on ${row.node}`;
}

/** An alert that was open at the upgrade ends here, unless `space` has told of it since. */
function toldEarlier(memory: StorageMemory, key: string, group: readonly StorageRow[], { at, world }: Look): Untold[] {
  const row = group.find(
    ({ status, disk, maxdisk = 0 }) => status === 'available' && disk !== undefined && maxdisk > 0,
  );
  const { disk = 0, maxdisk = 0 } = row ?? {};
  const hasRoom = row !== undefined && disk / maxdisk < world.limits.storageFull - world.limits.hysteresis;
  const isTakenOver = world.storageAlert(key).isFull;
  if (hasRoom || isTakenOver) delete memory.full[key];
  if (!hasRoom || isTakenOver || memory.offline[key]) return [];
  return [
    {
      kind: 'storage-ok',
      severity: 'info',
      phase: 'ends',
      incident: `storage/${key}`,
      ...(row.shared ? {} : { node: row.node }),
      at,
      text: `Storage ${placeName(row)} has space again: ${size(disk)} of ${size(maxdisk)} used`,
      facts: { storage: row.storage, shared: row.shared },
    },
  ];
}

interface Look {
  readonly at: number;
  readonly world: DetectorWorld;
  readonly online: Readonly<Record<string, boolean>>;
}

/** `unknown` is what a dead node's storages say, too: only nodes that are well can miss a storage. */
function availability(memory: StorageMemory, key: string, group: readonly StorageRow[], look: Look): Untold[] {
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
  if (nodes.some((node) => !told?.includes(node))) {
    memory.offline[key] = [...new Set([...(told ?? []), ...nodes])].sort();
    const everywhere = seen.length > 0 && nodes.length === seen.length;
    const where = row.shared ? (everywhere ? ' on every node' : ` on ${nodes.join(', ')}`) : '';
    return [
      {
        kind: 'storage-offline',
        severity: everywhere ? 'error' : 'warning',
        phase: told || isFull(memory, key, look) ? 'goes-on' : 'opens',
        parts: nodes,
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
  // A node that missed it and has gone away since says nothing of the storage.
  const isOutOfSight = group.some((one) => told?.includes(one.node) && !well(one));
  if (!told || seen.length === 0 || Object.keys(away).length > 0 || isOutOfSight) return [];
  const dropped = told.filter((node) => !group.some((one) => one.node === node));
  const end =
    dropped.length > 0
      ? {
          text: `storage ${row.storage} on ${dropped.join(', ')}, where it is no longer enabled`,
          unseen: true as const,
        }
      : { text: `Storage ${placeName(row)} is available again` };
  const facts = { storage: row.storage, shared: row.shared, nodes: told };
  return [absenceEnds(memory, key, { ...end, ...(row.shared ? {} : { node: row.node }), facts }, look)];
}
