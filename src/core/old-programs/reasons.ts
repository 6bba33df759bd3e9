import type { PlainFailure, ReasonCode } from '../failure.ts';
import type { CtUser } from '../node-program/nodes.ts';

/** Programs up to 1.8.0 give no reason codes. Their sentences cannot change any more, and are read only here. */

export function reasonOfReleasedFailure(verb: string, { kind, why }: Pick<PlainFailure, 'kind' | 'why'>): ReasonCode {
  // The first wording is that of 1.0.0.
  if (why === `no verb is named ${verb}` || why === `there is no verb ${verb}`) return { reason: 'unknown-verb' };
  if (why === `this node does not allow ${verb}`) return { reason: 'verb-not-allowed' };
  if (why.startsWith('mode is not ')) return { reason: 'unknown-mode' };
  if (verb === 'file.stat' && kind === 'not-found' && why.startsWith('there is no /'))
    return { reason: 'no-such-path' };
  const about = /^there is no question (\w+)$/.exec(why)?.[1];
  return about === undefined ? {} : { reason: 'unknown-question', about };
}

export function withReasonOfReleasedUser(user: CtUser): CtUser {
  const isOnlyRefused = user.troubles.length > 0 && user.troubles.every((why) => why.endsWith('so sshd takes no key'));
  return isOnlyRefused ? { ...user, reason: 'strict-modes' } : user;
}

/** Programs up to 1.12.0 advise a root login, which a site may forbid. */
export const withoutRootPipe = (next: string): string => next.replace(/ \| ssh root@(\S+) sh$/, ' --node $1');
