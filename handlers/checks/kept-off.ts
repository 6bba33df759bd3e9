import { type KeepOffOrder, keepOffLine } from '../../src/core/alerts/keep-off.ts';
import type { ChangeOf } from '../../src/core/changes/change.ts';
import { type CheckContext, defineCheck } from '../../src/core/changes/check.ts';
import { throwRefusal } from '../../src/core/failure.ts';
import { haSid } from '../../src/core/ha/ha.ts';
import { haMovesBecause, haMoveTo, readHaView, withHaService, withHaSettings } from '../../src/core/ha/ha-moves.ts';
import { otherNodeOfJob } from '../../src/core/ha/old-copies.ts';
import { NO_NODE_PREFERENCE } from '../../src/core/ha/survival.ts';
import { asCode, cardText } from '../../src/core/text/card-text.ts';
import { isSamePreference } from '../ha/survival/ha-forecast.ts';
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
    if (violated) refuse(violated);
    const lines = (await Promise.all(orders.map((order) => warningLines(order, changes, context)))).flat();
    if (lines.length === 0) return { risks: [] };
    return { risks: [{ code: 'kept-off', says: lines.join(' ') }] };
  },
});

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

function refuse({ node, alert }: KeepOffOrder): never {
  return throwRefusal('conflict', {
    why: `this needs ${node}, which must not be started or reconnected yet`,
    next: cardText`read what has to be done first: ${asCode(`{root}alert show ${alert}`)}`,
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

/** Whether the changes give HA a new reason to take a guest to the node. */
async function attractsGuests(node: string, changes: readonly NodeBoundChange[], { everything }: CheckContext) {
  const haChanges = changes.filter((change) => change.kind === 'ha' || change.kind === 'ha-rule');
  if (haChanges.length === 0) return false;
  const [setup, guests, ha] = await Promise.all([everything.haSetup(), everything.guests(), readHaView(everything)]);
  const [before, after] = [preferencesAfter(setup, []), preferencesAfter(setup, haChanges)];
  const ofGuests = haChanges.filter((change) => change.kind === 'ha');
  return guests.some((guest) => {
    const { vmid } = guest;
    const own = ofGuests.filter((change) => change.vmid === vmid);
    const { nodes, strict } = after.get(vmid) ?? NO_NODE_PREFERENCE;
    const hasNewNodes = !isSamePreference(before.get(vmid) ?? NO_NODE_PREFERENCE, { nodes, strict });
    if (own.some(({ how }) => how === 'remove') || (own.length === 0 && !hasNewNodes)) return false;
    // A better third node is no protection, since it may be away when HA chooses.
    const present = { ...ha, available: [guest.node] };
    let changed = withHaService(present, { sid: haSid(guest), node: guest.node });
    if (hasNewNodes) changed = withHaSettings(changed, vmid, { nodes, strict });
    // The change of a group does not say whether that fails back.
    if (hasNewNodes && setup.kind === 'groups') changed = withHaSettings(changed, vmid, { failback: true });
    for (const { failback, rebalance } of own) {
      if (failback !== undefined) changed = withHaSettings(changed, vmid, { failback });
      if (rebalance !== undefined) changed = withHaSettings(changed, vmid, { autoRebalance: rebalance });
    }
    const move = haMoveTo(changed, vmid, node);
    if (move.moves === 'no') return false;
    if (move.moves === 'unknown')
      return hasNewNodes || own.some(({ how, failback, rebalance }) => how === 'add' || failback || rebalance);
    return move.reasons.some((reason) => !haMovesBecause(haMoveTo(present, vmid, node), reason));
  });
}
