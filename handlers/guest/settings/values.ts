import type { CommandOption } from '../../../src/core/commands/command.ts';
import { canonicalIp, parseIpAddress } from '../../../src/core/network/ip-addresses.ts';
import { DNS_LABEL, NO_WORDS, type OptionReading, quoteTyped, sizeReader, YES_WORDS } from '../../options/define.ts';
import { readBridge, readVlan } from '../../options/networks.ts';
import type { SettingValues } from './row.ts';

/** `parse` returns undefined for a text that it cannot read. The hint then completes "is not …". */
function valuesOf(
  hint: string,
  example: string,
  parse: (text: string) => string | undefined,
  takes?: CommandOption['takes'],
): SettingValues {
  const read = (text: string): OptionReading<string> => {
    const value = parse(text);
    return value === undefined ? { problem: `${quoteTyped(text)} is not ${hint}` } : { value };
  };
  return { hint, example, read, takes };
}

const meansOff = (text: string): boolean => NO_WORDS.has(text.toLowerCase()) || /^(disabled?|unlimited)$/i.test(text);

function parseFlag(text = ''): string | undefined {
  if (YES_WORDS.has(text.toLowerCase()) || /^enabled?$/i.test(text)) return '1';
  return meansOff(text) ? '0' : undefined;
}

/** Undefined unless every item can be read. */
function parseList(text: string, parse: (item: string) => string | undefined): string[] | undefined {
  const items = (text.toLowerCase().match(/[^\s,;]+/g) ?? []).map(parse);
  return items.length > 0 && items.every((item) => item !== undefined) ? [...new Set(items)] : undefined;
}

export const FLAG_VALUES: SettingValues = { ...valuesOf('yes or no', 'yes', parseFlag), choices: ['yes', 'no'] };

export const wholeValues = (min: number, max: number, example: string): SettingValues =>
  valuesOf(`a whole number from ${min} to ${max}`, example, (text) =>
    /^\d+$/.test(text) && Number(text) >= min && Number(text) <= max ? String(Number(text)) : undefined,
  );

/** A limit has at most two decimals, so `1,000` is never taken for one. */
export function limitValues(unit: string, typedUnit: RegExp, max: number, example: string): SettingValues {
  const parse = (text: string) => {
    if (meansOff(text)) return '';
    const digits = text.replace(typedUnit, '').trim().replace(',', '.');
    if (!/^(\d+|\d*\.\d{1,2})$/.test(digits) || Number(digits) > max) return undefined;
    return String(Number(digits) || '');
  };
  return { ...valuesOf(`a number of ${unit} from 0.01 to ${max}, or none`, example, parse, 'words'), unit };
}

export const BALLOON_VALUES: SettingValues = {
  hint: 'minimum memory in MiB or with G, off, or on without a minimum',
  example: '2G',
  unit: 'MiB minimum',
  takes: 'words',
  read(text) {
    // To Proxmox, 1 is one MiB and not "on".
    const flag = text === '1' ? undefined : parseFlag(text);
    if (flag) return { value: flag === '0' ? '0' : '' };
    const size = sizeReader('MiB', 16, 4_194_304)(text);
    return 'value' in size ? { value: String(size.value) } : size;
  },
};

export const CPU_TYPE_VALUES: SettingValues = {
  hint: 'a model such as x86-64-v3 or host',
  example: 'host',
  read(text) {
    const [, value, flags] = /^(?:cputype=)?([a-z][\w.-]{1,63})(,.*)?$/i.exec(text) ?? [];
    if (flags) return { problem: 'flags are set in Proxmox, under Hardware → Processors. Give only the CPU type' };
    return value
      ? { value }
      : { problem: `${quoteTyped(text)} is not a CPU type. Use cores: for a number, or name a type` };
  },
};

export const AGENT_VALUES = valuesOf('yes or no, which ,fstrim_cloned_disks=1 may follow', 'yes', (text) => {
  const [, enabled, trims] = /^(?:enabled=)?(\w+)(,fstrim_cloned_disks=[01])?$/.exec(text.toLowerCase()) ?? [];
  return parseFlag(enabled)?.concat(trims ?? '');
});

const HOTPLUG_FEATURES = ['network', 'disk', 'usb', 'cpu', 'memory', 'cloudinit'];

function parseHotplug(text: string): string | undefined {
  const flag = parseFlag(text);
  if (flag) return flag === '0' ? '0' : '';
  const typed = parseList(text, (item) => HOTPLUG_FEATURES.find((feature) => feature === item));
  return typed && HOTPLUG_FEATURES.filter((feature) => typed.includes(feature)).join(',');
}

export const HOTPLUG_VALUES = valuesOf(
  `a list of ${HOTPLUG_FEATURES.join(', ')}, or off`,
  'network,disk',
  parseHotplug,
  'words',
);

function parseStartup(text: string): string | undefined {
  if (text !== '0' && meansOff(text)) return '';
  const parts = parseList(text, (item) => {
    const [, name = 'order', digits] = /^(?:(order|up|down)=)?(\d{1,6})$/.exec(item) ?? [];
    return digits && `${name}=${Number(digits)}`;
  });
  const sorted = ['order', 'up', 'down'].flatMap((name) => parts?.find((part) => part.startsWith(name)) ?? []);
  return sorted.length === parts?.length ? sorted.join(',') : undefined;
}

export const STARTUP_VALUES = valuesOf(
  'a list of order=N, up=SECONDS and down=SECONDS, or none',
  'order=2,up=30',
  parseStartup,
  'words',
);

export const NAMESERVER_VALUES = valuesOf(
  'a list of IP addresses, or default',
  '192.0.2.53',
  (text) => (meansOff(text) ? '' : parseList(text, (item) => parseIpAddress(item) && canonicalIp(item))?.join(' ')),
  'words',
);

function parseDomain(item: string): string | undefined {
  const labels = item.replace(/\.$/, '').split('.');
  return labels.every((label) => DNS_LABEL.test(label)) ? labels.join('.') : undefined;
}

export const DOMAIN_VALUES = valuesOf('a list of domains, or default', 'example.org', (text) =>
  meansOff(text) ? '' : parseList(text, parseDomain)?.join(' '),
);

/** The name of an image keeps its case, which tells two files apart. */
export const CD_VALUES = valuesOf(
  'an ISO image, or none to empty all drives; ide2=… chooses a drive',
  'none',
  (text) => {
    const line = /^((?:ide|sata|scsi)\d+=)?([^,=]+)(?:,media=cdrom)?(?:,size=[\d.]+[KMGT]?)?$/i;
    const [, drive = '', value = ''] = line.exec(text) ?? [];
    if (meansOff(value) || /^(empty|eject)$/i.test(value)) return `${drive.toLowerCase()}none`;
    return /^([\w.-]+:iso\/)?[^/:]+\.(iso|img)$/i.test(value) ? drive.toLowerCase() + value : undefined;
  },
);

export const BRIDGE_VALUES: SettingValues = { hint: 'a bridge or SDN vnet', example: 'vmbr1', read: readBridge };

export const VLAN_VALUES: SettingValues = {
  hint: '1 to 4094, or none',
  example: '20',
  read(text) {
    const tag = readVlan(text);
    if ('problem' in tag) return tag;
    return { value: tag.value === 'none' ? '' : String(tag.value) };
  },
};
