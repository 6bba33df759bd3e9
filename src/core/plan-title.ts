import { changesOf } from './changes/of-step.ts';
import type { Plan } from './plan.ts';

/** What a plan does, to stand behind a colon: `FAILED, undone: create CT 100 hello on ovh1`. A word in capitals stays so. */
export const planned = ({ title }: Pick<Plan, 'title'>): string =>
  title.replace(/^\p{Lu}(?!\p{Lu})/u, (first) => first.toLowerCase());

/** The same for those who are to decide: the verb of a plan that destroys its guest stands out. */
export function toDecide(plan: Pick<Plan, 'title' | 'target' | 'steps'>): string {
  const destroys = changesOf(plan).some((change) => change.kind === 'destroy' && change.vmid === plan.target.vmid);
  return destroys ? plan.title.replace(/^\S+/, (verb) => verb.toUpperCase()) : planned(plan);
}
