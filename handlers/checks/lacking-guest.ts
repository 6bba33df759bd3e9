import { isGuestChange, type PlanChange } from '../../src/core/changes/change.ts';
import { type CheckContext, defineCheck } from '../../src/core/changes/check.ts';
import { keptInBackup } from '../../src/core/chat/sole-copies.ts';
import type { GuestDetail } from '../../src/core/cluster/cluster.ts';
import { unlessFailed } from '../../src/core/failure.ts';
import { isSavedAfterShutdown, readKeptContents } from '../../src/core/old-disks/contents.ts';
import { type GuestLack, isGuestOfRecord, readGuestLacks } from '../../src/core/old-disks/lacks.ts';
import { goBackOffer } from '../../src/core/old-disks/offers.ts';
import { judgeKeptDisksOf, waitsForOldDisks } from '../../src/core/old-disks/read.ts';
import type { PlanDanger } from '../../src/core/plans/plan.ts';
import { taskSucceeded } from '../../src/core/pve/upid.ts';
import { readRecords } from '../../src/core/store/kept-records.ts';
import { SET_ASIDE_RECORDS, setAsideKey, setAsideSchema } from '../../src/core/store/set-aside.ts';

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
      else {
        const ofOldDisks = await newerDisksDangers(vmid, context);
        risks.push(...(ofOldDisks.length > 0 ? ofOldDisks : await movingTwinDangers(guest, context)));
      }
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

/** A twin that was backed up and set aside is on its way here. This copy has its number, and none of that backup. */
async function movingTwinDangers(guest: GuestDetail, context: CheckContext): Promise<readonly PlanDanger[]> {
  const { everything, kept, reader } = context;
  const { node, vmid } = guest;
  const [left] = (await readRecords(kept, SET_ASIDE_RECORDS, setAsideSchema))
    .filter((one) => one.cluster !== reader.name && one.vmid === vmid && one.isNumberHeld)
    .filter((one) => one.mac !== undefined && one.mac === guest.mac)
    .sort((a, b) => b.until - a.until);
  if (!left) return [];
  const contents = (await readKeptContents(kept)).get(setAsideKey(left));
  if (!isSavedAfterShutdown(left, contents) || contents?.hasGoneOn) return [];
  // An overwrite or root's restore leaves no note of the arrival, and whoever has started it since has decided.
  const list = await unlessFailed(() => everything.tasks(node, { since: 0, vmid }));
  const isSettled = list?.tasks.some(
    ({ exit = '', start, type }) => start >= left.until && /^(qm|vz)(start|restore)$/.test(type) && taskSucceeded(exit),
  );
  if (isSettled) return [];
  const says =
    'This copy lacks what its twin wrote in another cluster before that was backed up and set aside. To go on with that data, restore that backup here instead.';
  return [{ code: 'newer-copy', vmid, says, claims: [keptInBackup({ vmid })] }];
}

const isRestoreOf = (vmid: number, change: PlanChange): boolean =>
  isGuestChange(change) && change.vmid === vmid && change.countsAs.some(({ action }) => action.endsWith('.restore'));

const describeLack = ({ aside, lacks }: GuestLack): string =>
  `The guest was restored without ${lacks.join(', ')}, which no backup held. It would run without that data, which was last on ${aside.node}.`;
