import type { GuestDetail } from '../../../../src/core/cluster/cluster.ts';
import { guestConfigFolder } from '../../../../src/core/pve/guest-config.ts';
import { HOW_TO_RELEASE, holdLine } from '../../../../src/core/recovery/sender-lines.ts';
import type { ChosenCopy } from '../../../../src/core/recovery/sent-copy.ts';
import type { CopiedDisk } from '../../../../src/core/systems/zfs-copies.ts';
import { quoteForShell } from '../../../../src/core/text/shell-word.ts';

/**
 * Root's lines that give a guest the data of its ZFS copies. The guest never runs on a copy itself, since the next run of
 * the job would roll that back. It gets a clone, or a second copy where that is in another pool.
 */

export interface CloneSite {
  /** Whether the lines are typed on the machine of that name. */
  readonly isHere: (host: string) => boolean;
  readonly addressOf: (host: string) => string;
  /** The pool for a bind mount whose copy is on another machine. */
  readonly pool: string;
  /** On a spare, the storage for a disk. Within a cluster, each disk keeps its storage, and its name if that is free. */
  readonly storageFor?: (chosen: ChosenCopy) => ZfsStorage;
}

type CloningGuest = Pick<GuestDetail, 'type' | 'vmid' | 'volumes'>;

export interface ZfsStorage {
  readonly id: string;
  readonly dataset: string;
}

interface Clone extends ChosenCopy {
  readonly target: string;
  readonly mountpoint?: string;
  /** What the config has to name. */
  readonly source: string;
}

export const poolOf = (dataset: string): string => dataset.replace(/\/.*/, '');

/** Proxmox numbers new disks from 0, so no disk that a job sends later gets such a name. */
const FIRST_FREE_NUMBER = 100;

/** `edits` are the commands for `sed -E` that make the guest's config name the clones. */
export function linesToClone(
  guest: CloningGuest,
  disks: readonly ChosenCopy[],
  site: CloneSite,
): { readonly lines: readonly string[]; readonly edits: readonly string[] } {
  const numbers = disks.map(({ disk }) => Number(/-disk-(\d+)$/.exec(disk.source)?.[1] ?? 0));
  const first = Math.max(FIRST_FREE_NUMBER, ...numbers.map((number) => number + 1));
  const prefix = `${guest.type === 'lxc' ? 'subvol' : 'vm'}-${guest.vmid}-disk`;
  const clones = disks.map((chosen, index) => nameClone(chosen, `${prefix}-${first + index}`, site));
  return {
    lines: [...new Set(clones.map((clone) => lineToBring(clone, guest, site)))],
    edits: clones
      .filter(({ disk, source }) => source !== disk.source)
      .map(({ disk, source }) => `s#${patternOfDisk(disk)}#${disk.key}: ${source.replace(/[\\&#]/g, '\\$&')}\\1#`),
  };
}

/** Matches the line of a config that names this disk, for `grep -E` and `sed -E`. */
export const patternOfDisk = ({ key, source }: CopiedDisk): string =>
  `^${key}: ${source.replace(/[.*+?$(){}|#[]/g, '[$&]').replace(/[\\^]/g, '\\$&')}(,|$)`;

function nameClone(chosen: ChosenCopy, freeName: string, { isHere, pool, storageFor }: CloneSite): Clone {
  const { copy, disk } = chosen;
  const { dataset = '', mountpoint, source } = disk;
  const keepsName = !storageFor && !disk.copies.some((one) => isHere(one.host) && one.dataset === dataset);
  if (source.startsWith('/')) {
    const name = `recovered-${dataset.replaceAll('/', '-')}`;
    const target = `${isHere(copy.host) ? poolOf(copy.dataset) : pool}/${name}`;
    if (!mountpoint)
      return { ...chosen, ...(keepsName ? { target: dataset, source } : { target, source: `/dev/zvol/${target}` }) };
    if (keepsName) return { ...chosen, target, mountpoint, source };
    return { ...chosen, target, mountpoint: `/${name}`, source: `/${name}${source.slice(mountpoint.length)}` };
  }
  if (keepsName) return { ...chosen, target: dataset, source };
  const storage = storageFor?.(chosen) ?? { id: source.replace(/:.*/, ''), dataset: dataset.replace(/\/[^/]*$/, '') };
  return { ...chosen, target: `${storage.dataset}/${freeName}`, source: `${storage.id}:${freeName}` };
}

/** Proxmox gives these to the disks of containers, and syncoid sends no properties unless it is asked to. */
function propertiesOf({ disk, mountpoint, target }: Clone, { vmid, volumes }: CloningGuest): readonly string[] {
  const ofFiles = ['acltype=posixacl', 'xattr=sa'];
  if (mountpoint) return [...ofFiles, quoteForShell(`mountpoint=${mountpoint}`)];
  if (!/\/(sub|base)vol-[^/]+$/.test(target)) return [];
  // Without its limit, the container could fill the pool.
  const volume = volumes.find(({ key }) => key === disk.key);
  // The bot cannot read the config of a node that is away, but root can.
  const inConfig = `grep -m 1 '^${disk.key}:' /etc/pve/nodes/*/lxc/${vmid}.conf | grep -oP 'size=\\K[1-9][^,]*'`;
  if (!volume) return [...ofFiles, `"refquota=$(${inConfig} || echo none)"`];
  return volume.bytes ? [...ofFiles, `refquota=${volume.size ?? volume.bytes}`] : ofFiles;
}

/** Nothing is overwritten: the line fails where a data set of that name exists. */
function lineToBring(clone: Clone, guest: CloningGuest, { addressOf, isHere }: CloneSite): string {
  const { copy, mountpoint, target } = clone;
  const options = propertiesOf(clone, guest).flatMap((property) => ['-o', property]);
  const newest = `"$(zfs list -H -t snapshot -s createtxg -o name ${quoteForShell(copy.dataset)} | tail -n 1)"`;
  const receive = ['zfs receive', ...options, quoteForShell(target)].join(' ');
  let line = `ssh ${quoteForShell(`root@${addressOf(copy.host)}`)} ${quoteForShell(`zfs send ${newest}`)} | ${receive}`;
  if (isHere(copy.host)) {
    const isInPool = poolOf(copy.dataset) === poolOf(target);
    const make = isInPool
      ? ['zfs clone', ...options, newest, quoteForShell(target)].join(' ')
      : `zfs send ${newest} | ${receive}`;
    // A job with `zfs send -R` destroys the data sets that its source lacks, and `zfs destroy -R` takes clones along.
    line = `${make} && ${holdLine(target)}`;
  }
  if (!mountpoint) return line;
  // Several containers may mount the same data set. What the node has mounted there itself must not be covered.
  return `{ zfs list ${quoteForShell(target)} 2>/dev/null || { ! mountpoint ${quoteForShell(mountpoint)} && ${line}; }; }`;
}

export const BEFORE_CLONING = `First switch off the job that sends this copy. A hold keeps it from deleting the clone; to delete that yourself: ${HOW_TO_RELEASE}`;

/** Within a cluster. `start` are the lines that bring the config to `to`, and whose last one starts the guest. */
export function linesToStartFromClones(
  guest: CloningGuest,
  disks: readonly ChosenCopy[],
  { to, start, ...site }: Omit<CloneSite, 'isHere'> & { readonly to: string; readonly start: readonly string[] },
): readonly string[] {
  const { lines, edits } = linesToClone(guest, disks, { ...site, isHere: (host) => host === to });
  const config = `${guestConfigFolder(to, guest.type)}/${guest.vmid}.conf`;
  const edit = edits.length > 0 ? [`sed -i -E ${quoteForShell(edits.join(';'))} ${config}`] : [];
  return [...lines, ...start.slice(0, -1), ...edit, ...start.slice(-1)];
}
