import type { SimulatedGuest } from './state.ts';

/** Settings that a running guest takes up at once; others wait for its next start (pve-container 6.1, qemu-server 9.2, source). */
const LIVE_SETTINGS = {
  lxc: /^(cores|cpulimit|cpuunits|description|hookscript|hostname|lock|memory|onboot|protection|startup|swap|tags|(net|mp|dev)\d+)$/,
  qemu: /^(cpulimit|cpuunits|description|hookscript|name|onboot|protection|startup|tags|(net|ipconfig)\d+)$/,
};

/** A VM with hotplug for it takes more memory at once; more cores never, only `vcpus`. */
function appliesAtOnce({ kind, config }: SimulatedGuest, key: string, value: string | number | null): boolean {
  const both = [config[key], value].map(String);
  if (both.every((line) => line.includes(',media=cdrom'))) return true;
  // The balloon device cannot be plugged in or out.
  if (key === 'balloon') return !both.includes('0');
  if (key === 'hotplug') return !/cpu|memory/.test(both.join());
  return LIVE_SETTINGS[kind].test(key) || (key === 'memory' && /memory/.test(String(config.hotplug ?? '')));
}

/** Changes a setting now, or makes it pending. `null` removes the setting. */
export function setGuestSetting(guest: SimulatedGuest, key: string, value: string | number | null): void {
  const { [key]: _before, ...others } = guest.pending ?? {};
  const isPending =
    guest.running && !appliesAtOnce(guest, key, value) && String(value ?? '') !== String(guest.config[key] ?? '');
  guest.pending = isPending ? { ...others, [key]: value } : others;
  if (Object.keys(guest.pending).length === 0) delete guest.pending;
  if (!isPending) assign(guest, key, value);
}

/**
 * Proxmox applies the pending settings when it starts a guest and when it stops one, also for a reboot or to move a
 * container. A loss of power leaves them pending (pve-container 6.1, qemu-server 9.2, source).
 */
export function applyPendingSettings(guest: SimulatedGuest): void {
  for (const [key, value] of Object.entries(guest.pending ?? {})) assign(guest, key, value);
  delete guest.pending;
}

function assign({ config }: SimulatedGuest, key: string, value: string | number | null): void {
  if (value === null) delete config[key];
  else config[key] = value;
}
