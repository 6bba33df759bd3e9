import { Failed, plainFailure } from '../../core/failure.ts';
import type { DoctorFinding } from '../../core/site/doctor-finding.ts';
import { cardTextAsString, withRoot } from '../../core/text/card-text.ts';
import { countOf, listAtMost } from '../../core/text/format.ts';
import { print } from '../print.ts';

/** A check examines one thing and returns its findings. Whatever it throws becomes a finding too. */
export interface DoctorCheck {
  readonly about: string;
  look(): Promise<readonly DoctorFinding[]>;
}

export const okFinding = (about: string, says: string): DoctorFinding => ({ about, state: 'ok', says });
export const failedFinding = (about: string, says: string, remedy: string): DoctorFinding => ({
  about,
  state: 'wrong',
  says,
  remedy,
});

export const warningFinding = (about: string, says: string, remedy: string): DoctorFinding => ({
  about,
  state: 'warning',
  says,
  remedy,
});

export type DoctorReport = (line: string, finding: DoctorFinding) => void;

const STATE_LABELS = { ok: 'ok', warning: 'WARN', wrong: 'FAIL', unknown: '?', off: 'OFF' } as const;

/** Runs the checks one after the other and prints each result as it comes. Resolves false when anything is wrong. */
export async function runDoctorChecks(checks: readonly DoctorCheck[], report: DoctorReport): Promise<boolean> {
  let isOk = true;
  for (const check of checks) {
    for (const finding of await runCheck(check)) {
      isOk &&= finding.state !== 'wrong';
      report(findingLine(finding), finding);
    }
  }
  return isOk;
}

/**
 * One warning would get lost among dozens of lines that say ok, so those without advice are only counted. Failures are
 * printed as they are found. `finish` prints the rest, the gravest first. With `foldsOff`, all commands that
 * are off share one line.
 */
export function briefReport({ foldsOff = false } = {}): { report: DoctorReport; finish(): void } {
  const held = { warning: [] as string[], unknown: [] as string[], off: [] as string[], ok: [] as string[] };
  const offCommands = new Set<string>();
  let passed = 0;
  return {
    report(line, { state, remedy, commands = [] }) {
      if (state === 'ok') passed += 1;
      if (state === 'wrong') print(line);
      else if (state === 'off' && foldsOff) for (const name of commands) offCommands.add(name);
      else if (state !== 'ok' || remedy) held[state].push(line);
    },
    finish() {
      if (offCommands.size > 0) held.off.push(offCommandsLine([...offCommands]));
      for (const line of Object.values(held).flat()) print(line);
      const summary = okFinding(`${countOf(passed, 'check')} passed`, 'bascule doctor --all lists them');
      if (passed > 0) print(findingLine(summary));
    },
  };
}

function offCommandsLine(names: readonly string[]): string {
  const remedy = 'bascule doctor --all says how to turn each on';
  return findingLine({ about: 'commands', state: 'off', says: listAtMost(names, 12), remedy });
}

async function runCheck(check: DoctorCheck): Promise<readonly DoctorFinding[]> {
  try {
    return await check.look();
  } catch (error) {
    const { why, next } = describeError(error);
    return [failedFinding(check.about, why, withRoot(next, ''))];
  }
}

function describeError(error: unknown): { readonly why: string; readonly next: string } {
  if (error instanceof Failed) return plainFailure(error.failure);
  const { message, code } = error as NodeJS.ErrnoException;
  return {
    // When all addresses of a host fail, the error has a code but no message.
    why: message.split('\n')[0] || (code ?? 'it could not be checked'),
    next: 'fix the other lines and run bascule doctor again; if this one stays, report it',
  };
}

/** Writes a line such as `FAIL  node ovh1: program: not the expected one → install it again`. */
export function findingLine({ about, state, says, remedy }: DoctorFinding): string {
  const line = `${STATE_LABELS[state].padEnd(5)} ${about}: ${says}`;
  return remedy ? `${line} → ${cardTextAsString(remedy)}` : line;
}
