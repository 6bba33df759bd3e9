import type { GuestDetail } from '../../../src/core/cluster/cluster.ts';
import { contentsByConfig, keptContentsStep } from '../../../src/core/old-disks/contents.ts';
import { replaceSettingStep } from '../../../src/core/operations/guest/config.ts';
import { leaveSteps } from '../../../src/core/operations/guest/leave.ts';
import { shutdownStep, startStep } from '../../../src/core/operations/guest/power.ts';
import type { PlannedStep } from '../../../src/core/plans/plan.ts';
import type { SetAside } from '../../../src/core/store/set-aside.ts';

export interface SetAsideWork {
  readonly guest: GuestDetail;
  /** How long it may take to shut down. */
  readonly seconds: number;
  readonly mayTwinRun: boolean;
  readonly backup: readonly PlannedStep[];
  /** An earlier request has backed it up after its shutdown. */
  readonly isBackedUp?: boolean;
  readonly leaveHa: readonly PlannedStep[];
  /** It is undefined where root, or a second request, has to set the config aside. */
  readonly aside: SetAside | undefined;
}

/** The backup comes before any change of the config, so that the restored guest starts at boot if this one did. */
export function stepsToSetAside(work: SetAsideWork): readonly PlannedStep[] {
  const { aside, backup, guest, leaveHa } = work;
  const first = [...(guest.status === 'stopped' ? [] : [shutdownOf(work)]), ...backup];
  if (!aside)
    return guest.onboot ? [...first, replaceSettingStep(guest, 'onboot', { before: '1', after: '0' })] : first;
  const contents = contentsByConfig(guest.volumes, backup.length > 0 || work.isBackedUp ? aside.until : undefined);
  return [...first, ...leaveHa, keptContentsStep(aside, contents), ...leaveSteps(aside)];
}

/** A guest that cannot leave runs on here, unless it would then run twice. */
function shutdownOf({ guest, mayTwinRun, seconds }: SetAsideWork): PlannedStep {
  const step = shutdownStep(guest, seconds);
  if (mayTwinRun) return step;
  const { says, call, probe } = startStep(guest);
  return { ...step, undo: [{ says, call, probe, needsMarker: false }] };
}
