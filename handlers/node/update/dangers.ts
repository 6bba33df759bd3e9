import { mergeDangersOfStages } from '../../../src/core/changes/stages.ts';
import type { PlanDanger } from '../../../src/core/plans/plan.ts';
import { nameStuckGuests, type StayingGuest } from '../drain/guest-downtime.ts';
import type { NodeGuests } from '../maintenance/guests.ts';
import type { UpdateStage } from './stage.ts';

/** This file joins the dangers of all nodes, and words the one that guests go down. It names each guest once. */

interface NodeWithStuckGuests {
  readonly node: string;
  readonly isSole: boolean;
  readonly stuck: readonly StayingGuest[];
  readonly guests: NodeGuests;
}

const FORCED_OFF = 'A guest that has not shut down after 3 minutes is stopped by force and loses unsaved data.';
/** A card may cut a longer list, so what holds for all comes before it. */
const MOST_GUESTS_FIRST = 8;

/** The stages share one text, so that the reason and the warning stand on the card once. */
export function dangersOfStages(stages: readonly UpdateStage[]): readonly PlanDanger[] {
  const losing = stages.flatMap(({ cycle, intent }) => (cycle?.stuck.length ? { ...cycle, node: intent.node } : []));
  const guestsDown: PlanDanger = { code: 'guests-down', says: describeGuestsDown(losing) };
  const dangersFor = ({ cycle, risks }: UpdateStage) => (cycle?.stuck.length ? [guestsDown, ...risks] : risks);
  return mergeDangersOfStages(new Map(stages.map((stage) => [stage.intent.node, dangersFor(stage)])));
}

function describeGuestsDown(nodes: readonly NodeWithStuckGuests[]): string {
  const all = nodes.flatMap(({ stuck }) => stuck);
  const visible = nodes.flatMap(({ stuck, guests }) => stuck.filter(({ guest }) => guests.sees(guest)));
  const reasons = [...new Set(visible.map(({ why }) => why))];
  const isOneReason = reasons.length === 1;
  const lists = nodes.map(({ node, stuck, guests }) => {
    const names = isOneReason ? guests.named(stuck.map(({ guest }) => guest)) : nameStuckGuests(stuck, guests);
    return `Offline while ${node} reboots: ${names}.`;
  });
  const needsReason = isOneReason && !nodes.some(({ isSole }) => isSole);
  const forAll = needsReason ? [`Why none of them moves: ${reasons.join()}.`, FORCED_OFF] : [FORCED_OFF];
  if (visible.length <= MOST_GUESTS_FIRST) return [...lists, ...forAll].join(' ');
  const count = visible.length < all.length ? `More than ${visible.length}` : all.length;
  return [`${count} guests will be offline.`, ...forAll, ...lists].join(' ');
}
