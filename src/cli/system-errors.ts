import type { PlainFailure } from '../core/failure.ts';

/**
 * Turns an error of the machine or a database, such as a port in use or a missing folder, into a failure without
 * a stack, since nothing is wrong with the bot. Returns undefined for an error of our own.
 */
export function asSystemFailure(error: unknown): PlainFailure | undefined {
  // A name with several addresses has an error for each.
  const [first = error] = error instanceof AggregateError ? error.errors : [];
  const { code, message, syscall } = first as NodeJS.ErrnoException;
  // PostgreSQL’s own codes have five characters and no `E` words: 28P01, 42P01.
  const fromPostgres = typeof code === 'string' && /^[0-9A-Z]{5}$/.test(code) && /\d/.test(code);
  if (syscall === undefined && !fromPostgres && code !== 'ERR_SQLITE_ERROR') return undefined;
  const failureWithNextStep = (next: string): PlainFailure => ({
    kind: 'unavailable',
    what: 'This did not work',
    why: message || String(code),
    next,
  });
  if (code === '42P01')
    return failureWithNextStep(
      'start the bot once: this database is still empty, and the first start makes the tables',
    );
  if (fromPostgres || syscall === 'connect' || syscall === 'getaddrinfo')
    return failureWithNextStep('check store.url in the config, and whether this machine can connect to the database');
  if (syscall === 'listen') return failureWithNextStep('stop the program that uses this port, or choose another port');
  if (code === 'ERR_SQLITE_ERROR') return failureWithNextStep('bascule doctor shows what is wrong with the store');
  return failureWithNextStep('check the path, and whether this account may read and write there');
}
