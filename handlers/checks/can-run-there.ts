import { BACKUP_TEST } from '../../src/core/backups/restore-tests/verdict.ts';
import type { ChangeOf } from '../../src/core/changes/change.ts';
import { type CheckContext, defineCheck } from '../../src/core/changes/check.ts';
import { fail } from '../../src/core/failure.ts';
import type { PlanDanger } from '../../src/core/plans/plan.ts';
import { allInSlices } from '../../src/core/waiting/slices.ts';
import type { PlacementVerdict } from '../guest/placement/verdict.ts';
import { committedMemoryByNode, overcommitDanger } from '../node/drain/capacity.ts';
import { judgeCreatedGuest, judgeMovedGuest, judgeRecoveredGuest } from './changes/arrivals.ts';
import { attributeDangersToGuest, refusalTitleFor } from './changes/guests.ts';

type ArrivalChange = ChangeOf<'move' | 'recover' | 'create' | 'replace'>;

/** Proxmox puts a guest on a node without looking whether it can start there. It then stays down. */
export const canRunThereCheck = defineCheck({
  name: 'can-run-there',
  kinds: ['move', 'recover', 'create', 'replace'],
  concerns: (change) => change.kind !== 'move' || change.target !== undefined,
  async inspect(changes, context) {
    const judged = await allInSlices(changes, async (change) => ({
      change,
      verdict: await judgeArrival(change, context),
    }));
    const visible = new Set((await context.reader.guests()).map(({ vmid }) => vmid));
    const risks = judged.flatMap(({ change, verdict }) =>
      dangersOrRefusal(change, verdict, visible.has(change.vmid), context),
    );
    return { risks: [...risks, ...(await sharedMemoryDangers(changes, context))] };
  },
});

/** The guests of a node that is emptied may each fit on their target, but not all together. */
async function sharedMemoryDangers(
  changes: readonly ArrivalChange[],
  context: CheckContext,
): Promise<readonly PlanDanger[]> {
  const emptied = context.changes.find((change) => change.kind === 'node-emptied');
  if (!emptied) return [];
  const moves = changes.filter((change) => change.kind === 'move');
  const leaving = moves.filter(({ running, target }) => running && target !== emptied.node);
  const targets = new Map(leaving.map(({ vmid, target }) => [vmid, target]));
  const [guests, nodes] = await Promise.all([context.everything.guests(), context.everything.nodes()]);
  const committed = committedMemoryByNode(
    guests.map((guest) => ({ ...guest, node: targets.get(guest.vmid) ?? guest.node })),
  );
  return nodes
    .filter(({ name }) => leaving.some(({ target }) => target === name))
    .filter(({ name, memoryTotal }) => memoryTotal !== undefined && (committed.get(name) ?? 0) > memoryTotal)
    .map(({ name }) => overcommitDanger(name));
}

function judgeArrival(change: ArrivalChange, context: CheckContext): Promise<PlacementVerdict> {
  if (change.kind === 'move') return judgeMovedGuest(change, context);
  if (change.kind === 'recover') return judgeRecoveredGuest(change, context);
  return judgeCreatedGuest(change, context);
}

/** Throws where there is an obstacle. The reasons reveal a guest's disks and networks, so only who sees it reads them. */
export function dangersOrRefusal(
  { vmid }: ArrivalChange,
  verdict: PlacementVerdict,
  isVisible: boolean,
  context: CheckContext,
): readonly PlanDanger[] {
  const { against, risks } = verdict;
  const guest = context.guest(vmid);
  if (against.length === 0) {
    if (!guest) return risks;
    return attributeDangersToGuest(guest, risks, isVisible, context);
  }
  const what = guest ? refusalTitleFor(guest, context) : context.what;
  if (guest && !isVisible)
    return fail('conflict', {
      what,
      why: 'The guest cannot run on the node that it would move to',
      next: 'ask somebody who may see it',
    });
  const lacksRight = against.some(({ code }) => code.startsWith('right:'));
  return fail(lacksRight ? 'no-privilege' : 'conflict', {
    what,
    why: against.map(({ why }) => why).join('\n'),
    next:
      against.find(({ next }) => next)?.next ??
      (context.plan.command === BACKUP_TEST ? 'mend that on the node' : 'choose another node'),
  });
}
