import { asLeftOut } from '../../../../src/core/changes/joint-text.ts';
import type { ChangeCommand, CommandOption, MemberRun, PlanContext } from '../../../../src/core/commands/command.ts';
import { Failed, fail, refusingAs } from '../../../../src/core/failure.ts';
import type { AnyIntent } from '../../../../src/core/plans/plan.ts';
import { guestLabel } from '../../../../src/core/pve/guest-label.ts';
import { lostClusterOption, optional } from '../../../options/index.ts';
import type { RecoverOptions } from '../command.ts';
import { outcomesOnSpare, previewOfAllOnSpare, previewOnSpare, progressOnSpare, resultOnSpare } from './cards.ts';
import { isSparePlan, type SpareIntent } from './intent.ts';
import { planOnSpare } from './plan.ts';
import { assertClusterIsOff, readLostCluster } from './proof.ts';

type Options = RecoverOptions & { readonly lost: CommandOption<string | undefined> };

/** With `lost:`, `recover` takes the guests of another cluster. The chat fills that in for `recover virt1 cluster:spare`. */
export function withRecoveryOnSpare(
  recover: ChangeCommand<RecoverOptions, AnyIntent>,
): ChangeCommand<Options, AnyIntent> {
  const { needsSsh, options } = recover;
  const isOnSpare = (member: MemberRun): member is MemberRun<SpareIntent> => isSparePlan(member.plan);
  return {
    ...recover,
    options: { ...options, lost: optional(lostClusterOption) },
    needsSsh: { ...(typeof needsSsh === 'object' && needsSsh), unlessOption: 'lost' },
    async splitByGuest(wanted, context) {
      if (wanted.lost === undefined) return [];
      if (wanted.from !== undefined && wanted.from !== 'latest')
        fail('bad-input', {
          what: 'No guest was recovered',
          why: 'On a spare, from: takes only latest, which passes over the standbys',
          next: 'leave it out, or choose the backup with restore',
        });
      const lost = await readLostCluster(wanted.lost, context);
      const guests = [wanted.vmid].flat().map((term) => lost.findGuest(term));
      const [approved] = context.previous?.members ?? [];
      const { lastSeenAt }: Partial<SpareIntent> = approved?.intent ?? {};
      const vmids = guests.map(({ vmid }) => vmid);
      await assertClusterIsOff(lost, { seen: wanted.seen, vmids, approvedLastSeenAt: lastSeenAt }, context);
      return guests.map((guest) => ({ guest, values: { ...wanted, vmid: String(guest.vmid) } }));
    },
    async plan(wanted, context) {
      if (wanted.lost === undefined) return recover.plan(wanted, context);
      const lost = await readLostCluster(wanted.lost, context);
      const guest = lost.findGuest(wanted.vmid);
      const request = {
        lost,
        seen: wanted.seen ?? '',
        target: wanted.target,
        isBackupChosen: wanted.from !== undefined,
      };
      try {
        return await refusingAs(`${guestLabel(guest)} was not recovered`, () =>
          planOnSpare(guest, request, context as PlanContext<SpareIntent>),
        );
      } catch (error) {
        if (!(error instanceof Failed) || error.failure.needless) throw error;
        throw asLeftOut(error);
      }
    },
    preview: (plan) => (isSparePlan(plan) ? previewOnSpare(plan) : recover.preview(plan)),
    previewOfSeveral: (plans, request) =>
      plans.every(isSparePlan)
        ? previewOfAllOnSpare(plans, request)
        : (recover.previewOfSeveral?.(plans, request) ?? {}),
    result: (plan, run) => (isSparePlan(plan) ? resultOnSpare(plan, run) : recover.result(plan, run)),
    outcomesOfSeveral: (members, leftOut) =>
      members.every(isOnSpare) ? outcomesOnSpare(members, leftOut) : recover.outcomesOfSeveral?.(members, leftOut),
    failedResult: (plan, run) => (isSparePlan(plan) ? undefined : recover.failedResult?.(plan, run)),
    progress: (plan, run) => (isSparePlan(plan) ? progressOnSpare(plan, run) : recover.progress?.(plan, run)),
  };
}
