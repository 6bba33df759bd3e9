import { question, requestResource } from '../access/questions.ts';
import { checkOptions, type Parsed } from '../commands/parse.ts';
import { CLUSTER_OPTION } from '../commands/registry.ts';
import type { Card } from '../core/card.ts';
import type { Ask } from '../core/chat.ts';
import {
  type AlertCommand,
  type Answered,
  type ChangeCommand,
  type Command,
  type ControlCommand,
  type ReadCommand,
  type SwitchCommand,
  shownName,
} from '../core/command.ts';
import { Failed, fail } from '../core/failure.ts';
import { asText } from '../core/json.ts';
import { heededCard, heededFailure, NO_ORDERS, type NodeOrders } from '../core/keep-off.ts';
import type { Person } from '../core/person.ts';
import type { Verdict } from '../core/policy.ts';
import type { NewAudit } from '../core/store.ts';
import { ANSWER, storedOffer, withButtons } from '../messages/notices.ts';
import { decidedBy, failureCard, notAllowed } from '../requests/failures.ts';
import type { Contexts } from './contexts.ts';
import { askEvery } from './every-cluster.ts';
import type { ChatParts } from './parts.ts';
import type { RateLimits } from './rate-limits.ts';
import { refusalRecord } from './refusals.ts';
import { withWholeOutput } from './whole-output.ts';

/** Who asked, where, and about which cluster. */
export interface Asked {
  readonly ask: Ask;
  readonly person: Person;
  readonly doubt?: string;
  readonly parsed: Parsed;
  readonly cluster: string | undefined;
  /** By a button of a notice: what is answered is for them alone, and a request's card is posted by itself. */
  readonly pressed?: true;
}

/** What becomes of a command once it is read: judged, and then answered, planned or done. */
export class Dispatch {
  /** How often each was asked for since the start. */
  readonly counts = new Map<string, number>();
  readonly #parts: ChatParts;
  readonly #contexts: Contexts;
  readonly #limits: RateLimits;

  constructor(parts: ChatParts, contexts: Contexts, limits: RateLimits) {
    this.#parts = parts;
    this.#contexts = contexts;
    this.#limits = limits;
  }

  async run(asked: Asked, root: string): Promise<void> {
    const { command } = asked.parsed;
    this.counts.set(command.name, (this.counts.get(command.name) ?? 0) + 1);
    try {
      if ('plan' in command) return await this.#change(command, asked, root);
      if ('act' in command) return await this.#control(command, asked, root);
      if ('tell' in command) return await this.#alert(command, asked, root);
      if ('turn' in command) return await this.#switch(command, asked, root);
      return await this.#read(command, asked, root);
    } catch (error) {
      const kind = 'plan' in command ? 'not-planned' : command.risk === 'read' ? 'read' : 'refused';
      if (!(error instanceof Failed)) throw error;
      await this.#turnAway(asked, kind, { failure: { ...error.failure } });
      const failure = heededFailure(error.failure, await this.#orders(asked));
      throw failure === error.failure ? error : new Failed(failure);
    }
  }

  /** No answer and no refusal may send people to a node that an alert says must stay off. */
  async #orders({ cluster }: Asked): Promise<NodeOrders> {
    return cluster === undefined ? NO_ORDERS : this.#parts.incidents.orders(cluster);
  }

  #early(command: Command, asked: Asked): Verdict | undefined {
    const { judge, planning } = this.#parts;
    const scene = planning.scene(asked.person, asked.ask.place, asked.cluster ?? '');
    const resource =
      asked.cluster === undefined || command.needsCluster === false
        ? ({ type: 'Bot' } as const)
        : ({ type: 'Cluster', cluster: asked.cluster } as const);
    const wish = question(scene, command.action, command.risk, resource, { early: command.risk !== 'read' });
    // A yes is cheap, and needs no reasons.
    if (judge.allows(wish)) return undefined;
    const verdict = judge.decide(wish);
    return verdict.answer === 'denied' ? verdict : undefined;
  }

  async #refuse(asked: Asked, verdict: Verdict): Promise<void> {
    const by = verdict.policies.length > 0 ? `decided by ${verdict.policies.join(', ')}` : '';
    await this.#turnAway(asked, 'refused', { why: verdict.why, by });
    await this.#sayNo(asked, verdict);
  }

  /** `ct stop NOT ALLOWED: 110`, with whom to ask. */
  async #sayNo({ ask, doubt, parsed: { command, options }, person }: Asked, verdict: Verdict): Promise<void> {
    const target = options[command.positional?.[0] ?? ''];
    const what = `${command.name} NOT ALLOWED${target === undefined ? '' : `: ${target}`}`;
    const next = this.#parts.people.whomToAsk(person, verdict);
    await ask.reply(failureCard(notAllowed(what, verdict, person, next, doubt), decidedBy(verdict)));
  }

  async #turnAway(asked: Asked, kind: string, why: NewAudit['body']): Promise<void> {
    const at = this.#parts.clock.now();
    const body = { ...bodyOf(asked), ...why };
    await this.#parts.store.audit([refusalRecord({ ...entryOf(asked, kind), at, body })]);
  }

  async #read(command: ReadCommand, asked: Asked, root: string): Promise<void> {
    if (command.everyCluster && asked.cluster === undefined) return this.#readEvery(command, asked, root);
    const refusal = this.#early(command, asked);
    if (refusal) return this.#refuse(asked, refusal);
    await this.#answer(command, asked, await this.#look(command, asked, root));
  }

  /** Each cluster that the asker may ask this about; where that is only one, as if they had named it. */
  async #readEvery(command: ReadCommand, asked: Asked, root: string): Promise<void> {
    const seen = this.#contexts.clusters(asked.person, asked.ask.place);
    const refusals = seen.map((cluster) => this.#early(command, { ...asked, cluster }));
    const open = seen.filter((_, n) => refusals[n] === undefined);
    const [only] = open;
    if (only === undefined) return this.#refuse(asked, refusals[0]!);
    if (open.length === 1) return this.#read(command, { ...asked, cluster: only }, root);
    const ask = (cluster: string) => this.#look(command, { ...asked, cluster }, root);
    await this.#answer(command, asked, await askEvery(command, open, ask, root));
  }

  async #look(command: ReadCommand, asked: Asked, root: string): Promise<Answered> {
    const { ask, cluster, parsed, person } = asked;
    const values = checkOptions(parsed, root);
    const answered = await command.answer(values as never, this.#contexts.read(command, person, ask.place, cluster));
    // The card of an alert has heeded the orders already, and may be the one that gives them.
    return command.needsCluster === false ? answered : heededCard(answered, await this.#orders(asked));
  }

  async #answer(command: ReadCommand, asked: Asked, answered: Answered): Promise<void> {
    const card = await this.#withOffers(answered, asked);
    // Answered first: a look changes nothing, so nobody waits for its audit line.
    const isPrivate = command.private || asked.pressed;
    await asked.ask.reply(isPrivate ? { ...card, private: true } : withWholeOutput(card, shownName(command)));
    await this.#parts.store.audit([{ ...entryOf(asked, 'read'), at: this.#parts.clock.now(), body: bodyOf(asked) }]);
  }

  async #withOffers({ offers = [], ...card }: Answered, { ask, cluster }: Asked): Promise<Card> {
    const { clock, clusters, store } = this.#parts;
    const at = clock.now();
    const stored = offers.flatMap((offer) => {
      const about = offer.options[CLUSTER_OPTION] ?? cluster;
      if (about === undefined || !clusters.has(about)) return [];
      return [{ ...storedOffer(about, `${ANSWER}${ask.delivery}`, offer), at }];
    });
    if (stored.length < offers.length) return card;
    await store.saveOffers(stored);
    return withButtons(card, stored, offers);
  }

  async #change(command: ChangeCommand, asked: Asked, root: string): Promise<void> {
    sure(command, asked.doubt);
    const refusal = this.#early(command, asked);
    if (refusal) return this.#refuse(asked, refusal);
    const { planning, requests } = this.#parts;
    const values = checkOptions(asked.parsed, root);
    const { ask, person } = asked;
    const options =
      asked.cluster === undefined || this.#parts.clusters.size < 2
        ? asked.parsed.options
        : { ...asked.parsed.options, [CLUSTER_OPTION]: asked.cluster };
    await this.#notTooMany(person);
    const plan = await planning.plan(command, values, { person, place: ask.place, cluster: asked.cluster ?? '' });
    const { cluster, target } = plan;
    const tooMuch = target.vmid === undefined ? undefined : this.#limits.changes(person.id, cluster, target.vmid);
    if (tooMuch) throw new Failed(tooMuch.failure);
    const made = await requests.submit(command, options, plan, {
      person,
      actor: ask.actor,
      place: ask.place,
      ...(asked.pressed ? {} : { reply: ask.reply }),
    });
    if (made.refused) await this.#sayNo(asked, made.refused);
  }

  /** What waits holds numbers and addresses that others want. */
  async #notTooMany({ id }: Person): Promise<void> {
    const { config, store } = this.#parts;
    const most = config.limits.waiting;
    const waiting = await store.requests({ states: ['waiting'], requester: id, limit: most });
    if (waiting.length >= most)
      fail('conflict', {
        what: `Not planned: ${most} of your requests are still waiting`,
        why: 'What waits keeps its numbers and addresses from others',
        next: 'cancel some of them: {root}approval list',
      });
  }

  async #control(command: ControlCommand, asked: Asked, root: string): Promise<void> {
    sure(command, asked.doubt);
    const { github, planning, requests, store, judge } = this.#parts;
    const values = checkOptions(asked.parsed, root);
    const { ask } = asked;
    const id = asText(values[command.request]).trim();
    const requester = asked.doubt ? (await store.request(id.toLowerCase()))?.requester : undefined;
    const person = this.#whoStops(command, asked, requester);
    const records = this.#contexts.requests(person, ask.place);
    const request = await records.request(id);
    const scene = planning.scene(person, ask.place, request.cluster);
    const reason = asked.parsed.options['reason'] ?? '';
    const verdict = judge.decide(question(scene, command.action, command.risk, requestResource(request), { reason }));
    const entry: NewAudit = {
      at: this.#parts.clock.now(),
      id: request.id,
      kind: verdict.answer === 'allowed' ? 'control' : 'refused',
      who: person.id,
      body: { command: command.name, actor: { ...ask.actor }, policies: verdict.policies },
    };
    await store.audit([entry]);
    if (verdict.answer === 'needs' && verdict.needs.every(({ kind }) => kind === 'reason')) noReason(command);
    if (verdict.answer !== 'allowed') return this.#sayNo(asked, verdict);
    await ask.reply(
      await command.act(values as never, {
        ...this.#contexts.ask(person, ask.place, asked.cluster),
        records,
        cancel: async (target) => requests.cancel(judgedOnly(request.id, target), person.id),
        deny: async (target, why = '') => {
          judgedOnly(request.id, target);
          const { actor, place } = ask;
          const vote = { person, actor, place, kind: 'deny', reason: why, policies: verdict.policies } as const;
          const failure = await requests.vote(request, vote);
          if (failure) throw new Failed(failure);
        },
        prove: async (target) => requests.prove(judgedOnly(request.id, target), person, ask),
        github,
      }),
    );
  }

  /** In doubt only brakes come this far (see `sure`). */
  #whoStops(command: Command, { ask, doubt, person }: Asked, requester?: string): Person {
    if (!doubt) return person;
    const known = this.#parts.people.whoStops(person, ask.actor, requester);
    return known.roles.length > 0 ? known : unsure(command, doubt);
  }

  /** One click: it changes only our own incident. Judged on the cluster the incident is of. */
  async #alert(command: AlertCommand, asked: Asked, root: string): Promise<void> {
    sure(command, asked.doubt);
    const { clock, incidents, judge, planning, store } = this.#parts;
    const { ask, person } = asked;
    const values = checkOptions(asked.parsed, root);
    const named = command.incident === undefined ? undefined : asText(values[command.incident]);
    const incident = named === undefined ? undefined : await this.#contexts.alerts(person, ask.place).get(named);
    const cluster = incident?.cluster ?? asked.cluster ?? '';
    const scene = planning.scene(person, ask.place, cluster);
    const verdict = judge.decide(question(scene, command.action, command.risk, { type: 'Cluster', cluster }));
    const body = { command: command.name, options: asked.parsed.options, cluster, actor: { ...ask.actor } };
    const entry: NewAudit = {
      at: clock.now(),
      id: incident?.id ?? `${ask.actor.platform}:${ask.delivery}`,
      kind: verdict.answer === 'allowed' ? 'control' : 'refused',
      who: person.id,
      body: { ...body, policies: verdict.policies },
    };
    await store.audit([entry]);
    if (verdict.answer !== 'allowed') return this.#sayNo(asked, verdict);
    if (incident && (await this.#contexts.isAlsoOfOthers(incident.id, person, ask.place))) notTheirsAlone(command);
    const one = () => incident ?? noIncident(command.name);
    const card = await command.tell(values as never, {
      ...this.#contexts.ask(person, ask.place, cluster),
      cluster,
      get incident() {
        return one();
      },
      writer: {
        acknowledge: async () => incidents.acknowledge(one().id, person.id),
        snooze: async (until, reason) => incidents.snooze(one().id, person.id, until, reason),
      },
      test: (severity) => incidents.test(cluster, severity, person.id),
    });
    // Whoever pressed is told; the incident's own card tells everybody else.
    await ask.reply(asked.pressed ? { ...card, private: true } : card);
  }

  /** Judged on the cluster it is about, or on the bot where it is about all of them. */
  async #switch(command: SwitchCommand, asked: Asked, root: string): Promise<void> {
    sure(command, asked.doubt);
    const { clock, judge, planning, readOnly, store, messages } = this.#parts;
    const { ask, cluster } = asked;
    const person = this.#whoStops(command, asked);
    const values = checkOptions(asked.parsed, root);
    const scene = planning.scene(person, ask.place, cluster ?? '');
    const about = cluster === undefined ? ({ type: 'Bot' } as const) : ({ type: 'Cluster', cluster } as const);
    const verdict = judge.decide(question(scene, command.action, command.risk, about));
    if (verdict.answer !== 'allowed') return this.#refuse(asked, verdict);
    const where = cluster === undefined ? {} : { cluster };
    const running = await store.requests({ states: ['running', 'undoing'], ...where });
    const card = await command.turn(values as never, {
      ...this.#contexts.ask(person, ask.place, cluster),
      cluster,
      readOnly: {
        get hold() {
          return readOnly.of(cluster);
        },
        on: (reason, until) =>
          readOnly.on({ ...where, by: person.id, reason, at: clock.now(), ...(until === undefined ? {} : { until }) }),
        off: (reason) => readOnly.off(cluster, person.id, reason),
      },
      running: running.length,
    });
    await ask.reply(card);
    // What waits says so, or no longer.
    await messages.redraw();
  }
}

const entryOf = ({ ask, person }: Asked, kind: string) => ({
  id: `${ask.actor.platform}:${ask.delivery}`,
  kind,
  who: person.id,
});

const bodyOf = ({ ask, cluster, parsed }: Asked): NewAudit['body'] => ({
  command: parsed.command.name,
  options: parsed.options,
  cluster: cluster ?? null,
  actor: { ...ask.actor },
  place: { ...ask.place },
});

function noReason(command: Command): never {
  return fail('bad-input', {
    what: `${shownName(command)} was not run: it needs a reason`,
    why: 'A policy asks for one',
    next: 'add reason:"…"',
    parameters: { reason: 'A policy asks for a reason' },
  });
}

function notTheirsAlone(command: Command): never {
  return fail('forbidden', {
    what: `${shownName(command)} was not run: this alert is not only about your guests`,
    why: 'It would also stop the reminders for what you may not see',
    next: 'ask somebody who sees all of it; or silence your own guest: {root}alert silence vmid:…',
  });
}

function noIncident(what: string): never {
  return fail('internal', { what: `${what} was not run`, why: 'it names no incident', next: 'please report this' });
}

/** A control command was judged for one request and can reach no other. */
function judgedOnly(judged: string, target: string): string {
  if (judged === target) return judged;
  return fail('internal', {
    what: `Nothing was done to ${target}`,
    why: `the policies were asked about ${judged}`,
    next: 'please report this',
  });
}

/** What only ever stops something: it has to work while a platform does not. */
const BRAKES: ReadonlySet<string> = new Set(['deny', 'run.cancel', 'readonly.on']);

/** A rule that forbids by role cannot fire for a role nobody could look up: while in doubt, nothing is changed. */
function sure(command: Command, doubt: string | undefined): void {
  if (doubt && !BRAKES.has(command.action)) unsure(command, doubt);
}

function unsure({ name }: Command, doubt: string): never {
  return fail('unavailable', {
    what: `${name} was not run: your roles are unknown`,
    why: doubt,
    next: 'try again in a minute; if it stays, ask an admin to check the groups of these roles in the config',
  });
}
