import type { HaPlacement } from '../../../src/core/cluster/cluster.ts';
import { isApiCall, type Plan } from '../../../src/core/plans/plan.ts';
import { anywhere, type FakeWorld, fourNodes } from '../../support/commands/fake-cluster-reader.ts';

export const api = (change: (world: FakeWorld) => void = () => {}): FakeWorld => {
  const world = fourNodes();
  world.permissions = { '/': ['Sys.Audit', 'Sys.Console', 'VM.Audit', 'Datastore.Audit'] };
  change(world);
  return world;
};
export const started = (sid: string, node: string) => ({ sid, node, crmState: 'started', state: 'started' });
const home = (sid: string, rule: string): HaPlacement => ({
  ...anywhere(sid),
  rule,
  nodes: [
    { name: 'ovh1', priority: 2 },
    { name: 'ovh3', priority: 1 },
  ],
  strict: true,
});
/** 103 is under HA, alone in its rule or with 117. */
export const managed = (...others: string[]) =>
  api((world) => {
    world.services = ['ct:103', ...others].map((sid) => started(sid, 'ovh1'));
    world.homes = world.services.map(({ sid }) => home(sid, 'web'));
  });
export const calls = ({ steps }: Plan) =>
  steps.map(({ call }) => (isApiCall(call) ? [`${call.method} ${call.path}`, call.params] : call));
export const says = ({ risks }: Plan) => risks.map((risk) => risk.says).join('\n');
