import { namesOthers } from '../../access/github-links.ts';
import { policyQuestion } from '../../access/policy-questions.ts';
import { offerAt } from '../../commands/set-time.ts';
import type { CardText } from '../../core/chat/card.ts';
import type { Command } from '../../core/commands/command.ts';
import { shownCommandName } from '../../core/commands/command.ts';
import type { PolicyVerdict } from '../../core/people/policy.ts';
import { BUILT_IN_ROLES, hasOwnRequester } from '../../core/people/roles.ts';
import type { SetTime } from '../../core/plans/plan.ts';
import { formatSetTime } from '../../core/plans/set-time.ts';
import { offerForOthers } from '../../core/plans/some-guests.ts';
import { asCode, cardText } from '../../core/text/card-text.ts';
import { NOT_ALLOWED } from '../../core/text/common-words.ts';
import { failureCard, notAllowedFailure, verdictDetails } from '../../requests/refusal-cards.ts';
import { keepingSetTime, storeRefusalButtons, withActions } from '../buttons/offer-buttons.ts';
import type { ChatParts } from '../dependencies.ts';
import { auditNotRun, type CommandInvocation } from '../dispatch/invocation.ts';
import { clusterOrBot } from '../targets/choose-cluster.ts';

/** The policies' no, if they give one before the cluster has been read or a plan made. */
export function earlyDenial(
  command: Command,
  asked: CommandInvocation,
  { judge, people, planning }: ChatParts,
): PolicyVerdict | undefined {
  // Only the plan will show whether that person loses access.
  const named = people.find(asked.parsed.options['person'] ?? '', asked.ask.place.platform);
  const scene = planning.scene(asked.person, asked.ask.place, asked.cluster ?? '', asked.at, named?.id);
  const resource = clusterOrBot(command.needsCluster === false ? undefined : asked.cluster);
  const early = command.risk !== 'read' || command.judgesItsTarget === true;
  const known = { early, namesOthers: namesOthers(asked.parsed.options, scene, people) };
  const mayRun = policyQuestion(scene, command.action, command.risk, resource, known);
  // `allows` is cheaper than `decide`, and a yes needs no reasons.
  if (judge.allows(mayRun)) return undefined;
  const verdict = judge.decide(mayRun);
  return verdict.answer === 'denied' ? verdict : undefined;
}

export async function refuseByPolicy(
  asked: CommandInvocation,
  verdict: PolicyVerdict,
  parts: ChatParts,
  windowStart?: SetTime,
): Promise<void> {
  const by = verdict.policies.length > 0 ? `decided by ${verdict.policies.join(', ')}` : '';
  await auditNotRun(asked, 'refused', { why: verdict.why, by }, parts);
  await replyNotAllowed(asked, verdict, parts, windowStart);
}

/** Every preset keeps these for admins, like all that is destructive. */
const ADMIN_ACTIONS = ['audit.show', 'node.log', 'readonly.off'];

/** Says whom to ask. Somebody who cannot ask for changes also learns the least role that would do, and who gives it. */
function adviceAfterRefusal(asked: CommandInvocation, verdict: PolicyVerdict, parts: ChatParts): CardText {
  const { parsed, person } = asked;
  const { command } = parsed;
  const isForAdmins = command.risk === 'destructive' || ADMIN_ACTIONS.includes(command.action);
  const ask = parts.people.whomToAsk(person, verdict, isForAdmins);
  const isAboutRole = verdict.unpermitted && !asked.doubt && command.risk !== 'control';
  if (!isAboutRole || person.roles.includes('operator') || !earlyDenial(command, asked, parts)) return ask;
  if (person.isRequester && !earlyDenial(command, { ...asked, parsed: { ...parsed, options: {} } }, parts))
    return cardText`a requester can ask only for themselves. Write ${asCode('person:me')}, or ${ask}`;
  const needed = [...BUILT_IN_ROLES.keys()].find(
    (role) => !earlyDenial(command, { ...asked, person: { ...person, roles: [...person.roles, role] } }, parts),
  );
  if (needed === undefined || needed === 'admin') return ask;
  if ((needed === 'operator' || person.roles.includes('requester')) && lacksOnlyBuiltInRequester(asked, parts))
    return cardText`${ask}. For this you need the built-in role requester, which the config replaces with its own. To give it, ${parts.people.describeRoleHolders('admin')} renames ${asCode('requester:')} under ${asCode('roles:')} and writes ${asCode('includes: [requester]')} there`;
  return cardText`${ask}. For this you need the role ${needed}, which ${parts.people.describeRoleHolders('admin')} can give you`;
}

function lacksOnlyBuiltInRequester(asked: CommandInvocation, parts: ChatParts): boolean {
  if (!hasOwnRequester(parts.config.roles)) return false;
  const person = { ...asked.person, roles: [...asked.person.roles, 'requester', 'viewer'], isRequester: true as const };
  return !earlyDenial(asked.parsed.command, { ...asked, person }, parts);
}

/** Replies `ct stop NOT ALLOWED: 110`, with whom to ask, or with a button for the time at which it is allowed. */
export async function replyNotAllowed(
  asked: CommandInvocation,
  verdict: PolicyVerdict,
  parts: ChatParts,
  windowStart?: SetTime,
): Promise<void> {
  const { ask, at, doubt, parsed, person } = asked;
  const { command, options } = parsed;
  const target = options[command.positional?.[0] ?? ''];
  let what = `${parsed.typedName ?? shownCommandName(command)} ${NOT_ALLOWED}`;
  if (target !== undefined) what += `: ${target}`;
  if (at) what += `, ${formatSetTime(at)}`;
  const next = windowStart
    ? `request it for ${formatSetTime(windowStart)}, when the policies allow it`
    : adviceAfterRefusal(asked, verdict, parts);
  const card = failureCard(notAllowedFailure(what, verdict, person, next, doubt), verdictDetails(verdict));
  const later = windowStart ? [offerAt(parsed, windowStart)] : [];
  const forOthers = offerForOthers(verdict.part?.others ?? [], options);
  const buttons = await storeRefusalButtons({ ...card, offers: [...later, ...forOthers] }, asked, parts);
  await ask.reply(withActions(keepingSetTime(card, options, ask.place, parts), buttons));
}
