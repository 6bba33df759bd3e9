import type { Guest } from '../../../src/core/cluster.ts';
import type { PlanContext } from '../../../src/core/command.ts';
import { fail } from '../../../src/core/failure.ts';
import {
  ARCHIVE_LIMIT,
  type FileFacts,
  type FilePath,
  type FileVersion,
  type FileVersions,
} from '../../../src/core/nodes.ts';
import type { ArchiveSource, BackupSource } from '../../../src/core/plan.ts';
import { guestLabel } from '../../../src/core/pve/operations.ts';
import { count, dateTime, fileSize } from '../../../src/core/text/format.ts';
import { refusedAs } from '../../parts/guests.ts';
import { asked, bytesOf, shownPath, typedPath } from '../../parts/paths.ts';
import { backupName, isHardLink } from './backups.ts';
import type { Version } from './group-versions.ts';
import type { Picked } from './pick-version.ts';

/** Versions that are not on the container's own node: the bot copies them there as an archive. */

export interface Travelling {
  readonly source: ArchiveSource;
  readonly bytes: number;
  readonly sha256: string;
  /** What it brings along, and what this source cannot give: said before anybody approves. */
  readonly keeps: string;
  /** Where it comes from, for people. */
  readonly way: string;
}

/** As a plan needs it. */
interface Elsewhere {
  readonly version: FileVersion;
  readonly archive: Travelling;
  readonly weight?: Pick<FileFacts, 'entries' | 'bytes' | 'complete'>;
}

export async function fromBackup(
  { version }: Extract<Picked, { source: 'backup' }>,
  own: FileVersions,
  guest: Guest,
  path: FilePath,
  what: string,
  context: PlanContext,
): Promise<Elsewhere> {
  const { reader } = context;
  const shown = shownPath(path);
  const name = backupName({ volid: version.from });
  const { type, size, mtime = 0, node, storage = '', from: volid } = version;
  if (isHardLink(version) || (type !== 'directory' && type !== 'file'))
    fail('conflict', {
      what,
      why: `${shown} in ${name} is ${type === 'file' ? 'a hard link to another file' : `a ${type}`}, and Proxmox sends only files and folders`,
      next: type === 'file' ? 'restore it by its other name' : 'restore the folder it is in',
    });
  const tooLarge = (has: string): never =>
    fail('conflict', {
      what,
      why: `${shown} has ${has}; Bascule copies at most ${fileSize(ARCHIVE_LIMIT)}`,
      next: `restore parts of it one by one, or by hand ${byHand(version, guest, path, context)}`,
    });
  if ((size ?? 0) > ARCHIVE_LIMIT) tooLarge(fileSize(size ?? 0));
  const owner = type === 'file' ? ownerFor(own) : undefined;
  const source: BackupSource = {
    kind: 'backup',
    node,
    storage,
    volid,
    pathBase64: bytesOf(path).toString('base64'),
    ...(owner
      ? { file: { size: size ?? 0, mtime, uid: owner.uid, gid: owner.gid, mode: Number.parseInt(owner.mode, 8) } }
      : {}),
  };
  const { bytes, sha256, entries, empty, whole, owner: its } = await refusedAs(what, () => reader.weighBackup(source));
  if (bytes > ARCHIVE_LIMIT) tooLarge(`more than ${fileSize(ARCHIVE_LIMIT)}`);
  if (!whole)
    fail('unavailable', {
      what,
      why: `Proxmox stopped while it packed ${shown}, as it does for folders with hard links`,
      next: `restore its files one by one; the log of the task pbs-download on ${node} may say more`,
    });
  const told: FileVersion = {
    from: name,
    class: 'backup',
    guid: '',
    taken: version.taken,
    hidden: false,
    type,
    size: size ?? 0,
    mtime,
    mode: owner?.mode ?? its.mode.toString(8).padStart(4, '0'),
    uid: owner?.uid ?? its.uid,
    gid: owner?.gid ?? its.gid,
    identity: '',
  };
  const links =
    empty > 0
      ? `; ${count(empty, 'file')} in it ${empty === 1 ? 'is' : 'are'} empty, perhaps because of hard links to files outside of it`
      : '';
  const keeps = owner
    ? `Proxmox sends only the content and time of a file. Owner and mode are ${owner.whose}. ACLs, extended attributes and capabilities are LOST`
    : `Owner, mode, times and links are restored too. ACLs, extended attributes, capabilities and sockets are LOST: Proxmox does not send them${links}`;
  const archive = { source, bytes, sha256, keeps, way: `${storage}, through ${node} and Bascule, ${fileSize(bytes)}` };
  // The folder itself is the first of its entries.
  return { version: told, archive, ...(owner ? {} : { weight: { entries: entries - 1, bytes, complete: true } }) };
}

/** Owner and mode for a file whose source does not tell them: as it has them now, or had them last. */
function ownerFor({ versions }: FileVersions) {
  const like = versions.find((each) => each.type === 'file');
  if (!like) return { uid: 0, gid: 0, mode: '0600', whose: 'root and 0600, since no other version has them' };
  const { uid, gid, mode, from } = like;
  const whose = `uid ${uid}, gid ${gid} and ${mode}, as in ${from === 'live' ? 'the current one' : from}`;
  return { uid, gid, mode, whose };
}

export async function fromReplica(
  { node, from, path: within, volume }: Extract<Picked, { source: 'replica' }>,
  meant: FileVersion,
  guest: Guest,
  what: string,
  { nodes }: PlanContext,
): Promise<Elsewhere> {
  const of = { vmid: guest.vmid, volume, from, ...(from === 'live' ? {} : { guid: meant.guid }), ...asked(within) };
  const { bytes, sha256, sockets } = await refusedAs(what, () => nodes.packed(node, of));
  const weight =
    meant.type === 'directory'
      ? await refusedAs(what, () => nodes.stat(node, guest.vmid, within, from, volume))
      : undefined;
  const left = sockets > 0 ? `; ${count(sockets, 'socket')} in it cannot be copied` : '';
  return {
    version: { ...meant, from: `${node}:${from}` },
    ...(weight ? { weight } : {}),
    archive: {
      source: { kind: 'node', node, args: { ...of, bytes } },
      bytes,
      sha256,
      keeps: `Owner, mode, times, ACLs, attributes and links are restored too${left}`,
      way: `${node}, through Bascule, ${fileSize(bytes)}`,
    },
  };
}

/** Without access to the node of the container a backup can still be had, by hand. */
export function noWay(
  { version }: Extract<Picked, { source: 'backup' }>,
  guest: Guest,
  path: FilePath,
  what: string,
  context: PlanContext,
): never {
  return fail('unavailable', {
    what,
    why: `The bot has no SSH access to ${guest.node}, which a restore needs`,
    next: `an admin gives it access (bascule setup node prints how); or by hand ${byHand(version, guest, path, context)}`,
  });
}

/** What to do about a backup that the bot does not carry. */
function byHand({ storage, taken }: Version, guest: Guest, path: FilePath, { zone }: PlanContext): string {
  return (
    `in the GUI: storage ${storage ?? 'of the backup'}, Backups, ${guestLabel(guest)} of ${dateTime(taken * 1000, zone)}, File Restore, download ${typedPath(path)}; ` +
    `copy it to ${guest.node} and, there, pct push ${guest.vmid} <file> ${shownPath(path)}.restored`
  );
}
