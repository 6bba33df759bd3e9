import { readFileSync } from 'node:fs';
import type { CurrentGuest } from '../../../src/core/cluster/guest-lookup.ts';
import { Failed, type Failure, failure } from '../../../src/core/failure.ts';
import { migrateStep } from '../../../src/core/operations/guest/migrate.ts';
import type { startStep } from '../../../src/core/operations/guest/power.ts';
import { recordStep } from '../../../src/core/operations/record.ts';
import type { ProbeAnswer } from '../../../src/core/plans/call-result.ts';
import type { NodeCall, Plan, PlannedStep, RecordWrite } from '../../../src/core/plans/plan.ts';
import type { RequestRecord } from '../../../src/core/plans/request.ts';
import type { StoredStep } from '../../../src/core/store/store.ts';
import { type RunContext, RunJournal } from '../../../src/runs/steps/journal.ts';

/** For tables of cases about one part of a run: a cluster whose answers are written in the table, and a clock that jumps. */

export const START = 1_795_000_000_000;

export class JumpingClock {
  elapsedMs = 0;
  now = (): number => START + this.elapsedMs;
  wait = async (ms: number): Promise<void> => {
    this.elapsedMs += ms;
  };
}

/** Gives the answers in turn, and then the last one again and again. An error among them is thrown. */
export function inTurn<T>(answers: readonly (T | Error)[]): () => Promise<T> {
  let asked = 0;
  return async () => {
    if (answers.length === 0) throw new Error('this case expects no such question');
    const answer = answers[Math.min(asked++, answers.length - 1)] as T | Error;
    if (answer instanceof Error) throw answer;
    return answer;
  };
}

export const failed = (why: string, more: Partial<Failure> = {}): Failed =>
  new Failed({ ...failure('unavailable', { what: 'It failed', why, next: 'try again' }), ...more });

export const sees = (state: ProbeAnswer['state'], more: Partial<ProbeAnswer> = {}): ProbeAnswer => ({
  state,
  evidence: `seen ${state}`,
  ...more,
});

export const CT = { node: 'ovh1', type: 'lxc', vmid: 103, name: 'web' } as const;
export const VM = { node: 'ovh1', type: 'qemu', vmid: 201, name: 'erp' } as const;
type Guest = Parameters<typeof startStep>[0];

export const current = (guest: Guest, more: Partial<CurrentGuest> = {}) =>
  ({ ...guest, status: 'running', identity: 'mac', description: '', settings: new Map(), ...more }) as CurrentGuest;

export const move = (guest: Guest, target: string, running = true): PlannedStep =>
  migrateStep(guest, { target, running, managed: false, connections: false, seconds: 5 });

export const note = (name = 'note'): PlannedStep =>
  recordStep({ shelf: 'notes', key: name, value: 1 } as unknown as RecordWrite, null, { name, says: name });

export const NODE_CALL = { cluster: 'off', node: 'ovh1', verb: 'ct.keys.set', args: {} } as unknown as NodeCall;

export const row = (n: number, more: Partial<StoredStep> = {}): StoredStep => ({
  ...{ request: 'r1', n, name: `step ${n}`, says: `Step ${n}`, note: '' },
  ...{ state: 'done', sent: 1, ours: true, ...more },
});

export function requestOf(steps: readonly PlannedStep[], more: Partial<Plan> = {}): RequestRecord {
  const plan = { cluster: 'off', target: { kind: 'cluster', id: 'off', name: 'off' }, locks: [], steps, ...more };
  const request = { id: 'r1', cluster: 'off', state: 'approved', votes: [], createdAt: START, startedAt: START };
  return { ...request, plan } as unknown as RequestRecord;
}

/** The steps that a command plans in its normal case. */
export const goldenSteps = (command: string): readonly PlannedStep[] => goldenRequest(command).plan.steps;

export function goldenRequest(command: string): RequestRecord {
  const { plan } = JSON.parse(
    readFileSync(new URL(`../../fixtures/golden/plans/${command}.json`, import.meta.url), 'utf8'),
  );
  return { ...requestOf([], plan), id: command, command };
}

/** A real journal with these rows, on a store and a cluster that the case gives. */
export async function journalOf(request: RequestRecord, rows: readonly StoredStep[], more: object = {}) {
  const store = { steps: async () => rows, writeStep: async () => {}, hasTask: async () => false };
  const side = { changed: async () => {}, stepEnded: async () => {} };
  const parts = { store, side, clock: new JumpingClock() };
  const context = { parts, request, signal: new AbortController().signal, ...more } as unknown as RunContext;
  const journal = new RunJournal(context);
  await journal.load();
  return { journal, context, ...parts };
}
