import { Failed } from '../../src/core/failure.ts';
import type { StoreFault } from '../../src/core/store/store.ts';
import { explainTlsError, isUnknownCaCode } from '../../src/core/text/tls-problem.ts';

/** Words what keeps the bot from using a PostgreSQL. No text holds the URL, since that holds the password. */

export const storeNotOpenedError = (problem: StoreFault): Failed =>
  new Failed({ kind: 'unavailable', what: 'The store was not opened', ...problem });

/**
 * Words an error of the database, or of the way to it, as Failed (unavailable), and returns any other as it is. The
 * cause is left out, because the error about an unreadable URL contains the password.
 */
export function asStoreNotOpened(error: unknown): unknown {
  const problem = explainPostgresError(error);
  return problem ? storeNotOpenedError(problem) : error;
}

const CHECK_ADDRESS = 'check store.url, and that this machine may connect';

/** SQLSTATEs, from the appendix "PostgreSQL Error Codes" of its manual. */
const ADVICE_BY_CODE: Readonly<Record<string, string>> = {
  '28P01':
    'check the user and the password in store.url; there, @ is written %40, # is %23 and / is %2F. For a new one: bascule init --replace store.url',
  '28000': 'let this user in from this machine, in pg_hba.conf',
  '3D000': "make it, as postgres: CREATE DATABASE name OWNER user ENCODING 'UTF8' TEMPLATE template0;",
  '42501': 'make the user of store.url the owner of the database and of the tables in it',
  '53300': 'raise max_connections, or the connection limit of the user',
};

/** The driver has no codes for these. */
const CONNECTION_LOST =
  /^(Connection terminated|timeout expired|timeout exceeded|Query read timeout|Client .* is not queryable)/;

/** The result is undefined for an error that does not come from the database or the way to it. */
export function explainPostgresError(error: unknown): StoreFault | undefined {
  if (error instanceof Failed || !(error instanceof Error)) return undefined;
  const { message, code, syscall } = error as NodeJS.ErrnoException;
  if (message === 'The server does not support SSL connections')
    return { why: 'PostgreSQL does not offer TLS', next: 'set ssl = on there, and give it a certificate' };
  if (CONNECTION_LOST.test(message))
    return {
      why: `PostgreSQL does not answer (${message})`,
      next: `${CHECK_ADDRESS}; behind HAProxy, check that one of its servers is up`,
    };
  if (code === undefined) return undefined;
  if (syscall === 'open') return { why: message, next: 'correct sslrootcert, sslcert or sslkey in store.url' };
  if (isUnknownCaCode(code))
    return {
      why: `the certificate of PostgreSQL comes from a CA that is not known here (${code})`,
      next: 'add that CA to this machine, or name it in store.url: &sslrootcert=FILE',
    };
  if (code === 'ERR_TLS_CERT_ALTNAME_INVALID')
    return {
      why: 'the certificate of PostgreSQL is for another name than the host in store.url',
      next: 'write a name from the certificate into store.url, or add this one to the certificate',
    };
  const tls = explainTlsError(code);
  if (tls) return { why: `PostgreSQL was not asked: ${tls.why}`, next: tls.next };
  if ('severity' in error) return { why: `PostgreSQL: ${message}`, next: ADVICE_BY_CODE[code] ?? CHECK_ADDRESS };
  return {
    why: `PostgreSQL does not answer (${code})`,
    next: `start PostgreSQL if it is down; otherwise ${CHECK_ADDRESS}`,
  };
}
