/** libpq takes `postgres://one,two/db` and `?host=one,two`. The driver would look the list up as one name. */
export function namesSeveralHosts(url: string): boolean {
  const [address = '', parameters = ''] = url.replace(/^[^/]*\/\/(?:[^/]*@)?/, '').split('?');
  const [hosts = ''] = address.split('/');
  return hosts.includes(',') || new URLSearchParams(parameters).getAll('host').some((host) => host.includes(','));
}

export const SEVERAL_HOSTS_MESSAGE =
  'names several hosts, and Bascule connects to one: write an address that always leads to the primary, such as that of HAProxy, a floating IP or a DNS name';

/** One of these signs in the password ends the host there, so the rest of the address is misread. */
export const hasRawSignInPassword = (url: string): boolean => /^[^/]*\/\/[^/?#@:[]*:(?!\d+[/?])[^@]*[/?#].*@/.test(url);

export const RAW_SIGN_MESSAGE = 'has a #, / or ? in its password: write them as %23, %2F and %3F';

export const UNVERIFIED_MESSAGE =
  'must end in ?sslmode=verify-full (and &sslrootcert=FILE for a CA of your own) unless it is on this machine; ' +
  'in another container of this machine: share the folder of its socket and end in ?host=/var/run/postgresql';
