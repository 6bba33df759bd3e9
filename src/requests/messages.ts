import type { People } from '../access/people.ts';
import type { Registry } from '../commands/registry.ts';
import type { Config } from '../config/schema.ts';
import type { Card } from '../core/card.ts';
import type { Place, Posted, Reply } from '../core/chat.ts';
import type { Clock } from '../core/clock.ts';
import type { Answered } from '../core/command.ts';
import { KeyedQueue } from '../core/keyed-queue.ts';
import type { Log } from '../core/log.ts';
import type { RequestRecord, RequestState, StepRecord } from '../core/request.ts';
import { jsonWithoutHidden, sightOfRequester } from '../core/sight.ts';
import type { Store, StoredOffer, StoredStep } from '../core/store.ts';
import { calledKey, mirrorKey, requestKey } from '../messages/keys.ts';
import { ANSWER, storedOffer, withButtons } from '../messages/notices.ts';
import type { Outbox } from '../messages/outbox.ts';
import { approvalPlaces, calledPlaces, isDirect, placeKey } from '../messages/places.ts';
import { HOLDING, laneOf, rivalLine, rivalsOf } from '../runs/queue.ts';
import { approversOf } from './approvers.ts';
import { requestCard } from './cards.ts';
import { denialCard, isFreshDenial } from './denial.ts';
import { endedBy, hasEnded, lapseOf, stillOffers } from './ended-results.ts';
import { brokenCard } from './failures.ts';
import type { Override } from './override.ts';
import type { CardScene } from './plan-card.ts';
import { type Planning, rootOf } from './planning.ts';
import { refusedToAll } from './refused-to-all.ts';

/** Log lines edit the card at most this often, milliseconds; changes of state always do. */
export const LOG_EDIT = 1000;
/** The last lines of a step's log that its thread shows. */
export const LOG_LINES = 40;
/** Cards of requests that ended longer ago are not looked at again when the bot starts, milliseconds. */
const REDRAWN = 24 * 3_600_000;
const OPEN = ['waiting', 'approved', 'running', 'undoing', 'in-doubt'] as const;
const OVER = ['done', 'failed', 'denied', 'withdrawn', 'expired', 'superseded'] as const;
const LOUD: ReadonlySet<RequestState> = new Set(['waiting', 'failed', 'in-doubt']);

export interface RequestMessagesParts {
  readonly config: Config;
  readonly store: Store;
  readonly people: People;
  readonly registry: Registry;
  readonly planning: Planning;
  readonly override: Pick<Override, 'unheard'>;
  readonly outbox: Outbox;
  readonly clock: Clock;
  readonly log: Log;
}

/** The one card of a request, drawn from what the store holds, and the thread below it. */
export class RequestMessages {
  readonly #parts: RequestMessagesParts;
  readonly #logEdits = new Map<string, number>();
  /** One drawing of a card after the other: each reads the store when its turn comes, so the last one is the newest. */
  readonly #drawing = new KeyedQueue();
  /** Requests whose card says that group roles are unknown, until it is drawn again. */
  readonly unsure = new Set<string>();
  /** Somebody voted, or a request has another state. */
  onChanged: () => void = () => undefined;

  constructor(parts: RequestMessagesParts) {
    this.#parts = parts;
  }

  /** After a vote, or once a request has another state. */
  async changed(id: string): Promise<void> {
    this.onChanged();
    await this.draw(id);
  }

  /** The card as somebody reads it in another place than where it was posted. */
  async cardFor(request: RequestRecord, place: Place): Promise<Card> {
    return this.#card(request, await this.#scene(request, await this.#parts.store.steps(request.id)), place);
  }

  /** Draws the card anew from what the store holds. */
  async draw(id: string, log?: string): Promise<void> {
    if (log !== undefined) {
      const now = this.#parts.clock.now();
      if (now - (this.#logEdits.get(id) ?? 0) < LOG_EDIT) return;
      this.#logEdits.set(id, now);
    }
    await this.#drawing.run(id, async () => {
      const request = await this.#parts.store.request(id);
      if (!request) return;
      if (request.endedAt !== undefined) this.#logEdits.delete(id);
      await this.#show(request, await this.#parts.store.steps(id), log);
    });
    const request = log === undefined ? await this.#parts.store.request(id) : undefined;
    for (const ended of request ? await endedBy(request, this.#parts) : []) await this.draw(ended);
  }

  /** Whether the card of a request, which is kept true, still shows this button. */
  stands(offer: StoredOffer): Promise<boolean> {
    return stillOffers(offer, this.#parts);
  }

  /** Shows a request as it stands; `reply` carries its first post. */
  async show(request: RequestRecord, steps: readonly StepRecord[], log?: string, reply?: Reply): Promise<void> {
    await this.#drawing.run(request.id, () => this.#show(request, steps, log, reply));
  }

  /**
   * Draws again what may have changed while nobody could say so: a process can die between a change and the wish for
   * its card. A card that looks as it did is not sent.
   */
  async redraw(cluster?: string): Promise<void> {
    const { clock, store } = this.#parts;
    const open = await store.requests({ states: OPEN, cluster, limit: 500 });
    const over = await store.requests({ states: OVER, cluster, limit: 100 });
    const since = clock.now() - REDRAWN;
    for (const { id } of [...over.filter((request) => (request.endedAt ?? request.createdAt) > since), ...open])
      await this.draw(id);
  }

  async #show(request: RequestRecord, steps: readonly StepRecord[], log?: string, reply?: Reply): Promise<void> {
    if (await this.#quiet(request)) return;
    const { outbox } = this.#parts;
    const scene = await this.#scene(request, steps, log);
    await outbox.show(requestKey(request.id), request.place, await this.#card(request, scene, request.place), reply);
    const asks = scene.verdict.needs.some(({ kind }) => kind === 'approvals');
    for (const { key, place, called } of await this.#elsewhere(request, asks))
      await outbox.show(key, place, { ...(await this.#card(request, scene, place)), ...called });
    if (isFreshDenial(request, this.#parts.clock.now())) await this.#tellDenied(request, scene);
  }

  /** Below their own card, where they are called. */
  async #tellDenied(request: RequestRecord, { nameOf }: Scene): Promise<void> {
    const { outbox, store } = this.#parts;
    const posted = (await store.message(requestKey(request.id)))?.posted;
    if (!posted) return;
    const place = threadOf(posted);
    await outbox.show(`denied/${request.id}`, place, denialCard(request, nameOf, place));
  }

  /** The same card on other platforms and, once nobody answered, where alerts go: live wherever it is. */
  async #elsewhere(request: RequestRecord, asks: boolean): Promise<readonly Shown[]> {
    const { config, store } = this.#parts;
    const found: Shown[] = [];
    for (const place of approvalPlaces(config, request)) {
      const key = mirrorKey(request.id, place);
      if (asks || (await store.message(key))) found.push({ key, place });
    }
    for (const place of calledPlaces(config, request)) {
      const key = calledKey(request.id, place);
      const message = await store.message(key);
      if (message) found.push({ key, place, called: { mentions: message.card.mentions ?? [] } });
    }
    return found;
  }

  /** Shows the card, as a new message, where alerts go; `mentions` says who is called there. */
  async callFor(request: RequestRecord, mentions: (place: Place) => readonly string[]): Promise<void> {
    await this.#drawing.run(request.id, async () => {
      const { config, outbox, store } = this.#parts;
      const scene = await this.#scene(request, []);
      for (const place of calledPlaces(config, request)) {
        const key = calledKey(request.id, place);
        if (await store.message(key)) continue;
        await outbox.show(key, place, {
          ...(await this.#card(request, scene, place)),
          mentions: mentions(place),
        });
      }
    });
  }

  /** Below every message that shows the request by now. */
  async below(request: RequestRecord, name: string, card: (place: Place) => Card): Promise<boolean> {
    const { outbox, store } = this.#parts;
    const keys = [
      requestKey(request.id),
      ...approvalPlaces(this.#parts.config, request).map((place) => mirrorKey(request.id, place)),
    ];
    let said = false;
    for (const key of keys) {
      const posted = (await store.message(key))?.posted;
      if (!posted) continue;
      const place = threadOf(posted);
      await outbox.show(`${name}/${request.id}/${placeKey(place)}`, place, card(place));
      said = true;
    }
    return said;
  }

  /** What a schedule does by itself is told when people are needed, and from then on to its end. */
  async #quiet({ actor, id, state }: RequestRecord): Promise<boolean> {
    if (actor.platform !== 'bot' || LOUD.has(state)) return false;
    return (await this.#parts.store.message(requestKey(id))) === undefined;
  }

  async #scene(request: RequestRecord, steps: readonly StepRecord[], log?: string): Promise<Scene> {
    const { clock, people, planning, registry, config, store } = this.#parts;
    const command = registry.commands.get(request.command);
    const verdict = await planning.standing(request);
    if (verdict.doubt) this.unsure.add(request.id);
    else this.unsure.delete(request.id);
    const asks = verdict.needs.some(({ kind }) => kind === 'approvals');
    const alone = isDirect(request.place) && approvalPlaces(config, request).length === 0;
    const stopping = request.state === 'running' && (await store.stopAsked(request.id));
    return {
      command: command && 'plan' in command ? command : undefined,
      requester: request.requester,
      nameOf: (id) => people.nameOf(id),
      approvers: (role) => approversOf(request, role, this.#parts),
      zone: config.clusters[request.cluster]?.zone ?? 'UTC',
      now: clock.now(),
      verdict,
      unseen: asks && alone,
      steps,
      over: await hasEnded(request, this.#parts),
      lapse: await lapseOf(request, this.#parts),
      stopping,
      rivals: await this.#rivals(request),
      ...(log ? { log } : {}),
    };
  }

  /** In an emergency nobody should wonder whether an earlier run is in the way. */
  async #rivals(request: RequestRecord): Promise<readonly string[]> {
    if (request.state !== 'waiting' || laneOf(request) !== 'emergency') return [];
    const begun = await this.#parts.store.requests({ states: HOLDING, cluster: request.cluster, limit: 500 });
    return rivalsOf(request, begun).map((rival) => rivalLine(request, rival));
  }

  async #card(request: RequestRecord, scene: Scene, place: Place): Promise<Card> {
    const { offers = [], ...whole } = this.#cardOf(request, scene, place);
    const card = forRequester(whole, request);
    if (offers.length === 0) return card;
    const at = request.endedAt ?? this.#parts.clock.now();
    const stored = offers.map((offer) => ({ ...storedOffer(request.cluster, `${ANSWER}${request.id}`, offer), at }));
    await this.#parts.store.saveOffers(stored);
    return withButtons(card, stored, offers);
  }

  #cardOf(request: RequestRecord, scene: Scene, place: Place): Answered {
    try {
      const refused = request.state === 'waiting' ? refusedToAll(request, place, scene.now, this.#parts) : undefined;
      return requestCard(request, { ...scene, refused, root: rootOf(place, this.#parts.config) });
    } catch (error) {
      this.#parts.log.error({ run: request.id, error: String((error as Error).stack) }, 'a card could not be made');
      return brokenCard(request.id);
    }
  }

  /** A step with a task, or with a log, leaves it in the thread of the card. */
  async stepEnded(request: RequestRecord, step: StoredStep, log: readonly string[]): Promise<void> {
    const posted = (await this.#parts.store.message(requestKey(request.id)))?.posted;
    if (!posted || (step.upid === undefined && log.length === 0)) return;
    const card: Card = {
      title: `${step.says}: ${ENDED[step.state] ?? step.state}`,
      tone: step.state === 'done' ? 'plain' : 'bad',
      lines: step.note.split('\n').slice(0, 5),
      ...(log.length > 0 ? { code: [log.slice(-LOG_LINES).join('\n')] } : {}),
      ...(step.upid === undefined ? {} : { footer: step.upid }),
    };
    await this.#parts.outbox.show(`thread/${request.id}/${step.n}`, threadOf(posted), forRequester(card, request));
  }
}

/** Emptying a node moves guests that who asked may not see. Those who may, find them in `approval show` and `run show`. */
function forRequester(card: Card, { plan }: RequestRecord): Card {
  const { actions: _buttons, ...words } = card;
  return { ...card, ...jsonWithoutHidden(words, sightOfRequester(plan)) };
}

const ENDED: Readonly<Partial<Record<StoredStep['state'], string>>> = {
  failed: 'FAILED',
  'in-doubt': 'result UNKNOWN',
  'undo-failed': 'undo FAILED',
};

/** What a card says wherever it is shown. */
type Scene = Omit<CardScene, 'root' | 'refused'>;

interface Shown {
  readonly key: string;
  readonly place: Place;
  readonly called?: Pick<Card, 'mentions'>;
}

const threadOf = ({ platform, channel, message, thread }: Posted): Place => ({
  platform,
  channel,
  thread: thread ?? message,
});
