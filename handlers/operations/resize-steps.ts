import type { ApiCall, PlannedStep, Probe } from '../../src/core/plan.ts';
import { apiPath } from '../../src/core/pve/api-path.ts';
import { type GuestRef, guestLabel } from '../../src/core/pve/guest-label.ts';

/** These steps change the sizes of a guest. All values are absolute, so a repeat changes nothing. */

/** The keys are those of the guest's configuration. Null restores the default. */
export type SizeSettings = Readonly<Record<string, number | null>>;

function setSizes(
  { node, type, vmid }: GuestRef,
  sizes: SizeSettings,
): { readonly call: ApiCall; readonly probe: Probe } {
  const params: Record<string, string | number> = {};
  const values: Record<string, string> = {};
  const removed: string[] = [];
  for (const [key, value] of Object.entries(sizes)) {
    if (value === null) {
      removed.push(key);
      values[key] = '';
    } else {
      params[key] = value;
      values[key] = String(value);
    }
  }
  if (removed.length > 0) params['delete'] = removed.join(',');
  return {
    call: { method: 'PUT', path: apiPath('nodes', node, type, vmid, 'config'), params },
    probe: { kind: 'guest-settings', node, type, vmid, values },
  };
}

/** Changes cores, memory and swap. The wait afterwards reads which of them a running VM gets only at its next start. */
export function sizesStep(guest: GuestRef, sizes: SizeSettings, before: SizeSettings): PlannedStep<ApiCall> {
  const { call, probe } = setSizes(guest, sizes);
  const names = Object.keys(sizes).join(', ');
  return {
    name: 'sizes',
    says: `Changing ${names} of ${guestLabel(guest)}`,
    call,
    probe,
    repeat: 'refused',
    settle: { probe, seconds: 20 },
    undo: [{ says: `Setting the old ${names} again`, ...setSizes(guest, before), needsMarker: false }],
  };
}

const UNITS = [
  ['G', 1024 ** 3],
  ['M', 1024 ** 2],
  ['K', 1024],
] as const;

/** Writes a size as `30G` or `1536M`, in the largest unit that needs no fraction, and without a sign. */
export function sizeParameter(bytes: number): string {
  const [unit, factor] = UNITS.find(([, unitBytes]) => bytes % unitBytes === 0) ?? ['', 1];
  return `${bytes / factor}${unit}`;
}

/** Makes a disk larger, which cannot be undone. */
export function growDiskStep(guest: GuestRef, key: string, volid: string, bytes: number): PlannedStep<ApiCall> {
  const { node, type, vmid } = guest;
  return {
    name: 'disk',
    says: `Growing ${key} of ${guestLabel(guest)}`,
    call: {
      method: 'PUT',
      path: apiPath('nodes', node, type, vmid, 'resize'),
      params: { disk: key, size: sizeParameter(bytes) },
    },
    probe: { kind: 'disk-size', node, type, vmid, volid, bytes },
    repeat: 'refused',
  };
}
