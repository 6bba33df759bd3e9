import type { HaPlacement } from '../../../src/core/cluster/cluster.ts';
import { answerOf } from '../../support/commands/call-command.ts';
import { anywhere, type FakeWorld, fourNodes } from '../../support/commands/fake-cluster-reader.ts';
import { started } from './managed-guests.ts';

const home = (sid: string, nodes: readonly string[], strict = true): HaPlacement => ({
  ...anywhere(sid),
  rule: `home-${sid.slice(3)}`,
  nodes: nodes.map((name, index) => ({ name, priority: nodes.length - index })),
  strict,
});

/** 103 has its replica on ovh3. */
export function withHa(change: (world: FakeWorld) => void = () => {}): FakeWorld {
  const world = fourNodes();
  world.services = [started('ct:103', 'ovh1')];
  world.homes = [home('ct:103', ['ovh1', 'ovh3'])];
  change(world);
  return world;
}
export const list = (world: FakeWorld) => answerOf('ha list', {}, world);
