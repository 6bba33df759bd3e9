import { createHash } from 'node:crypto';
import { chmodSync, mkdirSync, renameSync, rmdirSync, type Stats } from 'node:fs';
import { DAY } from '../../../src/core/time-units.ts';
import { copyTree, hostPath, joinRelative, listFolderNames, lookUpPath, lstatOf } from '../disks/tree.ts';
import { badInput, fault, visibleBytes } from './answer.ts';
import { type AgentCall, type AgentVerbs, defineVerb, isBefore130, isBefore150 } from './call.ts';
import * as field from './fields.ts';
import { measureTree, mustOpenEntry, type OpenedEntry, realPathAdvice, shownRealPath } from './file-versions.ts';
import { isRunning, mustNotBeLocked, runOrRecord } from './guest.ts';
import { aVersionOrBackup, withVzdumpFile } from './other-storages.ts';
import {
  configOfPlace,
  isPlaceOfRecord,
  mountPoints,
  type PathArgs,
  type PathPlace,
  placeOfPath,
  requireSnapshot,
  versionRoot,
  visiblePathInContainer,
} from './paths.ts';
import { mustAnchorNoMount, mustBeWritable } from './shared-data.ts';

/** file.restore copies and moves real files on this machine. */

export interface FileRestoreArgs extends PathArgs {
  readonly run: string;
  readonly from: string;
  readonly overwrite: boolean;
  readonly stamp: string;
  readonly guid?: string;
}

/** These are the paths that a restore touches, relative to the volume's root. */
export interface RestorePaths {
  readonly parent: string;
  /** This is only the last part of `target`. */
  readonly name: string;
  readonly target: string;
  /** The copy is made in this folder. */
  readonly temporary: string;
  /** An overwritten version is kept here. */
  readonly kept: string;
  /** The restored version goes here if nothing is to be overwritten. */
  readonly beside: string;
  /** An undo moves the restored version here. */
  readonly undone: string;
}

export function restorePathsOf(place: PathPlace, { run, stamp }: { run: string; stamp: string }): RestorePaths {
  const lastSlash = place.relative.lastIndexOf('/');
  const parent = place.relative.slice(0, Math.max(lastSlash, 0));
  const name = place.relative.slice(lastSlash + 1);
  if (name === '' && place.bind !== undefined)
    fault(
      'refused',
      'nothing was restored',
      'a whole bind mount is not restored by its files',
      'name a file or a folder in it',
    );
  if (name === '')
    fault(
      'refused',
      'nothing was restored',
      'a whole volume is not restored by its files',
      'name a file or a folder; a snapshot can be rolled back',
    );
  const folder = parent === '' ? '' : `${parent}/`;
  const token = createHash('sha256').update(`${run} ${stamp}`).digest('hex').slice(0, 8);
  if (`${name}.before-restore-${stamp}`.length > 255)
    fault(
      'refused',
      'nothing was restored',
      'the name is too long to keep another beside it',
      'restore the folder that holds it',
    );
  return {
    parent,
    name,
    target: place.relative,
    temporary: `${folder}.restore-${stamp}-${token}`,
    kept: `${folder}${name}.before-restore-${stamp}`,
    beside: `${folder}${name}.restored-${stamp}`,
    undone: `${folder}${name}.undone-${stamp}`,
  };
}

/** Returns the current entry of this name, if there is one. */
export function currentEntry(place: PathPlace, relative: string): Stats | undefined {
  const found = lookUpPath(versionRoot(place, 'live'), relative);
  if ('stat' in found) return found.stat;
  if ('missing' in found) return undefined;
  const why = `${visibleBytes(`${place.point}/${relative}`, 500)}: it goes through a symbolic link`;
  return fault('refused', 'nothing was done', why, realPathAdvice(shownRealPath(place, found.real)));
}

export const restoreRecordKey = (args: { vmid: number; run: string }): string => `${args.vmid}-${args.run}`;
export const restoreRecordOf = (args: { vmid: number; run: string }, { agent }: AgentCall) =>
  agent.records.get(restoreRecordKey(args));

export function restoreState(
  args: Pick<FileRestoreArgs, 'vmid' | 'run' | 'from' | 'overwrite'>,
  place: PathPlace,
  names: RestorePaths,
  call: AgentCall,
): { state: string; evidence: string } {
  const record = restoreRecordOf(args, call);
  if (!record) return { state: 'absent', evidence: 'no restore of this run is recorded on this node' };
  if (record.target !== names.target || record.from !== args.from)
    return {
      state: 'unknown',
      evidence: `this run restored something else: ${visibleBytes(toBase64(record.target), 500)}`,
    };
  if (!isPlaceOfRecord(place, record)) return { state: 'unknown', evidence: 'this run was begun on another volume' };
  const destination = args.overwrite ? names.target : names.beside;
  if (record.state === 'done' && currentEntry(place, destination))
    return { state: 'done', evidence: `recorded as done; it stands as ${visiblePathInContainer(place, destination)}` };
  return { state: 'unknown', evidence: `recorded as ${record.state}, but it is not there any more` };
}

const toBase64 = (bytes: string): string => Buffer.from(bytes, 'latin1').toString('base64');

/**
 * Says where commands run and how they name the files there: in a sandbox, or inside a running container. Since 1.5.0
 * only a privileged container is entered.
 */
export function withAccess(place: PathPlace, from: string, call: AgentCall, where?: 'sandbox') {
  const { runsOn, live, snapshot } = commandPaths(place, from, call, where);
  const root = place.disk.change();
  return {
    root,
    live,
    snapshot,
    does: (argv: readonly string[], work: () => void) => runOrRecord(call, runsOn, argv, '', work),
    moves: (old: string, destination: string) =>
      runOrRecord(call, runsOn, ['mv', '-T', '--no-clobber', '--', live + old, live + destination], '', () =>
        renameSync(hostPath(root, old), hostPath(root, destination)),
      ),
  };
}

function commandPaths(place: PathPlace, from: string, call: AgentCall, where?: 'sandbox') {
  const config = configOfPlace(place);
  const isPrivileged = config.now['unprivileged'] !== '1';
  const mayEnter = isBefore150(call) || (place.bind === undefined && isPrivileged);
  if (where === 'sandbox' || place.storageType !== undefined || !mayEnter || !isRunning(config))
    return { runsOn: 'sandbox:', live: '/dst/', snapshot: '/src/' };
  return { runsOn: `CT ${place.vmid}:`, live: `${place.point}/`, snapshot: `${place.point}/.zfs/snapshot/${from}/` };
}

function fileRestore(args: FileRestoreArgs, call: AgentCall) {
  const what = 'nothing was restored';
  const place = withVzdumpFile(placeOfPath(args, call), args.from, call);
  const names = restorePathsOf(place, args);
  mustNotBeLocked(configOfPlace(place), what, `CT ${args.vmid}`);
  if (args.from === 'live') badInput('from is live: there is nothing to restore');
  mustBeWritable(place, what, call);
  requireSnapshot(place, args.from, args.guid);
  const source = mustOpenEntry(place, versionRoot(place, args.from), args.from, place.relative, what);
  const restorePlan = prepareFileRestore(args, place, names, call, what);
  if (restorePlan.done) return restorePlan.done;
  mustFit(place, spaceTaken(source), what, call);
  copyIntoPlace(args, place, names, source, restorePlan.destination, restorePlan.keep, call);
  if (call.would) return undefined;
  finishRestore(args, place, names, restorePlan, call);
  return restoreAnswer(args, place, names, restorePlan, true, call);
}

type RunArgs = Pick<FileRestoreArgs, 'vmid' | 'run' | 'from' | 'overwrite' | 'stamp'>;

interface RestorePlan {
  /** The current version is kept under another name. */
  readonly keep: boolean;
  /** The restored version gets this path. */
  readonly destination: string;
}

/**
 * Checks that the restore can be made, and says where it goes. `done` is the answer if this run has restored it
 * already.
 */
export function prepareFileRestore(
  args: RunArgs,
  place: PathPlace,
  names: RestorePaths,
  call: AgentCall,
  what: string,
): RestorePlan & { readonly done?: ReturnType<typeof restoreAnswer> } {
  const old = currentEntry(place, names.target);
  if (call.vm && !currentEntry(place, names.parent)) {
    const why = `there is no folder ${visiblePathInContainer(place, names.parent)}, and only single files come back into a VM`;
    fault('conflict', what, why, 'make that folder in the VM, then ask again');
  }
  const parent =
    currentEntry(place, names.parent) ??
    fault(
      'not-found',
      what,
      `there is no ${visiblePathInContainer(place, names.parent)}`,
      'restore the folder that was deleted',
    );
  if (!parent.isDirectory())
    fault(
      'refused',
      what,
      `${visiblePathInContainer(place, names.parent)} is not a folder now`,
      'check it inside the container',
    );
  const restorePlan = {
    keep: args.overwrite && old !== undefined,
    destination: args.overwrite ? names.target : names.beside,
  };
  const before = restoreState(args, place, names, call);
  if (before.state === 'done')
    return { ...restorePlan, done: restoreAnswer(args, place, names, restorePlan, false, call) };
  if (before.state !== 'absent')
    fault(
      'in-doubt',
      what,
      `this restore was already started: ${before.evidence}`,
      'check it, then start a new restore',
    );
  for (const name of [names.temporary, names.beside, names.kept])
    if (currentEntry(place, name))
      fault('conflict', what, `${visiblePathInContainer(place, name)} is there already`, 'try again with another time');
  if (restorePlan.keep)
    mustHoldNoMount(place, names.target, what, 'restore it beside the one there now, without overwrite', call);
  return restorePlan;
}

/** A folder that is moved aside takes along what is mounted below it. */
export function mustHoldNoMount(place: PathPlace, relative: string, what: string, next: string, call: AgentCall): void {
  const keyByPoint = mountPoints(configOfPlace(place));
  const below = [...keyByPoint.keys()].sort().find((point) => point.startsWith(`${place.point}/${relative}/`));
  if (below === undefined) {
    mustAnchorNoMount(place, relative, what, next, call);
    return;
  }
  const why = `${visibleBytes(below, 500)} is mounted below it (${keyByPoint.get(below)}) and would be moved away with it`;
  fault('refused', what, why, next);
}

export const restoreAnswer = (
  args: RunArgs,
  place: PathPlace,
  names: RestorePaths,
  restorePlan: RestorePlan,
  changed: boolean,
  call: AgentCall,
) => ({
  vmid: args.vmid,
  from: args.from,
  restored: visiblePathInContainer(place, restorePlan.destination),
  kept: restorePlan.keep ? visiblePathInContainer(place, names.kept) : null,
  changed,
  undoUntil: call.agent.now() + DAY,
});

/** A copy under another name is made accessible to root alone. Returns its previous mode. */
export function restrictToRoot(place: PathPlace, relative: string, call: AgentCall): number | undefined {
  const stat = currentEntry(place, relative);
  if (!stat || isBefore130(call) || stat.isSymbolicLink() || (!stat.isDirectory() && stat.nlink > 1)) return undefined;
  chmodSync(hostPath(place.disk.change(), relative), stat.isDirectory() ? 0o700 : 0o600);
  return stat.mode & 0o7777;
}

/** Returns the latest change time below a folder, and a digest of all its entries. */
export function treeState(root: string, folder: string): { readonly latest: number; readonly digest: string } {
  const sum = createHash('sha256');
  let latest = 0;
  for (const name of listFolderNames(root, folder)) {
    const path = joinRelative(folder, name);
    const stat = lstatOf(root, path);
    if (!stat) throw new Error(`${path} vanished while its folder was read`);
    const below = stat.isDirectory() ? treeState(root, path) : undefined;
    latest = Math.max(latest, Math.round(stat.ctimeMs), below?.latest ?? 0);
    sum.update([name, stat.ino, stat.ctimeMs, below?.digest ?? '', ''].join('/'));
  }
  return { latest, digest: sum.digest('hex') };
}

/** Restricts the version beside the target to root, and records what an undo must know. */
export function finishRestore(
  args: RunArgs,
  place: PathPlace,
  names: RestorePaths,
  { destination, keep }: RestorePlan,
  call: AgentCall,
): void {
  if (!args.overwrite) restrictToRoot(place, destination, call);
  const keptMode = keep ? restrictToRoot(place, names.kept, call) : undefined;
  const restored = currentEntry(place, destination);
  if (!restored) throw new Error(`the restored ${destination} is missing`);
  const hasDigest = restored.isDirectory() && !isBefore150(call);
  call.agent.records.set(restoreRecordKey(args), {
    from: args.from,
    overwrite: args.overwrite,
    stamp: args.stamp,
    dataset: isBefore150(call) ? undefined : place.dataset,
    volume: place.disk.name,
    point: place.point,
    target: names.target,
    kept: keep,
    keptMode,
    state: 'done',
    at: call.agent.now(),
    ino: restored.ino,
    ctime: restored.ctimeMs.toFixed(0),
    tree: hasDigest ? treeState(place.disk.live(), destination).digest : undefined,
  });
  call.agent.happened('file.restore', restoreRecordKey(args));
}

/** The copy is made in its own folder beside the target, so the target is not touched until the copy is complete. */
function copyIntoPlace(
  args: FileRestoreArgs,
  place: PathPlace,
  names: RestorePaths,
  source: OpenedEntry,
  destination: string,
  keep: boolean,
  call: AgentCall,
): void {
  const files = withAccess(place, args.from, call);
  const folder = files.live + names.temporary;
  files.does(['mkdir', '-m', '700', '--', folder], () => mkdirSync(hostPath(files.root, names.temporary), 0o700));
  const preserve = '--preserve=mode,ownership,timestamps,links,xattr';
  const copy = ['cp', '-dRx', preserve, '--reflink=auto', '--sparse=auto', '--', files.snapshot + names.target];
  files.does([...copy, `${folder}/`], () => {
    copyTree(source.root, source.relative, files.root, `${names.temporary}/${names.name}`);
  });
  if (keep) files.moves(names.target, names.kept);
  files.moves(`${names.temporary}/${names.name}`, destination);
  files.does(['rmdir', '--', folder], () => rmdirSync(hostPath(files.root, names.temporary)));
}

function spaceTaken({ root, relative, stat }: OpenedEntry): number {
  if (stat.isDirectory()) return measureTree(root, relative).space;
  return stat.blocks * 512;
}

export const FREE_SPACE = 'free some space and try again; nothing was changed';

/** Returns the free bytes of the storage, as the rest of the simulator counts them. */
export function freeBytesAt(place: PathPlace, { agent }: AgentCall): number {
  const storage = agent.world.state.storages.get(place.disk.volume.storage);
  if (!storage) throw new Error(`there is no storage ${place.disk.volume.storage}`);
  return storage.total - agent.world.used(agent.node, storage);
}

export function mustFit(place: PathPlace, neededBytes: number, what: string, call: AgentCall): void {
  const free = freeBytesAt(place, call);
  if (neededBytes <= free) return;
  const why = `the volume is full: it takes ${neededBytes} bytes, ${free} are free`;
  fault('conflict', what, why, FREE_SPACE);
}

export const restoreVerbs = {
  'file.restore': defineVerb({
    needs: { vmid: field.aVmid, run: field.anId, from: aVersionOrBackup, overwrite: field.aFlag, stamp: field.aStamp },
    may: { path: field.aPath, pathBase64: field.aPath64, guid: field.aGuid },
    run: fileRestore,
    probe: (args, call) => {
      const place = placeOfPath(args, call);
      return restoreState(args, place, restorePathsOf(place, args), call);
    },
  }),
} satisfies Partial<AgentVerbs>;
