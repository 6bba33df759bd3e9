import { secretSetting } from './secret.ts';

export const LOOPBACK = /^(localhost|127\.\d+\.\d+\.\d+|\[?::1\]?)$/;

/**
 * Whether no other server can pass for this database: it is on this machine, or its certificate is verified. The URL is
 * read as the driver reads it: parameters override what stands before the ?, and the last of two equal ones counts.
 */
function isVerifiedOrLocalDatabase(url: string): boolean {
  const text = url.replace('@/', '@localhost/');
  if (!URL.canParse(text)) return false;
  const { hostname, pathname, protocol, searchParams } = new URL(text);
  // The driver never uses TLS on a socket.
  if (protocol === 'socket:') return pathname.startsWith('/');
  const parameters = Object.fromEntries(searchParams) as Record<string, string | undefined>;
  const { host = hostname.replace(/^%2f/i, '/'), ssl, sslmode } = parameters;
  if (sslmode === 'verify-full') return true;
  return (LOOPBACK.test(host) || host.startsWith('/')) && sslmode !== 'no-verify' && ssl !== 'no-verify';
}

/** libpq takes `postgres://one,two/db` and `?host=one,two`. The driver would look the list up as one name. */
function namesSeveralHosts(url: string): boolean {
  const [address = '', parameters = ''] = url.replace(/^[^/]*\/\/(?:[^/]*@)?/, '').split('?');
  const [hosts = ''] = address.split('/');
  return hosts.includes(',') || new URLSearchParams(parameters).getAll('host').some((host) => host.includes(','));
}

const SEVERAL_HOSTS_MESSAGE =
  'names several hosts, and Bascule connects to one: write an address that always leads to the primary, such as that of HAProxy, a floating IP or a DNS name';

/** One of these signs in the password ends the host there, so the rest of the address is misread. */
const hasRawSignInPassword = (url: string): boolean => /^[^/]*\/\/[^/?#@:[]*:(?!\d+[/?])[^@]*[/?#].*@/.test(url);

const RAW_SIGN_MESSAGE = 'has a #, / or ? in its password: write them as %23, %2F and %3F';

const UNVERIFIED_MESSAGE =
  'must end in ?sslmode=verify-full (and &sslrootcert=FILE for a CA of your own) unless it is on this machine; ' +
  'in another container of this machine: share the folder of its socket and end in ?host=/var/run/postgresql';

export const storeUrlSetting = secretSetting('PostgreSQL URL, with ?sslmode=verify-full unless it is on this machine.')
  .refine((url) => !namesSeveralHosts(url), SEVERAL_HOSTS_MESSAGE)
  .refine((url) => namesSeveralHosts(url) || isVerifiedOrLocalDatabase(url), {
    error: ({ input }) => (hasRawSignInPassword(String(input)) ? RAW_SIGN_MESSAGE : UNVERIFIED_MESSAGE),
  });
