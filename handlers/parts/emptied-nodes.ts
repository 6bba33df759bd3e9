import { changesOf } from '../../src/core/changes/of-step.ts';
import type { PlanContext } from '../../src/core/command.ts';
import { DRAINS, drainSchema, readRecords } from '../../src/core/records-kept.ts';

/** A node that takes no guests, since it may go off at any time. */
export interface EmptiedNode {
  readonly node: string;
  /** `emptying`, `going-off`: a run that does so is approved or under way. `maintenance`: only HA's mode says so. */
  readonly state: 'emptied' | 'emptying' | 'going-off' | 'maintenance';
  /** A sentence without its full stop: `ovh2 was emptied, and may go off at any time`. */
  readonly why: string;
  readonly next: string;
}

type Context = Pick<PlanContext, 'everything' | 'kept' | 'underWay'>;

/** The nodes that are emptied or being emptied, by name. It does not matter who asked for it, or who may see that. */
export async function emptiedNodes({ everything, kept, underWay }: Context): Promise<ReadonlyMap<string, EmptiedNode>> {
  const [nodes, drains, plans] = await Promise.all([
    everything.nodes(),
    readRecords(kept, DRAINS, drainSchema),
    underWay(),
  ]);
  const changes = plans.flatMap(changesOf);
  // Of several reasons for one node, the last counts.
  const found = [
    ...nodes.filter(({ hastate }) => hastate === 'maintenance').map(({ name }) => told(name, 'maintenance')),
    ...changes.flatMap((change) => (change.kind === 'node-off' ? [told(change.node, 'going-off')] : [])),
    ...drains.filter(({ cluster }) => cluster === everything.name).map(({ node }) => told(node, 'emptied')),
    ...changes.flatMap((change) => (change.kind === 'node-emptied' ? [told(change.node, 'emptying')] : [])),
  ];
  return new Map(found.map((one) => [one.node, one]));
}

function told(node: string, state: EmptiedNode['state']): EmptiedNode {
  const back = `if it is ready for guests again: {root}node return node:${node}`;
  switch (state) {
    case 'emptied':
      return { node, state, why: `${node} was emptied, and may go off at any time`, next: back };
    case 'maintenance':
      return { node, state, why: `${node} is in maintenance, and may go off at any time`, next: back };
    case 'emptying':
      return {
        node,
        state,
        why: `${node} is being emptied, so that it can go off`,
        next: 'wait until it has returned',
      };
    case 'going-off':
      return { node, state, why: `${node} is being rebooted or shut down`, next: 'wait until it is back' };
  }
}
