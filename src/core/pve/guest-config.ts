import type { GuestSetup, NetworkCard, RawLine, Snippet, Volume } from '../guests.ts';
import { naturalOrder } from '../text/order.ts';
import { bytesOf } from './volumes.ts';

/** A guest's configuration: text by key, as Proxmox prints it. The raw lines of a container are one text, under `lxc`. */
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

/** CTs have `hwaddr=`, VMs name the model: `virtio=BC:24:…`. The addresses of a VM stand in a line for cloud-init. */
function network(key: string, config: Config): NetworkCard {
  const given = parts(config[key] ?? '');
  const addresses = { ...parts(config[key.replace('net', 'ipconfig')] ?? ''), ...given };
  const mac = given['hwaddr'] ?? given['macaddr'] ?? Object.values(given).find((value) => macShape.test(value));
  const tag = Number(given['tag']);
  return {
    name: given['name'] ?? key,
    bridge: given['bridge'],
    ip: addresses['ip'],
    gateway: addresses['gw'],
    ip6: addresses['ip6'],
    gateway6: addresses['gw6'],
    mac: mac?.toUpperCase(),
    tag: tag > 0 ? tag : undefined,
    trunks: given['trunks'],
    linkDown: on(given['link_down']) || undefined,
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

const storageOf = (volid: string): string | undefined => /^([A-Za-z][\w.-]*):/.exec(volid)?.[1];

/**
 * Storages of files have a folder for each guest: `900/base-900-disk-0.qcow2/102/vm-102-disk-0.qcow2`. All others have
 * the number in the name: `basevol-900-disk-0/subvol-102-disk-0`. The base comes first (pve-storage 9, source).
 */
function originOf(volid: string): Pick<Volume, 'owner' | 'base'> {
  const name = volid.slice(volid.indexOf(':') + 1);
  const inFolder = /^(?:\d+\/([^/]+)\/)?(\d+)\/[^/]+$/.exec(name);
  const byName = /^(?:(base(?:vol)?-\d+-[^/]+)\/)?(?:base|basevol|vm|subvol)-(\d+)-[^/]+$/.exec(name);
  const [, base, owner] = inFolder ?? byName ?? [];
  return { ...(owner ? { owner: Number(owner) } : {}), ...(base ? { base } : {}) };
}

function sizeOf(size: string | undefined): Pick<Volume, 'bytes' | 'unlimited'> {
  const bytes = bytesOf(size);
  if (bytes === 0) return { unlimited: true };
  return bytes ? { bytes } : {};
}

/** Bind mounts and CD drives without a medium have no storage. */
function volume(key: string, property: string): Volume {
  const given = parts(property);
  const volid = given['volume'] ?? given['file'] ?? given[''] ?? '';
  const storage = storageOf(volid);
  const replicate = given['replicate'] === undefined || on(given['replicate']);
  const mountpoint = key === 'rootfs' ? '/' : given['mp'];
  return {
    key,
    volid,
    replicate,
    storage,
    size: given['size'],
    ...sizeOf(given['size']),
    ...(storage === undefined ? {} : originOf(volid)),
    ...(mountpoint ? { mountpoint } : {}),
    ...(isBackedUp(key, storage, given) ? {} : { notBackedUp: true as const }),
    ...(storage === undefined && on(given['shared']) ? { everywhere: true as const } : {}),
  };
}

/** A container has none, and its `arch` is no type. */
function cpuTypeOf(config: Config): Pick<GuestSetup, 'cpuType'> {
  const given = parts(config['cpu'] ?? '');
  const cpuType = given['cputype'] ?? given[''];
  return cpuType ? { cpuType } : {};
}

/** What Proxmox calls local resources (qemu-server 9.2, source), and what is passed to a container. */
const deviceKey = /^((hostpci|usb|serial|parallel|virtiofs|dev)\d+|hostpci|hostusb|ivshmem|amd-sev|intel-tdx)$/;

function devicesOf(entries: readonly (readonly [string, string])[]): Pick<GuestSetup, 'devices'> {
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

/** `cicustom` names up to four files: `user=local:snippets/user.yaml,network=…`. */
function snippetsOf({ hookscript, cicustom }: Config): Pick<GuestSetup, 'snippets'> {
  const snippet = (key: Snippet['key'], volid: string): Snippet[] => {
    const storage = storageOf(volid);
    return storage === undefined ? [] : [{ key, volid, storage }];
  };
  const snippets = [
    ...snippet('hookscript', hookscript ?? ''),
    ...Object.values(parts(cicustom ?? '')).flatMap((volid) => snippet('cicustom', volid)),
  ];
  return snippets.length > 0 ? { snippets } : {};
}

/** Key and value stand apart by `:`, or by `=` as in the files of LXC itself (pve-container 6.1, source). */
function rawLinesIn(text: string): RawLine[] {
  return text.split('\n').flatMap((line) => {
    const [, key, value = ''] = /^(lxc\.[\w.-]+)(?::|\s*=)(.*)$/s.exec(line) ?? [];
    return key === undefined ? [] : [{ key, value: value.trim() }];
  });
}

function numberOf(text: string | undefined): number | undefined {
  return text !== undefined && /^\d+$/.test(text) ? Number(text) : undefined;
}

/** The memory of a VM is written as `4096` or `current=4096`. */
function memoryOf(config: Config): number | undefined {
  const given = parts(config['memory'] ?? '');
  return numberOf(given['current'] ?? given['']);
}

function processorsOf(config: Config): number | undefined {
  const [sockets, cores] = [numberOf(config['sockets']), numberOf(config['cores'])];
  return sockets === undefined && cores === undefined ? undefined : (sockets ?? 1) * (cores ?? 1);
}

const byKey = ([a]: readonly [string, string], [b]: readonly [string, string]) => naturalOrder(a, b);

/** MAC of net0, the guest's identity; undefined for a guest without a network card. */
export function macOf(config: Config): string | undefined {
  return config['net0'] === undefined ? undefined : network('net0', config).mac;
}

/** `order=1,up=30`, or the number alone. */
function startupOf(text = ''): Pick<GuestSetup, 'startup'> {
  const order = /^(?:.*\border=)?(\d+)/.exec(text)?.[1];
  return order === undefined ? {} : { startup: Number(order) };
}

/** What only the configuration tells. The description loses the line feed that Proxmox appends. */
export function fromConfig(config: Config): GuestSetup {
  const entries = Object.entries(config).sort(byKey);
  const rawLines = rawLinesIn(config['lxc'] ?? '');
  return {
    protection: on(config['protection']),
    onboot: on(config['onboot']),
    ...startupOf(config['startup']),
    unprivileged: on(config['unprivileged']),
    description: (config['description'] ?? '').trimEnd(),
    mac: macOf(config),
    ...uuidOf(config),
    networks: entries.filter(([key]) => /^net\d+$/.test(key)).map(([key]) => network(key, config)),
    volumes: entries.filter(([key]) => volumeKey.test(key)).map(([key, value]) => volume(key, value)),
    vmstate: config['vmstate'],
    memory: memoryOf(config),
    swap: numberOf(config['swap']),
    processors: processorsOf(config),
    sockets: numberOf(config['sockets']),
    features: config['features'],
    ...cpuTypeOf(config),
    ...devicesOf(entries),
    ...snippetsOf(config),
    ...(rawLines.length > 0 ? { rawLines } : {}),
    digest: config['digest'] ?? '',
  };
}

function uuidOf(config: Config): Pick<GuestSetup, 'uuid'> {
  const uuid = parts(config['smbios1'] ?? '')['uuid'];
  return uuid ? { uuid } : {};
}

/** What tells a guest from a later one with the same number and name. A container without a network card has nothing. */
export const identityOf = ({ mac, networks, uuid }: GuestSetup): string | undefined =>
  mac ?? networks.find((card) => card.mac !== undefined)?.mac ?? uuid;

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

/** A configuration as its file has it, such as the one in a backup. What is of now stands before any `[section]`. */
export function configIn(file: string): Config {
  const lines = file.split(/^\[/m, 1)[0]!.split('\n');
  const settings = lines.flatMap((line) => {
    const [, key, value = ''] = /^([a-z][\w-]*):(.*)$/s.exec(line) ?? [];
    return key === undefined ? [] : [[key, value.trim()]];
  });
  const raw = lines.filter((line) => line.startsWith('lxc.'));
  return { ...Object.fromEntries(settings), ...(raw.length > 0 ? { lxc: raw.join('\n') } : {}) };
}

/** A container's name and the MAC of its first network card, in the file of its configuration. */
export function ownerIn(file: string): { readonly name?: string; readonly mac?: string } {
  const config = configIn(file);
  const [name, mac] = [config['hostname'], macOf(config)];
  return { ...(name ? { name } : {}), ...(mac ? { mac } : {}) };
}
