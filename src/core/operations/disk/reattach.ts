import { destructive, disruptive } from '../../changes/guest-actions.ts';
import type { GuestLocation } from '../../cluster/guest-lookup.ts';
import { asLiteralText } from '../../plans/placeholders.ts';
import type { ApiCall, Plan, PlannedStep } from '../../plans/plan.ts';
import { volidOfLine } from '../../pve/guest-config.ts';
import { type GuestRef, guestLabel } from '../../pve/guest-label.ts';
import { answerAfterTask } from '../evidence.ts';
import type { Operation } from '../operation.ts';
import { guestPrivileges } from '../privileges.ts';
import { configCall, diskByHand, readChangedSettings, whyNotFree } from './keys.ts';

declare module '../../plans/probe.ts' {
  interface Probes {
    /** A VM that was overwritten has this disk under its old key again. */
    'disk-reattached': GuestLocation & { readonly key: string; readonly volid: string; readonly isRecovery?: true };
  }
}

export const reattachStepName = (key: string): string => `attach-${key}`;

/** `line` is the disk's whole setting from before the restore, which leaves it unused under a key that no plan can know. */
export function reattachDiskStep(
  vm: GuestRef,
  { key, line }: { key: string; line: string },
  isRecovery = false,
): PlannedStep<ApiCall> {
  const { node, type, vmid } = vm;
  const probe = {
    kind: 'disk-reattached',
    node,
    type,
    vmid,
    key,
    volid: volidOfLine(line),
    ...(isRecovery && { isRecovery }),
  } as const;
  return {
    name: reattachStepName(key),
    says: `Attaching ${key} to ${guestLabel(vm)} again`,
    call: configCall(vm, { [key]: asLiteralText(line) }),
    probe,
    repeat: 'refused',
    secures: true,
    settle: { probe, seconds: 20 },
    stays: `${key} is attached again.`,
  };
}

/** Whether the guest has this disk again at the end of the plan, although no backup brings it back. */
export const isReattachedBy = ({ steps }: Pick<Plan, 'steps'>, vmid: number, key: string): boolean =>
  steps.some(({ probe }) => probe.kind === 'disk-reattached' && probe.vmid === vmid && probe.key === key);

export const REATTACH_DISK = {
  steps: { reattachDiskStep },
  undo: { none: 'the disk is where it was before the run' },
  privileges: [guestPrivileges('VM.Config.Disk')],
  byHand: diskByHand('attach an unused disk', 'Edit'),
  /** It is a part of the overwrite or the recovery, and gives the guest nothing that it did not have. */
  changes: ({ vmid, isRecovery }) => [
    {
      kind: 'other',
      vmid,
      does: [],
      countsAs: [isRecovery ? disruptive('{guest}.restore') : destructive('{guest}.destroy')],
    },
  ],
  guard: ({ key }, { settings }) => whyNotFree(key, settings),
  proof: 'state',
  mayLeaveNoTask: true,
  async probe(cluster, wanted, trace) {
    const read = await readChangedSettings(cluster, wanted, trace);
    if (read.answer) return read.answer;
    const { found, guest, task } = read;
    const { key, volid } = wanted;
    const isAttached = volidOfLine(found.seen.get(key)?.now ?? '') === volid;
    const evidence = `${guest} ${isAttached ? 'has' : 'does not have'} ${volid} as ${key}`;
    return answerAfterTask(isAttached ? 'done' : 'absent', evidence, task);
  },
} satisfies Operation<'disk-reattached'>;
