import { checkOptions } from '../commands/parse.ts';
import { type CardWithOffers, type ReadCommand, shownCommandName } from '../core/command.ts';
import { applyOrdersToCard } from '../core/keep-off.ts';
import type { PolicyVerdict } from '../core/policy.ts';
import type { ChatParts } from './dependencies.ts';
import { askEveryCluster } from './every-cluster.ts';
import {
  auditBody,
  auditHeader,
  type CommandInvocation,
  type DispatchTools,
  nodeOrdersFor,
  progressFor,
} from './invocation.ts';
import { storeOfferButtons, withActions } from './offer-buttons.ts';
import { earlyDenial, refuseByPolicy } from './policy-refusals.ts';
import { withWholeOutput } from './whole-output.ts';

export async function runReadCommand(
  command: ReadCommand,
  asked: CommandInvocation,
  tools: DispatchTools,
): Promise<void> {
  if (command.everyCluster && asked.cluster === undefined) return runReadOnEveryCluster(command, asked, tools);
  const denial = earlyDenial(command, asked, tools.parts);
  if (denial) return refuseByPolicy(asked, denial, tools.parts);
  await sendAnswer(command, asked, await getAnswer(command, asked, tools), tools.parts);
}

/** Asks each cluster that the person may ask this about. If that is only one, it answers as if they had named it. */
async function runReadOnEveryCluster(
  command: ReadCommand,
  asked: CommandInvocation,
  tools: DispatchTools,
): Promise<void> {
  const allowedClusters: string[] = [];
  let firstDenial: PolicyVerdict | undefined;
  for (const cluster of tools.contexts.visibleClusters(asked.person, asked.ask.place)) {
    const denial = earlyDenial(command, { ...asked, cluster }, tools.parts);
    if (denial) firstDenial ??= denial;
    else allowedClusters.push(cluster);
  }
  const [first] = allowedClusters;
  if (first === undefined) {
    if (!firstDenial) throw new Error(`${command.name} is for every cluster, but the person sees none`);
    return refuseByPolicy(asked, firstDenial, tools.parts);
  }
  if (allowedClusters.length === 1) return runReadCommand(command, { ...asked, cluster: first }, tools);
  const answerFor = (cluster: string) => getAnswer(command, { ...asked, cluster }, tools);
  await sendAnswer(command, asked, await askEveryCluster(command, allowedClusters, answerFor, tools.root), tools.parts);
}

async function getAnswer(
  command: ReadCommand,
  asked: CommandInvocation,
  tools: DispatchTools,
): Promise<CardWithOffers> {
  const { ask, cluster, parsed, person } = asked;
  const values = checkOptions(parsed, tools.root);
  const answered = await command.answer(
    values as never,
    tools.contexts.readContext(command, person, ask.place, cluster, progressFor(asked, tools.parts)),
  );
  // The card of an alert already respects the orders to keep a node off, and may be the one that gives them.
  if (command.needsCluster === false) return answered;
  const { offerChecks, planning, setups } = tools.parts;
  let fitted = answered;
  if (cluster !== undefined) {
    const asking = { person, place: ask.place, cluster };
    const checked = await offerChecks.screenAnswer(cluster, answered, (offered, given) =>
      planning.plan(offered, given, asking),
    );
    fitted = await setups.fit(cluster, checked);
  }
  return applyOrdersToCard(fitted, await nodeOrdersFor(asked, tools.parts));
}

async function sendAnswer(
  command: ReadCommand,
  asked: CommandInvocation,
  { offers = [], ...answered }: CardWithOffers,
  parts: ChatParts,
): Promise<void> {
  const card = withActions(answered, await storeOfferButtons(offers, asked, parts));
  // The reply comes before the audit: reading changes nothing, so nobody should wait for its record.
  if (command.private || asked.isFromButton) await asked.ask.reply({ ...card, private: true });
  else await asked.ask.reply(withWholeOutput(card, shownCommandName(command)));
  const at = parts.clock.now();
  await parts.store.audit([{ ...auditHeader(asked, 'read'), at, body: auditBody(asked) }]);
}
