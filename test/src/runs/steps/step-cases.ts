import { expect } from 'vitest';
import { startStep } from '../../../../src/core/operations/guest/power.ts';
import { createSnapshotStep } from '../../../../src/core/operations/snapshots.ts';
import type { CallResult, ProbeAnswer } from '../../../../src/core/plans/call-result.ts';
import { noteWithWarnings } from '../../../../src/core/plans/request.ts';
import type { StoredStep } from '../../../../src/core/store/store.ts';
import type { StepTools, StepWork } from '../../../../src/runs/steps/journaled-step.ts';
import { performStep } from '../../../../src/runs/steps/step.ts';
import { CT, failed, inTurn, JumpingClock, row, sees } from '../scripted.ts';

/** A case says what the call, the task and the probe of one step answer, and how the step then ends. */

type TaskEnd = Awaited<ReturnType<StepTools['writer']['followTask']>>;

export interface Script {
  readonly work?: StepWork;
  readonly stored?: Partial<StoredStep>;
  readonly calls?: readonly (CallResult | Error)[];
  readonly tasks?: readonly (TaskEnd | Error)[];
  readonly probes?: readonly (ProbeAnswer | Error)[];
  readonly tools?: Partial<StepTools>;
}

/** `calls` counts what reached the cluster, and `says` is a part of the note. */
type Outcome = Partial<Omit<StoredStep, 'says'>> & {
  calls: number;
  says?: string | RegExp;
  seconds?: number;
  log?: string[];
};
export type Case = readonly [string, Script, Outcome];

/** Only the trace of its own task proves a snapshot, whereas any running guest proves a start. */
export const SNAPSHOT: StepWork = createSnapshotStep(CT, 'before', '');
export const START_GUEST: StepWork = { ...startStep(CT), settle: undefined };
export const SETTLED: StepWork = { ...SNAPSHOT, settle: { probe: SNAPSHOT.probe, seconds: 5 } };
export const ONCE: StepWork = { ...SNAPSHOT, repeat: 'never' };

export const TASK = { upid: 'UPID:1' };
export const lost = failed('no answer');
export const ended = (exit: string, more: Partial<TaskEnd> = {}): TaskEnd => ({
  ...{ ok: exit === 'OK', warnings: 0, exit, killed: false },
  ...more,
});
export const absent = sees('absent');

export async function perform({ work = SNAPSHOT, stored, calls = [], tasks = [], probes = [], tools }: Script) {
  const clock = new JumpingClock();
  const [log, written] = [[] as string[], [] as string[]];
  const answerCall = inTurn(calls);
  const send = () => {
    written.push('call');
    return answerCall();
  };
  const writer = { send, followTask: inTurn(tasks), probe: inTurn(probes) } as unknown as StepTools['writer'];
  const last = await performStep(work, row(0, { state: 'pending', sent: 0, ours: false, ...stored }), {
    ...{ writer, clock, run: 'r1', signal: new AbortController().signal },
    write: async (_row, kind) => void written.push(kind),
    onLog: (line) => log.push(line),
    hasLeftBackupLock: async () => false,
    ...tools,
  });
  const count = written.filter((kind) => kind === 'call').length;
  return {
    ...last,
    note: noteWithWarnings(last),
    calls: count,
    seconds: Math.floor(clock.elapsedMs / 1000),
    log,
    written,
  };
}

export async function check(_: string, script: Script, { says = '', ...outcome }: Outcome): Promise<void> {
  const result = await perform(script);
  expect(result).toMatchObject(outcome);
  expect(result.note).toMatch(says);
}

export const done = (calls: number, more?: Partial<Outcome>): Outcome => ({
  state: 'done',
  ours: true,
  calls,
  ...more,
});
export const wasSo = (calls: number, more?: Partial<Outcome>): Outcome => ({
  state: 'done',
  ours: false,
  calls,
  ...more,
});
export const fails = (calls: number, more?: Partial<Outcome>): Outcome => ({
  state: 'failed',
  ours: false,
  calls,
  ...more,
});
export const inDoubt = (calls: number, more?: Partial<Outcome>): Outcome => ({ state: 'in-doubt', calls, ...more });
export const replication = "can't lock file '/var/lock/pve-manager/pve-migrate-103' - got timeout";
export const objects = (work: StepWork, ...answers: (string | undefined)[]) => ({
  ...work,
  againstRepeat: inTurn(answers),
});
