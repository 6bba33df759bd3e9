import { chmodSync } from 'node:fs';
import { DAY } from '../../../src/core/time-units.ts';
import { hostPath } from '../disks/tree.ts';
import { fault } from './answer.ts';
import { type AgentCall, type AgentVerbs, defineVerb, isBefore150, type RestoreRecord } from './call.ts';
import * as field from './fields.ts';
import { mustNotBeLocked } from './guest.ts';
import { configOfPlace, isPlaceOfRecord, type PathPlace, placeOfPath, visiblePathInContainer } from './paths.ts';
import {
  currentEntry,
  FREE_SPACE,
  freeBytesAt,
  mustHoldNoMount,
  type RestorePaths,
  restorePathsOf,
  restoreRecordKey,
  restoreRecordOf,
  restrictToRoot,
  treeState,
  withAccess,
} from './restore.ts';
import { mustBeWritable } from './shared-data.ts';

/** file.undo reverses a restore with two moves. Unlike on a real node, they never fail halfway. */

const NOTHING_UNDONE = 'nothing was undone';
const CHECK_INSIDE = 'check it inside the container';

interface UndoArgs {
  readonly vmid: number;
  readonly run: string;
}

/** Returns the record of a restore, with the place and the names that its request had. */
function recordedRestore(args: UndoArgs, call: AgentCall) {
  const record =
    restoreRecordOf(args, call) ??
    fault(
      'not-found',
      NOTHING_UNDONE,
      'no restore of this run is recorded on this node',
      'ask the node the container was on',
    );
  const place = placeOfPath({ vmid: args.vmid, path: `${record.point}/${record.target}` }, call);
  if (!isPlaceOfRecord(place, record))
    fault('changed', NOTHING_UNDONE, 'the path is on another volume than the restore was made on', CHECK_INSIDE);
  return { record, place, names: restorePathsOf(place, { run: args.run, stamp: record.stamp }) };
}

const restoredName = (record: RestoreRecord, names: RestorePaths): string =>
  record.overwrite ? names.target : names.beside;

/** Tells whether an undo was begun but moved nothing. Programs before 1.5.0 do not check that, and stay blocked. */
function movedNothing(record: RestoreRecord, place: PathPlace, names: RestorePaths, call: AgentCall): boolean {
  return (
    record.state === 'undoing' &&
    !isBefore150(call) &&
    currentEntry(place, restoredName(record, names))?.ino === record.ino
  );
}

function fileUndoProbe(args: UndoArgs, call: AgentCall): object {
  const { record, place, names } = recordedRestore(args, call);
  const evidence = `recorded as ${record.state}`;
  if (movedNothing(record, place, names, call))
    return { state: 'absent', evidence: `${evidence}, but nothing was moved` };
  const states = { undone: 'done', undoing: 'unknown', done: 'absent', begun: 'absent' };
  return { state: states[record.state], evidence };
}

/** Programs before 1.5.0 compare only the restored file or folder itself, and nothing below it. */
function mustBeUndoable(record: RestoreRecord, place: PathPlace, names: RestorePaths, call: AgentCall): void {
  const restoredPath = restoredName(record, names);
  const shown = visiblePathInContainer(place, restoredPath);
  mustHoldNoMount(place, restoredPath, NOTHING_UNDONE, 'move the files by hand', call);
  const current = currentEntry(place, restoredPath);
  if (!current || current.ino !== record.ino || current.ctimeMs.toFixed(0) !== record.ctime)
    fault('changed', NOTHING_UNDONE, `${shown} was changed or moved since`, CHECK_INSIDE);
  if (current.isDirectory() && !isBefore150(call)) {
    const { latest, digest } = treeState(place.disk.live(), restoredPath);
    if (latest > Number(record.ctime) || digest !== (record.tree ?? digest))
      fault('changed', NOTHING_UNDONE, `something in ${shown} was changed since`, CHECK_INSIDE);
  }
  if (record.kept && !currentEntry(place, names.kept))
    fault(
      'changed',
      NOTHING_UNDONE,
      `the previous one is gone: ${visiblePathInContainer(place, names.kept)}`,
      'restore it from a snapshot',
    );
  if (currentEntry(place, names.undone))
    fault(
      'conflict',
      NOTHING_UNDONE,
      `${visiblePathInContainer(place, names.undone)} is there already`,
      'move it away and try again',
    );
}

/** On a full volume ZFS refuses even a rename. Programs before 1.5.0 learn that only once they have begun. */
function mustHaveFreeSpace(args: UndoArgs, record: RestoreRecord, place: PathPlace, call: AgentCall): void {
  if (freeBytesAt(place, call) > 0) return;
  if (!isBefore150(call)) fault('conflict', NOTHING_UNDONE, 'the volume is full', FREE_SPACE);
  if (call.would) return;
  call.agent.records.set(restoreRecordKey(args), { ...record, state: 'undoing' });
  fault(
    'in-doubt',
    NOTHING_UNDONE,
    'the restored one could not be moved away (mv: Disk quota exceeded (exit code 23))',
    CHECK_INSIDE,
  );
}

/** Nothing that changed since is touched, and nothing is deleted. */
function fileUndo(args: UndoArgs, call: AgentCall) {
  const { record, place, names } = recordedRestore(args, call);
  if (record.state === 'undone') return { vmid: args.vmid, changed: false, evidence: 'it was undone before' };
  if (record.state !== 'done' && !movedNothing(record, place, names, call))
    fault('in-doubt', NOTHING_UNDONE, `the restore is recorded as ${record.state}`, CHECK_INSIDE);
  if (call.agent.now() - record.at > DAY)
    fault('conflict', NOTHING_UNDONE, 'more than 24 hours have passed', 'move the files by hand');
  mustNotBeLocked(configOfPlace(place), NOTHING_UNDONE, `CT ${args.vmid}`);
  mustBeWritable(place, NOTHING_UNDONE, call);
  mustBeUndoable(record, place, names, call);
  mustHaveFreeSpace(args, record, place, call);
  const files = withAccess(place, 'live', call);
  files.moves(restoredName(record, names), names.undone);
  if (record.kept) files.moves(names.kept, names.target);
  if (!call.would) {
    if (record.keptMode !== undefined) chmodSync(hostPath(files.root, names.target), record.keptMode);
    restrictToRoot(place, names.undone, call);
    call.agent.records.set(restoreRecordKey(args), { ...record, state: 'undone' });
    call.agent.happened('file.undo', restoreRecordKey(args));
  }
  return {
    vmid: args.vmid,
    changed: true,
    back: record.kept ? visiblePathInContainer(place, names.target) : null,
    aside: visiblePathInContainer(place, names.undone),
  };
}

export const undoVerbs = {
  'file.undo': defineVerb({
    needs: { vmid: field.aVmid, run: field.anId },
    may: {},
    run: fileUndo,
    probe: fileUndoProbe,
  }),
} satisfies Partial<AgentVerbs>;
