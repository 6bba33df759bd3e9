import type { ChangeOf } from '../../src/core/changes/change.ts';
import { type CheckContext, defineCheck } from '../../src/core/changes/check.ts';
import { fail } from '../../src/core/failure.ts';
import type { NodePreference } from '../../src/core/ha.ts';
import { haPriorityOf } from '../../src/core/ha-moves.ts';
import { type KeepOffOrder, keepOffLine } from '../../src/core/keep-off.ts';
import { otherNodeOfJob } from '../../src/core/old-copies.ts';
import { ANY_NODE } from '../failover/ha-forecast.ts';
import { preferencesAfter } from './changes/ha-preferences.ts';

const KINDS = [
  'create',
  'replace',
  'start',
  'move',
  'recover',
  'download-template',
  'node-off',
  'node-returned',
  'maintenance',
  'replication',
  'ha',
  'ha-rule',
] as const;
type NodeBoundChange = ChangeOf<(typeof KINDS)[number]>;

/**
 * A node that an alert says must stay off gets no work, since people would switch it on for that. A change that only
 * waits for the node, a new replication job or a rule of HA, goes ahead, and its card repeats that the node must stay off.
 */
export const keptOffCheck = defineCheck({
  name: 'kept-off',
  kinds: KINDS,
  // Disabling a job is how the lost changes are kept, and the check newer-data judges its removal.
  concerns: (change) => change.kind !== 'replication' || !['disable', 'remove'].includes(change.how),
  async inspect(changes, context) {
    const offlineNodes = (await context.everything.nodes()).filter(({ online }) => !online).map(({ name }) => name);
    if (offlineNodes.length === 0) return {};
    const orders = (await context.keepOffOrders()).filter(({ node }) => offlineNodes.includes(node));
    if (orders.length === 0) return {};
    const neededNodes = await Promise.all(changes.map((change) => neededNode(change, context)));
    const violated = orders.find(({ node }) => neededNodes.includes(node));
    if (violated) refuse(violated, context);
    const lines = (await Promise.all(orders.map((order) => warningLines(order, changes, context)))).flat();
    if (lines.length === 0) return { risks: [] };
    return { risks: [{ code: 'kept-off', says: lines.join(' ') }] };
  },
});

/** Returns the node that has to be up for this change. */
async function neededNode(change: NodeBoundChange, context: CheckContext): Promise<string | undefined> {
  if (change.kind === 'replication') {
    const job = (await context.everything.replicationJobs()).find(({ id }) => id === change.job);
    const guest = context.guest(change.vmid);
    if (!job || !guest || change.how === 'add') return undefined;
    return otherNodeOfJob(job, guest);
  }
  if (change.kind === 'move' || change.kind === 'recover') return change.target;
  if (change.kind === 'node-off' && !change.reboot) return undefined;
  if (change.kind === 'maintenance' && change.enable) return undefined;
  return 'node' in change ? change.node : undefined;
}

function refuse({ node, alert }: KeepOffOrder, { what }: CheckContext): never {
  return fail('conflict', {
    what,
    why: `it needs ${node}, which must not be started or reconnected yet`,
    next: `read what has to be done first: {root}alert show ${alert}`,
    nodes: [node],
  });
}

async function warningLines(
  order: KeepOffOrder,
  changes: readonly NodeBoundChange[],
  context: CheckContext,
): Promise<string[]> {
  const { node } = order;
  const replicates = changes.some((change) => change.kind === 'replication' && change.target === node);
  const lines: string[] = [];
  if (replicates) lines.push(`This replicates to ${node} as soon as that is up.`);
  if (await attractsGuests(node, changes, context))
    lines.push(`After this, HA may move guests to ${node} as soon as that is up.`);
  if (lines.length > 0) lines.push(keepOffLine(order));
  return lines;
}

/** Whether HA prefers the node for a guest from now on, or is allowed again to take a guest there. */
async function attractsGuests(node: string, changes: readonly NodeBoundChange[], { everything }: CheckContext) {
  const haChanges = changes.filter((change) => change.kind === 'ha' || change.kind === 'ha-rule');
  if (haChanges.length === 0) return false;
  const [setup, guests] = await Promise.all([everything.haSetup(), everything.guests()]);
  const [before, after] = [preferencesAfter(setup, []), preferencesAfter(setup, haChanges)];
  return guests.some((guest) => {
    const prefers = (home: NodePreference = ANY_NODE) => haPriorityOf(home, node) > haPriorityOf(home, guest.node);
    const failsBack = haChanges.some((change) => change.kind === 'ha' && change.vmid === guest.vmid && change.failback);
    return prefers(after.get(guest.vmid)) && (failsBack || !prefers(before.get(guest.vmid)));
  });
}
