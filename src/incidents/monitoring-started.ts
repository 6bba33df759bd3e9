import { z } from 'zod';
import type { Card } from '../core/card.ts';
import { type Incident, isMonitoringGap } from '../core/incident.ts';
import { applyOrdersToCard, applyOrdersToNews, type NodeOrders } from '../core/keep-off.ts';
import type { News } from '../core/news.ts';
import { countOf } from '../core/text/format.ts';
import { toMs } from '../core/time-units.ts';
import { placeKey } from '../messages/places.ts';
import { bodyOf, nodesOfNews, shellBlock, titleOf } from './card-text.ts';
import { openMembers } from './grouping.ts';
import type { KeepOffOrders } from './keep-off-orders.ts';
import { guestsWithProblem, type MonitoringStart, predatesMonitoring } from './kinds.ts';
import type { IncidentParts } from './parts.ts';
import { clusterAlertRoutes } from './routes.ts';
import { isSystemNews } from './system-groups.ts';

/**
 * When monitoring of a cluster starts, it finds problems that have existed for days. They share one card, and from then
 * on only changes are posted. What happens during this start-up phase still gets a card of its own.
 */

/** The start-up phase lasts from `since` to `until`, in epoch milliseconds. */
const baselineSchema = z.strictObject({ since: z.number(), until: z.number() });
export type StartUpPhase = z.infer<typeof baselineSchema> & MonitoringStart;

/** Within this time every endpoint is asked twice. */
const START_UP_MS = toMs(150);
/** This is stored with an incident, as the reason why it is not posted. */
export const EXISTED_AT_START = 'existed when monitoring started';
/** Earlier releases stored this reason instead. */
const EXISTED_IN_EARLIER_RELEASES = 'as found at the first look';

export const isHeldAsExisting = ({ held }: Pick<Incident, 'held'>): boolean =>
  held === EXISTED_AT_START || held === EXISTED_IN_EARLIER_RELEASES;

const MAX_ROWS = 30;

/**
 * Returns the reason to hold back an incident that existed when monitoring started. It is held until it gets worse,
 * something happens to it, or it affects another guest.
 */
export function heldAsExistingReason(
  incident: Incident,
  before: Incident | undefined,
  baseline: StartUpPhase,
  at: number,
): string | undefined {
  const isStartingUp = at < baseline.until;
  if (!before) {
    const isOld = isStartingUp && incident.news.every((news) => predatesMonitoring(news, baseline));
    return isOld ? EXISTED_AT_START : undefined;
  }
  if (!isHeldAsExisting(before) || before.severity !== incident.severity) return undefined;
  const added = incident.news.filter((news) => !before.news.includes(news));
  const hasChanged = added.some(
    (news) => !predatesMonitoring(news, baseline) || (!isStartingUp && widens(before, news)),
  );
  if (hasChanged && incident.state === 'open') return undefined;
  return EXISTED_AT_START;
}

/** Whether the news begins anew or names another guest. A problem that many share can grow for as long as it is open. */
function widens(before: Incident, news: News): boolean {
  if (news.phase === 'ends' || news.phase === 'note') return false;
  const wasOpen = openMembers(before).some(({ incident }) => incident === news.incident);
  const knownVmids = new Set(before.news.flatMap(guestsWithProblem).map(({ vmid }) => vmid));
  return !wasOpen || guestsWithProblem(news).some(({ vmid }) => !knownVmids.has(vmid));
}

const ONLY_CHANGES = 'From now on, only changes are posted here.';

/** This is the bot's first message, so it suggests three commands that change nothing. */
function commandsToTry(size: ClusterSize): string {
  const overview = size?.nodes === 1 ? 'cluster status' : 'quorum';
  return `Try: {root}${overview}, {root}backup list, {root}help`;
}

type ClusterSize = ReturnType<NonNullable<IncidentParts['size']>>;

/** Problems of systems are listed one by one, even when they share a card. */
function problemsOf(incident: Incident): readonly (Pick<Incident, 'id'> & News)[] {
  const { id } = incident;
  const open = openMembers(incident);
  if (open.some(isSystemNews)) return open.map((news) => ({ ...news, id }));
  // An open member comes first, since the very last news may be good news about another guest or node.
  const newest = open.at(-1) ?? incident.news.at(-1);
  if (!newest) throw new Error(`alert ${id} has no news`);
  return [{ ...newest, id, severity: incident.severity }];
}

function startCard(cluster: string, incidents: readonly Incident[], size: ClusterSize, orders: NodeOrders): Card {
  const problems = incidents.filter(isHeldAsExisting).flatMap(problemsOf);
  const intro = [ONLY_CHANGES];
  if (size) intro.unshift(`The bot sees ${countOf(size.nodes, 'node')} and ${countOf(size.guests, 'guest')}.`);
  const [first] = problems;
  if (!first && incidents.some(isMonitoringGap))
    return { title: `Monitoring started: state of cluster ${cluster} UNKNOWN`, tone: 'warning', lines: intro };
  if (!first) {
    const title = `Monitoring started: no problems on cluster ${cluster}`;
    return { title, tone: 'good', lines: [...intro, commandsToTry(size)] };
  }

  const title = `Monitoring started: ${countOf(problems.length, 'existing problem')} on cluster ${cluster}`;
  const nodes = nodesOfNews(problems);
  // A single problem is shown whole, with its own next step.
  if (problems.length === 1) {
    const whole = applyOrdersToNews(first, orders);
    const lines = [whole.title, ...bodyOf(whole), ...intro, commandsToTry(size)];
    return { title, tone: 'warning', nodes, lines, code: shellBlock([whole]) };
  }
  const rows = problems.slice(0, MAX_ROWS).map((problem) => [problem.id, problem.severity, titleOf(problem)]);
  if (problems.length > MAX_ROWS) rows.push([`… ${problems.length - MAX_ROWS} more`, '', '']);
  return {
    title,
    tone: 'warning',
    nodes,
    lines: [...intro, `Next: {root}alert show id:${first.id}`, commandsToTry(size)],
    table: { columns: ['Id', 'Severity', 'Problem'], rows },
  };
}

/**
 * A clock that was ahead at the start, and is set right, would make the start-up phase last for hours, and all that
 * happens in them would count as old. Nobody knows how much of the phase is left then, so it ends at once.
 */
function correctForClockSetBack(baseline: StartUpPhase, at: number): StartUpPhase {
  const { since, until, looked } = baseline;
  if (at >= since) return baseline;
  const shiftMs = until - at;
  return { since: since - shiftMs, until: at, looked: looked && looked - shiftMs };
}

/** Tracks each cluster's start-up phase, and posts the one card that lists its existing problems. */
export class MonitoringStarted {
  readonly #parts: IncidentParts;
  readonly #orders: KeepOffOrders;
  readonly #baselines = new Map<string, StartUpPhase>();

  constructor(parts: IncidentParts, orders: KeepOffOrders) {
    this.#parts = parts;
    this.#orders = orders;
  }

  /** Returns when the cluster's start-up phase began and ends. The very first call begins it. */
  async baseline(cluster: string, at: number): Promise<StartUpPhase> {
    const known = this.#baselines.get(cluster) ?? (await this.#load(cluster));
    const baseline = known ? correctForClockSetBack(known, at) : { since: at, until: at + START_UP_MS };
    if (baseline !== known) await this.#save(cluster, baseline);
    this.#baselines.set(cluster, baseline);
    return baseline;
  }

  async #load(cluster: string): Promise<StartUpPhase | undefined> {
    const { store } = this.#parts;
    const text = await store.setting(`incidents/${cluster}/baseline`);
    const stored = baselineSchema.safeParse(JSON.parse(text ?? 'null')).data;
    if (!stored) return undefined;
    const firstCheckAt = Number(await store.setting(`incidents/${cluster}/looked`));
    return { ...stored, looked: firstCheckAt || undefined };
  }

  async #save(cluster: string, { since, until, looked }: StartUpPhase): Promise<void> {
    const { store } = this.#parts;
    await store.saveSetting(`incidents/${cluster}/baseline`, JSON.stringify({ since, until }));
    if (looked !== undefined) await store.saveSetting(`incidents/${cluster}/looked`, String(looked));
  }

  /** During the start-up phase the time is stored, so that the next leader can also tell what began later. */
  async recordFirstCheck(cluster: string, at: number): Promise<void> {
    const baseline = this.#baselines.get(cluster);
    if (!baseline || baseline.looked !== undefined) return;
    this.#baselines.set(cluster, { ...baseline, looked: at });
    if (at < baseline.until) await this.#parts.store.saveSetting(`incidents/${cluster}/looked`, String(at));
  }

  /** The card is updated during the start-up phase. After that it stays as it is. */
  async show(cluster: string, at: number): Promise<void> {
    if (!this.#baselines.has(cluster)) return;
    const { until } = await this.baseline(cluster, at);
    if (at >= until) return;
    const { config, outbox, setups, size, store } = this.#parts;
    const open = await store.incidents({ cluster, states: ['open'] });
    const orders = await this.#orders.of(cluster);
    const written = applyOrdersToCard(startCard(cluster, open, size?.(cluster), orders), orders);
    const card = (await setups?.fit(cluster, written)) ?? written;
    const placesByKey = new Map(clusterAlertRoutes(config, cluster).map(({ place }) => [placeKey(place), place]));
    for (const [key, place] of placesByKey) await outbox.show(`baseline/${cluster}/${key}`, place, card);
  }
}
