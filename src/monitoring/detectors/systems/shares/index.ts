import type { SystemAdvice } from '../../../../core/systems.ts';
import { count } from '../../../../core/text/format.ts';
import { someOf } from '../../guest-names.ts';
import { concernedAfter } from '../concerned.ts';
import { askNodes, unread } from '../readings.ts';
import type { Judged, Scene, System, Trouble } from '../system.ts';
import { worsened } from '../worsened.ts';
import { type Share, type SharesMemory, see, sharesOf, wants } from './memory.ts';
import { dueIn, jobsTonight, shareKey, troubleOf, wordOf } from './trouble.ts';

/** NFS and CIFS mounts. */

const isBad = ({ views }: Share) => views.some(({ isOk }) => !isOk);

function judge(memory: SharesMemory, scene: Scene): Judged | undefined {
  const all = sharesOf(memory, scene);
  const bad = all.filter(isBad);
  const ended = Object.fromEntries(Object.values(memory.troubled).flatMap(({ name }) => endsOf(name, all)));
  noteAbsences(memory, bad, scene.at);
  const troubles = bad.flatMap((share) => troublesOf(share, memory, scene));
  const { concerned = {} } = memory;
  memory.concerned = concernedAfter(concerned, troubles);
  if (all.length === 0) return undefined;
  const rows = [...bad, ...all.filter((share) => !isBad(share))].map((share) => [
    share.name,
    wordOf(share),
    `${share.views.filter(({ isOk }) => isOk).length} of ${share.views.length}`,
  ]);
  const views = all.flatMap((share) => share.views);
  const names = all.map(({ name, source }) => (source ? `${name} (${source})` : name));
  return {
    state: stateOf(all, bad),
    seenAt: views.reduce((oldest, { at }) => Math.min(oldest, at), scene.at),
    troubles,
    isWell(key) {
      const share = all.find(({ name }) => key === shareKey(name) || key === `${shareKey(name)}/disks`);
      return share !== undefined && worksOn(concerned[key] ?? [], share, memory);
    },
    ended,
    unknown: unread('Mounts', memory.nodes, scene),
    lines: [
      ...all.flatMap((share) => (isBad(share) ? [] : usersOf(share, memory, scene))).slice(0, 8),
      ...(views.some(({ mount }) => mount) ? [] : ['As Proxmox lists them, up to 5 min late.']),
    ],
    table: { columns: ['Share', 'State', 'Nodes OK'], rows },
    advice: all.flatMap(adviceOn),
    recovery: [`Shares: ${someOf(names, 8)}.`, 'After an outage: start their servers before the nodes.'],
  };
}

function troublesOf(share: Share, memory: SharesMemory, scene: Scene): Trouble[] {
  const key = shareKey(share.name);
  const known = memory.troubled[key]!;
  const ofStorage = `storage/${share.name}`;
  const away = memory.listed.find(({ storage }) => storage === share.name)?.away ?? [];
  return troubleOf(share, memory, scene).flatMap((trouble): Trouble | Trouble[] => {
    known.isOffline ||= trouble.key === ofStorage && !known.hadNoDisks && trouble.seenAt - known.since >= AWAY;
    known.isOffline &&= trouble.nodes?.some((node) => away.includes(node));
    if (known.isOffline && trouble.nature !== 'data') return { ...trouble, key: ofStorage, after: 'shown' };
    known.hadNoDisks ||= trouble.key === key;
    return known.hadNoDisks && trouble.nature === 'data' ? [trouble, worsened(key, trouble)] : trouble;
  });
}

/** Seconds from which on a share was away, and not just slow. */
const AWAY = 180;

function noteAbsences(memory: SharesMemory, bad: readonly Share[], at: number): void {
  const before = memory.troubled;
  memory.troubled = Object.fromEntries(
    bad.map(({ name }) => [shareKey(name), before[shareKey(name)] ?? { name, since: at }]),
  );
  for (const [key, { since }] of Object.entries(before))
    if (!memory.troubled[key] && at - since >= AWAY) memory.absences[key] = { from: since, to: at };
}

function stateOf(all: readonly Share[], bad: readonly Share[]): string {
  if (bad[0]) return `${bad.length} of ${all.length} ${bad.length === 1 ? wordOf(bad[0]) : 'NOT AVAILABLE'}`;
  return all.some(({ views }) => views.length === 0) ? 'partly unknown' : `OK, ${count(all.length, 'share')}`;
}

/** What Proxmox lists is minutes old, so it counts only for a node that cannot say it itself. */
function worksOn(nodes: readonly string[], share: Share, memory: SharesMemory): boolean {
  const proving = share.views.filter(({ node, mount }) => mount || memory.nodes[node]?.failed);
  return !isBad(share) && proving.length > 0 && nodes.every((node) => proving.some((view) => view.node === node));
}

/** Where an alert ends although the share does not work. */
function endsOf(name: string, all: readonly Share[]): [string, string][] {
  const share = all.find((one) => one.name === name);
  if (!share || !isBad(share)) return [];
  return [
    [shareKey(name), `a broken mount of share ${name}; it still has another problem`],
    [`${shareKey(name)}/disks`, `running guests that wait for share ${name}; it still does not work`],
  ];
}

function usersOf(share: Share, { jobs }: SharesMemory, { at }: Scene): string[] {
  const guests = new Set(share.views.flatMap(({ mount }) => mount?.guests ?? [])).size;
  const [job] = jobsTonight(share, jobs, at);
  const users = [
    ...(guests > 0 ? [`disks of ${count(guests, 'guest')}`] : []),
    ...(job ? [`next backup ${dueIn(job, at)}`] : []),
  ];
  return users.length > 0 ? [`Share ${share.name}: ${users.join(', ')}`] : [];
}

function adviceOn({ name, views }: Share): SystemAdvice[] {
  const unguarded = [...new Set(views.flatMap(({ mount }) => mount?.unguarded ?? []))].map((storage) => ({
    key: `${shareKey(storage)}/mountpoint`,
    says: `Storage ${storage} is a directory on a share: if that is not mounted, Proxmox fills the root disk instead.`,
    next: 'set its option is_mountpoint to the path of the mount.',
  }));
  const soft = {
    key: `${shareKey(name)}/soft`,
    says: `Share ${name} holds guest disks and is mounted soft: a short outage can damage their data.`,
    next: 'remove soft from its mount options.',
  };
  return [...unguarded, ...(views.some(({ mount }) => mount?.soft && mount.guests.length > 0) ? [soft] : [])];
}

export const sharesSystem: System<SharesMemory> = {
  system: 'storage',
  title: 'Shares',
  kinds: { bad: 'share-trouble', ok: 'share-ok' },
  blank: { nodes: {}, listed: [], listedAt: 0, jobs: [], troubled: {}, absences: {} },
  asks: (memory, scene) => askNodes('shares', memory.nodes, scene),
  wants,
  see,
  judge,
};
