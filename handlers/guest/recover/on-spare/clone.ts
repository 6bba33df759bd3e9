import type { ArchivedGuest } from '../../../../src/core/backups/backups.ts';
import type { ClusterReader, Guest, GuestDetail, Volume } from '../../../../src/core/cluster/cluster.ts';
import { unlessFailed } from '../../../../src/core/failure.ts';
import { setAsideLine } from '../../../../src/core/operations/guest/set-aside.ts';
import { guestConfigFolder } from '../../../../src/core/pve/guest-config.ts';
import { GUEST_TOOL } from '../../../../src/core/pve/type-words.ts';
import { diskContentType, isAttachedDisk } from '../../../../src/core/pve/volumes.ts';
import type { ChosenCopy, SentCopy } from '../../../../src/core/recovery/sent-copy.ts';
import { quoteForShell } from '../../../../src/core/text/shell-word.ts';
import { lineToNameBackup, type ManualRestore } from '../by-hand.ts';
import { linesToClone, patternOfDisk, poolOf, type ZfsStorage } from '../zfs-copies/clone-lines.ts';
import type { WayFromCopy } from '../zfs-copies/newer-copy.ts';
import type { SpareCopies } from './copies.ts';
import type { SpareRefusal } from './judge.ts';

/** Root's lines that start a guest on the spare from a clone of its ZFS copy, with the config of its backup. */

export interface SpareClone {
  /** Its `volumes` are those of its present config, where that is known. They have the present sizes. */
  readonly guest: Pick<Guest, 'type' | 'vmid'> & Partial<Pick<GuestDetail, 'volumes'>>;
  readonly copy: SentCopy;
  /** It is undefined without a backup. */
  readonly config?:
    | { readonly archived: Pick<ArchivedGuest, 'setup'>; readonly backup: ManualRestore['backup'] }
    | undefined;
  /** The node of its stopped twin, whose config has to make way. */
  readonly twinOn?: string | undefined;
  /** What the spare's judge leaves to root. */
  readonly left?: SpareRefusal['root'];
}

export async function readWayFromCopy(
  clone: SpareClone,
  copies: SpareCopies,
  reader: ClusterReader,
): Promise<WayFromCopy> {
  const nodes = clone.copy.disks.flatMap(({ copy }) => copies.nodeOf(copy.host) ?? []);
  const node = nodes[0] ?? (await reader.nodes()).find(({ online }) => online)?.name ?? '';
  const [all, pools] = await Promise.all([
    unlessFailed(() => reader.storages(node)),
    unlessFailed(() => reader.zfsPools()),
  ]);
  const storages = (all ?? []).flatMap(({ active, content, id }) => {
    const dataset = pools?.get(id);
    return active && dataset && content.includes(diskContentType(clone.guest.type)) ? { id, dataset } : [];
  });
  return wayFromCopy(clone, { ...copies, node, storages });
}

interface SpareSite extends Pick<SpareCopies, 'addressOf' | 'nodeOf'> {
  readonly node: string;
  /** The ZFS storages of that node which take such a guest. */
  readonly storages: readonly ZfsStorage[];
}

const BY_HAND = 'clone the copy, and write the config';

export function wayFromCopy({ config, copy, guest, left, twinOn }: SpareClone, site: SpareSite): WayFromCopy {
  const { addressOf, node, nodeOf, storages } = site;
  const [first] = storages;
  if (!config) return { why: `Without a backup the bot has no config of it, so root must ${BY_HAND}.` };
  if (left === 'number') return { why: `It needs another number, so root must ${BY_HAND}.` };
  const { volumes } = config.archived.setup;
  if (!namesSameDisks(volumes, copy))
    return { why: `The config in its backup names other disks, so root must ${BY_HAND}.` };
  if (copy.disks.some(({ disk }) => disk.mountpoint === '/'))
    return { why: `It mounts a folder of its host’s own system, so root must ${BY_HAND}.` };
  if (!first) return { why: `No ZFS storage of ${node} was found for it, so root must add one, ${BY_HAND}.` };

  // A clone takes no time and no room, but only within the pool of its origin.
  const storageFor = (one: ChosenCopy) =>
    storages.find(({ dataset }) => poolOf(dataset) === poolOf(one.copy.dataset)) ?? first;
  const isHere = (host: string) => nodeOf(host) === node;
  const { type, vmid } = guest;
  const cloning = { addressOf, isHere, pool: poolOf(first.dataset), storageFor };
  const { edits, lines } = linesToClone({ volumes, ...guest }, copy.disks, cloning);
  const tool = GUEST_TOOL[type];
  const staysOff = left === 'settings';
  const script = ['/^(#qmdump#|unused[0-9]+:)/d', ...(staysOff ? ['/^onboot:/d'] : []), ...edits].join(';');
  return {
    node,
    lines: [
      twinOn ? `${tool} status ${vmid} | grep -q stopped` : `! ls /etc/pve/nodes/*/*/${vmid}.conf 2>/dev/null`,
      lineToNameBackup(vmid, config.backup),
      'CONFIG=$(pvesm extractconfig "$FILE")',
      // A disk that the edits miss would keep its name, which may be that of the sender's target.
      ...copy.disks.map(({ disk }) => `grep -E ${quoteForShell(patternOfDisk(disk))} <<<"$CONFIG"`),
      ...lines,
      ...(twinOn ? [setAsideLine([{ type, vmid, node: twinOn }])] : []),
      `sed -E ${quoteForShell(script)} <<<"$CONFIG" >${guestConfigFolder(node, type)}/${vmid}.conf`,
      `echo 'The firewall rules of ${vmid} are not restored.${staysOff ? ' Check its settings before you start it.' : ''}'`,
      ...(staysOff ? [] : [`${tool} start ${vmid}`]),
    ],
  };
}

/** A disk may have been added, replaced or removed since the backup. A folder on shared storage has no copy. */
function namesSameDisks(volumes: readonly Volume[], { disks }: SentCopy): boolean {
  const isCopied = ({ key, volid }: Volume) => disks.some(({ disk }) => disk.key === key && disk.source === volid);
  const attached = volumes.filter(isAttachedDisk);
  return attached.filter(isCopied).length === disks.length && attached.every((one) => isCopied(one) || !one.storage);
}
