import { isUsableBackup } from '../../../src/core/backups/usable-backups.ts';
import { MINUTE, toMs } from '../../../src/core/basics/time-units.ts';
import type { CompletionChoice } from '../../../src/core/chat/chat.ts';
import type { Backup, Guest } from '../../../src/core/cluster/cluster.ts';
import type { FileSuggestionContext } from '../../../src/core/commands/command.ts';
import { unlessFailed } from '../../../src/core/failure.ts';
import type { FilePath } from '../../../src/core/node-program/nodes.ts';
import { formatIsoDateTimeWithZone } from '../../../src/core/text/format.ts';
import { within } from '../../../src/core/waiting/within.ts';
import { isSecretPath, readPath } from '../../guest/file-paths.ts';
import { fileVersionOption, pathOption } from '../../options/index.ts';
import { meansTime, timeRangeOf } from '../../options/past-time.ts';
import {
  backupVersionName,
  listBackupFolder,
  listPbsBackups,
  meansBackup,
  nodeForBackupQueries,
  unopenedBackup,
} from './backups.ts';
import { assertBackupOfGuest } from './pick.ts';
import {
  labelContents,
  oneVersionPerContent,
  type SourcedVersion,
  sortVersions,
  toSourcedVersion,
  unopenedSnapshots,
  withDistinctNames,
} from './version.ts';
import { listVzdumpFiles } from './vzdump-files.ts';

/** This file suggests paths and versions while they are typed. The caller has checked that the person may see them. */

export const suggestingPathOption = { ...pathOption, suggestInGuest: suggestPaths };
export const suggestingVersionOption = { ...fileVersionOption, suggestInGuest: suggestVersions };

/** Keystrokes come fast, so those within this time share an answer. */
const CURRENT_KEPT_MS = toMs(5);
/** A backup does not change, and each listing is a task on its server. */
const SAVED_KEPT_MS = toMs(5 * MINUTE);
/** A platform waits two seconds. A source that is slower must not cost the others, and serves the next keystroke. */
const SOURCE_WITHIN_MS = 1500;

const inTime = <T>(read: () => Promise<T>): Promise<T | undefined> => within(SOURCE_WITHIN_MS, unlessFailed(read));

const timeOf = (at: number, { zone }: FileSuggestionContext): string => formatIsoDateTimeWithZone(toMs(at), zone);

/** Lists the folder that was typed so far. What only a backup still has comes first, since that is what people look for. */
async function suggestPaths(guest: Guest, context: FileSuggestionContext): Promise<readonly CompletionChoice[]> {
  const { nodes, remembered, typed } = context;
  const prefix = /^\/(?:.*\/)?/s.exec(typed['path']?.trim() ?? '')?.[0] ?? '/';
  const folder = readPath(prefix);
  // A VM's backup takes up to a minute to open.
  if (guest.type !== 'lxc' || 'problem' in folder) return [];
  const listCurrent = async () =>
    nodes.has(guest.node) ? (await nodes.show(guest.node, guest.vmid, folder.value, 'live')).names : [];
  const [current = [], saved = []] = await Promise.all([
    inTime(() => remembered(`current ${prefix}`, CURRENT_KEPT_MS, listCurrent)),
    isSecretPath(folder.value) ? undefined : inTime(() => listInBackup(guest, folder.value, context)),
  ]);
  // Folders end in a slash, so that the person can go on typing.
  const pathOf = ({ name, type }: { name: string; type: string }) => prefix + name + (type === 'directory' ? '/' : '');
  const present = new Set(current.map(pathOf));
  const onlySaved = saved.map(pathOf).filter((value) => !present.has(value));
  return [
    ...onlySaved.map((value) => ({ label: `${value} (in backup)`, value })),
    ...[...present].map((value) => ({ label: value, value })),
  ];
}

async function listInBackup(guest: Guest, folder: FilePath, context: FileSuggestionContext) {
  const { remembered, typed } = context;
  const backups = await remembered('on servers', CURRENT_KEPT_MS, () => listPbsBackups(guest, context));
  const from = typed['from']?.trim() ?? '';
  const backup = backupMeantBy(from, backups, context);
  if (!backup) return undefined;
  return remembered(JSON.stringify([backup.volid, from === backup.volid, folder]), SAVED_KEPT_MS, async () => {
    const version = unopenedBackup(backup, await nodeForBackupQueries(guest, context));
    const [names] = await Promise.all([
      listBackupFolder(version, folder, context),
      assertBackupOfGuest(guest, backup, from, context),
    ]);
    return names;
  });
}

/** The path is mostly typed before `from:`, and the newest backup stands in until then. */
function backupMeantBy(from: string, backups: readonly Backup[], context: FileSuggestionContext): Backup | undefined {
  if (meansBackup(from)) return backups.find((backup) => [backup.volid, backupVersionName(backup)].includes(from));
  const latest = from !== '' && meansTime(from, context) ? timeRangeOf(from, context).to : Number.POSITIVE_INFINITY;
  return backups.find((backup) => isUsableBackup(backup) && backup.at <= latest);
}

/** So many snapshots and as many backups come first, so that neither kind pushes the other out of a short list. */
const LEADING_OF_EACH = 4;

/** What differs from the current file comes first, the newest on top. Backups are not opened for this. */
async function suggestVersions(guest: Guest, context: FileSuggestionContext): Promise<readonly CompletionChoice[]> {
  const { remembered, typed } = context;
  const path = readPath(typed['path']?.trim() ?? '');
  if ('problem' in path) return [];
  const [own, listed = []] = await Promise.all([
    inTime(() =>
      remembered(`versions ${JSON.stringify(path.value)}`, CURRENT_KEPT_MS, () =>
        listOnNode(guest, path.value, context),
      ),
    ),
    inTime(() => remembered('backups', CURRENT_KEPT_MS, () => listBackups(guest, context))),
  ]);
  const versions = own?.versions ?? [];
  // Under a bind mount, a backup has only what the mount covers.
  const backups = own?.isInBindMount ? [] : listed;
  const differing = oneVersionPerContent(versions, labelContents(versions))
    .filter(([{ source }, label]) => source !== 'live' && label !== 'current')
    .map(([version]) => version);
  const leading = [differing.filter(isLasting), backups].flatMap((some) => some.slice(0, LEADING_OF_EACH));
  const rest = [...versions.filter(isLasting), ...backups].filter((version) => !leading.includes(version));
  const choiceOf = ({ name, taken }: SourcedVersion) => ({ label: `${name} (${timeOf(taken, context)})`, value: name });
  const lasting = [...sortVersions(leading), ...sortVersions(rest)].map(choiceOf);
  const onlyReplicated = differing.filter((version) => !isLasting(version) && version.type !== 'directory');
  // Where nothing else was saved, `latest` means that snapshot, and outlives its name.
  const newest = versions.find(({ source }) => source !== 'live');
  if (lasting.length === 0 && newest) return [choiceOf({ ...newest, name: 'latest' })];
  return [...lasting, ...onlyReplicated.map(choiceOf)];
}

/** Replication deletes its snapshots within minutes, often before anybody has approved. */
const isLasting = ({ source, kind }: SourcedVersion): boolean => source !== 'live' && kind !== 'replication';

async function listOnNode({ node, type, vmid }: Guest, path: FilePath, { nodes }: FileSuggestionContext) {
  if (type !== 'lxc' || !nodes.has(node)) return undefined;
  const listing = await nodes.versions(node, vmid, path);
  const read = listing.versions.map((version) => toSourcedVersion(version, node, false));
  return {
    versions: sortVersions([...read, ...unopenedSnapshots(listing, node)]),
    isInBindMount: Boolean(listing.bind),
  };
}

async function listBackups(guest: Guest, context: FileSuggestionContext): Promise<readonly SourcedVersion[]> {
  const files = context.nodes.has(guest.node) ? listVzdumpFiles(guest, context) : [];
  const usable = (await Promise.all([listPbsBackups(guest, context), files])).flat().filter(isUsableBackup);
  return sortVersions(withDistinctNames(usable.map((backup) => unopenedBackup(backup, guest.node))));
}
