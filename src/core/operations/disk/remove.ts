import { destructive } from '../../changes/guest-actions.ts';
import type { Volume } from '../../cluster/cluster.ts';
import type { GuestLocation } from '../../cluster/guest-lookup.ts';
import type { ApiCall, NodeCall, PlannedStep } from '../../plans/plan.ts';
import { parseGuestSetup } from '../../pve/guest-config.ts';
import { type GuestRef, guestLabel } from '../../pve/guest-label.ts';
import { answerAfterTask } from '../evidence.ts';
import { probeAnswer } from '../lookups.ts';
import { nodeProgramStep } from '../node-verb.ts';
import type { Operation } from '../operation.ts';
import { DISK_SPACE_PRIVILEGE, guestPrivileges } from '../privileges.ts';
import { configCall, diskByHand, leftPending, readChangedSettings, whyAnotherVolume } from './keys.ts';

declare module '../../plans/probe.ts' {
  interface Probes {
    /** The configuration no longer names this unused disk. With `call`, a node frees a kept disk, and probes that. */
    'disk-removed': GuestLocation & { readonly key: string; readonly volid: string; readonly call?: NodeCall };
  }
}

export function removeDiskStep(guest: GuestRef, { key, volid }: Volume): PlannedStep<ApiCall> {
  const { node, type, vmid } = guest;
  const probe = { kind: 'disk-removed', node, type, vmid, key, volid } as const;
  return {
    name: 'remove',
    says: `Deleting ${volid} of ${guestLabel(guest)}`,
    call: configCall(guest, { delete: key }),
    probe,
    repeat: 'never',
    settle: { probe, seconds: 20 },
    stays: `${volid} is deleted, which cannot be undone.`,
  };
}

/**
 * The probe is not of the kind `node-verb`, because 0.15.0 opens the same store. It reads every waiting plan by its
 * probes, and exits at a verb that it does not know.
 */
export function freeKeptDiskStep({ node, type, vmid }: GuestLocation, call: NodeCall<'guest.free'>): PlannedStep {
  const volid = call.args.volume;
  return {
    ...nodeProgramStep(call, { name: `free-${volid}`, says: `Deleting ${volid} on ${call.node}` }),
    probe: { kind: 'disk-removed', node, type, vmid, key: volid, volid, call },
    stays: `${volid} is deleted, which cannot be undone.`,
  };
}

export const REMOVE_DISK = {
  steps: { removeDiskStep },
  undo: { none: 'the disk is deleted' },
  privileges: [guestPrivileges('VM.Config.Disk'), DISK_SPACE_PRIVILEGE],
  byHand: diskByHand('delete an unused disk', 'Remove'),
  changes: ({ vmid, key, volid }) => [
    { kind: 'remove-disk', vmid, disk: key, volid, does: ['deletes'], countsAs: [destructive('disk.remove')] },
  ],
  guard: ({ key, volid }, { settings }) => whyAnotherVolume(key, volid, settings),
  proof: 'trace',
  mayLeaveNoTask: true,
  async probe(cluster, wanted, trace) {
    const read = await readChangedSettings(cluster, wanted, trace);
    if (read.answer) return read.answer;
    const { found, guest, task } = read;
    const current = Object.fromEntries([...found.seen].flatMap(([key, { now }]) => (now ? [[key, now]] : [])));
    const disk = parseGuestSetup(current).volumes.find(({ volid }) => volid === wanted.volid);
    if (!disk) return probeAnswer('done', `${guest} no longer has ${wanted.volid}`, task?.upid);
    if (found.seen.get(disk.key)?.next === null) return leftPending(found.spot, disk.key);
    return answerAfterTask('absent', `${guest} still has ${wanted.volid} as ${disk.key}`, task);
  },
} satisfies Operation<'disk-removed'>;
