import type { People } from '../access/people.ts';
import type { Registry } from '../commands/registry.ts';
import type { Config } from '../config/schema.ts';
import type { Card } from '../core/card.ts';
import type { Place } from '../core/chat.ts';
import type { Clock } from '../core/clock.ts';
import type { ClusterConnection } from '../core/cluster.ts';
import type { ChangeCommand, Lapse } from '../core/command.ts';
import { Failed } from '../core/failure.ts';
import { canonical } from '../core/json.ts';
import type { Log } from '../core/log.ts';
import type { RequestRecord } from '../core/request.ts';
import type { Store } from '../core/store.ts';
import type { Outbox } from '../messages/outbox.ts';
import { calledPlaces, placeKey } from '../messages/places.ts';
import { keepLapse, keptLapse, standingLike } from './ended-results.ts';
import type { RequestMessages } from './messages.ts';
import type { Planning } from './planning.ts';

export interface LapsesParts {
  readonly config: Config;
  readonly store: Store;
  readonly registry: Registry;
  readonly people: People;
  readonly planning: Planning;
  readonly clusters: ReadonlyMap<string, ClusterConnection>;
  readonly messages: RequestMessages;
  readonly outbox: Outbox;
  readonly clock: Clock;
  readonly log: Log;
  readonly onBroken: (error: unknown) => void;
}

type Watch = NonNullable<ChangeCommand['watch']>;

/** Milliseconds between two looks. */
const EVERY = 15_000;

/**
 * People act on a result such as "may go off" hours after it was posted. So the bot looks again for as long as it
 * stands. Once it is not true, the card says so, and since an edit notifies nobody, a new message does too.
 */
export class Lapses {
  readonly #parts: LapsesParts;
  #round: Promise<void> | undefined;
  #lookedAt = Number.NEGATIVE_INFINITY;

  constructor(parts: LapsesParts) {
    this.#parts = parts;
  }

  /** Returns at once, since a cluster may be slow to answer. */
  tick(): void {
    const now = this.#parts.clock.now();
    if (this.#round || Math.abs(now - this.#lookedAt) < EVERY) return;
    this.#lookedAt = now;
    this.#round = this.#lookAtAll()
      .catch(this.#parts.onBroken)
      .finally(() => {
        this.#round = undefined;
      });
  }

  async settled(): Promise<void> {
    await this.#round;
  }

  async #lookAtAll(): Promise<void> {
    const { registry, store } = this.#parts;
    const watches = [...registry.commands.values()].flatMap((one) => ('watch' in one && one.watch) || []);
    for (const watch of watches)
      for (const { run } of await store.keptRecords(watch.shelf)) {
        const request = await store.request(run);
        if (request?.endedAt !== undefined) await this.#lookAt(request, watch);
      }
  }

  async #lookAt(request: RequestRecord, watch: Watch): Promise<void> {
    const { clock, messages, store } = this.#parts;
    const kept = await keptLapse(request, store);
    const before = kept?.run === request.id ? kept : undefined;
    const lapse = await this.#lapseNow(request, watch, before?.lapse);
    if (kept === before && canonical(lapse ?? null) === canonical(before?.lapse ?? null)) return;
    const standing = await standingLike(request, this.#parts);
    const at = clock.now();
    // A new reason gets a new message. Otherwise the last one is edited.
    const isKnown = before && lapse?.reasons.every((reason) => before.lapse.reasons.includes(reason));
    const message = isKnown ? before.message : `lapse/${request.id}/${at}`;
    if (lapse && standing.length > 0) await this.#post(message, request, lapse.card);
    if (kept && !lapse) await this.#post(kept.message, request, { title: kept.lapse.resolved, tone: 'good' });
    await keepLapse(request, lapse && standing.length > 0 ? { run: request.id, at, lapse, message } : undefined, store);
    for (const { id } of standing) await messages.draw(id);
  }

  /** A cluster that does not answer leaves things as they were: monitoring reports that. */
  async #lapseNow(request: RequestRecord, watch: Watch, before: Lapse | undefined): Promise<Lapse | undefined> {
    const { clusters, log, people, planning } = this.#parts;
    const everything = clusters.get(request.cluster)?.reader();
    if (!everything) return before;
    try {
      const { person } = await people.identify(request.actor);
      const reader = planning.viewFor(person, request.place, everything);
      return await watch.look(request.plan, { reader, everything, before });
    } catch (error) {
      if (!(error instanceof Failed))
        log.error({ run: request.id, error: String((error as Error).stack) }, 'a result could not be checked again');
      return before;
    }
  }

  /** Where it was asked for, and where alerts go. Whoever asked is called. */
  async #post(message: string, request: RequestRecord, { title, tone, lines }: Card): Promise<void> {
    const { actor, place } = request;
    const asked: Place = { platform: place.platform, channel: place.channel };
    const places = new Map([asked, ...calledPlaces(this.#parts.config, request)].map((one) => [placeKey(one), one]));
    for (const [key, one] of places) {
      const mentions = one.platform === actor.platform ? [actor.id] : [];
      await this.#parts.outbox.show(`${message}/${key}`, one, { title, tone, lines, mentions });
    }
  }
}
