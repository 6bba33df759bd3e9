import { worded } from '../../../core/alerts/advice.ts';
import { endFields, endsAs } from '../../../core/alerts/news.ts';
import type { Advice } from '../../../core/chat/card.ts';
import { type EndangeredCopy, mayHoldChanges } from '../../../core/ha/endangered-copy.ts';
import { asCode, cardText } from '../../../core/text/card-text.ts';
import { copyStateLines, guestsOfCopies } from '../../../core/text/copy-states.ts';
import {
  adviceForCopies,
  describeWorkLeft,
  moveHomeOffer,
  offersForCopies,
  switchedOffLines,
  withSwitchOff,
} from './lost-changes-advice.ts';
import type { FailoverAftermath, HaContext } from './memory.ts';

/**
 * Writes the card “Left to do after the outage” once the node is back. It turns green when everything is done. Its steps
 * and buttons come from lost-changes-advice.ts.
 */

/** `kept` names the replication jobs that are disabled for these copies. */
export function factsOfCopies(copies: readonly EndangeredCopy[]) {
  const disabled = withSwitchOff(copies, 'replication').map(({ job }) => job);
  return { oldCopies: copies, kept: { disabled } };
}

export function reportFailoverCleanup(
  context: HaContext,
  node: string,
  aftermath: FailoverAftermath,
  copies: readonly EndangeredCopy[],
  hasUntoldLoss = false,
): void {
  const workLeft = describeWorkLeft(copies) ?? (hasUntoldLoss && 'check the guests whose last changes are LOST');
  if (!workLeft) {
    endFailoverCleanup(context, node, aftermath, copies);
    return;
  }
  const summary = JSON.stringify(copies);
  if (summary === aftermath.saidCleanup) return;
  const phase = aftermath.saidCleanup === undefined ? 'opens' : 'goes-on';
  aftermath.saidCleanup = summary;
  const advice = node in context.memory.nodes ? adviceForCopies(copies) : adviceAfterRemoval(node);
  const lines = [...copyStateLines(copies), ...switchedOffLines(copies)];
  const jobs = Object.values(aftermath.jobs);
  context.report({
    kind: 'failover-cleanup',
    severity: 'warning',
    incident: `failover/${node}`,
    phase,
    from: node,
    guests: guestsOfCopies(copies),
    at: context.at,
    startedAt: Math.min(...jobs.map(({ since }) => since)),
    ...worded(cardText`Left to do after the outage of ${node}: ${workLeft}`, lines, advice),
    offers: offersForCopies(copies),
    facts: { ...factsOfCopies(copies), ...(jobs.some((job) => job.isFoundLate) && { isFoundLate: true }) },
  });
}

const adviceAfterRemoval = (node: string): Advice => ({
  id: 'replicate-elsewhere',
  says: cardText`remove these jobs and replicate to another node, since ${node} has left the cluster: ${asCode('{root}replication list')}`,
  needs: [],
});

export function endFailoverCleanup(
  context: HaContext,
  node: string,
  aftermath: FailoverAftermath,
  copies: readonly EndangeredCopy[] = [],
): void {
  const { saidCleanup, unproven, mayGoHome = [] } = aftermath;
  delete aftermath.mayGoHome;
  delete aftermath.saidCleanup;
  delete aftermath.unproven;
  if (saidCleanup === undefined) return;
  const offers = (unproven ? [] : mayGoHome).flatMap((vmid) => {
    const guest = context.world.guests[vmid];
    return guest && guest.node !== node ? moveHomeOffer({ ...guest, vmid }, node) : [];
  });
  context.report({
    ...endFields('failover-cleanup', `failover/${node}`, context.at),
    ...endsAs(!unproven),
    from: node,
    endedAt: context.at,
    ...worded(
      // Old disks may be left, of which another alert tells.
      unproven ?? `replication is in order after the outage of ${node}`,
      copyStateLines(copies.filter((copy) => !mayHoldChanges(copy))),
    ),
    offers: offers.length > 0 ? offers : undefined,
  });
}
