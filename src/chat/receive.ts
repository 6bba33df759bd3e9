import { checkOptions, type Parsed, parseStructured, parseText } from '../commands/parse.ts';
import type { Action, Card, Prompt } from '../core/card.ts';
import type {
  Actor,
  Ask,
  Choice,
  Click,
  CompletionQuery,
  FieldErrors,
  Filled,
  Form,
  MenuEntry,
  Place,
  Platform,
  Press,
  Receiver,
} from '../core/chat.ts';
import { Failed, type Failure, fail } from '../core/failure.ts';
import type { Person } from '../core/person.ts';
import type { StoredOffer } from '../core/store.ts';
import type { Notices } from '../messages/notices.ts';
import { isFreshAnswer } from '../messages/notices.ts';
import { newId } from '../requests/draft.ts';
import { brokenCard, failureCard } from '../requests/failures.ts';
import { rootOf } from '../requests/planning.ts';
import { decideButton } from './buttons.ts';
import { type Completer, makeCompleter } from './complete.ts';
import { Contexts } from './contexts.ts';
import { Dispatch } from './dispatch.ts';
import { Forms, type Meant, type MeantCommand } from './forms.ts';
import { waitingCards } from './home.ts';
import type { ChatParts } from './parts.ts';
import { Queue, RateLimits, type Takes } from './rate-limits.ts';
import { refusalRecord } from './refusals.ts';
import { whichCluster } from './which-cluster.ts';

export interface ChatReceiverParts extends ChatParts {
  readonly notices: Pick<Notices, 'stands'>;
  /** The button of a selftest stands for no command: who presses it agrees to a row of requests. */
  readonly selftests: {
    owns(offer: StoredOffer): boolean;
    pressed(offer: StoredOffer, click: Click, person: Person, doubt: string | undefined): Promise<void>;
  };
}

/** The one door: every command and every click of every platform comes in here. */
export class ChatReceiver implements Receiver {
  readonly menu: readonly MenuEntry[];
  readonly #parts: ChatReceiverParts;
  readonly #completer: Completer;
  readonly #contexts: Contexts;
  readonly #dispatch: Dispatch;
  readonly #door = new Queue();
  readonly #limits: RateLimits;
  readonly #forms: Forms;

  constructor(parts: ChatReceiverParts) {
    this.#parts = parts;
    this.menu = parts.registry.menu;
    this.#contexts = new Contexts(parts);
    this.#limits = new RateLimits(parts.config.limits, parts.clock);
    this.#dispatch = new Dispatch(parts, this.#contexts, this.#limits);
    this.#forms = new Forms(parts, this.#contexts);
    this.#completer = makeCompleter(parts, this.#contexts);
  }

  /** How often each was asked for since the start, looks included. */
  get commands(): ReadonlyMap<string, number> {
    return this.#dispatch.counts;
  }

  async command(ask: Ask): Promise<void> {
    const work = async () => {
      if (!(await this.#enters('commands', ask))) return;
      const root = rootOf(ask.place, this.#parts.config);
      const { person, doubt } = await this.#parts.people.identify(ask.actor);
      const { parsed, cluster } = await this.#understood(ask, person, root);
      await this.#dispatch.run({ ask, person, ...(doubt ? { doubt } : {}), parsed, cluster }, root);
    };
    await this.#guarded(ask.reply, work, (failure) => this.#forms.retry(failure, ask.actor, ask.input));
  }

  async click(click: Click): Promise<void> {
    let meant: Meant | undefined;
    const work = async () => {
      if (!(await this.#enters('clicks', click))) return;
      const { person, doubt } = await this.#parts.people.identify(click.actor);
      meant = await this.#forms.meant(click);
      if ('command' in meant) return this.#offered(click, meant, person, doubt);
      const refused = await decideButton({ ...click, ...meant }, { person, doubt }, this.#parts);
      if (!refused) return;
      const actions = this.#forms.retry(refused.failure, click.actor, meant);
      await click.reply({ ...refused.card, ...(actions.length > 0 ? { actions } : {}), private: true });
    };
    await this.#guarded(click.reply, work, (failure) => (meant ? this.#forms.retry(failure, click.actor, meant) : []));
  }

  /** As if the person who pressed had typed the command there: judged for them, and planned for them. */
  async #offered(click: Click, meant: MeantCommand, person: Person, doubt: string | undefined): Promise<void> {
    const { clock, clusters, config, notices, registry, selftests } = this.#parts;
    const { actor, delivery, place, reply } = click;
    const { command, offer, options } = meant;
    if (offer && !(clusters.has(offer.cluster) && (isFreshAnswer(offer, clock.now()) || (await notices.stands(offer)))))
      fail('changed', {
        what: 'Nothing done: this button is outdated',
        why: 'Its message has changed since',
        next: 'use the buttons the message shows now',
      });
    if (offer && selftests.owns(offer)) return selftests.pressed(offer, click, person, doubt);
    const root = rootOf(place, config);
    const parsed = parseStructured(command, options, registry, root);
    const ask: Ask = { delivery, actor, place, input: { command, options }, reply };
    const chosen = this.#cluster(parsed, person, place);
    await this.#dispatch.run(
      { ask, person, ...(doubt ? { doubt } : {}), parsed, cluster: chosen, pressed: true },
      root,
    );
  }

  prompt(press: Press): Promise<Prompt | undefined> {
    return this.#forms.prompt(press);
  }

  form(text: string, who: Pick<Ask, 'actor' | 'place'>): Promise<Form | undefined> {
    return this.#forms.open(text, who);
  }

  async check(filled: Filled): Promise<FieldErrors> {
    try {
      if (this.#limits.takes(this.#account(filled.actor), 'completions')) return {};
      return await this.#forms.check(filled);
    } catch (error) {
      // Sent as it is, it is answered with what is wrong.
      if (!(error instanceof Failed)) this.#parts.log.warn({ error: String(error) }, 'a form could not be checked');
      return {};
    }
  }

  async complete(query: CompletionQuery): Promise<readonly Choice[]> {
    try {
      if (this.#limits.takes(this.#account(query.actor), 'completions')) return [];
      return await this.#completer(query);
    } catch (error) {
      this.#parts.log.warn(
        { error: error instanceof Failed ? error.failure : String(error), option: query.option },
        'suggestions failed',
      );
      return [];
    }
  }

  async home(actor: Actor): Promise<readonly Card[]> {
    if (actor.platform === 'bot') return [];
    const tooMuch = this.#limits.takes(this.#account(actor), 'completions');
    if (tooMuch) return [failureCard(tooMuch.failure)];
    const place: Place = { platform: actor.platform, channel: 'home' };
    const who = await this.#parts.people.identify(actor);
    const { person } = who;
    const cards: Card[] = [];
    const show = async (card: Card) => void cards.push(card);
    let others = 1;
    await this.#guarded(show, async () => {
      const waiting = await waitingCards(actor, who, place, this.#contexts.records(person, place), this.#parts);
      cards.push(...waiting.cards);
      others = waiting.others;
    });
    const list = others > 0 || cards.length === 0 ? ['approval list'] : [];
    for (const name of [...list, 'whoami', 'help']) {
      const command = this.#parts.registry.commands.get(name);
      if (!command || !('answer' in command)) continue;
      await this.#guarded(show, async () => {
        const values = checkOptions({ command, options: {} }, '');
        cards.push(await command.answer(values as never, this.#contexts.read(command, person, place, undefined)));
      });
    }
    return cards;
  }

  /** Not too much of one person, and nothing twice: platforms retry and replay. */
  async #enters(kind: Takes, { actor, delivery, place, reply }: Ask | Click): Promise<boolean> {
    const { clock, log, store } = this.#parts;
    const account = this.#account(actor);
    const tooMuch = this.#limits.takes(account, kind);
    if (!tooMuch) {
      await this.#door.enter();
      return store.firstSeen(`${actor.platform}:${delivery}`, clock.now());
    }
    if (tooMuch.first) {
      log.warn({ account, kind }, 'one account sends too much; the rest is refused for a moment');
      const body = { why: tooMuch.failure.why, actor: { ...actor }, place: { ...place } };
      await store.audit([
        { at: clock.now(), id: `${actor.platform}:${delivery}`, kind: 'too-much', who: account, body },
      ]);
    }
    if (tooMuch.told) await reply(failureCard(tooMuch.failure));
    return false;
  }

  /** One person with accounts on several platforms is one; no platform has to be asked for it. */
  #account(actor: Actor): string {
    return this.#parts.people.currentId(`${platformOf(actor)}:${actor.id}`);
  }

  /** Whatever goes wrong ends as a card; what is not an expected failure also goes to the log under a reference. */
  async #guarded(
    reply: Ask['reply'],
    work: () => Promise<void>,
    retry: (failure: Failure) => readonly Action[] = () => [],
  ): Promise<void> {
    try {
      await work();
    } catch (error) {
      let card: Card;
      if (error instanceof Failed) {
        const actions = retry(error.failure);
        card = { ...failureCard(error.failure), ...(actions.length > 0 ? { actions } : {}) };
      } else {
        const reference = newId();
        this.#parts.log.error(
          { reference, error: String((error as Error)?.stack ?? error) },
          'an error in Bascule: a request failed',
        );
        card = brokenCard(reference);
      }
      await reply(card).catch((failed: unknown) =>
        this.#parts.log.warn({ error: String(failed) }, 'an answer could not be delivered'),
      );
    }
  }

  /** What cannot be read, or is about no cluster, is written down as it was typed. */
  async #understood(ask: Ask, person: Person, root: string) {
    try {
      const parsed = this.#parse(ask, root);
      return { parsed, cluster: this.#cluster(parsed, person, ask.place) };
    } catch (error) {
      if (!(error instanceof Failed)) throw error;
      const { clock, store } = this.#parts;
      const { actor, delivery, input, place } = ask;
      const body = { typed: { ...input }, actor: { ...actor }, place: { ...place }, failure: { ...error.failure } };
      const id = `${actor.platform}:${delivery}`;
      await store.audit([refusalRecord({ at: clock.now(), id, kind: 'not-understood', who: person.id, body })]);
      throw error;
    }
  }

  #parse(ask: Ask, root: string): Parsed {
    const { registry, aliases } = this.#parts;
    return 'text' in ask.input
      ? parseText(ask.input.text, registry, aliases, root)
      : parseStructured(ask.input.command, ask.input.options, registry, root);
  }

  #cluster(parsed: Parsed, person: Person, place: Place): string | undefined {
    return whichCluster(parsed, place, this.#parts, () => this.#contexts.clusters(person, place));
  }
}

/** No schedule comes in by the door, and nobody who comes in is one: an adapter that says so is wrong. */
function platformOf({ platform }: Actor): Platform {
  if (platform !== 'bot') return platform;
  return fail('forbidden', {
    what: 'Nothing done: an error in Bascule',
    why: 'no chat can speak for a schedule of the bot',
    next: 'please report this',
  });
}
