import { parseSchedule } from '../cluster/calendar-events.ts';

/**
 * The formats of Proxmox's parameter schemas, by their own names. A check returns the complaint in Proxmox's
 * words (with its trailing newline), or undefined when the value is fine.
 */
export type FormatCheck = (value: string) => string | undefined;

const dnsLabel = '[a-zA-Z0-9](?:[a-zA-Z0-9-]*[a-zA-Z0-9])?';
const dnsName = new RegExp(`^${dnsLabel}(?:\\.${dnsLabel})*$`);
const nodeName = new RegExp(`^${dnsLabel}$`);

const isIpv4 = (value: string): boolean => {
  const parts = value.split('.');
  return parts.length === 4 && parts.every((part) => /^(0|[1-9]\d{0,2})$/.test(part) && Number(part) <= 255);
};

const isIpv6 = (value: string): boolean => {
  if (!/^[0-9a-fA-F:]+$/.test(value) || value.includes(':::')) return false;
  const halves = value.split('::');
  if (halves.length > 2) return false;
  const groups = halves.flatMap((half) => (half === '' ? [] : half.split(':')));
  if (!groups.every((group) => /^[0-9a-fA-F]{1,4}$/.test(group))) return false;
  return halves.length === 2 ? groups.length < 8 : groups.length === 8;
};

const isIp = (value: string) => isIpv4(value) || isIpv6(value);

const isCidr = (value: string, isAddress: (address: string) => boolean, maxBits: number): boolean => {
  const [address, bits, ...rest] = value.split('/');
  return (
    rest.length === 0 &&
    isAddress(address ?? '') &&
    /^\d{1,3}$/.test(bits ?? '') &&
    Number(bits) <= maxBits &&
    Number(bits) >= 8
  );
};

type Complaint = string | ((value: string) => string);

function checkedBy(isValid: (value: string) => boolean, complaint: Complaint): FormatCheck {
  return (value) => {
    if (isValid(value)) return undefined;
    return typeof complaint === 'string' ? complaint : complaint(value);
  };
}

const matches = (pattern: RegExp, complaint: Complaint) => checkedBy((value) => pattern.test(value), complaint);

/** The value of one key in a property string such as `name=eth0,bridge=vmbr0`. */
export const propertyValue = (line: string, key: string): string | undefined =>
  new RegExp(`(?:^|,)${key}=([^,]+)`).exec(line)?.[1];

/** A disk's line in a configuration begins with its volume, or with the path of a bind mount. */
export function volidIn(line: string | number): string {
  const [volid = ''] = String(line).split(',');
  return volid;
}

/** Proxmox splits lists on comma, semicolon, blank and NUL. */
export const splitList = (value: string): string[] => value.split(/[,; \0]+/).filter((item) => item !== '');

const listOf =
  (check: FormatCheck): FormatCheck =>
  (value) =>
    splitList(value)
      .map(check)
      .find((complaint) => complaint !== undefined);

const acceptAnything: FormatCheck = () => undefined;

const dns = matches(dnsName, 'value does not look like a valid DNS name\n');
const node = matches(nodeName, 'value does not look like a valid node name\n');
const vmid = matches(/^[1-9][0-9]{2,8}$/, 'value does not look like a valid VM ID\n');
const configId = matches(/^[a-z][a-z0-9_-]+$/i, (value) => `invalid configuration ID '${value}'\n`);
const storageId = matches(
  /^[a-z][a-z0-9\-_.]*[a-z0-9]$/i,
  (value) => `storage ID '${value}' contains illegal characters\n`,
);
const tag = matches(/^[a-z0-9_][a-z0-9_\-+.]*$/i, 'invalid characters in tag\n');
const volume = matches(/^[a-z][a-z0-9\-_.]*[a-z0-9]:\S+$/i, (value) => `unable to parse volume ID '${value}'\n`);

const RETENTION_KEY = /^keep-(all|last|hourly|daily|weekly|monthly|yearly)$/;

const pruneBackups: FormatCheck = (value) => {
  const parts = value.split(',').map((part) => part.split('=') as [string, string?]);
  const errors: string[] = [];
  for (const [key, count = ''] of parts) {
    if (!RETENTION_KEY.test(key)) {
      errors.push(`${key}: property is not defined in schema and the schema does not allow additional properties`);
    } else if (key === 'keep-all') {
      if (!/^[01]$/.test(count)) errors.push(`${key}: type check ('boolean') failed - got '${count}'`);
    } else if (!/^\d+$/.test(count)) {
      errors.push(`${key}: type check ('integer') failed - got '${count}'`);
    }
  }
  if (errors.length > 0) return `format error\n${errors.map((error) => `prune-backups.${error}\n`).join('')}`;
  const keepsAll = parts.some(([key, count]) => key === 'keep-all' && count === '1');
  if (keepsAll && parts.length > 1) return 'keep-all cannot be set together with other options.\n';
  return undefined;
};

const storagePair: FormatCheck = (value) => {
  if (value === '1') return undefined;
  return value.split(':').map(storageId).find(Boolean);
};

const isIpv4Config = (value: string) => ['dhcp', 'manual'].includes(value) || isCidr(value, isIpv4, 32);
const isIpv6Config = (value: string) => ['auto', 'dhcp', 'manual'].includes(value) || isCidr(value, isIpv6, 128);
const isNetwork = (value: string) => isCidr(value, isIpv4, 32) || isCidr(value, isIpv6, 128);
const isIpWithInterface = (value: string) => isIp(value.replace(/%.+$/, ''));
const isStartupOrder = (value: string) =>
  value.split(',').every((part) => /^(?:(?:order=)?\d+|up=\d+|down=\d+)$/.test(part));

const formats: Record<string, FormatCheck> = {
  urlencoded: matches(/^[-%a-zA-Z0-9_.!~*'()]*$/, (value) => `invalid urlencoded string: ${value}\n`),
  'pve-qm-ipconfig': matches(/^(?:ip|gw)6?=[^,]+(?:,(?:ip|gw)6?=[^,]+)*$/, 'unable to parse the addresses\n'),
  'pve-qm-boot': matches(/^(?:order=[\w;]+|[acdn]{1,4})$/, 'unable to parse the boot order\n'),
  'pve-vm-cpu-conf': matches(/^\S+$/, 'unable to parse the CPU type\n'),
  'pve-hotplug-features': listOf(
    matches(/^(?:[01]|network|disk|cpu|memory|usb|cloudinit)$/, (value) => `invalid hotplug feature '${value}'\n`),
  ),
  'pve-vmid': vmid,
  'pve-vmid-list': listOf(vmid),
  'pve-node': node,
  'pve-configid': configId,
  'pve-configid-list': listOf(configId),
  'pve-storage-id': storageId,
  'pve-sdn-vnet-id': matches(/^[a-z][a-z0-9]{1,7}$/i, (value) => `'${value}' is not the id of a vnet\n`),
  'pve-storage-content': matches(/^[a-z]+$/, (value) => `invalid content type '${value}'\n`),
  'pve-storage-content-list': listOf(matches(/^[a-z]+$/, (value) => `invalid content type '${value}'\n`)),
  'pve-poolid': matches(/^[A-Za-z0-9\-_]+(?:\/[A-Za-z0-9\-_]+){0,2}$/, 'value does not look like a valid pool name\n'),
  'pve-tag-list': listOf(tag),
  'pve-volume-id': volume,
  'pve-replication-job-id': matches(/^[1-9][0-9]{2,8}-\d{1,9}$/, (value) => `invalid replication job id '${value}'\n`),
  'pve-calendar-event': checkedBy(
    (value) => Boolean(parseSchedule(value)),
    (value) => `invalid calendar event '${value}' - unable to parse calendar event\n\n`,
  ),
  'pve-ha-resource-or-vm-id': matches(
    /^(?:(?:vm|ct):)?[1-9][0-9]{2,8}$/,
    (value) => `value does not look like a valid resource ID '${value}'\n`,
  ),
  'pve-ha-node-list': listOf((value) => node(value.replace(/:\d+$/, ''))),
  'pve-ha-resource-id-list': listOf(matches(/^(?:vm|ct):\d+$/, 'value does not look like a ha resource id\n')),
  'dns-name': dns,
  'dns-name-list': listOf(dns),
  ipv4: checkedBy(isIpv4, 'value does not look like a valid IPv4 address\n'),
  ipv6: checkedBy(isIpv6, 'value does not look like a valid IPv6 address\n'),
  'address-list': listOf((value) => (isIp(value) ? undefined : dns(value))),
  'lxc-ip-with-ll-iface-list': listOf(checkedBy(isIpWithInterface, 'value does not look like a valid IP address\n')),
  'pve-ipv4-config': checkedBy(isIpv4Config, 'value does not look like a valid ipv4 network configuration\n'),
  'pve-ipv6-config': checkedBy(isIpv6Config, 'value does not look like a valid ipv6 network configuration\n'),
  CIDR: checkedBy(isNetwork, 'value does not look like a valid CIDR network\n'),
  'mac-addr': matches(
    /^[a-f0-9][02468ace](?::[a-f0-9]{2}){5}$/i,
    'value does not look like a valid unicast MAC address\n',
  ),
  'storage-pair-list': listOf(storagePair),
  'disk-size': matches(/^\d+(?:\.\d+)?[KMGT]?$/, (value) => `unable to parse size '${value}'\n`),
  'pve-startup-order': checkedBy(isStartupOrder, 'unable to parse startup options\n'),
  'pve-ct-timezone': matches(/^(?:host|[A-Za-z0-9_+\-/]+)$/, 'value does not look like a valid timezone\n'),
  'pve-task-status-type-list': listOf(
    matches(/^(?:ok|error|warning|unknown)$/i, (value) => `invalid task status '${value}'\n`),
  ),
  'pve-lxc-mp-string': matches(/^\S+$/, 'value contains illegal characters\n'),
  'pve-bridge-id': matches(/^[-_.\w\d]+$/, 'value does not look like a valid bridge name\n'),
  'pve-roleid': matches(/^[A-Za-z0-9.\-_]+$/, (value) => `role name '${value}' contains invalid characters\n`),
  'pve-userid': matches(
    /^[^\s:/]+@[A-Za-z][A-Za-z0-9.\-_]+$/,
    (value) => `value '${value}' does not look like a valid user name\n`,
  ),
  'prune-backups': pruneBackups,
  'pve-roleid-list': acceptAnything,
  'pve-userid-list': acceptAnything,
  'pve-tokenid-list': acceptAnything,
  'pve-groupid-list': acceptAnything,
};

export function formatCheck(name: string): FormatCheck {
  const check = formats[name];
  if (!check) throw new Error(`no check for the format ${name}`);
  return check;
}
