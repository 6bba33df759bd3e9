import type { GuestSettings } from '../../core/cluster/guest-settings.ts';
import { type ApiCall, isApiCall, type PlannedStep, type Probe, type UndoCall } from '../../core/plans/plan.ts';
import { isSameSetting } from '../../core/pve/stored-setting.ts';

/**
 * Proxmox writes new settings down as pending, and then applies them one by one. It refuses the call when one cannot be
 * applied: that one stays pending for the next start, and the others stay applied (qemu-server 9.2, source).
 */

type SettingsProbe = Extract<Probe, { readonly kind: 'guest-settings' }>;

/** A step that changes settings, with the values that its undo would set again. */
export interface SettingsChange {
  readonly call: ApiCall;
  readonly wanted: SettingsProbe;
  readonly old: SettingsProbe['values'];
}

export function settingsChangeOf({ call, probe, undo = [] }: PlannedStep): SettingsChange | undefined {
  const undoProbe = undo[0]?.probe;
  if (!isApiCall(call) || probe.kind !== 'guest-settings' || undoProbe?.kind !== 'guest-settings') return undefined;
  return { call, wanted: probe, old: undoProbe.values };
}

/**
 * Lists the keys that are pending with the step's value while the old one is in force. Where another value was pending before,
 * dropping ours would not bring that back: the undo of the step does that.
 */
export function keysLeftPending({ wanted, old }: SettingsChange, settings: GuestSettings): readonly string[] {
  return Object.keys(wanted.values).filter((key) => {
    const { now = '', next } = settings.get(key) ?? {};
    return next !== undefined && isSameSetting(key, next ?? '', wanted.values[key] ?? '') && now === old[key];
  });
}

interface ChangedSetting {
  readonly key: string;
  readonly value: string;
  /** It has the value that the step asked for. */
  readonly isWanted: boolean;
}

/** Lists the settings that are no longer as they were before the step, now or from the next start on. */
export function changedSettings({ wanted, old }: SettingsChange, settings: GuestSettings): readonly ChangedSetting[] {
  const changed: ChangedSetting[] = [];
  for (const [key, wantedValue] of Object.entries(wanted.values)) {
    const { now = '', next } = settings.get(key) ?? {};
    const value = next === undefined ? now : (next ?? '');
    if (!isSameSetting(key, value, old[key] ?? ''))
      changed.push({ key, value, isWanted: isSameSetting(key, value, wantedValue) });
  }
  return changed;
}

export function revertPendingCall({ call, wanted, old }: SettingsChange, keys: readonly string[]): UndoCall {
  return {
    says: `Dropping the pending change of ${keys.join(', ')}`,
    call: { method: 'PUT', path: call.path, params: { revert: keys.join(',') } },
    probe: { ...wanted, values: Object.fromEntries(keys.map((key) => [key, old[key] ?? ''])) },
    needsMarker: false,
  };
}

/** Says whether a call only drops pending settings of this step. An approval of a setting also covers dropping it again. */
export function isRevertOfStep({ method, path, params }: ApiCall, step: PlannedStep): boolean {
  const change = settingsChangeOf(step);
  const { revert, ...others } = params;
  if (!change || method !== 'PUT' || path !== change.call.path || Object.keys(others).length > 0) return false;
  return typeof revert === 'string' && revert.split(',').every((key) => Object.hasOwn(change.wanted.values, key));
}
