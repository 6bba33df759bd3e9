import { createHash } from 'node:crypto';
import { chmodSync, mkdirSync, renameSync, rmdirSync, type Stats } from 'node:fs';
import { copyTree, hostPath, joined, look, lstatOf, namesIn } from '../disks/tree.ts';
import { badInput, fault, visible } from './answer.ts';
import { type AgentCall, isBefore130, isBefore150, type Verbs, verb } from './call.ts';
import * as field from './fields.ts';
import { mustFind, nextOf, realPathOf, type Seen, weigh } from './file-versions.ts';
import { does, isRunning, mustNotBeLocked } from './guest.ts';
import {
  isPlaceOfRecord,
  mountPoints,
  neededSnapshot,
  type Place,
  placeOf,
  shownPath,
  versionRoot,
  type Where,
} from './paths.ts';
import { mustAnchorNoMount, mustBeWritable } from './sharers.ts';

/** file.restore: copies and moves of real files. */

export interface Restore extends Where {
  readonly run: string;
  readonly from: string;
  readonly overwrite: boolean;
  readonly stamp: string;
  readonly guid?: string;
}

export interface Names {
  readonly parent: string;
  readonly name: string;
  readonly target: string;
  readonly temporary: string;
  readonly kept: string;
  readonly beside: string;
  readonly undone: string;
}

export function namesOf(place: Place, { run, stamp }: { run: string; stamp: string }): Names {
  const cut = place.relative.lastIndexOf('/');
  const [parent, name] = [place.relative.slice(0, Math.max(cut, 0)), place.relative.slice(cut + 1)];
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

/** Is there something of this name now? */
export function stands(place: Place, relative: string): Stats | undefined {
  const found = look(place.disk.live(), relative);
  if ('stat' in found) return found.stat;
  if ('missing' in found) return undefined;
  const why = `${visible(`${place.point}/${relative}`, 500)}: it goes through a symbolic link`;
  return fault('refused', 'nothing was done', why, nextOf(realPathOf(place, found.real)));
}

export const keyOf = (args: { vmid: number; run: string }): string => `${args.vmid}-${args.run}`;
export const recordOf = (args: { vmid: number; run: string }, { agent }: AgentCall) => agent.records.get(keyOf(args));

export function restoreState(
  args: Pick<Restore, 'vmid' | 'run' | 'from' | 'overwrite'>,
  place: Place,
  names: Names,
  call: AgentCall,
): { state: string; evidence: string } {
  const record = recordOf(args, call);
  if (!record) return { state: 'absent', evidence: 'no restore of this run is recorded on this node' };
  if (record.target !== names.target || record.from !== args.from)
    return { state: 'unknown', evidence: `this run restored something else: ${visible(base64(record.target), 500)}` };
  if (!isPlaceOfRecord(place, record)) return { state: 'unknown', evidence: 'this run was begun on another volume' };
  const fresh = args.overwrite ? names.target : names.beside;
  if (record.state === 'done' && stands(place, fresh))
    return { state: 'done', evidence: `recorded as done; it stands as ${shownPath(place, fresh)}` };
  return { state: 'unknown', evidence: `recorded as ${record.state}, but it is not there any more` };
}

const base64 = (bytes: string): string => Buffer.from(bytes, 'latin1').toString('base64');

/** How commands name files: in a sandbox, or inside a container that runs. Since 1.5.0 that must be privileged. */
export function hold(place: Place, from: string, call: AgentCall, where?: 'sandbox') {
  const isEntered = isBefore150(call) || (place.bind === undefined && place.config!.now['unprivileged'] !== '1');
  const inside = where === undefined && isEntered && isRunning(place.config!);
  const on = inside ? `CT ${place.vmid}:` : 'sandbox:';
  const live = inside ? `${place.point}/` : '/dst/';
  const root = place.disk.change();
  return {
    root,
    live,
    snapshot: inside ? `${place.point}/.zfs/snapshot/${from}/` : '/src/',
    does: (argv: readonly string[], work: () => void) => does(call, on, argv, '', work),
    moves: (old: string, fresh: string) =>
      does(call, on, ['mv', '-T', '--no-clobber', '--', live + old, live + fresh], '', () =>
        renameSync(hostPath(root, old), hostPath(root, fresh)),
      ),
  };
}

function restore(args: Restore, call: AgentCall): object {
  const what = 'nothing was restored';
  const place = placeOf(args, call);
  const names = namesOf(place, args);
  mustNotBeLocked(place.config!, what, `CT ${args.vmid}`);
  if (args.from === 'live') badInput('from is live: there is nothing to restore');
  mustBeWritable(place, what, call);
  neededSnapshot(place, args.from, args.guid);
  const source = mustFind(place, versionRoot(place, args.from), args.from, place.relative, what);
  const room = roomFor(args, place, names, call, what);
  if (room.done) return room.done;
  mustFit(place, spaceOf(source), what, call);
  copyIn(args, place, names, source, room.fresh, room.keep, call);
  if (call.would) return {};
  recorded(args, place, names, room, call);
  return toldOf(args, place, names, room, true, call);
}

type Ids = Pick<Restore, 'vmid' | 'run' | 'from' | 'overwrite' | 'stamp'>;

interface Room {
  /** The one there now is kept under another name. */
  readonly keep: boolean;
  /** Where the restored one will stand. */
  readonly fresh: string;
}

/** Whether there is a place for it; `done`: this very run restored it before. */
export function roomFor(
  args: Ids,
  place: Place,
  names: Names,
  call: AgentCall,
  what: string,
): Room & { readonly done?: object } {
  const old = stands(place, names.target);
  const parent =
    stands(place, names.parent) ??
    fault('not-found', what, `there is no ${shownPath(place, names.parent)}`, 'restore the folder that was deleted');
  if (!parent.isDirectory())
    fault('refused', what, `${shownPath(place, names.parent)} is not a folder now`, 'check it inside the container');
  const room = { keep: args.overwrite && old !== undefined, fresh: args.overwrite ? names.target : names.beside };
  const before = restoreState(args, place, names, call);
  if (before.state === 'done') return { ...room, done: toldOf(args, place, names, room, false, call) };
  if (before.state !== 'absent')
    fault(
      'in-doubt',
      what,
      `this restore was already started: ${before.evidence}`,
      'check it, then start a new restore',
    );
  for (const name of [names.temporary, names.beside, names.kept])
    if (stands(place, name))
      fault('conflict', what, `${shownPath(place, name)} is there already`, 'try again with another time');
  if (room.keep)
    mustHoldNoMount(place, names.target, what, 'restore it beside the one there now, without overwrite', call);
  return room;
}

/** A folder that is moved aside takes along what is mounted below it. */
export function mustHoldNoMount(place: Place, relative: string, what: string, next: string, call: AgentCall): void {
  const at = mountPoints(place.config!);
  const below = [...at.keys()].sort().find((point) => point.startsWith(`${place.point}/${relative}/`));
  if (below === undefined) {
    mustAnchorNoMount(place, relative, what, next, call);
    return;
  }
  const why = `${visible(below, 500)} is mounted below it (${at.get(below)}) and would be moved away with it`;
  fault('refused', what, why, next);
}

export const toldOf = (args: Ids, place: Place, names: Names, room: Room, changed: boolean, call: AgentCall) => ({
  vmid: args.vmid,
  from: args.from,
  restored: shownPath(place, room.fresh),
  kept: room.keep ? shownPath(place, names.kept) : null,
  changed,
  undoUntil: call.agent.now() + 86_400,
});

/** What lies beside under another name is root's alone. Returns the mode that it had. */
export function closeToOthers(place: Place, relative: string, call: AgentCall): number | undefined {
  const stat = stands(place, relative);
  if (!stat || isBefore130(call) || stat.isSymbolicLink() || (!stat.isDirectory() && stat.nlink > 1)) return undefined;
  chmodSync(hostPath(place.disk.change(), relative), stat.isDirectory() ? 0o700 : 0o600);
  return stat.mode & 0o7777;
}

/** The latest change time below a folder, and a digest of all its entries. */
export function treeState(root: string, folder: string): { readonly latest: number; readonly digest: string } {
  const sum = createHash('sha256');
  let latest = 0;
  for (const name of namesIn(root, folder)) {
    const stat = lstatOf(root, joined(folder, name))!;
    const below = stat.isDirectory() ? treeState(root, joined(folder, name)) : undefined;
    latest = Math.max(latest, Math.round(stat.ctimeMs), below?.latest ?? 0);
    sum.update([name, stat.ino, stat.ctimeMs, below?.digest ?? '', ''].join('/'));
  }
  return { latest, digest: sum.digest('hex') };
}

/** Closes the one that lies beside, and writes down what was done. */
export function recorded(args: Ids, place: Place, names: Names, { fresh, keep }: Room, call: AgentCall): void {
  if (!args.overwrite) closeToOthers(place, fresh, call);
  const keptMode = keep ? closeToOthers(place, names.kept, call) : undefined;
  const now = stands(place, fresh)!;
  call.agent.records.set(keyOf(args), {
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
    ino: now.ino,
    ctime: now.ctimeMs.toFixed(0),
    tree: now.isDirectory() && !isBefore150(call) ? treeState(place.disk.live(), fresh).digest : undefined,
  });
  call.agent.happened('file.restore', keyOf(args));
}

/** The copy is made in a folder of its own beside the target, so the target is not touched until it is whole. */
function copyIn(
  args: Restore,
  place: Place,
  names: Names,
  source: Seen,
  fresh: string,
  keep: boolean,
  call: AgentCall,
): void {
  const files = hold(place, args.from, call);
  const folder = files.live + names.temporary;
  files.does(['mkdir', '-m', '700', '--', folder], () => mkdirSync(hostPath(files.root, names.temporary), 0o700));
  const preserve = '--preserve=mode,ownership,timestamps,links,xattr';
  const copy = ['cp', '-dRx', preserve, '--reflink=auto', '--sparse=auto', '--', files.snapshot + names.target];
  files.does([...copy, `${folder}/`], () => {
    copyTree(source.root, source.relative, files.root, `${names.temporary}/${names.name}`);
  });
  if (keep) files.moves(names.target, names.kept);
  files.moves(`${names.temporary}/${names.name}`, fresh);
  files.does(['rmdir', '--', folder], () => rmdirSync(hostPath(files.root, names.temporary)));
}

const spaceOf = ({ root, relative, stat }: Seen): number =>
  stat.isDirectory() ? weigh(root, relative).space : stat.blocks * 512;

export const FREE_SPACE = 'free some space and try again; nothing was changed';

/** The bytes for which the storage has room, as the rest of the simulator counts. */
export function freeOn(place: Place, { agent }: AgentCall): number {
  const storage = agent.world.state.storages.get(place.disk.volume.storage)!;
  return storage.total - agent.world.used(agent.node, storage);
}

export function mustFit(place: Place, need: number, what: string, call: AgentCall): void {
  const free = freeOn(place, call);
  if (need <= free) return;
  const why = `the volume is full: it takes ${need} bytes, ${free} are free`;
  fault('conflict', what, why, FREE_SPACE);
}

export const restoreVerbs: Verbs = {
  'file.restore': verb({
    needs: { vmid: field.vmid, run: field.id, from: field.version, overwrite: field.flag, stamp: field.stamp },
    may: { path: field.path, pathBase64: field.path64, guid: field.guid },
    changes: true,
    run: restore,
    probe: (args, call) => {
      const place = placeOf(args, call);
      return restoreState(args, place, namesOf(place, args), call);
    },
  }),
};
