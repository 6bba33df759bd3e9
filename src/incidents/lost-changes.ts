import type { Offer } from '../core/card.ts';
import type { Incident } from '../core/incident.ts';
import type { News } from '../core/news.ts';
import { clock, zoneName } from '../core/text/format.ts';
import { someOf } from '../monitoring/detectors/guest-names.ts';

/** What a failed node may still hold that no replica got, what deletes it there, and how to keep it. */

/** What was done about it since the node failed. */
export interface Since {
  /** Replication jobs that somebody disabled here. */
  readonly disabled: ReadonlySet<string>;
  /** Guests whose failback was switched off here. */
  readonly staying?: ReadonlySet<number>;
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
export const homeward = (moves: readonly News[], { staying, home }: Since): readonly number[] =>
  moves.flatMap(({ facts, guest }) =>
    facts?.['failback'] === true && guest && !staying?.has(guest.vmid) && !home?.has(guest.vmid) ? [guest.vmid] : [],
  );

/** So that what only the failed node has is not deleted by a move there. */
export function failbackOffers(incident: Pick<Incident, 'news'>, since: Since): readonly Offer[] {
  const guests = new Set(replicasAtRisk(incident).map(({ job }) => guestOf(job)));
  return [...new Set(homeward(incident.news, since))]
    .filter((vmid) => guests.has(vmid))
    .slice(0, BUTTONS)
    .map((vmid) => ({
      label: `Stop failback of ${vmid}`,
      style: 'danger',
      command: 'ha set',
      options: { vmid: String(vmid), failback: 'no' },
    }));
}

/** Guests that nothing is kept of any more, and that HA still does not take home: somebody stopped that here. */
function unreturning(incident: Pick<Incident, 'news'>, { disabled, home, staying }: Since): readonly number[] {
  const jobs = replicasAtRisk(incident);
  const isKept = (vmid: number) =>
    !home?.has(vmid) && jobs.some(({ job }) => guestOf(job) === vmid && disabled.has(job));
  return [...new Set(jobs.map(({ job }) => guestOf(job)))].filter((vmid) => staying?.has(vmid) && !isKept(vmid));
}

/** Names that a line holds; the rest is counted. */
const MOST = 8;

/** Buttons at once, of each kind. */
const BUTTONS = 3;

/** On the card of a node that is back: first what only it has is copied out, then replication runs again and deletes it. */
export function returnOffers(incident: Pick<Incident, 'news' | 'state'>, since: Since): readonly Offer[] {
  if (incident.state !== 'resolved') return [];
  const paused = replicasAtRisk(incident).filter(({ job }) => since.disabled.has(job));
  const kept = paused.filter(({ job }) => !since.home?.has(guestOf(job)));
  const named = incident.news.flatMap(({ guest, guests = [] }) => (guest ? [guest, ...guests] : guests));
  const isVm = (job: string) => named.some(({ vmid, type }) => vmid === guestOf(job) && type === 'qemu');
  return [
    ...(kept.length > 0 ? failbackOffers(incident, since) : []),
    ...kept
      .filter(({ job }) => !isVm(job))
      .slice(0, BUTTONS)
      .map(({ job, returns }) => ({
        label: `Restore a file of ${guestOf(job)}…`,
        style: 'primary' as const,
        command: 'file restore',
        options: { vmid: String(guestOf(job)), from: `${returns}:live`, path: '' },
      })),
    ...paused
      .slice(0, BUTTONS)
      .map(({ job }) => ({ label: `Enable ${job}`, command: 'replication enable', options: { job } })),
    ...unreturning(incident, since)
      .slice(0, BUTTONS)
      .map((vmid) => ({
        label: `Allow failback of ${vmid}`,
        command: 'ha set',
        options: { vmid: String(vmid), failback: 'yes' },
      })),
  ];
}

const guestOf = (job: string): number => Number(job.split('-')[0]);

export function keepLines(
  incident: Incident,
  moves: readonly News[],
  node: string,
  zone: string,
  since: Since,
): readonly string[] {
  const { disabled } = since;
  const jobs = replicasAtRisk(incident).map(({ job }) => job);
  const active = jobs.filter((job) => !disabled.has(job));
  const stopped = jobs.filter((job) => disabled.has(job));
  if (jobs.length === 0) return [];
  if (incident.state === 'resolved') return afterReturn(incident, node, zone, { active, stopped }, since);
  const home = homeward(moves, since);
  const goesHome = (some: readonly string[]) => home.filter((vmid) => some.some((job) => guestOf(job) === vmid));
  return [
    ...(active.length > 0 ? keepOff(incident, node, zone, active, goesHome(active)) : []),
    ...(stopped.length > 0 ? [stoppedLine(node, stopped, goesHome(stopped))] : []),
  ];
}

function keepOff(
  { news }: Incident,
  node: string,
  zone: string,
  jobs: readonly string[],
  home: readonly number[],
): readonly string[] {
  const failback = home.length > 0 ? ` and the HA failback of ${someOf(home.map(String), MOST)}` : '';
  const what = `disable replication ${someOf(jobs, MOST)}${failback}`;
  const up = news.findLast(({ kind }) => /^node-(lost|back)$/.test(kind))?.facts?.['up'];
  return typeof up === 'number'
    ? [
        `Only ${node} may still have them. It is up since ${clock(up, zone)} ${zoneName(up * 1000, zone)}: replication deletes them within 1 min.`,
        `Next: ${what} NOW.`,
      ]
    : [
        `Only ${node} may still have them.`,
        `Next: keep ${node} OFF. When it starts, replication deletes them.`,
        `If it must start: first ${what}.`,
      ];
}

function stoppedLine(node: string, jobs: readonly string[], home: readonly number[]): string {
  const done = `Disabled: ${someOf(jobs, MOST)}`;
  return home.length > 0
    ? `${done}, but the HA failback of ${someOf(home.map(String), MOST)} deletes them too: stop it as well.`
    : `${done}. What ${node} has of them is kept.`;
}

const failbackOff = (vmids: readonly number[]): readonly string[] =>
  vmids.length === 0
    ? []
    : [
        `HA failback of ${someOf(vmids.map(String), MOST)} is still OFF: HA does not move ${vmids.length === 1 ? 'it' : 'them'} home.`,
        `Next: {root}ha set vmid:${vmids[0]} failback:yes`,
      ];

function afterReturn(
  incident: Incident,
  node: string,
  zone: string,
  { active, stopped }: { readonly active: readonly string[]; readonly stopped: readonly string[] },
  since: Since,
): readonly string[] {
  const { news } = incident;
  const isHome = (job: string) => since.home?.has(guestOf(job)) === true;
  const [moved, kept] = [stopped.filter(isHome), stopped.filter((job) => !isHome(job))];
  const leaving = homeward(news, since).filter((vmid) => kept.some((job) => guestOf(job) === vmid));
  const paused = [...new Set(kept.map(guestOf))].filter((vmid) => since.staying?.has(vmid)).map(String);
  const back = news.findLast(({ phase }) => phase === 'ends');
  const when = back?.endedAt ?? back?.at;
  const guests = (jobs: readonly string[]) => someOf([...new Set(jobs.map((job) => String(guestOf(job))))], MOST);
  return [
    ...(active.length > 0
      ? [
          `${node} is up${when === undefined ? '' : ` since ${clock(when, zone)} ${zoneName(when * 1000, zone)}`}: ` +
            `the lost changes of ${guests(active)} can no longer be recovered.`,
        ]
      : []),
    ...(moved.length > 0
      ? [
          `${guests(moved)} moved back to ${node}, which deleted the lost changes there. ${someOf(moved, MOST)} is still disabled.`,
          ...(kept.length > 0 ? [] : [`Next: {root}replication enable job:${moved[0]}`]),
        ]
      : []),
    ...(kept.length > 0
      ? [
          `${node} has the lost changes of ${guests(kept)} until ${someOf(kept, MOST)} runs or the guest moves there.`,
          ...(leaving.length > 0
            ? [`HA moves ${someOf(leaving.map(String), MOST)} there by itself. Next: stop its failback NOW.`]
            : [`Next: copy what you need from ${node}, then {root}replication enable job:${kept[0]}`]),
          ...(paused.length > 0 ? [`After that, allow the HA failback of ${someOf(paused, MOST)} again.`] : []),
        ]
      : []),
    ...failbackOff(unreturning(incident, since)),
  ];
}
