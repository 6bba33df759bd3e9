import type { Offer } from '../core/card.ts';
import type { Incident } from '../core/incident.ts';
import type { News } from '../core/news.ts';
import { clock, zoneName } from '../core/text/format.ts';
import { someOf } from '../monitoring/detectors/guest-names.ts';
import { enableOffer, failbackOffer, restoreOffer } from '../monitoring/detectors/ha/cleanup-news.ts';

/** What a failed node may still hold that no replica got, what deletes it there, and how to keep it. */

/** What was done about it since the node failed, in chat or in Proxmox. */
export interface Since {
  /** Replication jobs that are disabled. */
  readonly disabled: ReadonlySet<string>;
  /** Of those, the ones that had run already. */
  readonly overwritten?: ReadonlySet<string>;
  /** Guests whose failback was switched off. */
  readonly staying?: ReadonlySet<number>;
  /** Guests that HA takes home, where monitoring has told that since their failover. */
  readonly homeward?: ReadonlySet<number>;
  /** Guests that run on the failed node again. */
  readonly home?: ReadonlySet<number>;
}

export interface AtRisk {
  /** `103-0`: it deletes the changes on the node once that is back. */
  readonly job: string;
  readonly returns: string;
}

export function replicasAtRisk({ news }: Pick<Incident, 'news'>): readonly AtRisk[] {
  const jobs = new Map<string, string>();
  for (const { facts } of news) {
    const rescue = facts?.['rescue'];
    if (!Array.isArray(rescue)) continue;
    for (const one of rescue as readonly { readonly job?: unknown; readonly returns?: unknown }[])
      if (typeof one.job === 'string' && typeof one.returns === 'string') jobs.set(one.job, one.returns);
  }
  return [...jobs].map(([job, returns]) => ({ job, returns })).sort((a, b) => (a.job < b.job ? -1 : 1));
}

/**
 * Guests that HA takes back as soon as their node is there again. Moving replicates first, by any job to that node:
 * also by a disabled one (PVE::LXC::Migrate, PVE::QemuMigrate), so disabling alone does not keep what the node holds.
 */
export function homeward(moves: readonly News[], since: Since): readonly number[] {
  const guests = moves.flatMap(({ facts, guest }) => {
    if (!guest) return [];
    const isFollowed = since.homeward !== undefined && replicasAtRisk({ news: moves }).some(isOf(guest.vmid));
    return (isFollowed ? since.homeward.has(guest.vmid) : facts?.['failback'] === true) ? [guest.vmid] : [];
  });
  return [...new Set(guests)].filter((vmid) => !since.staying?.has(vmid) && !since.home?.has(vmid));
}

const isOf =
  (vmid: number) =>
  ({ job }: AtRisk) =>
    guestOfJob(job) === vmid;

const goingHome = (incident: Pick<Incident, 'news'>, since: Since): readonly number[] =>
  homeward(incident.news, since).filter((vmid) => replicasAtRisk(incident).some(isOf(vmid)));

export const jobsToDisable = (incident: Pick<Incident, 'news'>, { disabled }: Since): readonly string[] =>
  replicasAtRisk(incident).flatMap(({ job }) => (disabled.has(job) ? [] : [job]));

/** Whether the start of the node would delete changes that only it has. */
export const mustStayOff = (incident: Pick<Incident, 'news'>, since: Since): boolean =>
  jobsToDisable(incident, since).length > 0 || goingHome(incident, since).length > 0;

/** Epoch seconds. It is undefined while the node is away. */
export function upSince({ news }: Pick<Incident, 'news'>): number | undefined {
  const up = news.findLast(({ kind }) => /^node-(lost|back)$/.test(kind))?.facts?.['up'];
  return typeof up === 'number' ? up : undefined;
}

/** The node was taken out of the cluster, so that no button can reach it. */
export const wasRemoved = ({ news }: Pick<Incident, 'news'>): boolean =>
  news.some(({ kind, facts }) => kind === 'node-back' && facts?.['removed'] === true);

/** So that what only the failed node has is not deleted by a move there. */
export const failbackOffers = (incident: Pick<Incident, 'news'>, since: Since): readonly Offer[] =>
  goingHome(incident, since)
    .slice(0, BUTTONS)
    .map((vmid) => failbackOffer(vmid, false));

/** Guests that nothing is kept of any more, and that HA still does not take home: somebody stopped that here. */
function unreturning(incident: Pick<Incident, 'news'>, { disabled, home, staying }: Since): readonly number[] {
  const jobs = replicasAtRisk(incident);
  const isKept = (vmid: number) =>
    !home?.has(vmid) && jobs.some(({ job }) => guestOfJob(job) === vmid && disabled.has(job));
  return [...new Set(jobs.map(({ job }) => guestOfJob(job)))].filter((vmid) => staying?.has(vmid) && !isKept(vmid));
}

/** Names that a line holds; the rest is counted. */
const MOST = 8;

/** Buttons at once, of each kind. */
const BUTTONS = 3;

/** On the card of a node that is back: first what only it has is copied out, then replication runs again and deletes it. */
export function returnOffers(incident: Pick<Incident, 'news' | 'state'>, since: Since): readonly Offer[] {
  if (incident.state !== 'resolved' || wasRemoved(incident)) return [];
  const paused = replicasAtRisk(incident).filter(({ job }) => since.disabled.has(job));
  const kept = paused.filter(({ job }) => !since.home?.has(guestOfJob(job)) && !since.overwritten?.has(job));
  const named = incident.news.flatMap(({ guest, guests = [] }) => (guest ? [guest, ...guests] : guests));
  const isVm = (job: string) => named.some(({ vmid, type }) => vmid === guestOfJob(job) && type === 'qemu');
  return [
    ...(kept.length > 0 ? failbackOffers(incident, since) : []),
    ...kept
      .filter(({ job }) => !isVm(job))
      .slice(0, BUTTONS)
      .map(({ job, returns }) => restoreOffer(guestOfJob(job), returns)),
    ...paused.slice(0, BUTTONS).map(({ job }) => enableOffer(job)),
    ...unreturning(incident, since)
      .slice(0, BUTTONS)
      .map((vmid) => failbackOffer(vmid, true)),
  ];
}

/** What a title says is left to do once the node is back: `replication 103-0 DISABLED`. */
export function leftToDo(incident: Pick<Incident, 'news'>, since: Since): string | undefined {
  if (wasRemoved(incident)) return undefined;
  const paused = replicasAtRisk(incident).flatMap(({ job }) => (since.disabled.has(job) ? [job] : []));
  if (paused.length > 0) return `replication ${someOf(paused, MOST)} DISABLED`;
  const staying = unreturning(incident, since).map(String);
  return staying.length > 0 ? `HA failback of ${someOf(staying, MOST)} still OFF` : undefined;
}

export const guestOfJob = (job: string): number => Number(job.split('-')[0]);

export function keepLines(incident: Incident, node: string, zone: string, since: Since): readonly string[] {
  const { disabled } = since;
  const jobs = replicasAtRisk(incident).map(({ job }) => job);
  const active = jobs.filter((job) => !disabled.has(job));
  const stopped = jobs.filter((job) => disabled.has(job));
  if (jobs.length === 0) return [];
  if (wasRemoved(incident)) return [`Only the disks of ${node} may still have the lost changes.`];
  if (incident.state === 'resolved') return afterReturn(incident, node, zone, { active, stopped }, since);
  const home = goingHome(incident, since);
  const isLeaving = (job: string) => home.includes(guestOfJob(job));
  const safe = stopped.filter((job) => !isLeaving(job) && !since.overwritten?.has(job));
  const unsafe = stopped.filter(isLeaving);
  const leaving = home.filter((vmid) => unsafe.some((job) => guestOfJob(job) === vmid)).map(String);
  const late = stopped.filter((job) => since.overwritten?.has(job));
  return [
    ...(mustStayOff(incident, since) ? keepOff(incident, node, zone, active, home) : []),
    ...(unsafe.length > 0
      ? [
          `Disabled: ${someOf(unsafe, MOST)}, but the HA failback of ${someOf(leaving, MOST)} deletes them too: stop it as well.`,
        ]
      : []),
    ...(safe.length > 0 ? [`Disabled: ${someOf(safe, MOST)}. What ${node} has of them is kept.`] : []),
    ...(late.length > 0 ? [`Disabled too late: ${someOf(late, MOST)} had deleted them already.`] : []),
    ...(mustStayOff(incident, since) || upSince(incident) !== undefined
      ? []
      : [`${node} may be started now. Until these jobs are enabled again, they copy nothing.`]),
  ];
}

function keepOff(
  incident: Incident,
  node: string,
  zone: string,
  jobs: readonly string[],
  home: readonly number[],
): readonly string[] {
  const failback = `the HA failback of ${someOf(home.map(String), MOST)}`;
  const both = home.length > 0 ? ` and ${failback}` : '';
  const what = jobs.length > 0 ? `disable replication ${someOf(jobs, MOST)}${both}` : `stop ${failback}`;
  const who = jobs.length > 0 ? 'replication' : 'the HA failback';
  const up = upSince(incident);
  return up === undefined
    ? [
        `Only ${node} may still have them.`,
        `Next: keep ${node} OFF. When it starts, ${who} deletes them.`,
        `If it must start: first ${what}.`,
      ]
    : [
        `Only ${node} may still have them. It is up since ${clock(up, zone)} ${zoneName(up * 1000, zone)}: ${who} deletes them within 1 min.`,
        `Next: ${what} NOW.`,
      ];
}

const failbackOff = (vmids: readonly number[]): readonly string[] =>
  vmids.length === 0
    ? []
    : [
        `HA failback of ${someOf(vmids.map(String), MOST)} is still OFF: HA does not move ${vmids.length === 1 ? 'it' : 'them'} home.`,
        `Next: {root}ha set vmid:${vmids[0]!} failback:yes`,
      ];

function afterReturn(
  incident: Incident,
  node: string,
  zone: string,
  { active, stopped }: { readonly active: readonly string[]; readonly stopped: readonly string[] },
  since: Since,
): readonly string[] {
  const { news } = incident;
  const isHome = (job: string) => since.home?.has(guestOfJob(job)) === true;
  const moved = stopped.filter(isHome);
  const late = stopped.filter((job) => !isHome(job) && since.overwritten?.has(job));
  const kept = stopped.filter((job) => !isHome(job) && !late.includes(job));
  const leaving = homeward(news, since).filter((vmid) => kept.some((job) => guestOfJob(job) === vmid));
  const paused = [...new Set(kept.map(guestOfJob))].filter((vmid) => since.staying?.has(vmid)).map(String);
  const back = news.findLast(({ phase }) => phase === 'ends');
  const when = back?.endedAt ?? back?.at;
  const guests = (jobs: readonly string[]) => someOf([...new Set(jobs.map((job) => String(guestOfJob(job))))], MOST);
  return [
    ...(active.length + late.length > 0
      ? [
          `${node} is up${when === undefined ? '' : ` since ${clock(when, zone)} ${zoneName(when * 1000, zone)}`}: ` +
            `the lost changes of ${guests([...active, ...late])} can no longer be recovered.`,
        ]
      : []),
    ...(moved.length > 0
      ? [
          `${guests(moved)} moved back to ${node}, which deleted the lost changes there. ${someOf(moved, MOST)} is still disabled.`,
        ]
      : []),
    ...(kept.length === 0 && stopped.length > 0 ? [`Next: {root}replication enable job:${stopped[0]!}`] : []),
    ...(kept.length > 0
      ? [
          `${node} has the lost changes of ${guests(kept)} until ${someOf(kept, MOST)} runs or the guest moves there.`,
          ...(leaving.length > 0
            ? [`HA moves ${someOf(leaving.map(String), MOST)} there by itself. Next: stop its failback NOW.`]
            : [`Next: copy what you need from ${node}, then {root}replication enable job:${kept[0]!}`]),
          ...(paused.length > 0 ? [`After that, allow the HA failback of ${someOf(paused, MOST)} again.`] : []),
        ]
      : []),
    ...failbackOff(unreturning(incident, since)),
  ];
}
