import type { ApiCall, PlannedStep, Probe } from '../../src/core/plan.ts';
import { apiPath } from '../../src/core/pve/api-path.ts';
import { type GuestRef, guestLabel } from '../../src/core/pve/guest-label.ts';
import { MINUTE } from '../../src/core/time-units.ts';

/**
 * These steps start, stop and reboot a guest.
 * Which repeats are safe was measured on PVE 8.4: see “When an answer is lost” in docs/internals/proxmox-behaviour.md.
 */

function powerCall({ node, type, vmid }: GuestRef, verb: string, params: ApiCall['params'] = {}): ApiCall {
  return { method: 'POST', path: apiPath('nodes', node, type, vmid, 'status', verb), params };
}

function runningProbe({ node, type, vmid }: GuestRef): Probe {
  return { kind: 'guest-running', node, type, vmid, want: true };
}

function stoppedProbe({ node, type, vmid }: GuestRef): Probe {
  return { kind: 'guest-running', node, type, vmid, want: false };
}

/** Starts a guest and waits until it runs. With HA the call only files a request, so the wait is what counts. */
export function startStep(
  guest: GuestRef,
  options: { readonly undo?: boolean; readonly seconds?: number } = {},
): PlannedStep<ApiCall> {
  const step: PlannedStep<ApiCall> = {
    name: 'start',
    says: `Starting ${guestLabel(guest)}`,
    call: powerCall(guest, 'start'),
    probe: runningProbe(guest),
    repeat: 'refused',
    settle: { probe: runningProbe(guest), seconds: options.seconds ?? 90 },
  };
  if (!options.undo) return step;
  const says = `Stopping ${guestLabel(guest)}`;
  return { ...step, undo: [{ says, call: powerCall(guest, 'stop'), probe: stoppedProbe(guest), needsMarker: true }] };
}

/** Forces a guest off. Repeating is not safe: somebody may have started it again in between. */
export function stopStep(guest: GuestRef): PlannedStep<ApiCall> {
  return {
    name: 'stop',
    says: `Forcing ${guestLabel(guest)} off`,
    call: powerCall(guest, 'stop'),
    probe: stoppedProbe(guest),
    repeat: 'never',
    settle: { probe: stoppedProbe(guest), seconds: MINUTE },
  };
}

/** Asks the guest to shut down, and waits. If it takes longer than `seconds`, it is not forced off. */
export function shutdownStep(guest: GuestRef, seconds: number): PlannedStep<ApiCall> {
  return {
    name: 'shutdown',
    says: `Shutting ${guestLabel(guest)} down`,
    call: powerCall(guest, 'shutdown', { timeout: seconds, forceStop: 0 }),
    probe: stoppedProbe(guest),
    repeat: 'never',
    // With HA both of its managers take up to 10 s to hear of it, and forcing a VM off takes 10 s more (PVE 9, source).
    settle: { probe: stoppedProbe(guest), seconds: seconds + MINUTE },
  };
}

export function rebootStep(guest: GuestRef, seconds: number): PlannedStep<ApiCall> {
  const { node, type, vmid } = guest;
  const task = type === 'lxc' ? 'vzreboot' : 'qmreboot';
  return {
    name: 'reboot',
    says: `Rebooting ${guestLabel(guest)}`,
    call: powerCall(guest, 'reboot', { timeout: seconds }),
    probe: { kind: 'guest-task', node, type, vmid, task },
    repeat: 'never',
    settle: { probe: runningProbe(guest), seconds: seconds + MINUTE },
  };
}
