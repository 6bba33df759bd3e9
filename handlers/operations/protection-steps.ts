import type { ApiCall, PlannedStep, Probe } from '../../src/core/plan.ts';
import { apiPath } from '../../src/core/pve/api-path.ts';
import { type GuestRef, guestLabel } from '../../src/core/pve/guest-label.ts';

/** These steps set and lift the protection of a guest. The value is absolute, so a repeat changes nothing. */

function setProtection(guest: GuestRef, isOn: boolean): { says: string; call: ApiCall; probe: Probe } {
  const { node, type, vmid } = guest;
  const protection = isOn ? 1 : 0;
  return {
    says: `${isOn ? 'Setting' : 'Lifting'} the protection of ${guestLabel(guest)}`,
    call: { method: 'PUT', path: apiPath('nodes', node, type, vmid, 'config'), params: { protection } },
    probe: { kind: 'guest-config', node, type, vmid, key: 'protection', value: String(protection) },
  };
}

export function protectionStep(guest: GuestRef, isOn: boolean): PlannedStep<ApiCall> {
  return { name: isOn ? 'protect' : 'unprotect', ...setProtection(guest, isOn), repeat: 'refused' };
}

/** Lifts the protection for this one step, if the guest has it. It is set again however the run ends. */
export function withProtectionLifted(
  guest: GuestRef & { readonly protection: boolean },
  step: PlannedStep,
): readonly PlannedStep[] {
  if (!guest.protection) return [step];
  const undo = [{ ...setProtection(guest, true), needsMarker: false }];
  return [
    { ...protectionStep(guest, false), undo, temporary: true },
    step,
    { ...protectionStep(guest, true), goesWith: 'unprotect' },
  ];
}
