import { chmodSync } from 'node:fs';
import { DAY } from '../../../src/core/basics/time-units.ts';
import type { VerbArgs } from '../../../src/core/verbs/index.ts';
import { hostPath } from '../disks/tree.ts';
import { fault, refuse } from './answer.ts';
import type { ProgramCall, ProgramVerbs, RestoreRecord } from './call.ts';
import { placeOfBytes, visiblePathInContainer } from './paths.ts';
import {
  currentEntry,
  moveEntry,
  mustFit,
  restoreKey,
  restorePathsOf,
  restrictToRoot,
  stateOfEntry,
} from './restore.ts';
import { mustBeWritable, mustHoldNoMount } from './shared-data.ts';

/** file.undo reverses a restore with two moves. Unlike on a real node, they never fail halfway. */

const NOT_UNDONE = 'nothing was undone';

const requireRecord = (args: VerbArgs<'file.undo'>, { program }: ProgramCall): RestoreRecord =>
  program.records.get(restoreKey(args)) ?? refuse('not-found', 'no restore of this run is recorded on this node');

/** Nothing that changed since is touched, and nothing is deleted. */
function fileUndo(args: VerbArgs<'file.undo'>, call: ProgramCall) {
  const { vmid } = args;
  const record = requireRecord(args, call);
  if (record.isUndone) return { vmid, changed: false, evidence: 'it was undone before' };
  const place = placeOfBytes(vmid, record.path, call);
  const { restored, kept, undone } = restorePathsOf(place, record, args.hideUndone);
  const shown = (relative: string) => visiblePathInContainer(place, relative);
  const changed = (why: string, next = 'check it inside the container') => fault('changed', NOT_UNDONE, why, next);
  if (call.program.now() - record.at > DAY) refuse('conflict', 'more than 24 hours have passed');
  mustBeWritable(place, NOT_UNDONE, call);
  mustHoldNoMount(place, restored, NOT_UNDONE, 'move the files by hand', call);
  const now = currentEntry(place, restored) && stateOfEntry(place.disk.live(), restored);
  if (now?.identity !== record.identity) changed(`${shown(restored)} was changed or moved since`);
  if (now?.tree !== record.tree) changed(`something in ${shown(restored)} was changed since`);
  if (record.kept && !currentEntry(place, kept))
    changed(`the previous one is gone: ${shown(kept)}`, 'restore it from a snapshot');
  // On a full volume ZFS refuses even a rename.
  mustFit(place, 1, NOT_UNDONE, call);

  call.beginChange();
  moveEntry(place, restored, undone);
  if (record.kept) moveEntry(place, kept, place.relative);
  if (record.keptMode !== undefined) chmodSync(hostPath(place.disk.change(), place.relative), record.keptMode);
  restrictToRoot(place, undone);
  record.isUndone = true;
  call.program.happened('file.undo', restoreKey(args));
  return { vmid, changed: true, back: record.kept ? shown(place.relative) : null, aside: shown(undone) };
}

export const undoVerbs = {
  'file.undo': {
    run: fileUndo,
    probe(args, call) {
      if (requireRecord(args, call).isUndone) return { state: 'done', evidence: 'recorded as undone' };
      return { state: 'absent', evidence: 'recorded as done' };
    },
  },
} satisfies Partial<ProgramVerbs>;
