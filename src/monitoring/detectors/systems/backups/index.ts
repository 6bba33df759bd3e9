import { BACKUPS_PACE } from '../../../../core/system-paces.ts';
import type { SystemAdvice } from '../../../../core/systems.ts';
import { span } from '../../../../core/text/format.ts';
import { someOf } from '../../guest-names.ts';
import { isIgnored } from '../detector.ts';
import type { Reading } from '../readings.ts';
import type { Judged, Scene, System } from '../system.ts';
import {
  ARCHIVES,
  type BackupsMemory,
  HOST_BACKUPS,
  remember,
  STORAGES,
  STORE_BACKUP,
  sourceOf,
  unreadPlaces,
} from './memory.ts';
import { type Need, needsOf, TOO_OLD } from './needs.ts';

/** Backups of what Proxmox does not back up. One that is not found may be made in a way the bot cannot see: advice, never an alert. */

/** Seconds that something may be without, before the daily report says so. */
const GRACE = 86_400;

/** In the order of the table. */
const STATES = ['missing', 'unknown', 'stated', 'found'] as const;
type Rated = Need & { readonly state: (typeof STATES)[number]; readonly where?: string };

const hasCeph = ({ world }: Scene): boolean => world.systems.some(({ title }) => title === 'Ceph');

export const backupsSystem: System<BackupsMemory> = {
  system: 'backups',
  title: 'Other backups',
  kinds: { bad: 'system-backup-missing', ok: 'system-backup-ok' },
  blank: { guest: {}, missing: {} },
  asks(memory, scene) {
    const { pace, systems } = scene.world.limits;
    const ask = (endpoint: string, last?: Reading<unknown>) => ({
      endpoint,
      every: last?.good && !last.failed ? BACKUPS_PACE : pace.health,
    });
    const { nodes } = scene.world;
    const node = Object.keys(nodes).find((one) => nodes[one]!.online);
    if (node === undefined) return [];
    return [
      ask(STORAGES, memory.storages),
      ...(hasCeph(scene) ? [ask(`/nodes/${node}/ceph/pool`, memory.pools)] : []),
      ...(systems.hasPbs ? [ask(HOST_BACKUPS, unreadPlaces(memory).length > 0 ? undefined : memory.hosts)] : []),
      ...(systems.hasStore ? [ask(STORE_BACKUP)] : []),
    ];
  },
  wants: (endpoint) => sourceOf(endpoint) !== undefined || ARCHIVES.test(endpoint),
  see: remember,
  judge(memory, scene) {
    forgetRemoved(memory, scene);
    const seenAt = (memory.storages?.good ?? memory.storages?.failed)?.at;
    if (seenAt === undefined) return undefined;
    const all = needsOf(memory, scene)
      .filter(({ name }) => !isIgnored(`backups/${name}`, scene))
      .map((need) => rated(need, scene));
    const missing = all.filter(({ state }) => state === 'missing');
    const unknown = [...unknownOf(memory), ...unreadPlaces(memory).map((why) => `Host backups: ${why}`)];
    const isKnown = !memory.storages?.failed && !memory.pools?.failed && all.every(({ state }) => state !== 'unknown');
    const rows = STATES.flatMap((state) => all.filter((one) => one.state === state));
    return {
      state: stateOf(missing, isKnown),
      seenAt,
      troubles: [],
      isWell: () => false,
      unknown,
      lines: ['Backup jobs of Proxmox save only guests. These need a backup of their own.'],
      table: { columns: ['What', 'Last backup'], rows: rows.map((one) => [one.what, ageOf(one, scene.at)]) },
      advice: missing.map((one) => adviceOf(one, scene.at)),
      commands: [...new Set(missing.flatMap(({ command }) => command ?? []))],
      recovery: all.map(({ what, where }) => `Backup of ${what}: ${where ?? 'none known'}.`),
      news: noted(memory, all, scene.at),
    };
  },
};

function stateOf(missing: readonly Rated[], isKnown: boolean): string {
  const names = missing.map(({ what, lacking = what }) => lacking);
  if (names.length > 0) return `none found of ${someOf(names, 2)}`;
  return isKnown ? 'OK' : 'partly unknown';
}

function forgetRemoved(memory: BackupsMemory, scene: Scene): void {
  const { hasKubernetes, hasPbs, hasStore } = scene.world.limits.systems;
  if (hasKubernetes === false || isIgnored('kubernetes', scene)) delete memory.etcd;
  if (hasPbs === false) delete memory.hosts;
  if (hasStore === false) delete memory.store;
  if (memory.pools && !hasCeph(scene)) delete memory.pools;
}

function rated(need: Need, { at, world }: Scene): Rated {
  const { name, last, tooOld = TOO_OLD, isUnread } = need;
  if (last && at - last.at < tooOld) return { ...need, state: 'found', where: last.where };
  const elsewhere = world.limits.systems.backups?.elsewhere ?? {};
  const stated = elsewhere[name] ?? elsewhere[name.split('/')[0]!];
  if (stated) return { ...need, state: 'stated', where: stated };
  return { ...need, state: isUnread ? 'unknown' : 'missing', where: last?.where };
}

function ageOf({ state, last }: Rated, at: number): string {
  if (state === 'stated') return 'elsewhere, not checked';
  if (state === 'unknown') return 'unknown';
  return last ? `${span(Math.max(0, at - last.at))} ago` : 'not found';
}

const adviceOf = ({ name, what, lacking = what, last, risk, how }: Rated, at: number): SystemAdvice => ({
  key: `backups/${name}`,
  says: `No backup found${last ? ` for ${span(at - last.at)}` : ''}: ${lacking}. ${risk}`,
  next: name.startsWith('key/')
    ? `${how}. Then add “${name}: WHERE” to systems.backups.elsewhere in the config.`
    : `${how}. If you have a backup, add “${name}: WHERE” to systems.backups.elsewhere in the config.`,
});

const unknownOf = ({ storages, pools, hosts, etcd, store }: BackupsMemory): string[] =>
  Object.entries({
    Storages: storages,
    'Ceph pools': pools,
    'Host backups': hosts,
    'Snapshots of etcd': etcd,
    Store: store,
  }).flatMap(([what, reading]) => (reading?.failed ? [`${what}: ${reading.failed.why}`] : []));

/** One line of the daily report; again only for what had a backup in between. */
function noted(memory: BackupsMemory, all: readonly Rated[], at: number): Judged['news'] {
  const before = memory.missing;
  memory.missing = Object.fromEntries(
    all
      .filter(({ state, name }) => state === 'missing' || (state === 'unknown' && before[name]))
      .map(({ name }) => [name, before[name] ?? { since: at }]),
  );
  const untold = all.filter(({ state, name }) => state === 'missing' && !memory.missing[name]!.isTold);
  if (!untold.some(({ name }) => at - memory.missing[name]!.since >= GRACE)) return [];
  for (const { name } of untold) memory.missing[name]!.isTold = true;
  const names = untold.map(({ what, lacking }) => (lacking ?? what).replace(/\s+/g, ' '));
  return [
    {
      kind: 'system-backup-missing',
      severity: 'notice',
      phase: 'note',
      incident: 'backups',
      at,
      startedAt: at,
      text: `No recent backup found: ${someOf(names, 6)}. Next: {root}system show backups`,
      facts: { system: 'backups', missing: untold.map(({ name }) => name) },
    },
  ];
}
