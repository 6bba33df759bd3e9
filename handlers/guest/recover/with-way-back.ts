import type { GuestType } from '../../../src/core/cluster/cluster.ts';
import type { ChangeCommand } from '../../../src/core/commands/command.ts';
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
    resultOfSeveral(done, ...rest) {
      const recovered = done.flatMap(({ plan, ...others }) => (isRecovery(plan) ? [{ plan, ...others }] : []));
      const lines = done.flatMap(({ plan, run }) => (isKeptDisksPlan(plan) && keptDisksResult(plan, run).lines) || []);
      const card = recovered.length > 0 ? recover.resultOfSeveral?.(recovered, ...rest) : undefined;
      return { title: '', tone: 'good', ...card, lines: [...(card?.lines ?? []), ...lines] };
    },
    previewOfSeveral: (plans, ...rest) => recover.previewOfSeveral?.(plans.filter(isRecovery), ...rest) ?? {},
    failedResult: (plan, ...rest) => (isRecovery(plan) ? recover.failedResult?.(plan, ...rest) : undefined),
    progress: (plan, ...rest) => (isRecovery(plan) ? recover.progress?.(plan, ...rest) : undefined),
  };
}
