import type { Settings } from '../core/guest-settings.ts';
import { type Call, isApiCall, type PlannedStep, type Probe, type UndoCall } from '../core/plan.ts';

/**
 * Proxmox writes new settings down as pending, and then applies them one by one. It refuses the call when one cannot be
 * applied: that one stays pending for the next start, and the others stay applied (qemu-server 9.2, source).
 */

type SettingsProbe = Extract<Probe, { readonly kind: 'guest-settings' }>;

/** A step that changes settings, with the values that its undo would set again. */
export interface SettingsChange {
  readonly call: Call;
  readonly wanted: SettingsProbe;
  readonly old: SettingsProbe['values'];
}

export function settingsChangeOf({ call, probe, undo = [] }: PlannedStep): SettingsChange | undefined {
  const back = undo[0]?.probe;
  if (!isApiCall(call) || probe.kind !== 'guest-settings' || back?.kind !== 'guest-settings') return undefined;
  return { call, wanted: probe, old: back.values };
}

/**
 * Keys that wait with the step's value, while the old one is in force. Where somebody else's value was pending before,
 * dropping ours would not bring theirs back: the undo of the step does that.
 */
export function leftPending({ wanted, old }: SettingsChange, settings: Settings): readonly string[] {
  return Object.keys(wanted.values).filter((key) => {
    const { now = '', next } = settings.get(key) ?? {};
    return next !== undefined && (next ?? '') === wanted.values[key] && now === old[key];
  });
}

/** Keys that are no longer as they were before the step, now or from the next start on. */
export function changedSettings({ wanted, old }: SettingsChange, settings: Settings) {
  return Object.keys(wanted.values).flatMap((key) => {
    const { now = '', next } = settings.get(key) ?? {};
    const value = next === undefined ? now : (next ?? '');
    return value === old[key] ? [] : [{ key, value, isWanted: value === wanted.values[key] }];
  });
}

export function revertOf({ call, wanted, old }: SettingsChange, keys: readonly string[]): UndoCall {
  return {
    says: `Dropping the pending change of ${keys.join(', ')}`,
    call: { method: 'PUT', path: call.path, params: { revert: keys.join(',') } },
    probe: { ...wanted, values: Object.fromEntries(keys.map((key) => [key, old[key] ?? ''])) },
    needsMarker: false,
  };
}

/** Whoever approved a setting has also approved that it is dropped again. */
export function revertsStep({ method, path, params }: Call, step: PlannedStep): boolean {
  const change = settingsChangeOf(step);
  const { revert, ...others } = params;
  if (!change || method !== 'PUT' || path !== change.call.path || Object.keys(others).length > 0) return false;
  return typeof revert === 'string' && revert.split(',').every((key) => Object.hasOwn(change.wanted.values, key));
}
