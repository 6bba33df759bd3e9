import { chmodSync } from 'node:fs';
import { hostPath } from '../disks/tree.ts';
import { fault } from './answer.ts';
import { type AgentCall, isBefore150, type RestoreRecord, type Verbs, verb } from './call.ts';
import * as field from './fields.ts';
import { mustNotBeLocked } from './guest.ts';
import { isPlaceOfRecord, type Place, placeOf, shownPath } from './paths.ts';
import {
  closeToOthers,
  FREE_SPACE,
  freeOn,
  hold,
  keyOf,
  mustHoldNoMount,
  type Names,
  namesOf,
  recordOf,
  stands,
  treeState,
} from './restore.ts';
import { mustBeWritable } from './sharers.ts';

/** file.undo. Its two moves never fail halfway here. */

const what = 'nothing was undone';
const CHECK = 'check it inside the container';

interface Undo {
  readonly vmid: number;
  readonly run: string;
}

/** The restore a record tells of, as its own request would have named it. */
function restoreOf(args: Undo, call: AgentCall) {
  const record =
    recordOf(args, call) ??
    fault('not-found', what, 'no restore of this run is recorded on this node', 'ask the node the container was on');
  const place = placeOf({ vmid: args.vmid, path: `${record.point}/${record.target}` }, call);
  if (!isPlaceOfRecord(place, record))
    fault('changed', what, 'the path is on another volume than the restore was made on', CHECK);
  return { record, place, names: namesOf(place, { run: args.run, stamp: record.stamp }) };
}

const restoredName = (record: RestoreRecord, names: Names): string => (record.overwrite ? names.target : names.beside);

/** An undo was begun and moved nothing. Programs before 1.5.0 do not look, and stay blocked. */
function movedNothing(record: RestoreRecord, place: Place, names: Names, call: AgentCall): boolean {
  return (
    record.state === 'undoing' && !isBefore150(call) && stands(place, restoredName(record, names))?.ino === record.ino
  );
}

function undoProbe(args: Undo, call: AgentCall): object {
  const { record, place, names } = restoreOf(args, call);
  const evidence = `recorded as ${record.state}`;
  if (movedNothing(record, place, names, call))
    return { state: 'absent', evidence: `${evidence}, but nothing was moved` };
  const states = { undone: 'done', undoing: 'unknown', done: 'absent', begun: 'absent' };
  return { state: states[record.state], evidence };
}

/** Programs before 1.5.0 compare only the restored one itself, and nothing below it. */
function mustBeUndoable(record: RestoreRecord, place: Place, names: Names, call: AgentCall): void {
  const fresh = restoredName(record, names);
  const shown = shownPath(place, fresh);
  mustHoldNoMount(place, fresh, what, 'move the files by hand', call);
  const now = stands(place, fresh);
  if (!now || now.ino !== record.ino || now.ctimeMs.toFixed(0) !== record.ctime)
    fault('changed', what, `${shown} was changed or moved since`, CHECK);
  if (now.isDirectory() && !isBefore150(call)) {
    const { latest, digest } = treeState(place.disk.live(), fresh);
    if (latest > Number(record.ctime) || digest !== (record.tree ?? digest))
      fault('changed', what, `something in ${shown} was changed since`, CHECK);
  }
  if (record.kept && !stands(place, names.kept))
    fault('changed', what, `the previous one is gone: ${shownPath(place, names.kept)}`, 'restore it from a snapshot');
  if (stands(place, names.undone))
    fault('conflict', what, `${shownPath(place, names.undone)} is there already`, 'move it away and try again');
}

/** On a full volume ZFS refuses even a rename. Programs before 1.5.0 learn that only once they have begun. */
function mustHaveRoom(args: Undo, record: RestoreRecord, place: Place, call: AgentCall): void {
  if (freeOn(place, call) > 0) return;
  if (!isBefore150(call)) fault('conflict', what, 'the volume is full', FREE_SPACE);
  if (call.would) return;
  call.agent.records.set(keyOf(args), { ...record, state: 'undoing' });
  fault('in-doubt', what, 'the restored one could not be moved away (mv: Disk quota exceeded (exit code 23))', CHECK);
}

/** Nothing that changed since is touched, and nothing is deleted. */
function undo(args: Undo, call: AgentCall): object {
  const { record, place, names } = restoreOf(args, call);
  if (record.state === 'undone') return { vmid: args.vmid, changed: false, evidence: 'it was undone before' };
  if (record.state !== 'done' && !movedNothing(record, place, names, call))
    fault('in-doubt', what, `the restore is recorded as ${record.state}`, CHECK);
  if (call.agent.now() - record.at > 86_400)
    fault('conflict', what, 'more than 24 hours have passed', 'move the files by hand');
  mustNotBeLocked(place.config!, what, `CT ${args.vmid}`);
  mustBeWritable(place, what, call);
  mustBeUndoable(record, place, names, call);
  mustHaveRoom(args, record, place, call);
  const files = hold(place, 'live', call);
  files.moves(restoredName(record, names), names.undone);
  if (record.kept) files.moves(names.kept, names.target);
  if (!call.would) {
    if (record.keptMode !== undefined) chmodSync(hostPath(files.root, names.target), record.keptMode);
    closeToOthers(place, names.undone, call);
    call.agent.records.set(keyOf(args), { ...record, state: 'undone' });
    call.agent.happened('file.undo', keyOf(args));
  }
  return {
    vmid: args.vmid,
    changed: true,
    back: record.kept ? shownPath(place, names.target) : null,
    aside: shownPath(place, names.undone),
  };
}

export const undoVerbs: Verbs = {
  'file.undo': verb({
    needs: { vmid: field.vmid, run: field.id },
    may: {},
    changes: true,
    run: undo,
    probe: undoProbe,
  }),
};
