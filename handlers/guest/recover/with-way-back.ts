import type { GuestType } from '../../../src/core/cluster/cluster.ts';
import type { ChangeCommand, MemberRun } from '../../../src/core/commands/command.ts';
import type { Plan } from '../../../src/core/plans/plan.ts';
import {
  isKeptDisksPlan,
  type KeptDisksIntent,
  keptDisksResult,
  planBackToKeptDisks,
  previewKeptDisks,
} from './back-to-kept-disks.ts';
import { type RecoverOptions, recoverCommand } from './command.ts';
import type { RecoverIntent } from './intent.ts';

type Intent = RecoverIntent | KeptDisksIntent;

const isRecovery = (plan: Plan<Intent>): plan is Plan<RecoverIntent> => !isKeptDisksPlan(plan);
const hasRecovery = (member: MemberRun<Intent>): member is MemberRun<RecoverIntent> => isRecovery(member.plan);

/** `recover` also leads back to the disks that it has kept. That plan involves no failed node, and has cards of its own. */
export function recoverWithWayBack(type: GuestType): ChangeCommand<RecoverOptions, Intent> {
  const recover = recoverCommand(type);
  return {
    ...recover,
    async plan(wanted, context) {
      const { previous } = context;
      const wayBack = await planBackToKeptDisks(wanted, type, context);
      return (
        wayBack ??
        recover.plan(wanted, { ...context, previous: previous && isRecovery(previous) ? previous : undefined })
      );
    },
    preview: (plan, ...rest) =>
      isRecovery(plan) ? recover.preview(plan, ...rest) : previewKeptDisks(plan as Plan<KeptDisksIntent>),
    result: (plan, run, ...rest) =>
      isRecovery(plan) ? recover.result(plan, run, ...rest) : keptDisksResult(plan as Plan<KeptDisksIntent>, run),
    outcomesOfSeveral: (members, ...rest) =>
      members.every(hasRecovery) ? recover.outcomesOfSeveral?.(members, ...rest) : undefined,
    previewOfSeveral: (plans, ...rest) => (plans.every(isRecovery) && recover.previewOfSeveral?.(plans, ...rest)) || {},
    failedResult: (plan, ...rest) => (isRecovery(plan) ? recover.failedResult?.(plan, ...rest) : undefined),
    progress: (plan, ...rest) => (isRecovery(plan) ? recover.progress?.(plan, ...rest) : undefined),
  };
}
