import { createChange } from '../../changes/common-changes.ts';
import { disruptive } from '../../changes/guest-actions.ts';
import type { GuestLocation } from '../../cluster/guest-lookup.ts';
import type { ApiCall, PlannedStep } from '../../plans/plan.ts';
import { apiPath } from '../../pve/api-path.ts';
import type { GuestConfig } from '../../pve/guest-config.ts';
import { type GuestRef, guestLabel } from '../../pve/guest-label.ts';
import { inProxmox } from '../by-hand.ts';
import type { Operation } from '../operation.ts';
import { CLOUD_INIT_PRIVILEGE, DISK_SPACE_PRIVILEGE, guestPrivileges, NETWORK_PRIVILEGE } from '../privileges.ts';
import { creationCleanupLines, probeClone, removeCreatedGuest } from './creation.ts';

declare module '../../plans/probe.ts' {
  interface Probes {
    /** A full copy of `original` was made on its node. `settings` mean the same as in `vm-created`. */
    'guest-cloned': GuestLocation & { readonly original: number; readonly settings: GuestConfig };
  }
}

export function cloneStep(
  original: GuestRef,
  copy: GuestRef,
  params: ApiCall['params'],
  settings: GuestConfig,
  storages: readonly string[],
): PlannedStep<ApiCall> {
  const { node, type, vmid } = copy;
  const path = apiPath('nodes', node, type, original.vmid, 'clone');
  const unlock = type === 'lxc' ? [`ssh root@${node} pct unlock ${original.vmid}`] : [];
  return {
    name: 'clone',
    says: `Cloning ${guestLabel(original)} to ${guestLabel(copy)}`,
    call: { method: 'POST', path, params: { newid: vmid, full: 1, ...params } },
    probe: { kind: 'guest-cloned', node, type, vmid, original: original.vmid, settings },
    repeat: 'refused',
    undo: removeCreatedGuest(copy),
    byHand: [...unlock, ...creationCleanupLines(copy, storages)],
  };
}

export const CLONE_GUEST = {
  steps: { cloneStep },
  undo: ['guest-config', 'guest-gone', 'node-verb'],
  privileges: [
    guestPrivileges('VM.Clone', 'VM.Allocate', 'VM.Config.Network', 'VM.Config.Options'),
    DISK_SPACE_PRIVILEGE,
    CLOUD_INIT_PRIVILEGE,
    NETWORK_PRIVILEGE,
  ],
  byHand: inProxmox('clone it', 'under More, Clone of the guest'),
  /** A site's rules against new guests, or against restored copies of this one, also hold for a clone. */
  changes({ vmid, node, type, original, settings }) {
    const restore = disruptive('{guest}.restore');
    return [
      createChange({ vmid, node, type, original, given: settings }, [disruptive('{guest}.create'), restore]),
      { kind: 'other', vmid: original, does: [], countsAs: [restore] },
    ];
  },
  guard: null,
  proof: 'trace',
  probe: (cluster, copy, trace) => probeClone(cluster, copy, { node: copy.node, vmid: copy.original }, trace),
} satisfies Operation<'guest-cloned'>;
