import { Failed } from '../../core/failure.ts';
import type { Finding } from '../../core/finding.ts';
import { withRoot } from '../../messages/command-prefix.ts';

/** A check examines one thing and returns its findings. Whatever it throws becomes a finding too. */
export interface Check {
  readonly about: string;
  look(): Promise<readonly Finding[]>;
}

export const fine = (about: string, says: string): Finding => ({ about, state: 'ok', says });
export const wrong = (about: string, says: string, remedy: string): Finding => ({
  about,
  state: 'wrong',
  says,
  remedy,
});

export const warning = (about: string, says: string, remedy: string): Finding => ({
  about,
  state: 'warning',
  says,
  remedy,
});

const STATE_LABELS = { ok: 'ok', warning: 'WARN', wrong: 'FAIL', unknown: '?' } as const;

/** Runs the checks one after the other and prints each result as it comes. Resolves false when anything is wrong. */
export async function examine(checks: readonly Check[], report: (line: string) => void): Promise<boolean> {
  let isOk = true;
  for (const check of checks) {
    for (const finding of await runCheck(check)) {
      isOk &&= finding.state !== 'wrong';
      report(findingLine(finding));
    }
  }
  return isOk;
}

async function runCheck(check: Check): Promise<readonly Finding[]> {
  try {
    return await check.look();
  } catch (error) {
    const { why, next } =
      error instanceof Failed ? error.failure : describeUnexpectedError(error as NodeJS.ErrnoException);
    return [wrong(check.about, why, withRoot(next, ''))];
  }
}

/** When all addresses of a host fail, the error has a code but no message. */
const describeUnexpectedError = ({ message, code }: NodeJS.ErrnoException) => ({
  why: message.split('\n')[0] || (code ?? 'it could not be checked'),
  next: 'fix the other lines and run bascule doctor again; if this one stays, report it',
});

/** `FAIL  node ovh1: program: not the expected one → install it again` */
export function findingLine({ about, state, says, remedy }: Finding): string {
  return `${STATE_LABELS[state].padEnd(5)} ${about}: ${says}${remedy ? ` → ${remedy}` : ''}`;
}
