import type { Fact } from '../../core/chat/card.ts';
import type { Plan } from '../../core/plans/plan.ts';

/** Plans that were stored before facts said where they stand have only these labels to tell it. */
const EARLIER_LABELS: readonly (readonly [RegExp, Fact['stands'], command?: string])[] = [
  [/^(Takes|Restarted by each move)$/, 'in-summary', 'node update'],
  [/^Packages of /, 'in-details', 'node update'],
  [/^If \S+ fails$/, 'in-summary', 'ha add'],
  [/^\d{3,} /, 'among-guests'],
];

export function withEarlierFactsPlaced(plan: Plan): Plan {
  if (plan.observations.some(({ stands }) => stands !== undefined)) return plan;
  const labels = EARLIER_LABELS.filter(([, , command = plan.command]) => command === plan.command);
  const observations = plan.observations.map((fact) => {
    if (/^(Backup Server|Not checked)$/.test(fact.label)) return { ...fact, isInResult: true as const };
    const [, stands] = labels.find(([pattern]) => pattern.test(fact.label)) ?? [];
    return stands === undefined ? fact : { ...fact, stands };
  });
  return { ...plan, observations };
}
