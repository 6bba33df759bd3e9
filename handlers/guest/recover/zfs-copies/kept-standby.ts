import type { GuestDetail } from '../../../../src/core/cluster/cluster.ts';
import type { PlanContext } from '../../../../src/core/commands/command.ts';
import { unlessFailed } from '../../../../src/core/failure.ts';
import type { KeptContents } from '../../../../src/core/old-disks/contents.ts';
import { recordStep } from '../../../../src/core/operations/record.ts';
import type { PlannedStep } from '../../../../src/core/plans/plan.ts';
import { guestLabel } from '../../../../src/core/pve/guest-label.ts';
import { isAttachedDisk } from '../../../../src/core/pve/volumes.ts';
import { datasetOfDisk } from '../../../../src/core/recovery/sent-copy.ts';
import { STARTED_STANDBY_RECORDS, type StartedStandby } from '../../../../src/core/store/started-standbys.ts';
import { listSenderTargets, senderDanger, senderLinesFact, targetsUsedBy } from '../../sender-targets.ts';

/** Disks that were kept may be a standby's. A guest that goes back to them runs on the target of their sender. */

/** `guest` has the node and the volumes of the kept config, which the check `sender-returns` cannot read. */
export async function planKeptStandby(
  guest: GuestDetail,
  contents: KeptContents | undefined,
  leftAt: number,
  context: PlanContext,
) {
  const { node, vmid } = guest;
  const onNode = await listSenderTargets(node, context);
  const targets = await targetsUsedBy(guest, onNode, context);
  if (targets.length === 0 && (contents?.standbyAt ?? contents?.olderStandbyAt) === undefined)
    return { risks: [], facts: [], steps: [] };
  const disks = guest.volumes.filter((disk) => disk.storage && isAttachedDisk(disk));
  const pools = await unlessFailed(() => context.everything.zfsPools());
  const datasets = disks.flatMap((disk) => datasetOfDisk(disk, pools) ?? []);
  const volumes = disks.map(({ volid }) => volid);
  return {
    risks: [senderDanger(vmid, node)],
    facts: [senderLinesFact(node, targets[0]?.home, datasets)],
    steps: [takeoverStep(guest, { cluster: context.reader.name, vmid, volumes, lastSeenAt: leftAt })],
  };
}

/** Monitoring reads this record, and reminds of the sender once the guest runs. */
export function takeoverStep(guest: GuestDetail, value: StartedStandby): PlannedStep {
  const write = { shelf: STARTED_STANDBY_RECORDS, key: `${value.cluster}/${value.vmid}`, value };
  return recordStep(write, null, { name: 'takeover', says: `Recording that ${guestLabel(guest)} takes over` });
}
