import type { ChangeOf } from '../../src/core/changes/change.ts';
import { type CheckContext, defineCheck } from '../../src/core/changes/check.ts';
import { fail } from '../../src/core/failure.ts';
import { type KeepOff, orderLine } from '../../src/core/keep-off.ts';
import type { Risk } from '../../src/core/plan.ts';
import { ANYWHERE, type Home, priorityOn } from '../parts/failover.ts';
import { otherEnd } from '../parts/newer-data.ts';
import { homesOf } from './parts/homes.ts';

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
type Leading = ChangeOf<(typeof KINDS)[number]>;

/**
 * A node that an alert says must stay off gets no work, since people would switch it on for that. What only waits for the
 * node, a new replication job or a rule of HA, goes ahead with the order on its card.
 */
export const keptOff = defineCheck({
  name: 'kept-off',
  kinds: KINDS,
  // To disable a job is how the lost changes are kept, and the check newer-data looks at its removal.
  concerns: (change) => change.kind !== 'replication' || !['disable', 'remove'].includes(change.how),
  async look(changes, context) {
    const away = (await context.everything.nodes()).filter(({ online }) => !online).map(({ name }) => name);
    if (away.length === 0) return {};
    const orders = (await context.keptOff()).filter(({ node }) => away.includes(node));
    if (orders.length === 0) return {};
    const needed = await Promise.all(changes.map((change) => neededNode(change, context)));
    const against = orders.find(({ node }) => needed.includes(node));
    if (against) refuse(against, context);
    const said = (await Promise.all(orders.map((order) => linesFor(order, changes, context)))).flat();
    const risks: Risk[] = said.length > 0 ? [{ code: 'kept-off', says: said.join(' ') }] : [];
    return { risks };
  },
});

/** The node that has to be up for this change. */
async function neededNode(change: Leading, context: CheckContext): Promise<string | undefined> {
  if (change.kind === 'replication') {
    const job = (await context.everything.replicationJobs()).find(({ id }) => id === change.job);
    const guest = context.guest(change.vmid);
    return job && guest && change.how !== 'add' ? otherEnd(job, guest) : undefined;
  }
  if (change.kind === 'move' || change.kind === 'recover') return change.target;
  if (change.kind === 'node-off') return change.reboot ? change.node : undefined;
  if (change.kind === 'maintenance') return change.enable ? undefined : change.node;
  return 'node' in change ? change.node : undefined;
}

function refuse({ node, alert, isSoon }: KeepOff, { what }: CheckContext): never {
  return fail('conflict', {
    what,
    why: `it needs ${node}, which ${isSoon ? 'must not be started yet' : 'must stay OFF'}`,
    next: `read what has to be done first: {root}alert show ${alert}`,
  });
}

async function linesFor(order: KeepOff, changes: readonly Leading[], context: CheckContext): Promise<string[]> {
  const { node } = order;
  const replicates = changes.some((change) => change.kind === 'replication' && change.target === node);
  const draws = await drawsGuestsTo(node, changes, context);
  const lines = [
    ...(replicates ? [`This replicates to ${node} as soon as that is up.`] : []),
    ...(draws ? [`After this, HA may move guests to ${node} as soon as that is up.`] : []),
  ];
  return lines.length > 0 ? [...lines, orderLine(order)] : [];
}

/** Whether HA prefers the node for a guest from now on, or is allowed again to take a guest there. */
async function drawsGuestsTo(node: string, changes: readonly Leading[], { everything }: CheckContext) {
  const own = changes.filter((change) => change.kind === 'ha' || change.kind === 'ha-rule');
  if (own.length === 0) return false;
  const [setup, guests] = await Promise.all([everything.haSetup(), everything.guests()]);
  const [before, after] = [homesOf(setup, []), homesOf(setup, own)];
  return guests.some((guest) => {
    const prefers = (home: Home = ANYWHERE) => priorityOn(home, node) > priorityOn(home, guest.node);
    const failsBack = own.some((change) => change.kind === 'ha' && change.vmid === guest.vmid && change.failback);
    return prefers(after.get(guest.vmid)) && (failsBack || !prefers(before.get(guest.vmid)));
  });
}
