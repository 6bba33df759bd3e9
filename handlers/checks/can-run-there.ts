import type { ChangeOf } from '../../src/core/changes/change.ts';
import { type CheckContext, defineCheck } from '../../src/core/changes/check.ts';
import { fail } from '../../src/core/failure.ts';
import type { Risk } from '../../src/core/plan.ts';
import { allInSlices } from '../../src/core/slices.ts';
import type { Verdict } from '../parts/fit/verdict.ts';
import { madeThere, movedThere, recoveredThere } from './parts/arrivals.ts';
import { refusalFor, risksOfGuest } from './parts/guests.ts';

type Arrives = ChangeOf<'move' | 'recover' | 'create' | 'replace'>;

/** Proxmox puts a guest on a node without looking whether it can start there. It then stays down. */
export const canRunThere = defineCheck({
  name: 'can-run-there',
  kinds: ['move', 'recover', 'create', 'replace'],
  concerns: (change) => change.kind !== 'move' || change.target !== undefined,
  async look(changes, context) {
    const verdicts = await allInSlices(changes, (change) => verdictOn(change, context));
    const visible = new Set((await context.reader.guests()).map(({ vmid }) => vmid));
    const risks = changes.flatMap((change, at) => judged(change, verdicts[at]!, visible.has(change.vmid), context));
    return { risks };
  },
});

function verdictOn(change: Arrives, context: CheckContext): Promise<Verdict> {
  if (change.kind === 'move') return movedThere(change, context);
  return change.kind === 'recover' ? recoveredThere(change, context) : madeThere(change, context);
}

/** Throws where something speaks against it. The reasons tell of a guest's disks and networks, so they go with the guest. */
function judged({ vmid }: Arrives, verdict: Verdict, isVisible: boolean, context: CheckContext): readonly Risk[] {
  const { against, risks } = verdict;
  const guest = context.guest(vmid);
  if (against.length === 0) return guest ? risksOfGuest(guest, risks, isVisible, context) : risks;
  const what = guest ? refusalFor(guest, context) : context.what;
  if (guest && !isVisible)
    return fail('conflict', { what, why: 'It cannot run where it would go', next: 'ask somebody who may see it' });
  return fail(against.some(({ code }) => code.startsWith('right:')) ? 'no-privilege' : 'conflict', {
    what,
    why: against.map(({ why }) => why).join('\n'),
    next: against.find(({ next }) => next)?.next ?? 'choose another node',
  });
}
