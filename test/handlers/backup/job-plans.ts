import type { Plan } from '../../../src/core/plans/plan.ts';
import { fourNodes, prunable } from '../../support/commands/fake-cluster-reader.ts';

export function cluster(daysOf110: readonly number[] = []) {
  const world = fourNodes();
  world.permissions['/']!.push('Sys.Modify');
  world.backups = daysOf110.map((ago) => prunable(110, ago * 24));
  return world;
}

export const said = ({ risks, observations }: Plan) =>
  [...risks.map(({ says }) => says), ...observations.map(({ value }) => value)].join('\n');
export const actionsOf = ({ guests = [] }: Plan) =>
  guests.flatMap(({ actions }) => actions.map(({ action }) => action));
