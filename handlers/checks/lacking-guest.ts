import { isGuestChange, type PlanChange } from '../../src/core/changes/change.ts';
import { type CheckContext, defineCheck } from '../../src/core/changes/check.ts';
import { type GuestLack, isGuestOfRecord, readGuestLacks } from '../../src/core/old-disks/lacks.ts';
import { goBackOffer } from '../../src/core/old-disks/offers.ts';
import { judgeKeptDisksOf, waitsForOldDisks } from '../../src/core/old-disks/read.ts';
import type { PlanDanger } from '../../src/core/plans/plan.ts';

/**
 * A guest that was recovered without one of its disks would run on an empty one, and write there. One that has not run
 * since its restore would leave its last changes behind for good.
 */
export const lackingGuestCheck = defineCheck({
  name: 'lacking-guest',
  kinds: ['start', 'configure'],
  concerns: (change) => change.kind === 'start' || change.values['onboot'] === '1',
  async inspect(changes, context) {
    const lacks = await readGuestLacks(context.kept, context.reader.name);
    const risks: PlanDanger[] = [];
    for (const { vmid } of changes) {
      const guest = context.configured(vmid);
      if (guest?.status !== 'stopped') continue;
      // This run gives it other disks first.
      if (context.changes.some((other) => isRestoreOf(vmid, other))) continue;
      const lack = lacks.get(vmid);
      if (lack && isGuestOfRecord(lack.aside, guest))
        risks.push({ code: 'not-in-backup', vmid, says: describeLack(lack) });
      else risks.push(...(await newerDisksDangers(vmid, context)));
    }
    return { risks };
  },
});

/** While their node is away, the restored disks are all that the guest can start from. */
async function newerDisksDangers(vmid: number, context: CheckContext): Promise<readonly PlanDanger[]> {
  const newer = (await judgeKeptDisksOf(vmid, context)).find(waitsForOldDisks);
  if (!newer) return [];
  const says = `The guest has not run since its restore, and would start with older data than its old disks on ${newer.aside.node} have.`;
  return [{ code: 'newer-copy', vmid, says, offers: [goBackOffer(newer.aside)] }];
}

const isRestoreOf = (vmid: number, change: PlanChange): boolean =>
  isGuestChange(change) && change.vmid === vmid && change.countsAs.some(({ action }) => action.endsWith('.restore'));

const describeLack = ({ aside, lacks }: GuestLack): string =>
  `The guest was restored without ${lacks.join(', ')}, which no backup held. It would run without that data, which was last on ${aside.node}.`;
