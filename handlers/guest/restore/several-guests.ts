import {
  describeFillLimit,
  judgeRestoreRoom,
  leastDataOf,
  needOfRestore,
  type RestoreNeed,
  sumOfNeeds,
} from '../../../src/core/backups/restore-room.ts';
import { chooseSureOnesFirst } from '../../../src/core/changes/joint-plan.ts';
import { changesOfPlan } from '../../../src/core/changes/step-changes.ts';
import type { Guest } from '../../../src/core/cluster/cluster.ts';
import type { PlanBody, PlanContext } from '../../../src/core/commands/command.ts';
import { fail } from '../../../src/core/failure.ts';
import type { PlanDanger } from '../../../src/core/plans/plan.ts';
import { guestLabel } from '../../../src/core/pve/guest-label.ts';
import { formatBytes } from '../../../src/core/text/format.ts';
import type { InPlaceIntent } from './intent.ts';

/** `restore` takes a list only of guests whose numbers are free, as on a host that was installed anew. It destroys nothing. */

export function assertMayBeInList(guest: Guest, gone: boolean, overwrite: boolean | undefined): void {
  const what = `${guestLabel(guest)} was not restored`;
  if (!gone)
    fail('conflict', {
      what,
      why: 'A list takes only guests whose numbers are free, and this one exists',
      next: 'leave it out, and restore it by itself',
    });
  if (!overwrite)
    fail('bad-input', {
      what,
      why: 'A list brings guests back under their old numbers, and makes no copies',
      next: 'add overwrite:yes',
    });
}

interface Claim extends RestoreNeed {
  readonly place: string;
}

/** Each guest fits by itself. Those that surely fit get their room first, and only one that surely does not is refused. */
export async function withRoomForAll(
  plan: PlanBody<InPlaceIntent>,
  guest: Guest,
  { everything, joint }: PlanContext,
): Promise<PlanBody<InPlaceIntent>> {
  if (!joint) return plan;
  const { backup, node } = plan.intent;
  const [archived, storages, { found }] = await Promise.all([
    everything.backupGuest(node, backup),
    everything.storages(node),
    everything.backups({ vmid: guest.vmid, node }),
  ]);
  const disks = archived.disks.filter(({ storage }) => storage !== undefined);
  const given = changesOfPlan(plan).find((change) => change.kind === 'create')?.given['storage'];
  const storage = storages.find(({ id }) => id === (given ?? disks[0]?.storage));
  if (storage?.free === undefined) return plan;
  const listed = found.find(({ volid }) => volid === backup);
  const fullSize = disks.reduce((sum, { size }) => sum + size, 0);
  const own: Claim = {
    place: storage.shared ? storage.id : `${storage.id} of ${node}`,
    ...needOfRestore(storage, fullSize, listed ? leastDataOf(listed) : 0),
  };
  const free = `${own.place} has ${formatBytes(storage.free)} free`;
  const { isSure } = await chooseSureOnesFirst<Claim>(joint, (earlier) => {
    const claims = [...earlier.filter(({ place }) => place === own.place), own];
    const verdict = judgeRestoreRoom(storage, claims);
    if (verdict !== 'does-not-fit') return { choice: own, isSure: verdict === 'fits' };
    return fail('conflict', {
      what: `${guestLabel(guest)} was not restored`,
      why: `Together the guests need at least ${formatBytes(sumOfNeeds(claims).least)}, and ${free}`,
      next: 'ask for fewer guests, free space there, or choose another storage: or node:',
    });
  });
  const { risks = [] } = plan;
  if (isSure || risks.some(({ code }) => code === 'may-not-fit')) return plan;
  const tight: PlanDanger = {
    code: 'may-not-fit',
    says: `Together the restored disks may outgrow their storage: ${free}. ${describeFillLimit(storage)}`,
  };
  return { ...plan, risks: [...risks, tight] };
}
