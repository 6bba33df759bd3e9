import { expect, test } from 'vitest';
import { changesOfPlan } from '../../../src/core/changes/step-changes.ts';
import type { Plan } from '../../../src/core/plans/plan.ts';
import { planOf } from '../../support/commands/call-command.ts';
import { anywhere, fourNodes } from '../../support/commands/fake-cluster-reader.ts';
import { fakeNodes } from '../../support/commands/fake-nodes.ts';

const nodes = fakeNodes(['ovh1', 'ovh3'], { dryRun: async () => ({}) as never });
const moves = (plan: Plan) => changesOfPlan(plan).filter((change) => change.kind === 'move' && change.vmid === 103);
function underHa(...ranked: string[]) {
  const world = fourNodes();
  world.services = [{ sid: 'ct:103', node: 'ovh1', state: 'started', requested: 'started' }];
  world.homes = [{ ...anywhere('ct:103'), nodes: ranked.map((name, at) => ({ name, priority: 9 - at })) }];
  return world;
}

test('the moves that HA makes by itself are changes of the drain whose maintenance causes them', async () => {
  const plan = await planOf('node drain', { node: 'ovh1' }, underHa('ovh1', 'ovh3'), { nodes });
  expect(moves(plan)).toMatchObject([{ kind: 'move', vmid: 103, target: 'ovh3', running: true }]);
});
