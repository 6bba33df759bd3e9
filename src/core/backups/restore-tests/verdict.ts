import type { Plan } from '../../plans/plan.ts';
import type { RequestRecord, StepRecord } from '../../plans/request.ts';
import type { BootResult } from '../../pve/ask-guest-agent.ts';
import { ARCHIVE_DAMAGED, STORAGE_AWAY } from '../unpack-failures.ts';

/** Reads from the steps of a `backup test` what it has proved, for its card, the record and the daily report alike. */

export const BACKUP_TEST = 'backup test';
export const TEST_SCHEDULE = 'backup-tests';
export const BOOT_WAIT_OF_TEST_MINUTES = 10;

/** What a test can prove. Each includes those before it. */
export const PROOFS = ['unpacked', 'started', 'booted', 'services'] as const;
export type Proof = (typeof PROOFS)[number];

export const provesAtLeast = (proof: Proof, wanted: Proof): boolean => PROOFS.indexOf(proof) >= PROOFS.indexOf(wanted);

export type TestVerdict =
  | { readonly state: 'passed'; readonly proof: Proof }
  | { readonly state: 'failed'; readonly lacks: Proof; readonly why: string }
  /** It says nothing about the backup, as when the bot was away or the node did not answer. */
  | { readonly state: 'unfinished' };

export const isScheduledTest = ({ actor, command }: Pick<RequestRecord, 'actor' | 'command'>): boolean =>
  command === BACKUP_TEST && actor.platform === 'bot';

export function copyOfTest({ plan }: Pick<RequestRecord, 'plan'>) {
  const probe = plan.steps[0]?.probe;
  return probe?.kind === 'guest-restored' ? probe : undefined;
}

/** The wait for the agent is the gate of the step that stops the copy. */
export const agentOfCopy = (rows: readonly StepRecord[]): BootResult['agent'] | undefined =>
  (rows.find(({ name }) => name === 'stop')?.result as Partial<BootResult> | undefined)?.agent;

/** Stopping and removing the copy say nothing about the backup. */
const CLEAN_UP = ['stop', 'destroy'];

export function judgeTest({ steps }: Pick<Plan, 'steps'>, rows: readonly StepRecord[]): TestVerdict {
  const rowOf = (name: string) => rows.find((row) => row.name === name);
  for (const { name } of steps.filter((step) => !CLEAN_UP.includes(step.name))) {
    const row = rowOf(name);
    if (row?.state === 'done' || row?.state === 'undone' || row?.state === 'undo-failed') continue;
    return row?.state === 'failed' && row.sent > 0 ? failureOf(row) : { state: 'unfinished' };
  }
  const start = steps.find(({ name }) => name === 'start')?.probe;
  if (start?.kind !== 'guest-running') return { state: 'passed', proof: 'unpacked' };
  // A container runs only as long as its init does. A VM also runs when it finds nothing to boot.
  if (start.type === 'lxc') return { state: 'passed', proof: rowOf('check') ? 'services' : 'booted' };
  const agent = agentOfCopy(rows);
  if (agent === 'answers') return { state: 'passed', proof: 'booted' };
  if (agent === 'silent')
    return { state: 'failed', lacks: 'booted', why: 'the guest agent of the copy did not answer' };
  const wasAwaited = steps.some(({ gate }) => gate);
  return wasAwaited && agent !== 'refused' ? { state: 'unfinished' } : { state: 'passed', proof: 'started' };
}

function failureOf({ name, result }: StepRecord): TestVerdict {
  if (name === 'start') return { state: 'failed', lacks: 'started', why: 'the copy did not start' };
  if (name === 'check') return { state: 'failed', lacks: 'services', why: 'a check in the copy failed' };
  if (name === 'ports') return { state: 'failed', lacks: 'services', why: 'the copy lacks a port of the original' };
  if (result === STORAGE_AWAY) return { state: 'unfinished' };
  const why = result === ARCHIVE_DAMAGED ? 'the backup did not unpack' : 'the restore failed';
  return { state: 'failed', lacks: 'unpacked', why };
}
