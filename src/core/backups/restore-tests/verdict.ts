import { z } from 'zod';
import type { Plan } from '../../plans/plan.ts';
import type { RequestRecord, StepRecord } from '../../plans/request.ts';
import type { BootResult } from '../../pve/ask-guest-agent.ts';
import { listAtMost } from '../../text/format.ts';
import { checkResultOf, otherFailuresIn } from '../backup-test-script.ts';
import { ARCHIVE_DAMAGED, INTERRUPTED, STORAGE_AWAY } from '../unpack-failures.ts';

/** Reads from the steps of a `backup test` what it has proved, for its card, the record and the daily report alike. */

export const BACKUP_TEST = 'backup test';
export const TEST_SCHEDULE = 'backup-tests';
/** A scheduled test is stopped at this hour in the cluster's zone. */
export const END_HOUR = 7;
export const BOOT_WAIT_OF_TEST_MINUTES = 10;

/** What a test can prove. Each includes those before it. */
export const PROOFS = ['unpacked', 'started', 'booted', 'services'] as const;
export type Proof = (typeof PROOFS)[number];

export const provesAtLeast = (proof: Proof, wanted: Proof): boolean => PROOFS.indexOf(proof) >= PROOFS.indexOf(wanted);

export type TestVerdict =
  /** The units in `uncompared` have failed in the copy, and no running original could say whether that is usual. */
  | { readonly state: 'passed'; readonly proof: Proof; readonly uncompared?: readonly string[] }
  /** `causes` name what has failed, each always alike. `error` is what Proxmox or the node has said. */
  | {
      readonly state: 'failed';
      readonly lacks: Proof;
      readonly why: string;
      readonly causes: readonly string[];
      readonly error?: string;
    }
  /** It says nothing about the backup, as when the bot was away or the node did not answer. */
  | { readonly state: 'unfinished' };

export const isScheduledTest = ({ actor, command }: Pick<RequestRecord, 'actor' | 'command'>): boolean =>
  command === BACKUP_TEST && actor.platform === 'bot';

export function copyOfTest({ plan }: Pick<RequestRecord, 'plan'>) {
  const probe = plan.steps[0]?.probe;
  return probe?.kind === 'guest-restored' ? probe : undefined;
}

const deadlineSchema = z.object({ at: z.number(), job: z.string().optional() });

/** When a scheduled test is stopped, in epoch milliseconds, and for which backup job if not for the end of the night. */
export type TestDeadline = z.infer<typeof deadlineSchema>;

export const deadlineOf = ({ intent }: Pick<Plan, 'intent'>): TestDeadline | undefined =>
  deadlineSchema.safeParse(Reflect.get(intent, 'deadline')).data;

/** The result of the step at which the copy was found to have switched itself off. */
export const COPY_STOPPED = 'copy-stopped';

/** The wait for the agent is the gate of the step that stops the copy. */
export const agentOfCopy = (rows: readonly StepRecord[]): BootResult['agent'] | undefined =>
  (rows.find(({ name }) => name === 'stop')?.result as Partial<BootResult> | undefined)?.agent;

/** Stopping and removing the copy say nothing about the backup. */
export const CLEAN_UP_STEPS = ['stop', 'destroy'];

export function judgeTest({ steps }: Pick<Plan, 'steps'>, rows: readonly StepRecord[]): TestVerdict {
  const rowOf = (name: string) => rows.find((row) => row.name === name);
  if (rows.some(({ result }) => result === COPY_STOPPED)) return failed('booted', 'stop', 'the copy stopped by itself');
  for (const { name } of steps.filter((step) => !CLEAN_UP_STEPS.includes(step.name))) {
    const row = rowOf(name);
    if (row?.state === 'done' || row?.state === 'undone' || row?.state === 'undo-failed') continue;
    return row?.state === 'failed' && row.sent > 0 ? failureOf(row) : { state: 'unfinished' };
  }
  const start = steps.find(({ name }) => name === 'start')?.probe;
  if (start?.kind !== 'guest-running') return { state: 'passed', proof: 'unpacked' };
  const check = rowOf('check');
  const { uncompared = [] } = checkResultOf(check?.result);
  if (uncompared.length > 0) return { state: 'passed', proof: 'booted', uncompared };
  if (check) return { state: 'passed', proof: 'services' };
  if (rowOf('stop')?.result === INTERRUPTED) return { state: 'unfinished' };
  // A container runs only as long as its init does. A VM also runs when it finds nothing to boot.
  if (start.type === 'lxc') return { state: 'passed', proof: 'booted' };
  const agent = agentOfCopy(rows);
  if (agent === 'answers') return { state: 'passed', proof: 'booted' };
  if (agent === 'silent') return failed('booted', 'agent', 'the guest agent of the copy did not answer');
  const wasAwaited = steps.some(({ gate }) => gate);
  return wasAwaited && agent !== 'refused' ? { state: 'unfinished' } : { state: 'passed', proof: 'started' };
}

function failed(lacks: Proof, cause: string, why: string, note = ''): TestVerdict {
  const [error] = note.split('\n');
  return { state: 'failed', lacks, why, causes: [cause], ...(error && { error }) };
}

function failureOf({ name, note, result, upid }: StepRecord): TestVerdict {
  if (result === INTERRUPTED || result === STORAGE_AWAY) return { state: 'unfinished' };
  if (name === 'check') return failureOfCheck(result);
  if (name === 'ports') return failed('services', 'ports', 'the copy lacks a port of the original', note);
  if (result === ARCHIVE_DAMAGED) return failed('unpacked', 'archive', 'the backup did not unpack', note);
  // A call that was refused before it became a task has not read the backup, and the other steps never do.
  if (upid === undefined) return { state: 'unfinished' };
  if (name === 'start') return failed('started', 'start', 'the copy did not start', note);
  return name === 'restore' ? failed('unpacked', 'restore', 'the restore failed', note) : { state: 'unfinished' };
}

const MAX_NAMED = 5;

/** Without an exit code the script has not run, as when the node refused it. */
function failureOfCheck(result: StepRecord['result']): TestVerdict {
  const { exit, onlyInCopy = [], output = [] } = checkResultOf(result);
  if (exit === undefined) return { state: 'unfinished' };
  const causes = [...onlyInCopy, ...otherFailuresIn(output)];
  if (causes.length === 0) return failed('services', 'check', 'a check in the copy failed');
  return { state: 'failed', lacks: 'services', why: `${listAtMost(causes, MAX_NAMED)} failed in the copy`, causes };
}
