import { createHash } from 'node:crypto';
import type { GuestType } from '../../../src/core/cluster/cluster.ts';
import {
  isCdDrive,
  parsePropertyString,
  parseTags,
  parseVolume,
  VOLUME_KEY,
  volidOfLine,
} from '../../../src/core/pve/guest-config.ts';
import { isCloudInitDrive, isUnusedDisk } from '../../../src/core/pve/volumes.ts';
import { capitalize, formatMiB } from '../../../src/core/text/format.ts';
import { describeSettingChange, settingChangesOf, settingValueIn } from '../../guest/settings/changes.ts';
import { SHOWN_NUMBERS } from '../../guest/settings/shown.ts';
import { SETTINGS_BY_NAME } from '../../guest/settings/table.ts';

/** What the history keeps of one line of a configuration, and how it words a change of that. */

/** A missing value means that the line is absent. */
export interface ValueChange {
  readonly key: string;
  readonly from?: string | undefined;
  readonly to?: string | undefined;
}

/** Proxmox writes these by itself. */
const BOOKKEEPING = /^(digest|lock|parent|snap(time|state)|vmstate|running.*|vmgenid|meta)$/;
const NETWORK_LINE = /^(net|ipconfig)\d+$/;
/** `show` has these too. */
const PLAIN_LINE = /^(name|hostname|tags|protection|template|ostype|features|unprivileged)$/;
const MAX_LENGTH = 300;

const rowOfKey = (key: string, type: GuestType) => {
  const row = SETTINGS_BY_NAME.get(key);
  return row && !row.owns && row.types.includes(type) ? row : undefined;
};

const isHarmless = (key: string, type: GuestType): boolean =>
  SHOWN_NUMBERS.has(key) ||
  [NETWORK_LINE, PLAIN_LINE, VOLUME_KEY].some((keys) => keys.test(key)) ||
  rowOfKey(key, type) !== undefined;

/**
 * Gives all spellings of a value the same text, and nothing for a default. A line that may hold a secret becomes 16 bits
 * of its hash: enough to see a change, and too few to test a guessed password against.
 */
export function recordedValue(key: string, line: string | undefined, type: GuestType): string | undefined {
  if (!line?.trim() || BOOKKEEPING.test(key)) return undefined;
  if (!isHarmless(key, type)) return createHash('sha256').update(line.trim()).digest('hex').slice(0, 4);
  return spellValue(key, line, type)?.slice(0, MAX_LENGTH);
}

function spellValue(key: string, line: string, type: GuestType): string | undefined {
  const row = rowOfKey(key, type);
  if (row) return settingValueIn(line, row) === settingValueIn('', row) ? undefined : settingValueIn(line, row);
  if (key === 'tags') return parseTags(line).toSorted().join(' ');
  if (key === 'protection' || key === 'template') return line === '0' ? undefined : 'yes';
  if (VOLUME_KEY.test(key)) return spellVolume(key, line);
  return line.split(',').sort().join(',');
}

/** A migration may rename a disk, so its name is left out. */
function spellVolume(key: string, line: string): string {
  if (isCdDrive(key, line)) return `CD ${volidOfLine(line) || 'none'}`;
  const { storage, volid, size, mountpoint, notBackedUp, replicate } = parseVolume(key, line);
  if (storage && isCloudInitDrive(volid)) return `cloud-init on ${storage}`;
  const parts = [storage ?? 'a path of the node', size];
  if (key.startsWith('mp')) parts.push(mountpoint && `at ${mountpoint}`);
  if (notBackedUp && !isUnusedDisk({ key })) parts.push('not in backups');
  if (!replicate) parts.push('not replicated');
  return parts.filter(Boolean).join(' ');
}

export function describeValueChange({ key, from, to }: ValueChange, type: GuestType): string {
  if (!isHarmless(key, type)) {
    const name = key === 'description' ? 'Notes' : key;
    if (from === undefined) return `${name} added`;
    return `${name} ${to === undefined ? 'removed' : 'changed'}`;
  }
  if (rowOfKey(key, type)) return describeRows({ key, from, to }, type).join('; ');
  if (NETWORK_LINE.test(key) && from && to) return describeCardChange(key, from, to, type);
  const name = /\d$/.test(key) ? key : capitalize(key);
  return `${name}: ${describeValue(key, from)} → ${describeValue(key, to)}`;
}

const describeRows = ({ key, from = '', to = '' }: ValueChange, type: GuestType): string[] =>
  settingChangesOf({ [key]: to }, { [key]: from }, type).map(describeSettingChange);

function describeValue(key: string, value: string | undefined): string {
  if (value === undefined) return SHOWN_NUMBERS.has(key) ? 'default' : 'none';
  return SHOWN_NUMBERS.get(key) === ' MiB' && /^\d+$/.test(value) ? formatMiB(Number(value)) : value;
}

/** A card has more properties than `set` has settings, such as its address. */
function describeCardChange(key: string, from: string, to: string, type: GuestType): string {
  const [before, after] = [parsePropertyString(from), parsePropertyString(to)];
  const ofRows = new Set([...SETTINGS_BY_NAME.values()].map(({ cardProperty }) => cardProperty));
  const others = Object.keys({ ...before, ...after })
    .filter((name) => !ofRows.has(name) && before[name] !== after[name])
    .map((name) => `${name} of ${key}: ${before[name] ?? 'none'} → ${after[name] ?? 'none'}`);
  return [...describeRows({ key, from, to }, type), ...others].join('; ') || `${key} changed`;
}
