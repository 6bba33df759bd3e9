import { policyQuestion, requestResource } from '../access/policy-questions.ts';
import { checkOptions, type ParsedCommand } from '../commands/parse.ts';
import { CLUSTER_OPTION } from '../commands/registry.ts';
import type { Card } from '../core/card.ts';
import type { IncomingCommand } from '../core/chat.ts';
import {
  type AlertCommand,
  type CardWithOffers,
  type ChangeCommand,
  type Command,
  type ControlCommand,
  type ReadCommand,
  type SwitchCommand,
  shownCommandName,
} from '../core/command.ts';
import { Failed, fail } from '../core/failure.ts';
import type { Incident } from '../core/incident.ts';
import { asText } from '../core/json.ts';
import { applyOrdersToCard, applyOrdersToFailure, NO_ORDERS, type NodeOrders } from '../core/keep-off.ts';
import type { Person } from '../core/person.ts';
import type { PolicyVerdict } from '../core/policy.ts';
import type { NewAuditEntry } from '../core/store.ts';
import { ANSWER_NOTICE_PREFIX, storedOffer, withButtons } from '../messages/notices.ts';
import { failureCard, notAllowedFailure, verdictDetails } from '../requests/failures.ts';
import { againIfReservationLost } from '../requests/reservation-lost.ts';
import { clusterOrBot } from './choose-cluster.ts';
import {
  assertIsJudgedRequest,
  assertRolesKnownUnlessStopping,
  failAlertCoversHiddenGuests,
  failIncidentMissing,
  failReasonMissing,
  failRolesUnknown,
} from './command-guards.ts';
import type { ChatParts } from './dependencies.ts';
import { askEveryCluster } from './every-cluster.ts';
import type { HandlerContexts } from './handler-contexts.ts';
import { toLongForm } from './long-form.ts';
import type { RateLimits } from './rate-limits.ts';
import { deliveryId, refusalRecord } from './refusals.ts';
import { obstacleToCommand, refusalForSetup } from './setup-refusal.ts';
import { withWholeOutput } from './whole-output.ts';

/** A command that has been parsed, with who asked, where, and about which cluster. */
export interface CommandInvocation {
  readonly ask: IncomingCommand;
  readonly person: Person;
  /** Why the person's roles could not be looked up, if they could not. */
  readonly doubt?: string;
  readonly parsed: ParsedCommand;
  readonly cluster: string | undefined;
  /** It came from a button, so only that person sees the answer, and a request's card is posted as a message of its own. */
  readonly isFromButton?: true;
}

/** Asks the policies about a parsed command, and then answers it, plans it or carries it out, as its kind demands. */
export class CommandDispatcher {
  /** How often each command was asked for since the start, by its name. */
  readonly counts = new Map<string, number>();
  readonly #parts: ChatParts;
  readonly #contexts: HandlerContexts;
  readonly #limits: RateLimits;

  constructor(parts: ChatParts, contexts: HandlerContexts, limits: RateLimits) {
    this.#parts = parts;
    this.#contexts = contexts;
    this.#limits = limits;
  }

  async run(typed: CommandInvocation, root: string): Promise<void> {
    const asked = await this.#inLongForm(typed);
    const { command } = asked.parsed;
    this.counts.set(command.name, (this.counts.get(command.name) ?? 0) + 1);
    try {
      if (await this.#refuseForSetup(asked)) return;
      if ('plan' in command) return await this.#runChange(command, asked, root);
      if ('actOnRequest' in command) return await this.#runControl(command, asked, root);
      if ('actOnAlerts' in command) return await this.#runAlert(command, asked, root);
      if ('switchMode' in command) return await this.#runSwitch(command, asked, root);
      return await this.#runRead(command, asked, root);
    } catch (error) {
      if (!(error instanceof Failed)) throw error;
      await this.#auditNotRun(asked, auditKindOfFailure(command), { failure: { ...error.failure } });
      const failure = applyOrdersToFailure(error.failure, await this.#nodeOrders(asked));
      if (failure === error.failure) throw error;
      throw new Failed(failure);
    }
  }

  /** A short form that names nothing is audited under its own name, since it is not known which command was meant. */
  async #inLongForm(typed: CommandInvocation): Promise<CommandInvocation> {
    const { ask, cluster, doubt, parsed, person } = typed;
    const { command } = parsed;
    if (!command.shortFor) return typed;
    try {
      if ('plan' in command) assertRolesKnownUnlessStopping(command, doubt);
      const asker = { person, place: ask.place, cluster };
      return { ...typed, parsed: await toLongForm(parsed, asker, this.#parts, this.#contexts) };
    } catch (error) {
      if (!(error instanceof Failed)) throw error;
      const reasons = { command: shownCommandName(command), failure: { ...error.failure } };
      await this.#auditNotRun(typed, auditKindOfFailure(command), reasons);
      throw new Failed(applyOrdersToFailure(error.failure, await this.#nodeOrders(typed)));
    }
  }

  /** Says whether the command was refused because the bot is not set up for it at that cluster. */
  async #refuseForSetup(invocation: CommandInvocation): Promise<boolean> {
    const { ask, cluster, parsed, person } = invocation;
    if (cluster === undefined) return false;
    const asked = { parsed, cluster, person, place: ask.place };
    const obstacle = await obstacleToCommand(asked, this.#parts);
    if (!obstacle) return false;
    const card = await refusalForSetup(asked, obstacle, this.#parts);
    await this.#auditNotRun(invocation, 'refused', { why: obstacle.reasons.join(' '), by: '' });
    await ask.reply(applyOrdersToCard(card, await this.#nodeOrders(invocation)));
    return true;
  }

  /** No answer and no refusal may send people to a node that an alert says must stay off. */
  async #nodeOrders({ cluster }: CommandInvocation): Promise<NodeOrders> {
    if (cluster === undefined) return NO_ORDERS;
    return this.#parts.incidents.orders(cluster);
  }

  /** The policies' no, if they give one before the cluster has been read or a plan made. */
  #earlyDenial(command: Command, asked: CommandInvocation): PolicyVerdict | undefined {
    const { judge, planning } = this.#parts;
    const scene = planning.scene(asked.person, asked.ask.place, asked.cluster ?? '');
    const resource = clusterOrBot(command.needsCluster === false ? undefined : asked.cluster);
    // Somebody may be allowed to read the files of some guests only. Such a command asks again once it knows the guest.
    const early = command.risk !== 'read' || command.action === 'file.contents';
    const mayRun = policyQuestion(scene, command.action, command.risk, resource, { early });
    // `allows` is cheaper than `decide`, and a yes needs no reasons.
    if (judge.allows(mayRun)) return undefined;
    const verdict = judge.decide(mayRun);
    return verdict.answer === 'denied' ? verdict : undefined;
  }

  async #refuse(asked: CommandInvocation, verdict: PolicyVerdict): Promise<void> {
    const by = verdict.policies.length > 0 ? `decided by ${verdict.policies.join(', ')}` : '';
    await this.#auditNotRun(asked, 'refused', { why: verdict.why, by });
    await this.#replyNotAllowed(asked, verdict);
  }

  /** Replies `ct stop NOT ALLOWED: 110`, with whom to ask. */
  async #replyNotAllowed(
    { ask, doubt, parsed: { command, options }, person }: CommandInvocation,
    verdict: PolicyVerdict,
  ): Promise<void> {
    const target = options[command.positional?.[0] ?? ''];
    let what = `${command.name} NOT ALLOWED`;
    if (target !== undefined) what += `: ${target}`;
    const next = this.#parts.people.whomToAsk(person, verdict);
    await ask.reply(failureCard(notAllowedFailure(what, verdict, person, next, doubt), verdictDetails(verdict)));
  }

  async #auditNotRun(asked: CommandInvocation, kind: string, reasons: NewAuditEntry['body']): Promise<void> {
    const at = this.#parts.clock.now();
    const body = { ...auditBody(asked), ...reasons };
    await this.#parts.store.audit([refusalRecord({ ...auditHeader(asked, kind), at, body })]);
  }

  async #runRead(command: ReadCommand, asked: CommandInvocation, root: string): Promise<void> {
    if (command.everyCluster && asked.cluster === undefined) return this.#runReadOnEveryCluster(command, asked, root);
    const denial = this.#earlyDenial(command, asked);
    if (denial) return this.#refuse(asked, denial);
    await this.#sendAnswer(command, asked, await this.#getAnswer(command, asked, root));
  }

  /** Asks each cluster that the person may ask this about. If that is only one, it answers as if they had named it. */
  async #runReadOnEveryCluster(command: ReadCommand, asked: CommandInvocation, root: string): Promise<void> {
    const allowedClusters: string[] = [];
    let firstDenial: PolicyVerdict | undefined;
    for (const cluster of this.#contexts.visibleClusters(asked.person, asked.ask.place)) {
      const denial = this.#earlyDenial(command, { ...asked, cluster });
      if (denial) firstDenial ??= denial;
      else allowedClusters.push(cluster);
    }
    const [first] = allowedClusters;
    if (first === undefined) {
      if (!firstDenial) throw new Error(`${command.name} is for every cluster, but the person sees none`);
      return this.#refuse(asked, firstDenial);
    }
    if (allowedClusters.length === 1) return this.#runRead(command, { ...asked, cluster: first }, root);
    const answerFor = (cluster: string) => this.#getAnswer(command, { ...asked, cluster }, root);
    await this.#sendAnswer(command, asked, await askEveryCluster(command, allowedClusters, answerFor, root));
  }

  async #getAnswer(command: ReadCommand, asked: CommandInvocation, root: string): Promise<CardWithOffers> {
    const { ask, cluster, parsed, person } = asked;
    const values = checkOptions(parsed, root);
    const answered = await command.answer(
      values as never,
      this.#contexts.readContext(command, person, ask.place, cluster),
    );
    // The card of an alert already respects the orders to keep a node off, and may be the one that gives them.
    if (command.needsCluster === false) return answered;
    const fitted = cluster === undefined ? answered : await this.#parts.setups.fit(cluster, answered);
    return applyOrdersToCard(fitted, await this.#nodeOrders(asked));
  }

  async #sendAnswer(command: ReadCommand, asked: CommandInvocation, answered: CardWithOffers): Promise<void> {
    const card = await this.#withOfferButtons(answered, asked);
    // The reply comes before the audit: reading changes nothing, so nobody should wait for its record.
    if (command.private || asked.isFromButton) await asked.ask.reply({ ...card, private: true });
    else await asked.ask.reply(withWholeOutput(card, shownCommandName(command)));
    const at = this.#parts.clock.now();
    await this.#parts.store.audit([{ ...auditHeader(asked, 'read'), at, body: auditBody(asked) }]);
  }

  /** Stores what an answer offers and adds the buttons. If one offer is for no known cluster, there are no buttons. */
  async #withOfferButtons(
    { offers = [], ...card }: CardWithOffers,
    { ask, cluster }: CommandInvocation,
  ): Promise<Card> {
    const { clock, clusters, store } = this.#parts;
    const at = clock.now();
    const stored = offers.flatMap((offer) => {
      const offerCluster = offer.options[CLUSTER_OPTION] ?? cluster;
      if (offerCluster === undefined || !clusters.has(offerCluster)) return [];
      return [{ ...storedOffer(offerCluster, `${ANSWER_NOTICE_PREFIX}${ask.delivery}`, offer), at }];
    });
    if (stored.length < offers.length) return card;
    await store.saveOffers(stored);
    return withButtons(card, stored, offers);
  }

  async #runChange(command: ChangeCommand, asked: CommandInvocation, root: string): Promise<void> {
    assertRolesKnownUnlessStopping(command, asked.doubt);
    const denial = this.#earlyDenial(command, asked);
    if (denial) return this.#refuse(asked, denial);
    const { clusters, planning, requests } = this.#parts;
    const { ask, person } = asked;
    const values = checkOptions(asked.parsed, root);
    const options = { ...asked.parsed.options };
    if (asked.cluster !== undefined && clusters.size > 1) options[CLUSTER_OPTION] = asked.cluster;
    await this.#assertBelowWaitingLimit(person);
    const reply = asked.isFromButton ? undefined : ask.reply;
    const submitter = { person, actor: ask.actor, place: ask.place, reply };
    const submitted = await againIfReservationLost(async () => {
      const plan = await planning.plan(command, values, { person, place: ask.place, cluster: asked.cluster ?? '' });
      if (plan.target.vmid !== undefined) {
        const exceeded = this.#limits.countGuestChange(person.id, plan.cluster, plan.target.vmid);
        if (exceeded) throw new Failed(exceeded.failure);
      }
      return requests.submit(command, options, plan, submitter);
    }).catch((error: unknown) => this.#replyWithOffers(error, asked));
    if (submitted?.refused) await this.#replyNotAllowed(asked, submitted.refused);
  }

  /** Any other failure becomes a card where all errors do. */
  async #replyWithOffers(error: unknown, asked: CommandInvocation): Promise<undefined> {
    if (!(error instanceof Failed) || error.offers.length === 0) throw error;
    await asked.ask.reply(await this.#withOfferButtons({ ...failureCard(error.failure), offers: error.offers }, asked));
    return undefined;
  }

  /** Waiting requests reserve vmids and addresses that others may want. */
  async #assertBelowWaitingLimit({ id }: Person): Promise<void> {
    const { config, store } = this.#parts;
    const limit = config.limits.waiting;
    const waiting = await store.requests({ states: ['waiting'], requester: id, limit });
    if (waiting.length >= limit)
      fail('conflict', {
        what: `Not planned: ${limit} of your requests are still waiting`,
        why: 'What waits keeps its numbers and addresses from others',
        next: 'cancel some of them: {root}approval list',
      });
  }

  /** A control command acts on one request, and the policies are asked about that request. */
  async #runControl(command: ControlCommand, asked: CommandInvocation, root: string): Promise<void> {
    assertRolesKnownUnlessStopping(command, asked.doubt);
    const { github, planning, requests, store, judge } = this.#parts;
    const values = checkOptions(asked.parsed, root);
    const { ask } = asked;
    const id = asText(values[command.request]).trim();
    const requester = asked.doubt ? (await store.request(id.toLowerCase()))?.requester : undefined;
    const person = this.#personToJudge(command, asked, requester);
    const records = this.#contexts.requests(person, ask.place);
    const request = await records.request(id);
    const scene = planning.scene(person, ask.place, request.cluster);
    const reason = asked.parsed.options['reason'] ?? '';
    const verdict = judge.decide(
      policyQuestion(scene, command.action, command.risk, requestResource(request), { reason }),
    );
    const entry: NewAuditEntry = {
      at: this.#parts.clock.now(),
      id: request.id,
      kind: verdict.answer === 'allowed' ? 'control' : 'refused',
      who: person.id,
      body: { command: command.name, actor: { ...ask.actor }, policies: verdict.policies },
    };
    await store.audit([entry]);
    const lacksOnlyReason = verdict.answer === 'needs' && verdict.needs.every(({ kind }) => kind === 'reason');
    if (lacksOnlyReason) failReasonMissing(command);
    if (verdict.answer !== 'allowed') return this.#replyNotAllowed(asked, verdict);
    const card = await command.actOnRequest(values as never, {
      ...this.#contexts.askContext(person, ask.place, asked.cluster),
      records,
      cancel: async (targetId) => {
        assertIsJudgedRequest(targetId, request.id);
        return requests.cancel(request.id, person.id);
      },
      deny: async (targetId, why = '') => {
        assertIsJudgedRequest(targetId, request.id);
        const { actor, place } = ask;
        const vote = { person, actor, place, kind: 'deny', reason: why, policies: verdict.policies } as const;
        const failure = await requests.vote(request, vote);
        if (failure) throw new Failed(failure);
      },
      prove: async (targetId) => {
        assertIsJudgedRequest(targetId, request.id);
        return requests.prove(request.id, person, ask);
      },
      github,
    });
    await ask.reply(card);
  }

  /**
   * While a person's roles cannot be looked up, only commands that stop something get here. For those, the roles that
   * the person had last count.
   */
  #personToJudge(command: Command, { ask, doubt, person }: CommandInvocation, requester?: string): Person {
    if (!doubt) return person;
    const lastKnown = this.#parts.people.withLastKnownRoles(person, ask.actor, requester);
    if (lastKnown.roles.length === 0) failRolesUnknown(command, doubt);
    return lastKnown;
  }

  /** An alert command needs no plan, since it changes only our own incident. It is judged on the incident's cluster. */
  async #runAlert(command: AlertCommand, asked: CommandInvocation, root: string): Promise<void> {
    assertRolesKnownUnlessStopping(command, asked.doubt);
    const { clock, incidents, judge, planning, store } = this.#parts;
    const { ask, person } = asked;
    const values = checkOptions(asked.parsed, root);
    let incident: Incident | undefined;
    if (command.incident !== undefined) {
      const incidentId = asText(values[command.incident]);
      incident = await this.#contexts.alerts(person, ask.place).get(incidentId);
    }
    const cluster = incident?.cluster ?? asked.cluster ?? '';
    const scene = planning.scene(person, ask.place, cluster);
    const verdict = judge.decide(policyQuestion(scene, command.action, command.risk, { type: 'Cluster', cluster }));
    const body = { command: command.name, options: asked.parsed.options, cluster, actor: { ...ask.actor } };
    const entry: NewAuditEntry = {
      at: clock.now(),
      id: incident?.id ?? deliveryId(ask),
      kind: verdict.answer === 'allowed' ? 'control' : 'refused',
      who: person.id,
      body: { ...body, policies: verdict.policies },
    };
    await store.audit([entry]);
    if (verdict.answer !== 'allowed') return this.#replyNotAllowed(asked, verdict);
    if (incident && (await this.#contexts.coversHiddenGuests(incident.id, person, ask.place)))
      failAlertCoversHiddenGuests(command);
    const requireIncident = () => incident ?? failIncidentMissing(command);
    const card = await command.actOnAlerts(values as never, {
      ...this.#contexts.askContext(person, ask.place, cluster),
      cluster,
      get incident() {
        return requireIncident();
      },
      writer: {
        acknowledge: async () => incidents.acknowledge(requireIncident().id, person.id),
        snooze: async (until, reason) => incidents.snooze(requireIncident().id, person.id, until, reason),
      },
      test: (severity) => incidents.test(cluster, severity, person.id),
    });
    // Only the person who pressed gets a reply. Everybody else sees the change on the incident's own card.
    await ask.reply(asked.isFromButton ? { ...card, private: true } : card);
  }

  /** A switch of read-only mode is judged on its cluster, or on the bot if it is for all clusters. */
  async #runSwitch(command: SwitchCommand, asked: CommandInvocation, root: string): Promise<void> {
    assertRolesKnownUnlessStopping(command, asked.doubt);
    const { clock, judge, planning, readOnly, store, messages } = this.#parts;
    const { ask, cluster } = asked;
    const person = this.#personToJudge(command, asked);
    const values = checkOptions(asked.parsed, root);
    const scene = planning.scene(person, ask.place, cluster ?? '');
    const verdict = judge.decide(policyQuestion(scene, command.action, command.risk, clusterOrBot(cluster)));
    if (verdict.answer !== 'allowed') return this.#refuse(asked, verdict);
    const scope = cluster === undefined ? {} : { cluster };
    const running = await store.requests({ states: ['running', 'undoing'], ...scope });
    const card = await command.switchMode(values as never, {
      ...this.#contexts.askContext(person, ask.place, cluster),
      cluster,
      readOnly: {
        get hold() {
          return readOnly.holdOn(cluster);
        },
        on: (reason, until) => {
          const hold = { ...scope, by: person.id, reason, at: clock.now() };
          return readOnly.switchOn(until === undefined ? hold : { ...hold, until });
        },
        off: (reason) => readOnly.switchOff(cluster, person.id, reason),
      },
      running: running.length,
    });
    await ask.reply(card);
    // The cards of waiting requests say whether read-only mode holds them back.
    await messages.redraw();
  }
}

function auditKindOfFailure(command: Command): string {
  if ('plan' in command) return 'not-planned';
  return command.risk === 'read' ? 'read' : 'refused';
}

const auditHeader = ({ ask, person }: CommandInvocation, kind: string) => ({
  id: deliveryId(ask),
  kind,
  who: person.id,
});

const auditBody = ({ ask, cluster, parsed }: CommandInvocation): NewAuditEntry['body'] => ({
  command: parsed.command.name,
  options: parsed.options,
  cluster: cluster ?? null,
  actor: { ...ask.actor },
  place: { ...ask.place },
});
