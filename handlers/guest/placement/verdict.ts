import type { CardText } from '../../../src/core/chat/card.ts';
import type { PlanDangerCode } from '../../../src/core/plans/danger-codes.ts';
import type { PlanDanger } from '../../../src/core/plans/plan.ts';

/** What speaks against a guest on a node. */
export interface PlacementVerdict {
  /** The guest can go there if this is empty. */
  readonly against: readonly PlacementObstacle[];
  /** What may go wrong there, and what cannot be checked. */
  readonly risks: readonly PlanDanger[];
}

export interface PlacementObstacle {
  /** The code is the kind, and after a colon what it is about: `offline`, `storage:tank`, `bridge:vmbr1` … */
  readonly code: string;
  /** A sentence without its full stop. */
  readonly why: string;
  /** What would help, apart from choosing another node. */
  readonly next?: CardText;
}

export const NO_OBJECTION: PlacementVerdict = { against: [], risks: [] };

export const obstacleVerdict = (code: string, why: string, next?: CardText): PlacementVerdict => ({
  against: [{ code, why, next }],
  risks: [],
});

export const dangerVerdict = (code: PlanDangerCode, says: string): PlacementVerdict => ({
  against: [],
  risks: [{ code, says }],
});

export const obstacleKind = ({ code }: PlacementObstacle): string => code.split(':', 1)[0]!;

/** Of obstacles with one code the first stays. A plan has each danger once, so those with one code become one. */
export function mergeVerdicts(verdicts: readonly PlacementVerdict[]): PlacementVerdict {
  // Lists ask this for every guest and node, and mostly nothing speaks against either.
  const found = verdicts.filter(({ against, risks }) => against.length + risks.length > 0);
  if (found.length === 0) return NO_OBJECTION;
  const against = found.flatMap((verdict) => verdict.against);
  const risks = found.flatMap((verdict) => verdict.risks);
  return {
    against: [...Map.groupBy(against, ({ code }) => code).values()].map(([first]) => first!),
    risks: [...Map.groupBy(risks, ({ code }) => code)].map(([code, same]) => ({
      code,
      says: [...new Set(same.map(({ says }) => says))].join(' '),
    })),
  };
}

/** Obstacles become one danger where a guest is put on a node in spite of them. */
export function obstaclesAsDanger(against: readonly PlacementObstacle[], node: string): PlacementVerdict {
  if (against.length === 0) return NO_OBJECTION;
  const reasons = against.map(({ why }) => `${why}.`).join(' ');
  return dangerVerdict('may-not-start', `The guest may fail to start on ${node}. ${reasons}`);
}
