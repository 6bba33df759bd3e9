import { isGuestChange, type PlanChange } from '../../src/core/changes/change.ts';
import { defineCheck } from '../../src/core/changes/check.ts';
import { type GuestLack, isGuestOfRecord, readGuestLacks } from '../../src/core/old-disks/lacks.ts';
import type { PlanDanger } from '../../src/core/plans/plan.ts';

/** A guest that was recovered without one of its disks would run on an empty one, and write there. */
export const lackingGuestCheck = defineCheck({
  name: 'lacking-guest',
  kinds: ['start', 'configure'],
  concerns: (change) => change.kind === 'start' || change.values['onboot'] === '1',
  async inspect(changes, context) {
    const lacks = await readGuestLacks(context.kept, context.reader.name);
    const risks: PlanDanger[] = [];
    for (const { vmid } of changes) {
      const lack = lacks.get(vmid);
      const guest = context.configured(vmid);
      if (!lack || guest?.status !== 'stopped' || !isGuestOfRecord(lack.aside, guest)) continue;
      // This run gives it other disks first.
      if (context.changes.some((other) => isRestoreOf(vmid, other))) continue;
      risks.push({ code: 'not-in-backup', vmid, says: describeLack(lack) });
    }
    return { risks };
  },
});

const isRestoreOf = (vmid: number, change: PlanChange): boolean =>
  isGuestChange(change) && change.vmid === vmid && change.countsAs.some(({ action }) => action.endsWith('.restore'));

const describeLack = ({ aside, lacks }: GuestLack): string =>
  `The guest was restored without ${lacks.join(', ')}, which no backup held. It would run without that data, which was last on ${aside.node}.`;
