import { BACKUP_TEST } from '../../src/core/backups/restore-tests/verdict.ts';
import type { ChangeOf, PlanChange } from '../../src/core/changes/change.ts';
import { type CheckContext, defineCheck } from '../../src/core/changes/check.ts';
import type { CardText } from '../../src/core/chat/card.ts';
import { throwRefusal } from '../../src/core/failure.ts';
import type { PlanDanger } from '../../src/core/plans/plan.ts';
import { cardText } from '../../src/core/text/card-text.ts';
import { type EmptiedNode, readEmptiedNodes } from '../node/drain/emptied-nodes.ts';
import { makesHaStart } from './changes/ha-state.ts';

const KINDS = ['create', 'replace', 'move', 'start', 'recover', 'ha'] as const;
type ArrivalChange = ChangeOf<(typeof KINDS)[number]>;

/** People were told that an emptied node may go off, so no guest lands or is started there until it has returned. */
export const emptiedNodeCheck = defineCheck({
  name: 'emptied-node',
  kinds: KINDS,
  concerns(change) {
    // HA itself chooses no node that is in maintenance.
    if (change.kind === 'move') return change.target !== undefined;
    return change.kind !== 'ha' || makesHaStart(change);
  },
  async inspect(changes, context) {
    const emptied = await readEmptiedNodes(context);
    const broughtBack = new Set(context.changes.flatMap(nodesBroughtBack));
    const recovered = new Set(changes.filter(({ kind }) => kind === 'recover').map(({ vmid }) => vmid));
    const risks = changes.flatMap((change): readonly PlanDanger[] => {
      const node = arrivalNode(change, context);
      if (node === undefined || broughtBack.has(node)) return [];
      const found = emptied.get(node);
      if (!found) return [];
      // The only replica may lie there, and the guest is down until it is recovered.
      if (recovered.has(change.vmid))
        return [{ code: 'emptied-node', says: `${found.why}. Make sure that it stays on.`, vmid: change.vmid }];
      const next = context.plan.command === BACKUP_TEST ? found.next : adviceFor(change, found);
      return throwRefusal('conflict', { why: found.why, next });
    });
    return { risks };
  },
});

/** A plan may itself return or reboot a node, and then start guests there. */
function nodesBroughtBack(change: PlanChange): readonly string[] {
  if (change.kind === 'node-returned') return [change.node];
  if (change.kind === 'maintenance' && !change.enable) return [change.node];
  if (change.kind === 'node-off' && change.reboot) return [change.node];
  return [];
}

/** Returns undefined where the guest runs there already, and is only started again. */
function arrivalNode(change: ArrivalChange, context: CheckContext): string | undefined {
  if (change.kind === 'move' || change.kind === 'recover') return change.target;
  if (change.kind === 'create' || change.kind === 'replace') return change.node;
  const guest = context.guest(change.vmid);
  const node = change.kind === 'start' ? change.node : guest?.node;
  if (guest?.status === 'running' && guest.node === node) return undefined;
  return node;
}

function adviceFor({ kind }: ArrivalChange, { next }: EmptiedNode): CardText {
  const instead = kind === 'create' || kind === 'move' ? 'choose another node' : 'move it to another node first';
  return cardText`${instead}, or ${next}`;
}
