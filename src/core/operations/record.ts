import { accessChangeByRecord, personOfRecord } from '../changes/access-changes.ts';
import type { PlanChange } from '../changes/change.ts';
import { accessChange } from '../changes/common-changes.ts';
import { asLiteralText } from '../plans/placeholders.ts';
import { canonicalJson, type Effect, type Json, type PlannedStep, type RecordWrite } from '../plans/plan.ts';
import { DRAIN_RECORDS, GITHUB_LINK_RECORDS, REMOVAL_RECORDS } from '../store/kept-records.ts';
import type { StepDetails } from './node-verb.ts';
import type { Operation } from './operation.ts';

declare module '../plans/probe.ts' {
  interface Probes {
    /** The kept record is as this run wrote it, or is gone if the run removed it. */
    book: { readonly call: RecordWrite };
  }
}

/** `before` is the value that the undo writes, and null if the record did not exist. */
export function recordStep(call: RecordWrite, before: Json, { name, says }: StepDetails): PlannedStep {
  const undoCall: RecordWrite = { ...call, value: JSON.parse(asLiteralText(JSON.stringify(before))) };
  return {
    name,
    says,
    call,
    probe: { kind: 'book', call },
    repeat: 'refused',
    undo: [
      {
        says: 'Restoring the record of the bot',
        call: undoCall,
        probe: { kind: 'book', call: undoCall },
        needsMarker: false,
      },
    ],
  };
}

export const WRITE_RECORD = {
  steps: { recordStep },
  undo: ['book'],
  privileges: [],
  byHand: { none: 'only the bot writes its records' },
  changes: ({ call }, { undoCall }) => [recordChange(call, undoCall)],
  guard: null,
  proof: 'state',
  async probeInRun({ store, run }, { call }) {
    const { shelf, key, value } = call;
    const entry = await store.keptRecord(shelf, key);
    const name = `entry ${key} of ${shelf}`;
    if (!entry) return { state: value === null ? 'done' : 'absent', evidence: `there is no ${name}` };
    if (canonicalJson(entry.value) !== canonicalJson(value))
      return { state: 'absent', evidence: `${name} says something else, written by run ${entry.run}` };
    return { state: entry.run === run ? 'done' : 'already', evidence: `${name} was written by run ${entry.run}` };
  },
} satisfies Operation<'book'>;

function recordChange(call: RecordWrite, undoCall: Effect | undefined): PlanChange {
  const { shelf, key, value } = call;
  const [cluster = '', nodeOrVmid = ''] = key.split('/');
  if (shelf === DRAIN_RECORDS && value === null) return { kind: 'node-returned', node: nodeOrVmid, does: [] };
  if (shelf === DRAIN_RECORDS) return { kind: 'node-emptied', node: nodeOrVmid, does: ['interrupts'] };
  const how = accessChangeByRecord(call, undoCall);
  const givenTo = how === 'give' || shelf === GITHUB_LINK_RECORDS ? personOfRecord(call) : undefined;
  if (how) return accessChange({ cluster, vmid: Number(nodeOrVmid), how, givenTo });
  const does = shelf === REMOVAL_RECORDS && value !== null ? (['ends-access'] as const) : [];
  return { kind: 'record', shelf, givenTo, does, skips: { quorum: 'only the store of the bot changes' } };
}
