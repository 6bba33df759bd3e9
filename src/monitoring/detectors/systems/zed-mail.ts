import type { Notification } from '../notification-text.ts';
import { diskName } from './disk-mail.ts';

/**
 * Mail of ZED, the daemon that watches ZFS, as Proxmox forwards it. Titles and labels of its scripts in OpenZFS 2.1 to 2.4:
 * `ZFS device fault for pool P on H`, `ZFS checksum error for P on H`, `ZFS scrub_finish event for P on H`.
 */
export interface ZedMail {
  readonly node: string;
  /** A number such as 0x0600B76D0B2E72DB where ZED does not know the name. */
  readonly pool: string;
  /** Its class: statechange, data, checksum, io, scrub_finish and others. */
  readonly about: string;
  /** As the pool calls it. Empty where the mail names none. */
  readonly disk: string;
  /** The name that stays with the disk, where the pool calls it by another. */
  readonly id?: string;
  /** Of the class `data`: the disk was not there to be read (ENXIO), which says nothing of what is on it. */
  readonly isUnreachable: boolean;
  /** Of the disk: FAULTED, DEGRADED, REMOVED or UNAVAIL. */
  readonly state: string;
  /** What `zpool status` says below it; only of the classes that end in `event`. */
  readonly pools?: PoolStatus;
}

export interface PoolStatus {
  readonly health: string;
  /** `No known data errors`. */
  readonly errors: string;
  readonly scan: string;
  /** The tree of disks, in the form in which Proxmox hands it on. */
  readonly children: readonly Vdev[];
}

interface Vdev {
  readonly name: string;
  readonly state?: string;
  readonly read: number;
  readonly write: number;
  readonly cksum: number;
  readonly msg: string;
  readonly children: Vdev[];
}

export function readZedMail({ type, title, message, hostname }: Notification): ZedMail | undefined {
  if (type !== 'system-mail') return undefined;
  const fault = /\bZFS device fault for pool (\S+)(?: on (\S+))?/.exec(title);
  const other = /\bZFS (\S+) (?:error|event) for (\S+)(?: on (\S+))?/.exec(title);
  if (!fault && !other) return undefined;
  const [, titled, on] = fault ?? other!.slice(1);
  const value = (name: string) => new RegExp(`^ *${name}: *(\\S+)`, 'm').exec(message)?.[1];
  const node = (hostname ?? value('host') ?? on)?.split('.')[0];
  const pool = value('pool') ?? titled;
  if (!node || !pool) return undefined;
  const status = other ? readPoolStatus(message) : undefined;
  const disk = diskName(value('vpath') ?? value('devid') ?? '');
  const id = diskName(value('devid') ?? disk);
  return {
    node,
    pool,
    about: fault ? 'statechange' : other![1]!,
    disk,
    ...(id === disk ? {} : { id }),
    isUnreachable: value('error') === '6',
    state: fault ? (value('state') ?? 'FAULTED') : '',
    ...(status ? { pools: status } : {}),
  };
}

/** The words of `zpool status`. */
function readPoolStatus(message: string): PoolStatus | undefined {
  const health = /^ *state: *([A-Z]+)/m.exec(message)?.[1];
  if (!health || !/^ *pool: /m.test(message)) return undefined;
  const scan = /^ *scan: *(.*(?:\n\t.*)*)/m.exec(message)?.[1] ?? '';
  const [, table = ''] = message.split(/^[ \t]*NAME +STATE.*$/m);
  return {
    health,
    errors: /^errors: *(.+)/m.exec(message)?.[1] ?? '',
    scan: scan.replaceAll('\n\t', ' '),
    children: treeOf(table.split(/^errors:/m)[0]!),
  };
}

/** Rows are nested by their indentation. No real pool is deeper than this. */
const DEEPEST = 8;

function treeOf(table: string): Vdev[] {
  const top: Vdev[] = [];
  let above: { readonly indent: number; readonly vdev: Vdev }[] = [];
  for (const line of table.split('\n')) {
    const [name, state, ...rest] = line.trim().split(/\s+/);
    if (!name) continue;
    const [read = 0, write = 0, cksum = 0] = rest.slice(0, 3).map(counterOf);
    const vdev = { name, state, read, write, cksum, msg: rest.slice(3).join(' '), children: [] };
    const indent = line.search(/\S/);
    above = above.filter((row) => row.indent < indent).slice(0, DEEPEST);
    (above.at(-1)?.vdev.children ?? top).push(vdev);
    above.push({ indent, vdev });
  }
  return top;
}

/** `17`, or `1.2K`. */
function counterOf(said: string): number {
  const [, number, unit = ''] = /^(\d+(?:\.\d+)?)([KMG])?$/.exec(said) ?? [];
  return number ? Math.round(Number(number) * 1000 ** ['', 'K', 'M', 'G'].indexOf(unit)) : 0;
}
