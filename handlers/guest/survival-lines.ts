import type { ShownOutcome } from '../../src/core/alerts/outcome.ts';
import {
  mayNotComeBackLines,
  survivalRemarks,
  uncheckedLines,
  unmonitoredLines,
} from '../../src/core/alerts/survival-text.ts';
import type { Guest } from '../../src/core/cluster/cluster.ts';

/**
 * What the card of a guest says of monitoring's verdict on its start on another node. Judging it afresh would make the
 * card wait for every node. `isPromised` says that HA or a replication job is to bring it back.
 */
export function survivalOnCard(guest: Guest, outcomes: readonly ShownOutcome[], isPromised: boolean) {
  const own = outcomes.filter(
    (outcome) => outcome.question === 'survival' && (outcome.guest ? outcome.guest.vmid === guest.vmid : isPromised),
  );
  const lines = own.flatMap((outcome) => {
    if (outcome.state === 'good') return survivalRemarks([outcome]);
    if (outcome.state === 'unknown') return [`Start on another node: ${outcome.why}.`];
    return mayNotComeBackLines([{ guest, why: outcome.state === 'bad' ? outcome.why : `waiting for ${outcome.by}` }]);
  });
  return {
    lines,
    details: [...uncheckedLines(own), ...(isPromised ? unmonitoredLines(outcomes) : [])],
    isInDoubt: own.some(({ state, isAccepted }) => state !== 'good' && !isAccepted),
  };
}
