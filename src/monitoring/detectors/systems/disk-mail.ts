import type { Notification } from '../notification-text.ts';

/** Mail of smartd, which watches disks, as Proxmox forwards it. Its severity is always `unknown` (PVE 9.2). */

/** `/dev/disk/by-id/ata-WDC_WD4003-part1` as people find it on the disk. */
export const diskName = (path: string): string =>
  path
    .replace(/^.*\//, '')
    .replace(/-part\d+$/, '')
    .replace(/^([sv]d[a-z]+)\d+$|^(nvme\d+n\d+)p\d+$/, '$1$2');

/** What smartd mails and what is polled of one drive share a card. */
export const driveCause = (node: string, serialOrDevice: string): string => `drive/${node}/${serialOrDevice}`;

export interface DiskMail {
  readonly node: string;
  readonly disk: string;
  /** `8 unreadable sectors`. */
  readonly what: string;
  /** Model and serial number. */
  readonly model?: string;
  readonly serial?: string;
  readonly isHot: boolean;
  /** The disk itself says that it fails. */
  readonly isFailing: boolean;
  /** smartd cannot open it any more. */
  readonly isGone: boolean;
}

export function readDiskMail({ type, title, message, hostname }: Notification): DiskMail | undefined {
  const [, problem, host] = /\bSMART error \((\w+)\) detected on host: (\S+)/.exec(title) ?? [];
  const [, path, marks = '', said] = /^Device: (\/dev\/[^\s,]+)([^,\n]*), *(.+)$/m.exec(message) ?? [];
  if (type !== 'system-mail' || !problem || problem === 'EmailTest' || !path || !said) return undefined;
  // All disks behind a RAID controller have its path: `/dev/bus/0 [megaraid_disk_05] [SAT]`.
  const behind = /\[(\w+_disk_\w+)\]/.exec(marks)?.[1];
  const disk = behind ? `${path} ${behind}` : path;
  const node = hostname ?? host!.split('.')[0]!;
  const sectors = /^(\d+) (Currently unreadable|Offline uncorrectable|Total pending)/i.exec(said)?.[1];
  const [, name, serial] = /^Device info:\s*\n([^,\n]+)(?:, *S\/N:([^,\s]+))?/m.exec(message) ?? [];
  return {
    node,
    disk,
    what: sectors ? `${sectors} unreadable sector${sectors === '1' ? '' : 's'}` : said.trim(),
    ...(serial ? { serial } : {}),
    isHot: problem === 'Temperature',
    isFailing: problem === 'FailedHealthCheck',
    isGone: problem === 'FailedOpenDevice',
    ...(name ? { model: `${name.trim()}${serial ? `, serial ${serial}` : ''}` } : {}),
  };
}
