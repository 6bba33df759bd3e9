import { changesOfPlan } from '../../../src/core/changes/step-changes.ts';
import type { CardText } from '../../../src/core/chat/card.ts';
import type { PlanContext } from '../../../src/core/commands/command.ts';
import { DRAIN_RECORDS, drainSchema, readRecords } from '../../../src/core/store/kept-records.ts';
import { cardText, commandText } from '../../../src/core/text/card-text.ts';

/** A drained node. No new guests are placed on it, since it may go off at any time. */
export interface EmptiedNode {
  readonly node: string;
  /** With `emptying` and `going-off`, a run is at that very part. With `maintenance`, only HA says so. */
  readonly state: 'emptied' | 'emptying' | 'going-off' | 'maintenance';
  /** A sentence without its full stop: `ovh2 was emptied, and may go off at any time`. */
  readonly why: string;
  readonly next: CardText;
}

type Context = Pick<PlanContext, 'everything' | 'kept' | 'underWay'>;

/** Reads the nodes that are emptied or being emptied, by name, no matter who asked for that or who may see it. */
export async function readEmptiedNodes({
  everything,
  kept,
  underWay,
}: Context): Promise<ReadonlyMap<string, EmptiedNode>> {
  const [nodes, drains, plans] = await Promise.all([
    everything.nodes(),
    readRecords(kept, DRAIN_RECORDS, drainSchema),
    underWay(),
  ]);
  const changes = plans.flatMap(({ current }) => changesOfPlan(current));
  // Of several reasons for one node, the last counts.
  const emptied = new Map<string, EmptiedNode>();
  const mark = (node: string, state: EmptiedNode['state']) => emptied.set(node, describeEmptied(node, state));
  for (const { name, hastate } of nodes) {
    if (hastate === 'maintenance') mark(name, 'maintenance');
  }
  for (const change of changes) {
    if (change.kind === 'node-off') mark(change.node, 'going-off');
  }
  // The record goes only when the last guest is home, which can take hours.
  const returning = changes.filter((change) => change.kind === 'node-returned').map(({ node }) => node);
  for (const { cluster, node } of drains) {
    if (cluster === everything.name && !returning.includes(node)) mark(node, 'emptied');
  }
  for (const change of changes) {
    if (change.kind === 'node-emptied') mark(change.node, 'emptying');
  }
  // A run that brings the guests home itself would only make `node return` wait.
  for (const change of plans.flatMap((plan) => changesOfPlan(plan))) {
    const found = change.kind === 'node-returned' && emptied.get(change.node);
    if (found) emptied.set(found.node, { ...found, next: `wait until the run on ${found.node} has ended` });
  }
  return emptied;
}

function describeEmptied(node: string, state: EmptiedNode['state']): EmptiedNode {
  const howToReturn = cardText`if it is ready for guests again: ${commandText('node return', { node })}`;
  switch (state) {
    case 'emptied':
      return { node, state, why: `${node} was drained, and may be switched off at any time`, next: howToReturn };
    case 'maintenance':
      return { node, state, why: `${node} is in maintenance, and may be switched off at any time`, next: howToReturn };
    case 'emptying':
      return {
        node,
        state,
        why: `${node} is being drained, so that it can be switched off`,
        next: 'wait until it has returned',
      };
    case 'going-off':
      return { node, state, why: `${node} is being rebooted or shut down`, next: 'wait until it is back' };
  }
}
