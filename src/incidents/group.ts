import { createHash } from 'node:crypto';
import type { Incident } from '../core/incident.ts';
import type { News } from '../core/news.ts';
import { canonical } from '../core/plan.ts';
import { weight } from '../core/severity.ts';
import { eachInSlices } from '../core/slices.ts';
import { DAY, HOUR, MINUTE, toMs } from '../core/time-units.ts';
import { followsFromFailures, haveOneCause, stateOneCause } from './causes.ts';
import { groupOf, isDigest, isFailedBackup, isMoment, isNote } from './kinds.ts';
import { haveOneWire, isDamage, isOfSystem, isOnWire, outgrows, saysWire, wouldHide } from './system-groups.ts';

/** News become incidents: pure, and the same news twice change nothing. Times: epoch milliseconds. */

/** Opened again within this time it is the same trouble; from the third time on it is held down until it is calm. */
export const FLAPPING = toMs(30 * MINUTE);
const HELD_DOWN = 2;
const CALM = toMs(30 * MINUTE);
/** A group takes in what opens within this time of the last one, and for so long at most. */
export const GROUPED = toMs(15 * MINUTE);
const GROUP_LASTS = toMs(6 * HOUR);
/** With so many cards of one group within an hour it is a storm, whatever its cause: what follows joins the newest. */
const STORM = 3;
/** What only happened, and never ends by itself. */
const MOMENT_LASTS = toMs(DAY);

const FIRST = 20;
const LAST = 80;
const MEMBERS = 600;

export interface Grouped {
  /** Those that are new or changed. */
  readonly changed: readonly Incident[];
  /** By incident: what it was told now, for its thread. */
  readonly told: ReadonlyMap<string, readonly News[]>;
  /** For the daily report. */
  readonly notes: readonly News[];
}

/** `known`: every open incident of the cluster, and those resolved within {@link FLAPPING}. */
export function fold(known: readonly Incident[], news: readonly News[], at: number): Grouped {
  const { add, grouped } = folding(known, at);
  for (const one of news) add(one);
  return grouped();
}

/** The same, for news that may come by the hundred. */
export async function foldGivingWay(known: readonly Incident[], news: readonly News[], at: number): Promise<Grouped> {
  const { add, grouped } = folding(known, at);
  for await (const one of eachInSlices(news)) add(one);
  return grouped();
}

function folding(known: readonly Incident[], at: number) {
  const all = new Map(known.map((incident) => [incident.id, incident]));
  const told = new Map<string, News[]>();
  const notes: News[] = [];
  return {
    add(one: News): void {
      const [left, moved] = isOfSystem(one) ? (parted([...all.values()], one, at) ?? []) : [];
      if (left) {
        all.set(left.id, left);
        told.set(left.id, told.get(left.id) ?? []);
      }
      const next = moved ?? take([...all.values()], one, at);
      if (next === 'note' || (next !== 'known' && isDigest(one))) notes.push(one);
      if (typeof next === 'string') return;
      all.set(next.id, next);
      told.set(next.id, [...(told.get(next.id) ?? []), one]);
    },
    grouped: (): Grouped => ({ changed: [...told.keys()].map((id) => all.get(id)!), told, notes }),
  };
}

/** A member that outgrows a card of several leaves it, with all that was said of it: that card, and its new one. */
function parted(known: readonly Incident[], news: News, at: number): readonly [Incident, Incident] | undefined {
  const from = known.find((one) => one.state === 'open' && outgrows(one, news, at));
  if (!from || repeats(from, news)) return undefined;
  const { own = [], rest = [] } = Object.groupBy(from.news, (one) => (one.incident === news.incident ? 'own' : 'rest'));
  if (openMembers({ news: rest }).length === 0) return undefined;
  const left = { ...from, ...gravest(rest, rest[0]!), key: rest[0]!.incident, news: rest, changedAt: at };
  const to = sameWire(known, news, at) ?? { ...opened(known, news, at, 0), news: [] };
  return [left, appended({ ...to, news: [...to.news, ...own] }, news, at)];
}

function take(known: readonly Incident[], news: News, at: number): Incident | 'note' | 'known' {
  const open = known.find(({ state, key, news: told }) => state === 'open' && isOf(key, told, news.incident));
  if (open) return repeats(open, news) ? 'known' : appended(open, news, at);
  if (news.phase === 'ends' || isNote(news)) {
    const said = known.some((one) => one.news.some((other) => alike(other, news)));
    return said ? 'known' : 'note';
  }
  const before = known
    .filter(({ state, key, news: told }) => state === 'resolved' && isOf(key, told, news.incident))
    .sort((a, b) => b.changedAt - a.changedAt)[0];
  if (before?.news.some((other) => alike(other, news))) return 'known';
  // A late word about what is over, such as the exact time a guest ran again, opens nothing.
  if (before && news.phase === 'goes-on') return { ...before, news: bounded([...before.news, news]), changedAt: at };
  const flaps = before && at - (before.resolvedAt ?? before.changedAt) <= FLAPPING ? before.flaps + 1 : 0;
  if (before && flaps > HELD_DOWN && (before.severity === 'critical' || !wouldHide(before, news, at))) {
    const { resolvedAt: _, ...again } = before;
    return appended({ ...again, state: 'open', flaps }, news, at);
  }
  // What fails together a second time is one card again. The first of them brings the count of flaps.
  const group = sameWire(known, news, at) ?? failedFor(known, news) ?? groupFor(known, news, at);
  return group ? appended(group, news, at) : opened(known, news, at, flaps);
}

function opened(known: readonly Incident[], news: News, at: number, flaps: number): Incident {
  return {
    id: idOf(news, at, known),
    cluster: news.cluster,
    key: news.incident,
    kind: news.kind,
    severity: news.severity,
    state: 'open',
    openedAt: at,
    changedAt: at,
    news: [news],
    reminders: 0,
    flaps,
  };
}

const isOf = (key: string, told: readonly News[], incident: string): boolean =>
  key === incident || told.some((news) => news.incident === incident);

/** Those that are members of it and not over. */
export function openMembers({ news }: Pick<Incident, 'news'>): readonly News[] {
  return latest(news).filter(({ phase }) => phase !== 'ends');
}

/** The newest news of each member, oldest member first; notes say nothing of how it stands. */
export function latest(news: readonly News[]): readonly News[] {
  const members = new Map<string, Map<string, News>>();
  for (const one of news) {
    if (one.phase === 'note') continue;
    // Each node runs its own part of a backup job, and one that fails says nothing of the others.
    const part = isFailedBackup(one.kind) && one.phase !== 'ends' ? (one.node ?? '') : undefined;
    const parts = part === undefined ? undefined : members.get(one.incident);
    const isSame = parts && [...parts.values()].every(({ kind, phase }) => isFailedBackup(kind) && phase !== 'ends');
    members.set(one.incident, new Map([...(isSame ? parts : []), [part ?? '', one]]));
  }
  return [...members.values()].flatMap((parts) => [...parts.values()]);
}

/** A trouble with another cause gets a card of its own, which notifies and is acknowledged by itself. */
function groupFor(known: readonly Incident[], news: News, at: number): Incident | undefined {
  if (isDamage(news)) return undefined;
  const stated = known.find(
    (one) => takesIn(one, news, at) && openMembers(one).some((member) => stateOneCause(member, news)),
  );
  const group = groupOf(news.kind);
  if (stated || group === undefined) return stated;
  const recent = known.filter(
    (one) => at - one.changedAt <= GROUPED && at - one.openedAt <= GROUP_LASTS && takesIn(one, news, at),
  );
  const alike = recent.filter((one) => groupOf(one.kind) === group && !saysWire(news) && !one.news.some(saysWire));
  const withItsCause = recent.find(
    (one) => groupOf(one.kind) !== undefined && openMembers(one).some((member) => haveOneCause(member, news)),
  );
  const unposted = alike.find(({ openedAt }) => openedAt === at);
  const ofTheHour = known.filter(
    (one) => one.state === 'open' && groupOf(one.kind) === group && at - one.openedAt < toMs(HOUR),
  );
  const newest = ofTheHour.length >= STORM ? alike.toSorted((a, b) => b.openedAt - a.openedAt)[0] : undefined;
  return withItsCause ?? unposted ?? newest;
}

const takesIn = (incident: Incident, news: News, at: number): boolean =>
  incident.state === 'open' &&
  incident.held === undefined &&
  !incident.news.some(isDamage) &&
  !wouldHide(incident, news, at) &&
  // Of more members than are kept, the end would be missed.
  (incident.news.length < MEMBERS || latest(incident.news).length < MEMBERS);

function sameWire(known: readonly Incident[], news: News, at: number): Incident | undefined {
  if (!isOnWire(news)) return undefined;
  return known.find(
    (incident) => takesIn(incident, news, at) && openMembers(incident).some((one) => haveOneWire(one, news)),
  );
}

function failedFor(known: readonly Incident[], news: News): Incident | undefined {
  if (news.kind !== 'backup-too-old') return undefined;
  return known.find(
    (one) => one.state === 'open' && one.held === undefined && followsFromFailures(news, openMembers(one)),
  );
}

/** The same matter: a later word about it takes the place of the earlier one. */
const about = ({ incident, kind, phase, guest, node, jobId, from }: News): string =>
  canonical([incident, kind, phase, guest?.vmid ?? null, node ?? null, jobId ?? null, from ?? null]);
/** The same words about it, whenever they were said. */
const alike = (a: News, b: News): boolean =>
  a.text === b.text && a.startedAt === b.startedAt && a.endedAt === b.endedAt && about(a) === about(b);

function repeats({ news }: Incident, now: News): boolean {
  return sinceItEnded(news, now.incident).some((other) => alike(other, now));
}

/** What was said since that member was last over; its end included, so that the same end twice is one. */
function sinceItEnded(news: readonly News[], incident: string): readonly News[] {
  const end = news.findLastIndex((one) => one.incident === incident && one.phase === 'ends');
  return news.slice(Math.max(end, 0)).filter((one) => one.incident === incident);
}

function appended(incident: Incident, news: News, at: number): Incident {
  const stale = news.phase === 'ends' ? [] : sinceItEnded(incident.news, news.incident);
  const older = stale.findLast((one) => one.phase !== 'ends' && about(one) === about(news));
  const kept = incident.news.filter((one) => one !== older && !isTakenBack(one, news));
  const next: Incident = {
    ...incident,
    ...gravest(kept.length < incident.news.length - (older ? 1 : 0) ? kept : [incident, ...kept], news),
    news: bounded([...kept, news]),
    changedAt: at,
  };
  return isCalm(next) && next.flaps < HELD_DOWN ? { ...next, state: 'resolved', resolvedAt: at } : next;
}

/** News may say which kinds it stands instead of: a silent node turns out to be rebooting. */
function isTakenBack(one: News, { incident, guest, facts }: News): boolean {
  const instead = facts?.['instead'];
  return (
    Array.isArray(instead) &&
    instead.includes(one.kind) &&
    one.incident === incident &&
    (guest === undefined || one.guest?.vmid === guest.vmid)
  );
}

type Grave = Pick<Incident, 'kind' | 'severity'> & { readonly phase?: News['phase'] };

export function gravest(all: readonly Grave[], news: News): Pick<Incident, 'kind' | 'severity'> {
  const [first, ...rest] = [...all, news].filter(({ phase }) => phase !== 'ends' && phase !== 'note');
  const { kind, severity } = rest.reduce(
    (most, one) => (weight(one.severity) > weight(most.severity) ? one : most),
    first ?? news,
  );
  return { kind, severity };
}

const isCalm = (incident: Incident): boolean => openMembers(incident).length === 0;

/** Whether it comes and goes, and waits for calm. */
export const isFlapping = ({ flaps }: Pick<Incident, 'flaps'>): boolean => flaps >= HELD_DOWN;

/** Time passes: what flapped is over when it was calm for long enough, and what only happened is over after a day. */
export function settle(incident: Incident, at: number): Incident {
  if (incident.state !== 'open') return incident;
  const over =
    (isFlapping(incident) && isCalm(incident) && at - incident.changedAt >= CALM) ||
    (isMoment(incident) && at - incident.changedAt >= MOMENT_LASTS);
  return over ? { ...incident, state: 'resolved', resolvedAt: at, changedAt: at } : incident;
}

/** How it began, how it stands, the newest of every member, and every guest that was moved. */
function bounded(news: readonly News[]): readonly News[] {
  if (news.length <= FIRST + LAST) return news;
  const members = new Set(latest(news).slice(-MEMBERS));
  return news.filter(
    (one, n) => n < FIRST || n >= news.length - LAST || members.has(one) || one.kind.startsWith('ha-failover'),
  );
}

/** Four letters and digits, as people type them; the same for the same news, so that a repeated take makes no second. */
function idOf(news: News, at: number, known: readonly Incident[]): string {
  const alphabet = '23456789abcdefghjkmnpqrstvwxyz';
  const bytes = createHash('sha256')
    .update(canonical([news.cluster, news.incident, at]))
    .digest();
  const text = [...bytes].map((byte) => alphabet[byte % alphabet.length]).join('');
  for (let length = 5; ; length += 1) {
    const id = text.slice(0, length);
    if (length >= text.length || known.every((other) => other.id !== id)) return id;
  }
}
