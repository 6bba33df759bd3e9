import type { Backup, Guest } from '../../../src/core/cluster.ts';
import { fail } from '../../../src/core/failure.ts';
import type { FilePath } from '../../../src/core/nodes.ts';
import { guestLabel } from '../../../src/core/pve/operations.ts';
import { shownPath } from '../../parts/paths.ts';
import { backupName, backupVersion, pbsBackups, reachedFrom } from './backups.ts';
import { onReplica, type Reader } from './find-versions.ts';
import { meansCurrent, type Version } from './group-versions.ts';

/** Which version somebody means with `from:`. */
export type Picked =
  | { readonly source: 'live' | 'snapshot'; readonly node: string; readonly from: string; readonly path: FilePath }
  | {
      readonly source: 'replica';
      readonly node: string;
      readonly from: string;
      readonly path: FilePath;
      /** On a replica the path counts from its volume. */
      readonly volume: string;
    }
  | { readonly source: 'backup'; readonly version: Version };

const BACKUP = /^pbs:\d{4}-\d\d-\d\dT\d\d:\d\d:\d\dZ$/;

/** Throws not-found for a backup that is not there; whether a snapshot is, its node says when it is asked. */
export async function pick(
  guest: Guest,
  path: FilePath,
  wanted: string,
  what: string,
  context: Reader,
): Promise<Picked> {
  if (meansCurrent(wanted)) return { source: 'live', node: guest.node, from: 'live', path };
  if (BACKUP.test(wanted) || wanted.includes('/')) return pickBackup(guest, path, wanted, what, context);
  const [, before = '', after = ''] = /^([^:]+):(.+)$/.exec(wanted) ?? [];
  const node = before === '' ? undefined : await nodeNamed(before, context);
  if (node === undefined || node === guest.node)
    return { source: 'snapshot', node: guest.node, from: node === undefined ? wanted : after, path };
  const place = await onReplica(node, guest, path, what, context);
  return { source: 'replica', node, from: after, path: place.path, volume: place.name };
}

/** Whether `from:` means the current one or a snapshot, and no replica or backup. */
export async function isOnOwnNode(guest: Guest, wanted: string, context: Reader): Promise<boolean> {
  if (BACKUP.test(wanted) || wanted.includes('/')) return false;
  const [, before] = /^([^:]+):./.exec(wanted) ?? [];
  const node = before === undefined ? undefined : await nodeNamed(before, context);
  return node === undefined || node === guest.node;
}

/** Snapshots of ZFS may have a colon in their names too. */
async function nodeNamed(name: string, { reader }: Reader): Promise<string | undefined> {
  return (await reader.nodes()).find((node) => node.name.toLowerCase() === name.toLowerCase())?.name;
}

async function pickBackup(
  guest: Guest,
  path: FilePath,
  wanted: string,
  what: string,
  context: Reader,
): Promise<Picked> {
  const all = await pbsBackups(guest, context);
  const fitting = all.filter((backup) => backup.volid === wanted || backupName(backup) === wanted);
  const [backup] = fitting;
  if (!backup)
    return fail('not-found', {
      what,
      why: `${guestLabel(guest)} has no such backup on PBS that the bot may read`,
      next: all[0] ? `the newest is from:${backupName(all[0])}` : `see what there is: ${context.root}file versions`,
    });
  if (fitting.length > 1)
    return fail('conflict', {
      what,
      why: `${fitting.map(({ storage }) => storage).join(' and ')} both have a backup of that time`,
      next: `name one: ${fitting.map(({ volid }) => `from:${volid}`).join(' or ')}`,
    });
  // Both are asked side by side, but whose backup it is counts first.
  const [isIts, looked] = [mustBeOf(guest, backup, what, context), backupVersion(guest, backup, path, context)];
  await Promise.allSettled([isIts, looked]);
  await isIts;
  const version = await looked;
  if (version) return { source: 'backup', version };
  return fail('not-found', {
    what,
    why: `${backupName(backup)} does not hold ${shownPath(path)}`,
    next: `see where it is: ${context.root}file versions`,
  });
}

/** Numbers are given again: a backup of that number may hold the files of somebody else's container. */
async function mustBeOf(guest: Guest, backup: Backup, what: string, { reader }: Reader): Promise<void> {
  const its = await reader.backupOwner(await reachedFrom(guest, { reader }), backup.volid);
  if (its.name === guest.name) return;
  const { mac } = await reader.guestDetail(guest);
  if (mac !== undefined && mac === its.mac) return;
  fail('changed', {
    what,
    why: `${backupName(backup)} is of another container, ${its.name ?? 'without a name'}, which had the number ${guest.vmid} then`,
    next: 'if you may see its files, use Proxmox: storage, Backups, File Restore',
  });
}
