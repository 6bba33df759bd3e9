import { policyQuestion } from '../../access/policy-questions.ts';
import { checkOptions } from '../../commands/parse.ts';
import type { Incident } from '../../core/alerts/incident.ts';
import { asText } from '../../core/basics/json.ts';
import type { AlertCommand, Command, ControlCommand, SwitchCommand } from '../../core/commands/command.ts';
import { Failed } from '../../core/failure.ts';
import type { Person } from '../../core/people/person.ts';
import { RUNNING_STATES } from '../../core/plans/request.ts';
import type { NewAuditEntry } from '../../core/store/store.ts';
import { decisionFooter } from '../../messages/decision-footer.ts';
import { newRequestId } from '../../requests/draft.ts';
import { judgeDecision } from '../../requests/plan-verdict.ts';
import { ownRemovalRefusal } from '../../requests/removal-rules.ts';
import type { ChatParts } from '../dependencies.ts';
import {
  assertIsJudgedRequest,
  assertRolesKnownUnlessStopping,
  failAlertCoversHiddenGuests,
  failIncidentMissing,
  failReasonMissing,
  failRolesUnknown,
} from '../refusals/command-guards.ts';
import { refuseByPolicy, replyNotAllowed } from '../refusals/policy-refusals.ts';
import { deliveryId } from '../refusals/refusals.ts';
import { clusterOrBot } from '../targets/choose-cluster.ts';
import { auditBody, type CommandInvocation, type DispatchTools } from './invocation.ts';

/** A control command acts on one request, and the policies are asked about that request. */
export async function runControlCommand(
  command: ControlCommand,
  asked: CommandInvocation,
  tools: DispatchTools,
): Promise<void> {
  assertRolesKnownUnlessStopping(command, asked.doubt);
  const { github, planning, registry, requests, store, judge } = tools.parts;
  const values = checkOptions(asked.parsed, tools.root);
  const { ask } = asked;
  const id = asText(values[command.request]).trim();
  const requester = asked.doubt ? (await store.request(id.toLowerCase()))?.requester : undefined;
  const person = personToJudge(command, asked, tools.parts, requester);
  const records = tools.contexts.requests(person, ask.place);
  const request = await records.request(id);
  const scene = planning.scene(person, ask.place, request.cluster);
  const reason = asked.parsed.options['reason'] ?? '';
  const verdict =
    ownRemovalRefusal(command.action, request, person, tools.parts.people) ??
    judgeDecision(command.action, request, { reason }, { commands: registry.commands, judge, scene });
  const entry: NewAuditEntry = {
    at: tools.parts.clock.now(),
    id: request.id,
    kind: verdict.answer === 'allowed' ? 'control' : 'refused',
    who: person.id,
    body: { command: command.name, actor: { ...ask.actor }, policies: verdict.policies },
  };
  await store.audit([entry]);
  const lacksOnlyReason = verdict.answer === 'needs' && verdict.needs.every(({ kind }) => kind === 'reason');
  if (lacksOnlyReason) failReasonMissing(command);
  if (verdict.answer !== 'allowed') return replyNotAllowed(asked, verdict, tools.parts);
  const card = await command.actOnRequest(values as never, {
    ...tools.contexts.askContext(person, ask.place, asked.cluster),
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
  // By this answer an older store finds a cancellation that no other message shows.
  const isCancelled = request.plan.at && (await store.request(request.id))?.state === 'withdrawn';
  const footer = decisionFooter(request.id, request.cluster, tools.parts.people.nameOf(request.requester));
  const decision = { id: request.id, cluster: request.cluster, stage: 'ended' } as const;
  await ask.reply(isCancelled ? { ...card, footer, decision } : card);
}

/**
 * While a person's roles cannot be looked up, only commands that stop something get here. For those, the roles that
 * the person had last count.
 */
function personToJudge(
  command: Command,
  { ask, doubt, person }: CommandInvocation,
  { people }: ChatParts,
  requester?: string,
): Person {
  if (!doubt) return person;
  const lastKnown = people.withLastKnownRoles(person, ask.actor, requester);
  if (lastKnown.roles.length === 0) failRolesUnknown(command, doubt);
  return lastKnown;
}

/** An alert command needs no plan, since it changes only our own incident. It is judged on the incident's cluster. */
export async function runAlertCommand(
  command: AlertCommand,
  asked: CommandInvocation,
  tools: DispatchTools,
): Promise<void> {
  assertRolesKnownUnlessStopping(command, asked.doubt);
  const { clock, incidents, judge, planning, store } = tools.parts;
  const { ask, person } = asked;
  const values = checkOptions(asked.parsed, tools.root);
  let incident: Incident | undefined;
  if (command.incident !== undefined) {
    const incidentId = asText(values[command.incident]);
    incident = await tools.contexts.alerts(person, ask.place).get(incidentId);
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
  if (verdict.answer !== 'allowed') return replyNotAllowed(asked, verdict, tools.parts);
  if (incident && (await tools.contexts.coversHiddenGuests(incident.id, person, ask.place)))
    failAlertCoversHiddenGuests(command);
  const requireIncident = () => incident ?? failIncidentMissing(command);
  // If nothing on the card is left to change, the alert that was named says why.
  const changeEach = (alerts: readonly Incident[], change: (id: string) => Promise<Incident>) =>
    changeAlerts(alerts.length > 0 ? alerts : [requireIncident()], change);
  const card = await command.actOnAlerts(values as never, {
    ...tools.contexts.askContext(person, ask.place, cluster),
    cluster,
    get incident() {
      return requireIncident();
    },
    writer: {
      acknowledge: async () => {
        const alerts = await allowedOnCard(command, requireIncident(), asked, tools);
        const waiting = alerts.filter(({ acknowledged }) => !acknowledged);
        return changeEach(waiting, (id) => incidents.acknowledge(id, person.id));
      },
      snooze: async (until, reason) => {
        const alerts = await allowedOnCard(command, requireIncident(), asked, tools);
        return changeEach(alerts, (id) => incidents.snooze(id, person.id, until, reason));
      },
    },
    test: (severity) => incidents.test(cluster, severity, person.id),
    recheck: async (node, isConfirmed) =>
      (await tools.parts.clusters.get(cluster)?.gate?.recheck(node, isConfirmed)) ?? { before: [], after: [] },
  });
  // Only the person who pressed gets a reply. Everybody else sees the change on the incident's own card.
  await ask.reply(asked.isFromButton ? { ...card, private: true } : card);
}

/** Returns the open alerts on the card of `named` that the person may change. Each is judged on its own cluster. */
async function allowedOnCard(
  command: AlertCommand,
  named: Incident,
  { ask, person, parsed }: CommandInvocation,
  { parts, contexts }: DispatchTools,
): Promise<readonly Incident[]> {
  const { clock, incidents, judge, planning, store } = parts;
  const visible = contexts.visibleClusters(person, ask.place);
  const allowed: Incident[] = [];
  for (const alert of incidents.onCardOf(await incidents.get(named.id), ask.place)) {
    const { id, cluster, state } = alert;
    if (state !== 'open' || !visible.includes(cluster)) continue;
    if (id !== named.id) {
      const scene = planning.scene(person, ask.place, cluster);
      const verdict = judge.decide(policyQuestion(scene, command.action, command.risk, { type: 'Cluster', cluster }));
      if (verdict.answer !== 'allowed' || (await contexts.coversHiddenGuests(id, person, ask.place))) continue;
      const { policies } = verdict;
      const body = { command: command.name, options: parsed.options, cluster, actor: { ...ask.actor }, policies };
      await store.audit([{ at: clock.now(), id, kind: 'control', who: person.id, body }]);
    }
    allowed.push(alert);
  }
  return allowed;
}

/** An alert that has ended or was acknowledged meanwhile must not keep the others from being changed. */
async function changeAlerts(
  alerts: readonly Incident[],
  change: (id: string) => Promise<Incident>,
): Promise<readonly Incident[]> {
  const results = await Promise.allSettled(alerts.map(({ id }) => change(id)));
  const changed = results.flatMap((result) => (result.status === 'fulfilled' ? [result.value] : []));
  for (const result of results) {
    if (result.status === 'fulfilled') continue;
    const isConflict = result.reason instanceof Failed && result.reason.failure.kind === 'conflict';
    if (!isConflict || changed.length === 0) throw result.reason;
  }
  return changed;
}

/** A switch of read-only mode is judged on its cluster, or on the bot if it is for all clusters. */
export async function runSwitchCommand(
  command: SwitchCommand,
  asked: CommandInvocation,
  tools: DispatchTools,
): Promise<void> {
  assertRolesKnownUnlessStopping(command, asked.doubt);
  const { changeHold, clock, judge, people, planning, readOnly, store, messages } = tools.parts;
  const { ask, cluster } = asked;
  const person = personToJudge(command, asked, tools.parts);
  const values = checkOptions(asked.parsed, tools.root);
  const scene = planning.scene(person, ask.place, cluster ?? '');
  const verdict = judge.decide(policyQuestion(scene, command.action, command.risk, clusterOrBot(cluster)));
  if (verdict.answer !== 'allowed') return refuseByPolicy(asked, verdict, tools.parts);
  const scope = cluster === undefined ? {} : { cluster };
  const running = await store.requests({ states: RUNNING_STATES, ...scope });
  const card = await command.switchMode(values as never, {
    ...tools.contexts.askContext(person, ask.place, cluster),
    cluster,
    readOnly: {
      get hold() {
        return readOnly.holdOn(cluster);
      },
      get holds() {
        const visible = planning.visibleClusters(person, ask.place);
        return readOnly.holds.filter((hold) => hold.cluster === undefined || visible.includes(hold.cluster));
      },
      on: (reason, until) => {
        const hold = { ...scope, by: person.id, reason, at: clock.now() };
        return readOnly.switchOn(until === undefined ? hold : { ...hold, until });
      },
      // The click that accepts an older store must not also end a read-only mode that somebody has switched on.
      off: async (reason) =>
        (await changeHold.end(cluster, person.id, reason)) || readOnly.switchOff(cluster, person.id, reason),
    },
    running: running.length,
  });
  // The switch leaves no trace in Proxmox, so only this card can show that an older store has forgotten it.
  const id = newRequestId();
  await store.audit([{ at: clock.now(), id, kind: 'control', who: person.id, body: auditBody(asked) }]);
  const footer = decisionFooter(id, cluster, people.nameOf(person.id));
  await ask.reply({ ...card, footer, decision: { id, cluster, stage: 'ended' } });
  // The cards of waiting requests say whether read-only mode holds them back.
  await messages.redraw();
}
