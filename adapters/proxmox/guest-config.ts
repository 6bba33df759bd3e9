import type { GuestDetail, NetworkCard, Volume } from '../../src/core/cluster.ts';
import { naturalOrder } from '../../src/core/text/order.ts';

/** A guest's configuration: text by key, as Proxmox prints it. */
export type Config = Readonly<Record<string, string>>;

type Parts = Readonly<Record<string, string>>;

/** `name=eth0,bridge=vmbr0` → parts; a part without `=` (a volume, a VM's first) is kept under ``. Proxmox writes them back in another order. */
export function parts(property: string): Parts {
  return Object.fromEntries(
    property.split(',').map((part) => {
      const at = part.indexOf('=');
      return at < 0 ? ['', part] : [part.slice(0, at), part.slice(at + 1)];
    }),
  );
}

/** `1` and `yes` alike; missing is off. */
const on = (value: string | undefined) => value !== undefined && /^(1|on|yes|true)$/i.test(value);

const macShape = /^([0-9a-f]{2}:){5}[0-9a-f]{2}$/i;

/** CTs have `hwaddr=`, VMs name the model: `virtio=BC:24:…`. */
function network(key: string, property: string): NetworkCard {
  const given = parts(property);
  const mac = given['hwaddr'] ?? given['macaddr'] ?? Object.values(given).find((value) => macShape.test(value));
  return {
    name: given['name'] ?? key,
    bridge: given['bridge'],
    ip: given['ip'],
    gateway: given['gw'],
    mac: mac?.toUpperCase(),
  };
}

/** Unused disks count: they are deleted with the guest and replicated with it (PVE 9.2, source). */
export const volumeKey = /^(rootfs|mp\d+|(ide|sata|scsi|virtio|efidisk|tpmstate|unused)\d+)$/;

/** A container's mount points are backed up only when asked for, a VM's disks unless excluded (PVE 9.2, source). */
export function isBackedUp(key: string, storage: string | undefined, given: Parts): boolean {
  if (key === 'rootfs') return true;
  if (key.startsWith('unused')) return false;
  if (key.startsWith('mp')) return storage !== undefined && on(given['backup']);
  return given['backup'] === undefined || on(given['backup']);
}

/** Bind mounts and CD drives without a medium have no storage. */
function volume(key: string, property: string): Volume {
  const given = parts(property);
  const volid = given['volume'] ?? given['file'] ?? given[''] ?? '';
  const storage = /^([A-Za-z][\w.-]*):/.exec(volid)?.[1];
  const replicate = given['replicate'] === undefined || on(given['replicate']);
  const mountpoint = key === 'rootfs' ? '/' : given['mp'];
  return {
    key,
    volid,
    replicate,
    storage,
    size: given['size'],
    ...(mountpoint ? { mountpoint } : {}),
    ...(isBackedUp(key, storage, given) ? {} : { notBackedUp: true as const }),
    ...(storage === undefined && on(given['shared']) ? { everywhere: true as const } : {}),
  };
}

/** A container has none, and its `arch` is no type. */
function cpuTypeOf(config: Config): Pick<GuestDetail, 'cpuType'> {
  const given = parts(config['cpu'] ?? '');
  const cpuType = given['cputype'] ?? given[''];
  return cpuType ? { cpuType } : {};
}

/** What Proxmox calls local resources (qemu-server 9.2, source), and what is passed to a container. */
const deviceKey = /^((hostpci|usb|serial|parallel|virtiofs|dev)\d+|hostpci|hostusb|ivshmem|amd-sev|intel-tdx)$/;

function devicesOf(entries: readonly (readonly [string, string])[]): Pick<GuestDetail, 'devices'> {
  const devices = entries.flatMap(([key, value]) => {
    const given = parts(value);
    // Both are made anew wherever the VM runs.
    const made = /^serial/.test(key) ? value === 'socket' : /^spice$/i.test(given['host'] ?? given[''] ?? '');
    if (!deviceKey.test(key) || made) return [];
    const mapping = given['mapping'] ?? (key.startsWith('virtiofs') ? (given['dirid'] ?? given['']) : undefined);
    return [{ key, ...(mapping ? { mapping } : {}) }];
  });
  return devices.length > 0 ? { devices } : {};
}

const byKey = ([a]: readonly [string, string], [b]: readonly [string, string]) => naturalOrder(a, b);

/** MAC of net0, the guest's identity; undefined for a guest without a network card. */
export function macOf(config: Config): string | undefined {
  return config['net0'] === undefined ? undefined : network('net0', config['net0']).mac;
}

/** `order=1,up=30`, or the number alone. */
function startupOf(text = ''): Pick<GuestDetail, 'startup'> {
  const order = /^(?:.*\border=)?(\d+)/.exec(text)?.[1];
  return order === undefined ? {} : { startup: Number(order) };
}

/** What only the configuration tells. The description loses the line feed that Proxmox appends. */
export function fromConfig(
  config: Config,
): Pick<
  GuestDetail,
  | 'protection'
  | 'onboot'
  | 'startup'
  | 'unprivileged'
  | 'description'
  | 'mac'
  | 'networks'
  | 'volumes'
  | 'swap'
  | 'features'
  | 'cpuType'
  | 'devices'
  | 'digest'
> {
  const entries = Object.entries(config).sort(byKey);
  const swap = Number(config['swap']);
  return {
    protection: on(config['protection']),
    onboot: on(config['onboot']),
    ...startupOf(config['startup']),
    unprivileged: on(config['unprivileged']),
    description: (config['description'] ?? '').trimEnd(),
    mac: macOf(config),
    networks: entries.filter(([key]) => /^net\d+$/.test(key)).map(([key, value]) => network(key, value)),
    volumes: entries.filter(([key]) => volumeKey.test(key)).map(([key, value]) => volume(key, value)),
    swap: config['swap'] === undefined || !Number.isFinite(swap) ? undefined : swap,
    features: config['features'],
    ...cpuTypeOf(config),
    ...devicesOf(entries),
    digest: config['digest'] ?? '',
  };
}

/** Read with `;` since PVE 7.3, written with `;`, `,` or blanks. */
export const tagsOf = (text: string | undefined): readonly string[] =>
  [...new Set((text ?? '').split(/[;,\s]+/).filter(Boolean))].sort();

/** Whether a description or comment holds the marker as a whole word, not as the beginning of a longer id. */
export function hasMarker(text: string | undefined, marker: string): boolean {
  if (!text || marker === '') return false;
  for (let at = text.indexOf(marker); at >= 0; at = text.indexOf(marker, at + 1)) {
    const before = at === 0 ? '' : text[at - 1]!;
    const after = text[at + marker.length] ?? '';
    if (!/[\w-]/.test(before) && !/[\w-]/.test(after)) return true;
  }
  return false;
}

/** A container's name and first network card, in a configuration as its file has it: what is of now stands before any [snapshot]. */
export function ownerIn(file: string): { readonly name?: string; readonly mac?: string } {
  const now = file.split(/^\[/m, 1)[0]!;
  const name = /^hostname: *(\S+)/m.exec(now)?.[1];
  const net = /^net0: *(.+)/m.exec(now)?.[1];
  const mac = net === undefined ? undefined : network('net0', net.trim()).mac;
  return { ...(name ? { name } : {}), ...(mac ? { mac } : {}) };
}
