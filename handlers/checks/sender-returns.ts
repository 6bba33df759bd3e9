import { isGuestChange, type PlanChange } from '../../src/core/changes/change.ts';
import { type CheckContext, defineCheck } from '../../src/core/changes/check.ts';
import { changesOfPlan } from '../../src/core/changes/step-changes.ts';
import type { Fact } from '../../src/core/chat/card.ts';
import { unlessFailed } from '../../src/core/failure.ts';
import { isAttachedDisk } from '../../src/core/pve/volumes.ts';
import { linesToStopSender } from '../../src/core/recovery/sender-lines.ts';
import { listStandbyConfigs, type StandbyConfig } from '../../src/core/recovery/sent-copy.ts';
import { isSameNode } from '../../src/core/systems/zfs-copies.ts';
import { mapWithLimit } from '../../src/core/waiting/slices.ts';
import { makesHaStart } from './changes/ha-state.ts';

/** A standby runs on the target of the job that sends its disks, whichever command starts it. */
export const senderReturnsCheck = defineCheck({
  name: 'sender-returns',
  kinds: ['start', 'ha'],
  concerns: isStart,
  async inspect(_changes, context) {
    const standbys = await findStarting(changesOfPlan(context.plan), context);
    const own = standbys.filter(({ vmid }) => context.changes.some((one) => isStart(one) && vmidOf(one) === vmid));
    if (own.length === 0) return {};
    // The guests of one request share one block of lines.
    const all = context.joint ? await findStarting(await context.joint.changes, context) : standbys;
    const ofJob = Map.groupBy(all, ({ node, home = '' }) => `${node} ${home}`);
    return {
      risks: own.map(({ node, vmid }) => ({
        code: 'sender-returns',
        vmid,
        says: `Stop the sender first, whether it pushes or pulls: its next run discards all that is written on ${node}. Details has root’s lines.`,
      })),
      observations: [...ofJob.values()].map(linesFact),
    };
  },
});

interface StartingStandby extends StandbyConfig {
  /** The node that has sent it. It is undefined if the asker may not see that cluster. */
  readonly home: string | undefined;
}

function isStart(change: PlanChange): boolean {
  return change.kind === 'start' || makesHaStart(change);
}

const vmidOf = (change: PlanChange): number | undefined => (isGuestChange(change) ? change.vmid : undefined);

/** A guest that gets other disks first is no standby then, and one that is only started again has run before. */
async function findStarting(
  changes: readonly PlanChange[],
  context: CheckContext,
): Promise<readonly StartingStandby[]> {
  const { clusters, everything } = context;
  const known = ((await everything.foreignCopies?.()) ?? []).flatMap(({ cluster, report }) => {
    const isVisible = clusters.some(({ name }) => name === cluster);
    return listStandbyConfigs(report).map((one) => ({ ...one, home: isVisible ? one.original.node : undefined }));
  });
  const starting = known.filter(({ vmid }) => {
    const own = changes.filter((change) => vmidOf(change) === vmid);
    return own.some(isStart) && !own.some(({ kind }) => ['create', 'replace', 'stop'].includes(kind));
  });
  const found = await mapWithLimit(starting, async (standby) => {
    const guest = (await everything.guests()).find(({ vmid }) => vmid === standby.vmid);
    if (!guest || !isSameNode(standby, { cluster: everything.name, node: guest.node })) return [];
    // The config may have changed since monitoring read the copies. If it cannot be read, those count.
    const detail = await unlessFailed(() => everything.guestDetail(guest));
    const disks = standby.disks.filter(
      ({ source }) => detail?.volumes.some((disk) => isAttachedDisk(disk) && disk.volid === source) ?? true,
    );
    return disks.length > 0 ? [{ ...standby, node: guest.node, disks }] : [];
  });
  return found.flat();
}

function linesFact(standbys: readonly StartingStandby[]): Fact {
  const datasets = new Set(standbys.flatMap(({ disks }) => disks.map(({ dataset }) => dataset)));
  const value = linesToStopSender(standbys[0]?.home, [...datasets]).join('\n');
  return { label: `To stop the sender, as root on ${standbys[0]?.node ?? ''}`, value, isShell: true };
}
