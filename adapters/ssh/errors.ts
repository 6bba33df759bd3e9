import type { CardText } from '../../src/core/chat/card.ts';
import { NETWORK_ERRORS } from '../../src/core/network/network-errors.ts';
import { asCode, cardText } from '../../src/core/text/card-text.ts';

/** The failures of a request to a node. Each says whether the request was sent, refused, or has an unknown result. */

import { Failed, type Failure, type FailureKind, failure } from '../../src/core/failure.ts';
import { truncate, visibleLine } from '../../src/core/text/untrusted.ts';
import { isVerb, NODE_VERBS } from '../../src/core/verbs/index.ts';

export interface RequestSummary {
  readonly node: string;
  readonly verb: string;
  readonly id: string;
  /** Whether the request may change something, so that a lost answer leaves its result unknown. */
  readonly changes: boolean;
}

/** People never see more characters of a node's own text than this. */
const MAX_SHOWN_LENGTH = 500;

/** Makes untrusted text safe to show: one short line, with no hidden characters. */
export const safeNodeText = (text: string): string => truncate(visibleLine(text.trim()), MAX_SHOWN_LENGTH);

const subjectOf = (verb: string): string => (isVerb(verb) ? NODE_VERBS[verb].subject : verb);

function failureTitle({ node, verb, changes }: RequestSummary): string {
  const result = changes ? 'Not done' : 'Not read';
  return `${result} on ${node}: ${subjectOf(verb)}`;
}

/** Nothing reached the node's program. */
export function notSentFailure(
  request: RequestSummary,
  why: string,
  next: CardText,
  kind: FailureKind = 'unavailable',
): Failure {
  return failure(kind, { what: failureTitle(request), why, next, sent: 'no' });
}

/** The node said no before anything was done. */
export function refusedByNodeFailure(request: RequestSummary, why: string, next: CardText, kind: FailureKind): Failure {
  return failure(kind, { what: failureTitle(request), why, next, sent: 'refused' });
}

export const updateNodeAdvice = (node: string): CardText =>
  cardText`an admin runs, where the bot is installed: ${asCode(`bascule node update ${node}`)}`;

/** The node has an accepted program of an earlier release, which does not know a part of the request. */
export function oldProgramFailure(request: RequestSummary): Failure {
  const why = `the program on ${request.node} is too old for this, and needs bascule node update first`;
  return { ...refusedByNodeFailure(request, why, updateNodeAdvice(request.node), 'refused'), reason: 'old-program' };
}

/** The request was sent, and no usable answer came. That leaves the result unknown only if it changes something. */
export function noAnswerFailure(request: RequestSummary, why: string): Failure {
  if (!request.changes)
    return failure('unavailable', { what: failureTitle(request), why, next: 'try again', sent: 'unknown' });
  return failure('in-doubt', {
    what: `Result UNKNOWN on ${request.node}: ${subjectOf(request.verb)}`,
    why,
    next: 'check on the node whether it was done, then try again',
    sent: 'unknown',
  });
}

/** There is no connection or no channel, so no request has been sent. */
export class SshConnectionError extends Error {
  override readonly name = 'NoConnection';
  readonly kind: FailureKind;
  readonly why: string;
  readonly next: CardText;
  constructor(kind: FailureKind, why: string, next: CardText, cause?: unknown) {
    super(why, { cause });
    this.kind = kind;
    this.why = why;
    this.next = next;
  }
}

/** Turns an error from before the request was sent into that request's failure. A {@link Failed} stays as it is. */
export function toRequestError(request: RequestSummary, error: unknown): Failed {
  if (error instanceof Failed) return error;
  if (error instanceof SshConnectionError)
    return new Failed(notSentFailure(request, error.why, error.next, error.kind), { cause: error });
  const why = safeNodeText(error instanceof Error ? error.message : String(error));
  return new Failed(notSentFailure(request, why, 'check the log of the bot, and report this', 'internal'), {
    cause: error,
  });
}

/** Explains ssh2's error for a failed login. Its `level` says how far the login came. */
export function explainLoginError(
  error: Error & { level?: string; code?: unknown },
  where: string,
  user: string,
): SshConnectionError {
  const newKey = asCode('bascule init --replace shell.key');
  if (error.level === 'client-authentication')
    return new SshConnectionError(
      'no-privilege',
      `${where} refuses the SSH key of ${user}`,
      // The client gets the same answer for a wrong key, a locked account, AllowUsers and an expired line (OpenSSH 9.2).
      cardText`run there: ${asCode(`journalctl -u ssh -g ${user}`)}; ${asCode('bascule setup node --node NODE')} makes the account and its key, and ${newKey} a new key`,
      error,
    );
  if (error.level === 'agent' || /^Failed to (connect to agent|retrieve identities)/.test(error.message))
    return new SshConnectionError(
      'unavailable',
      'the SSH agent does not answer',
      'start it, or set shell.key in the config',
      error,
    );
  if (/privateKey/.test(error.message))
    return new SshConnectionError(
      'bad-input',
      'the private key for the nodes cannot be read',
      'use an OpenSSH private key without a passphrase, or an agent',
    );
  const socketError = NETWORK_ERRORS[String(error.code)];
  if (socketError !== undefined)
    return new SshConnectionError('unavailable', `${where}: ${socketError}`, 'check the address and the node', error);
  return new SshConnectionError(
    'unavailable',
    `${where}: ${safeNodeText(error.message) || 'the connection was lost'}`,
    'check that sshd answers there',
    error,
  );
}

export function invalidRequestError(request: RequestSummary, why: string, next: CardText): Failed {
  return new Failed(notSentFailure(request, why, next, 'bad-input'));
}
