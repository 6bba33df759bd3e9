import { fail } from '../../../src/core/failure.ts';

/** A log and the output of a script hold what files hold, so the same people may read them. */
export function failMayNotReadFiles(what: string): never {
  return fail('forbidden', { what, why: 'You may not read files there (file.contents)', next: 'ask an operator' });
}
