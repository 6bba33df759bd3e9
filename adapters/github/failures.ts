import { asCode, cardText } from '../../src/core/text/card-text.ts';

/** The failures that people see when the keys of a login cannot be used. */

import { MINUTE, toMs } from '../../src/core/basics/time-units.ts';
import { fail } from '../../src/core/failure.ts';
import type { RefusedSshKey } from './keys.ts';

const keysNotRead = (login: string) => `GitHub keys not read: ${login}`;

export function failNoSuchLogin(login: string): never {
  return fail('not-found', {
    what: keysNotRead(login),
    why: `GitHub has no user ${login}`,
    next: 'check the spelling in the address of their profile',
    status: 404,
  });
}

/** The login is gone. `newLogin` is the account's login now, if the account still exists. */
export function failLoginGone(login: string, id: number, newLogin: string | undefined): never {
  let why = `the login ${login} (account ${id}) no longer exists on GitHub`;
  let next = 'remove the person, or link them with another login';
  if (newLogin) {
    why = `${login} is now called ${newLogin} on GitHub (account ${id})`;
    next = `link the person again with github:${newLogin}`;
  }
  return fail('not-found', { what: keysNotRead(login), why, next, status: 404 });
}

/** The login was given up and another account took it. That account's keys must open nothing here. */
export function failLoginChangedHands(
  login: string,
  oldId: number,
  newId: number,
  newLogin: string | undefined,
): never {
  let why = `the login now belongs to somebody else: account ${newId}, before ${oldId}`;
  let next = 'ask the person for their new login, and link it';
  if (newLogin) {
    why += ` (now called ${newLogin})`;
    next = `link the person again with github:${newLogin}`;
  }
  return fail('conflict', { what: `GitHub login CHANGED HANDS: ${login}, keys not used`, why, next });
}

export function failNotAPerson(login: string, type: string): never {
  const article = /^[aeiou]/i.test(type) ? 'an' : 'a';
  return fail('bad-input', {
    what: keysNotRead(login),
    why: `${login} is not a person on GitHub but ${article} ${type.toLowerCase()}`,
    next: 'give the login of one person',
  });
}

export function failNoUsableKey({
  login,
  refused,
  stale,
}: {
  readonly login: string;
  readonly refused: readonly RefusedSshKey[];
  readonly stale?: string;
}): never {
  let why = whyNoKeys(login, refused);
  if (stale) why += ` (${stale})`;
  return fail('not-found', {
    what: `No usable SSH key on GitHub: ${login}`,
    why,
    next: cardText`they run ${asCode('ssh-keygen -t ed25519')}, add the key at github.com/settings/keys, then ask again`,
  });
}

function whyNoKeys(login: string, refused: readonly RefusedSshKey[]): string {
  const [first] = refused;
  if (!first) return `${login} has no SSH keys on GitHub`;
  const subject = refused.length === 1 ? 'its one key' : `each of its ${refused.length} keys`;
  return `${subject} was refused: ${first.type} ${first.fingerprint ?? ''}, ${first.why}`;
}

export function failGithubUnreachable(login: string, why: string): never {
  return fail('unavailable', {
    what: keysNotRead(login),
    why: `${why}; nothing is stored about ${login} yet`,
    next: 'try again later; a token in the config raises the rate limit',
  });
}

/** An age as people say it: `12 min ago`, `3 h 5 min ago`, `2 days ago`. */
export function describeKeyAge(ms: number): string {
  const minutes = Math.max(0, Math.floor(ms / toMs(MINUTE)));
  if (minutes < 1) return 'less than a minute ago';
  if (minutes < 60) return `${minutes} min ago`;
  const hours = Math.floor(minutes / 60);
  if (hours >= 48) return `${Math.floor(hours / 24)} days ago`;
  if (minutes % 60 === 0) return `${hours} h ago`;
  return `${hours} h ${minutes % 60} min ago`;
}
