import { toMs } from '../../../src/core/basics/time-units.ts';
import type { ClusterReader, Guest } from '../../../src/core/cluster/cluster.ts';
import type { StoredVolume } from '../../../src/core/cluster/guest-settings.ts';
import { type ProxmoxTask, vmidOfTask } from '../../../src/core/cluster/tasks.ts';
import type { ZfsSnapshots } from '../../../src/core/node-program/nodes.ts';
import { taskSucceeded } from '../../../src/core/pve/upid.ts';
import { findListedZfsVolume } from '../../../src/core/pve/zfs-volumes.ts';
import { formatDayNear } from '../../../src/core/text/format.ts';
import { allInSlices } from '../../../src/core/waiting/slices.ts';
import { attempt } from '../../cluster/reading/attempt.ts';
import { tokenHasPrivilege } from '../../operations/token-rights.ts';
import type { NodeRestores, StorageScan } from './row.ts';

/**
 * An admin may remove the config of a failed node and restore its guest elsewhere, without the bot. The old disks then hold
 * the newest data, and neither a record nor a kept config names them. Only the task of the restore is left.
 */

/** A node keeps at most about 1,200 tasks, and a page has 500. */
const MAX_PAGES = 4;

/** The guest may have moved since, so all nodes are asked, once for all guests. */
export async function readRestores(guests: readonly Guest[], reader: ClusterReader): Promise<readonly NodeRestores[]> {
  const nodes = await reader.nodes();
  // The asker may see a guest without its node.
  const names = new Set([...nodes.map(({ name }) => name), ...guests.map(({ node }) => node)]);
  return allInSlices([...names], async (node): Promise<NodeRestores> => {
    if (nodes.some(({ name, online }) => name === node && !online))
      return { restores: [], unread: `${node} is unreachable` };
    const read = await attempt(() => readRestoresOn(node, reader));
    if ('failed' in read) return { restores: [], unread: `the tasks of ${node} could not be read (${read.failed})` };
    if (await tokenHasPrivilege({ everything: reader }, 'Sys.Audit', `/nodes/${node}`)) return read.value;
    return { ...read.value, unread: `without Sys.Audit on ${node} the bot's token sees only its own tasks` };
  });
}

async function readRestoresOn(node: string, reader: ClusterReader): Promise<NodeRestores> {
  let page = await reader.tasks(node, { since: 0, checksReach: true });
  const { keptSince } = page;
  const tasks = [...page.tasks];
  for (let pages = 1; page.cutAt !== undefined && pages < MAX_PAGES; pages++) {
    page = await reader.tasks(node, { since: 0, until: page.cutAt });
    tasks.push(...page.tasks);
  }
  // One that failed counts too: the old config was removed before it.
  const restores = tasks.filter(({ type }) => type === 'qmrestore' || type === 'vzrestore');
  return { restores, tasks, knownSince: page.cutAt ?? keptSince };
}

export interface RestoreDoubt {
  readonly says: string;
  /** A task shows the restore. Otherwise the tasks are incomplete. */
  readonly isKnown?: true;
}

/** Resolves a function that says why a disk of this guest may be from before a restore, or undefined if it is not. */
export async function readRestoreDoubt(
  guest: Guest,
  zfs: ZfsSnapshots | undefined,
  scan: StorageScan,
): Promise<(disk: StoredVolume) => RestoreDoubt | undefined> {
  const byNode = await scan.readRestores();
  const [newest] = byNode
    .flatMap(({ restores }) => restores.filter((task) => vmidOfTask(task) === guest.vmid))
    .sort((a, b) => b.start - a.start);
  const unread = byNode.find((one) => one.unread)?.unread;
  const knownSince = Math.max(0, ...byNode.map((one) => one.knownSince ?? 0));
  const label = `${guest.vmid} ${guest.name}`;
  const day = (at: number) => formatDayNear(toMs(at), scan.context.clock.now(), scan.context.zone);
  return (disk) => {
    // What was replicated after the restore came from the restored guest.
    const replicatedAt = lastReplicationOf(disk, zfs);
    if (newest && replicatedAt <= newest.start)
      return { says: describeRestore(newest, label, day(newest.start)), isKnown: true };
    if (unread) return { says: `The bot cannot see whether ${label} was restored from a backup: ${unread}.` };
    if (Math.max(replicatedAt, disk.at) >= knownSince) return undefined;
    const says = `The bot cannot see whether ${label} was restored from a backup before ${day(knownSince)}: Proxmox keeps only its newest tasks.`;
    return { says };
  };
}

function describeRestore({ exit }: ProxmoxTask, label: string, day: string): string {
  if (exit !== undefined && taskSucceeded(exit)) return `${label} was restored from a backup on ${day}.`;
  return `A restore of ${label} from a backup began on ${day}.`;
}

/** It is 0 where ZFS shows no replication. */
function lastReplicationOf({ volid }: StoredVolume, zfs: ZfsSnapshots | undefined): number {
  const dataset = zfs && findListedZfsVolume(volid, zfs)?.dataset;
  const own = zfs?.snapshots.filter((one) => one.dataset === dataset && one.class === 'replication') ?? [];
  return Math.max(0, ...own.map(({ taken }) => taken));
}
