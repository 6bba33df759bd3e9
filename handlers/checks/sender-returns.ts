import { isGuestChange, type PlanChange } from '../../src/core/changes/change.ts';
import { type CheckContext, defineCheck } from '../../src/core/changes/check.ts';
import { changesOfPlan } from '../../src/core/changes/step-changes.ts';
import type { Fact } from '../../src/core/chat/card.ts';
import { unlessFailed } from '../../src/core/failure.ts';
import { listTargets } from '../../src/core/recovery/sent-copy.ts';
import { mapWithLimit } from '../../src/core/waiting/slices.ts';
import {
  listSenderTargets,
  type SenderTarget,
  senderDanger,
  senderLinesFact,
  targetsUsedBy,
} from '../guest/sender-targets.ts';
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
    const ofJob = Map.groupBy(
      all.flatMap(({ targets }) => targets),
      ({ node, home = '' }) => `${node} ${home}`,
    );
    return {
      risks: own.map(({ node, vmid }) => senderDanger(vmid, node)),
      observations: [...ofJob.values()].map(linesFact),
    };
  },
});

interface StartingStandby {
  readonly vmid: number;
  readonly node: string;
  readonly targets: readonly SenderTarget[];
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
  const { everything } = context;
  const reports = (await everything.foreignCopies?.()) ?? [];
  if (!reports.some(({ report }) => listTargets(report).some(({ copy }) => copy.host in report.outside))) return [];
  const starting = (await everything.guests()).filter(({ vmid }) => {
    const own = changes.filter((change) => vmidOf(change) === vmid);
    return own.some(isStart) && !own.some(({ kind }) => ['create', 'replace', 'stop'].includes(kind));
  });
  const found = await mapWithLimit(starting, async (guest) => {
    const { node, vmid } = guest;
    const onNode = await listSenderTargets(node, context);
    if (onNode.length === 0) return [];
    const detail = await unlessFailed(() => everything.guestDetail(guest));
    // If its config cannot be read, what monitoring has seen of it counts.
    const targets = detail
      ? await targetsUsedBy(detail, onNode, context)
      : onNode.filter(({ copy }) => copy.usedBy?.some((user) => user.vmid === vmid));
    return targets.length > 0 ? [{ vmid, node, targets }] : [];
  });
  return found.flat();
}

function linesFact(targets: readonly SenderTarget[]): Fact {
  const datasets = targets.map(({ copy }) => copy.dataset);
  return senderLinesFact(targets[0]?.node ?? '', targets[0]?.home, datasets);
}
