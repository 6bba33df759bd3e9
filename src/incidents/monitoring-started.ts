import { z } from 'zod';
import type { Card } from '../core/card.ts';
import type { Incident } from '../core/incident.ts';
import { heededCard } from '../core/keep-off.ts';
import type { News } from '../core/news.ts';
import { count } from '../core/text/format.ts';
import { placeKey } from '../messages/places.ts';
import { openMembers } from './group.ts';
import { badGuests, type Start, stoodBefore } from './kinds.ts';
import type { OpenOrders } from './node-orders.ts';
import type { IncidentParts } from './parts.ts';
import { routesOf } from './routes.ts';
import { isOfSystem } from './system-groups.ts';

/**
 * When monitoring of a cluster starts, it finds what has been so for days. That is one card, not one each; from then on
 * only changes are posted. What happens while the first look lasts has a card of its own all the same.
 */
const baselineSchema = z.strictObject({ since: z.number(), until: z.number() });
export type Baseline = z.infer<typeof baselineSchema> & Start;

/** Every endpoint was asked twice by then. */
const FIRST_LOOK = 150_000;
/** Why such an incident is not posted; kept with it. */
export const EXISTED = 'existed when monitoring started';
/** What earlier releases kept instead. */
const EXISTED_ONCE = 'as found at the first look';

export const hasExisted = ({ held }: Pick<Incident, 'held'>): boolean => held === EXISTED || held === EXISTED_ONCE;

const ROWS = 30;

function existed({ news }: Incident, baseline: Baseline, at: number): boolean {
  return at < baseline.until && news.every((one) => stoodBefore(one, baseline));
}

/** It stays quiet until it gets worse, something happens to it, or somebody else is in it too. */
export function heldSinceStart(
  now: Incident,
  before: Incident | undefined,
  baseline: Baseline,
  at: number,
): string | undefined {
  if (!before) return existed(now, baseline, at) ? EXISTED : undefined;
  if (!hasExisted(before) || before.severity !== now.severity) return undefined;
  const late = at >= baseline.until;
  const happened = now.news.some(
    (one) => !before.news.includes(one) && (!stoodBefore(one, baseline) || (late && addsTo(before, one))),
  );
  return happened && now.state === 'open' ? undefined : EXISTED;
}

/** Whether it begins anew or names a guest that was not in it: what many share can grow for as long as it stands. */
function addsTo(before: Incident, one: News): boolean {
  if (one.phase === 'ends' || one.phase === 'note') return false;
  const stood = openMembers(before).some(({ incident }) => incident === one.incident);
  const guests = new Set(before.news.flatMap(badGuests).map(({ vmid }) => vmid));
  return !stood || badGuests(one).some(({ vmid }) => !guests.has(vmid));
}

const ONLY_CHANGES = 'From now on, only changes are posted here.';

/** For whoever reads the first message of the bot: three commands that change nothing. */
const TRY = 'Try: {root}quorum, {root}backup list, {root}help';

type Size = ReturnType<NonNullable<IncidentParts['size']>>;

/** Troubles of systems that share a card are different things all the same. */
function problemsOf(incident: Incident): readonly (Pick<Incident, 'id'> & Pick<News, 'severity' | 'text'>)[] {
  const { id, severity, news } = incident;
  const open = openMembers(incident);
  if (open.some(isOfSystem)) return open.map((one) => ({ id, severity: one.severity, text: one.text }));
  // A good word about another guest or node may be the last one.
  return [{ id, severity, text: (open.at(-1) ?? news.at(-1)!).text }];
}

function firstCard(cluster: string, incidents: readonly Incident[], size: Size): Card {
  const found = incidents.filter(hasExisted).flatMap(problemsOf);
  const seen = size ? [`The bot sees ${count(size.nodes, 'node')} and ${count(size.guests, 'guest')}.`] : [];
  const [first] = found;
  if (!first) {
    const title = `Monitoring started: no problems on cluster ${cluster}`;
    return { title, tone: 'good', lines: [...seen, ONLY_CHANGES, TRY] };
  }
  const title = `Monitoring started: ${count(found.length, 'existing problem')} on cluster ${cluster}`;
  const texts = found.map(({ text }) => text.split('\n'));
  // A single one is said whole, with its own next step.
  if (found.length === 1) return { title, tone: 'warning', lines: [...texts[0]!, ...seen, ONLY_CHANGES, TRY] };
  return {
    title,
    tone: 'warning',
    lines: [...seen, ONLY_CHANGES, `Next: {root}alert show id:${first.id}`, TRY],
    table: {
      columns: ['Id', 'Severity', 'Problem'],
      rows: found
        .slice(0, ROWS)
        .map(({ id, severity }, n) => [id, severity, texts[n]![0]!])
        .concat(found.length > ROWS ? [[`… ${found.length - ROWS} more`, '', '']] : []),
    },
  };
}

/**
 * A clock that was ahead at the start, and is set right, would make the first look last for hours, and all that happens
 * in them would count as old. Nobody knows how much of the first look is left then, so it ends at once.
 */
function withClockSetBack(baseline: Baseline, at: number): Baseline {
  const { since, until, looked } = baseline;
  if (at >= since) return baseline;
  const back = until - at;
  return { since: since - back, until: at, looked: looked && looked - back };
}

/** The one card of a cluster that is looked at for the first time. */
export class MonitoringStarted {
  readonly #parts: IncidentParts;
  readonly #orders: OpenOrders;
  readonly #known = new Map<string, Baseline>();

  constructor(parts: IncidentParts, orders: OpenOrders) {
    this.#parts = parts;
    this.#orders = orders;
  }

  /** When it began and ends; it begins with the first question. */
  async of(cluster: string, at: number): Promise<Baseline> {
    const known = this.#known.get(cluster) ?? (await this.#stored(cluster));
    const baseline = known ? withClockSetBack(known, at) : { since: at, until: at + FIRST_LOOK };
    if (baseline !== known) await this.#save(cluster, baseline);
    this.#known.set(cluster, baseline);
    return baseline;
  }

  async #stored(cluster: string): Promise<Baseline | undefined> {
    const { store } = this.#parts;
    const text = await store.setting(`incidents/${cluster}/baseline`);
    const kept = baselineSchema.safeParse(text === undefined ? undefined : JSON.parse(text)).data;
    return kept && { ...kept, looked: Number(await store.setting(`incidents/${cluster}/looked`)) || undefined };
  }

  async #save(cluster: string, { since, until, looked }: Baseline): Promise<void> {
    const { store } = this.#parts;
    await store.saveSetting(`incidents/${cluster}/baseline`, JSON.stringify({ since, until }));
    if (looked !== undefined) await store.saveSetting(`incidents/${cluster}/looked`, String(looked));
  }

  /** Everything was asked once. Stored while it lasts, so that the next leader too can tell what began later. */
  async looked(cluster: string, at: number): Promise<void> {
    const baseline = this.#known.get(cluster);
    if (!baseline || baseline.looked !== undefined) return;
    this.#known.set(cluster, { ...baseline, looked: at });
    if (at < baseline.until) await this.#parts.store.saveSetting(`incidents/${cluster}/looked`, String(at));
  }

  /** While it lasts; from then on the card stands as it is. */
  async show(cluster: string, at: number): Promise<void> {
    if (!this.#known.has(cluster) || at >= (await this.of(cluster, at)).until) return;
    const { config, outbox, size, store } = this.#parts;
    const open = await store.incidents({ cluster, states: ['open'] });
    const card = heededCard(firstCard(cluster, open, size?.(cluster)), await this.#orders.of(cluster));
    for (const { place } of new Map(routesOf(config, cluster).map((one) => [placeKey(one.place), one])).values())
      await outbox.show(`baseline/${cluster}/${placeKey(place)}`, place, card);
  }
}
