import { checkOptions } from '../../commands/parse.ts';
import { CLUSTER_OPTION } from '../../commands/registry.ts';
import { RefusedLast } from '../../core/changes/checked-plan.ts';
import { ALL_CLUSTERS, type ChangeCommand } from '../../core/commands/command.ts';
import { commandForKind } from '../../core/commands/guest-selection.ts';
import { Failed, fail } from '../../core/failure.ts';
import { NOT_STARTED_STATES } from '../../core/plans/request.ts';
import { selectionOf } from '../../core/plans/some-guests.ts';
import { asCode, cardText } from '../../core/text/card-text.ts';
import { holdsNumbersOf } from '../../requests/alternatives.ts';
import { draftRequest } from '../../requests/draft.ts';
import { plannedVmids } from '../../requests/plan-for-guests.ts';
import { refusalOfMembers } from '../../requests/refused-part.ts';
import { REVOKING_ACTIONS } from '../../requests/removal-rules.ts';
import { againIfReservationLost } from '../../requests/reservation-lost.ts';
import { withWaitingNote } from '../answers/waiting-note.ts';
import type { ChatParts } from '../dependencies.ts';
import { assertRolesKnownUnlessStopping } from '../refusals/command-guards.ts';
import { earlyDenial, refuseByPolicy, replyNotAllowed } from '../refusals/policy-refusals.ts';
import { findWindowStart } from '../refusals/window-start.ts';
import { type CommandInvocation, type DispatchTools, progressFor } from './invocation.ts';

export async function runChangeCommand(
  command: ChangeCommand,
  asked: CommandInvocation,
  tools: DispatchTools,
): Promise<void> {
  assertRolesKnownUnlessStopping(command, asked.doubt);
  const { forOtherKind, guests = [], notes = [] } = asked.parsed;
  const commands = forOtherKind && 'plan' in forOtherKind ? [command, forOtherKind] : [command];
  const denials = new Map(commands.map((own) => [own.name, earlyDenial(own, asked, tools.parts)]));
  for (const own of commands) {
    const denial = denials.get(own.name);
    if (!denial) continue;
    // The policies may refuse only the containers of a selection, or only its VMs.
    const judged = guests.map((target) => {
      const name = commandForKind(command.name, target.type);
      return { target, command: name, verdict: denials.get(name) };
    });
    const refused = { ...asked, parsed: { ...asked.parsed, command: own } };
    const windowStart = await findWindowStart(command, asked, tools);
    return refuseByPolicy(refused, refusalOfMembers(judged) ?? denial, tools.parts, windowStart);
  }
  const { clock, clusters, planning, requests } = tools.parts;
  const { ask, person } = asked;
  const values = checkOptions(asked.parsed, tools.root);
  const options = { ...asked.parsed.options };
  const isForAll = command.spansClusters && options[CLUSTER_OPTION]?.toLowerCase() === ALL_CLUSTERS;
  if (asked.cluster !== undefined && clusters.size > 1 && !isForAll) options[CLUSTER_OPTION] = asked.cluster;
  await assertBelowWaitingLimit(asked, command, tools.parts);
  await freeNumbersOfParent(command, asked, tools.parts);
  const reply = asked.isFromButton ? undefined : ask.reply;
  const submitter = { person, actor: ask.actor, place: ask.place, reply, offeredBy: asked.offeredBy };
  await againIfReservationLost(async () => {
    let plan = await withWaitingNote(asked, tools.parts, (onLongWait) =>
      planning.plan(command, values, {
        person,
        place: ask.place,
        cluster: asked.cluster ?? '',
        at: asked.at,
        reader: asked.parsed.reader,
        showProgress: progressFor(asked, tools.parts),
        onLongWait,
      }),
    );
    if (notes.length > 0) plan = { ...plan, notes: [...(plan.notes ?? []), ...notes] };
    for (const vmid of plannedVmids(plan)) {
      const exceeded = tools.limits.countGuestChange(person.id, plan.cluster, vmid);
      if (exceeded) throw new Failed(exceeded.failure);
    }
    // A joint plan may have left guests out, or put one of the other kind first.
    if (plan.members) Object.assign(options, selectionOf(plan.command, plannedVmids(plan), options));
    const { refused } = await requests.submit(
      commands.find(({ name }) => name === plan.command) ?? command,
      options,
      plan,
      submitter,
    );
    if (refused) await replyNotAllowed(asked, refused, tools.parts, await findWindowStart(command, asked, tools, plan));
  }).catch(async (error: unknown) => {
    if (!(error instanceof RefusedLast)) throw await withWorkingOffers(error, command, asked, tools.parts);
    const draft = draftRequest(command, options, error.plan, submitter, { now: clock.now(), expiresAt: clock.now() });
    const verdict = await planning.judge(draft, [], person, ask.place);
    if (verdict.answer !== 'denied') throw await withWorkingOffers(error, command, asked, tools.parts);
    await refuseByPolicy(asked, verdict, tools.parts);
  });
}

async function freeNumbersOfParent(
  { name }: ChangeCommand,
  { cluster = '', offeredBy, parsed, person }: CommandInvocation,
  { requests, store }: ChatParts,
): Promise<void> {
  const { from, vmid = '' } = parsed.options;
  const parent = offeredBy === undefined || from === undefined ? undefined : await store.request(offeredBy);
  if (!parent) return;
  const members = vmid.split(',').map((id) => ({ target: { kind: 'guest', id, name: id } as const }));
  const plan = { target: parent.plan.target, members };
  if (holdsNumbersOf(parent, { cluster, command: name, requester: person.id, plan }))
    await requests.cancel(parent.id, person.id, [], 'the backups were chosen instead');
}

async function withWorkingOffers(
  error: unknown,
  { screensRefusals }: ChangeCommand,
  { ask, cluster, person }: CommandInvocation,
  { offerChecks, planning }: ChatParts,
): Promise<unknown> {
  if (!screensRefusals || !(error instanceof Failed) || cluster === undefined) return error;
  const asker = { person, place: ask.place, cluster };
  return offerChecks.screenRefusal(cluster, error, (offered, given) => planning.plan(offered, given, asker));
}

/**
 * What is approved for later counts only against a further set time, so that it never blocks urgent work. Removals of
 * access, which wait for days, are counted apart: they neither block other work nor are blocked by it.
 */
async function assertBelowWaitingLimit(
  { person, at }: CommandInvocation,
  own: ChangeCommand,
  { config, store }: ChatParts,
): Promise<void> {
  const limit = config.limits.waiting;
  const open = await store.requests({ states: at ? NOT_STARTED_STATES : ['waiting'], requester: person.id });
  const waiting = open.filter(
    ({ action }) => REVOKING_ACTIONS.includes(action) === REVOKING_ACTIONS.includes(own.action),
  );
  if (waiting.length >= limit)
    fail('conflict', {
      what: `Not planned: ${limit} of your requests are still waiting`,
      why: at
        ? 'That is the limit for one person (limits.waiting), with those that are approved for later'
        : 'Waiting requests reserve guest numbers and addresses, which others then cannot use',
      next: cardText`cancel some of them: ${asCode('{root}approval list')}`,
    });
}
