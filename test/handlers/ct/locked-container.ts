import { type Around, planOf, refusalOf } from '../../support/commands/call-command.ts';
import { type FakeWorld, fourNodes } from '../../support/commands/fake-cluster-reader.ts';
import { nodesAllowing } from '../../support/commands/fake-nodes.ts';
import { createTask, killed } from '../../support/commands/killed-create.ts';

export const locked = (lock?: string) => {
  const world = fourNodes();
  world.guests[1] = { ...world.guests[1]!, ...(lock ? { lock } : {}) };
  world.tasks = [createTask(110)];
  return world;
};
export const refusal = (world: FakeWorld, around: Around) => refusalOf('ct unlock', { vmid: '110' }, world, around);

export const plan = (world: FakeWorld, around = killed(110)) =>
  planOf('ct unlock', { vmid: '110' }, world, { ...around, nodes: nodesAllowing('guest.unlock') });
