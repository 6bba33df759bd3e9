import { type Failure, type FailureKind, failure, type Sent } from '../../src/core/failure.ts';
import { grantLine, type Held, type MissingRight, missingRight, tokenId } from './missing-privileges.ts';
import { cannotBegin } from './retry.ts';
import { PinMismatch } from './tls.ts';

/** What was tried, for the words of a failure. `token` is never shown, only its id. */
export interface Attempt {
  /** Our name of the cluster. */
  readonly cluster: string;
  readonly method: string;
  readonly path: string;
  /** `the guests` for reads. */
  readonly says?: string;
  readonly token: string;
  /** The token's rights, where they were read for the line that grants one more. */
  readonly held?: Held | undefined;
  readonly params?: Readonly<Record<string, string | number | boolean>>;
}

/** An answer of Proxmox that is not a success. */
export interface Refusal {
  readonly status: number;
  readonly reason: string;
  readonly body: unknown;
}

const isWrite = (attempt: Attempt) => attempt.method !== 'GET';

/** The title of a card; `unknown` where a write may have taken effect. */
function whatOf({ cluster, method, path, says = path }: Attempt, sent: Sent = 'refused'): string {
  if (method !== 'GET')
    return `${sent === 'unknown' ? 'Result UNKNOWN' : 'Not done'} on cluster ${cluster}: ${method} ${path}`;
  const subject = says.charAt(0).toUpperCase() + says.slice(1);
  return `${subject} could not be ${says.startsWith('whether ') ? 'checked' : 'read'}: cluster ${cluster}`;
}

/** What a write did is unknown once it may have left; for a read only the answer is missing. */
const lostKind = (attempt: Attempt, sent: Sent): FailureKind =>
  isWrite(attempt) && sent === 'unknown' ? 'in-doubt' : 'unavailable';

/** The message is the first line of the body's message, or the reason phrase (before PVE 8.4 there is no body). */
export function messageOf({ reason, body }: Refusal): string {
  const inBody = (body as { message?: unknown } | null | undefined)?.message;
  const text = typeof inBody === 'string' && inBody.trim() !== '' ? inBody : reason;
  return text.trim().split('\n', 1)[0]!.trim().slice(0, 600);
}

/** Per-parameter messages of a 400, trimmed, one line each. */
function parametersOf(body: unknown): Readonly<Record<string, string>> | undefined {
  const errors = (body as { errors?: unknown } | null | undefined)?.errors;
  if (errors === null || typeof errors !== 'object' || Array.isArray(errors)) return undefined;
  const entries = Object.entries(errors).map(
    ([name, text]) =>
      [
        name.slice(0, 60),
        (typeof text === 'string' ? text : (JSON.stringify(text) ?? ''))
          .trim()
          .replaceAll(/\s*\n\s*/g, '; ')
          .slice(0, 300),
      ] as const,
  );
  return entries.length === 0 ? undefined : Object.fromEntries(entries);
}

/** Takes the token's secret, and values of parameters that are secrets, out of a text. */
function scrub(text: string, attempt: Attempt): string {
  const secrets = [attempt.token.slice(tokenId(attempt.token).length + 1)];
  for (const [name, value] of Object.entries(attempt.params ?? {}))
    if (/password|secret|token/i.test(name)) secrets.push(String(value));
  return secrets.filter((secret) => secret.length > 2).reduce((rest, secret) => rest.replaceAll(secret, '***'), text);
}

/**
 * Proxmox has no error codes: most refusals are a 500 with a sentence. These sentences were recorded on 8.4 and
 * 9.2; they become kinds here and nothing behind this border looks at words again.
 */
// biome-ignore format: this is a table
const sentences: readonly (readonly [RegExp, FailureKind, string])[] = [
  // Three ways to say that this node may not write; the third is pmxcfs gone read-only.
  [/no quorum[?!]/i,                                          'no-quorum', 'check the quorum first: {root}quorum'],
  [/unable to open file '\/etc\/pve\/.*tmp.*Permission denied/, 'no-quorum', 'check the quorum first: {root}quorum'],
  [/Configuration file '.*' does not exist|unable to find configuration file for VM/, 'not-found', 'check whether the guest was moved or destroyed: {root}ct list, {root}vm list'],
  [/no such (replication )?job/,                              'not-found', 'list the jobs: {root}replication list'],
  [/no such task/,                                            'not-found', 'check the guest itself: the node has no record of this task'],
  [/no such cluster node|hostname lookup '.*' failed/,        'not-found', 'list the nodes: {root}node list'],
  [/^(Guest|Target|snapshot) '.*' does not exist/i,                    'not-found', 'check the name and try again'],
  [/^no such (resource|ha rule|ha group) /,                     'not-found', 'list them: {root}ha list'],
  [/resource '.*' does not exist in cluster|not HA managed/,  'not-found', 'check the name and try again'],
  [/storage '.*' does not exist/,                             'not-found', 'choose another storage'],
  [/binary not installed: .*ceph|ceph (configuration )?not /,  'not-found', 'there is no Ceph here'],
  [/not found in catalog|parent is not a directory/,          'not-found', 'it is not in this backup: {root}file versions shows where it is'],
  [/already (exists|defined|running|used|a pool member)/,     'conflict',  'check what has this name or number now'],
  // Of a container that is on another node by now, its old node says the same.
  [/(CT|VM) \d+ not running/,                                 'conflict',  'check where it is: it was stopped, moved or destroyed in the meantime'],
  [/is locked|got (lock (request )?)?timeout|guest migration lock/, 'conflict',  'wait until the other task has ended and try again'],
  [/protection mode enabled/,                                 'conflict',  'first turn off Protection in Proxmox, under Options'],
  [/detected modified configuration|file change by other user/, 'conflict',  'somebody changed it at the same time: ask again'],
  [/(container|(VM|CT)( \d+)?|machine|guest) is running|running container/i, 'conflict', 'shut it down first'],
  [/is already at specified size|reserved name/,              'conflict',  'choose another value'],
];

const slow = 'opening the backup takes more than 25 s: ask again in a minute';

/** Of the conflicts, those that say that the wanted state may hold already. */
const soAlready = /already (exists|defined|running|used|a pool member|at specified size)|(CT|VM) \d+ not running/;

const rootOnly = /only root|root@pam/i;

function kindOf(message: string): readonly [FailureKind, string] | undefined {
  const hit = sentences.find(([pattern]) => pattern.test(message));
  return hit && [hit[1], hit[2]];
}

/** Turns an answer that is not a success into one of our failures. */
export function refused(attempt: Attempt, answer: Refusal): Failure {
  const found = refusalOf(attempt, answer);
  const isNeedless = isWrite(attempt) && (found.kind === 'not-found' || soAlready.test(found.why));
  return isNeedless ? { ...found, needless: true } : found;
}

function refusalOf(attempt: Attempt, answer: Refusal): Failure {
  const message = scrub(messageOf(answer), attempt) || `HTTP ${answer.status}`;
  const given = parametersOf(answer.body);
  const parameters =
    given && Object.fromEntries(Object.entries(given).map(([name, text]) => [name, scrub(text, attempt)]));
  const base = { what: whatOf(attempt), why: message, status: answer.status, sent: 'refused' as const };
  if (/list not finished in time/.test(message)) return failure('unavailable', { ...base, next: slow });
  if (cannotBegin({ ...answer, reason: message }))
    return failure('unavailable', { ...base, next: 'on the node that answers: systemctl status pve-cluster' });
  // It had its lock and had begun: Proxmox stops such work after 60 s (PVE 9.2, source).
  if (isWrite(attempt) && /-locked command timed out/.test(message))
    return failure('in-doubt', {
      ...base,
      what: whatOf(attempt, 'unknown'),
      next: nextStep(attempt, 'unknown'),
      sent: 'unknown',
    });
  if (answer.status >= 595 || [502, 503, 504].includes(answer.status))
    return unreached(attempt, answer.status, message);
  if (answer.status === 401) return failure('no-privilege', { ...base, ...badToken(attempt, message) });
  const right = missingRight(message);
  if (right) return failure('no-privilege', { ...base, next: grantHint(right, attempt) });
  if (parameters) return badParameters(base, parameters);
  const known = kindOf(message);
  if (known) return failure(known[0], { ...base, next: known[1] });
  if (answer.status === 403 || rootOnly.test(message))
    return failure('no-privilege', { ...base, next: 'do it as root on a node: no API token may' });
  if (answer.status === 404) return failure('not-found', { ...base, next: 'check the name and try again' });
  if (answer.status === 400) return failure('bad-input', { ...base, next: 'correct the value, then ask again' });
  if (answer.status === 501)
    return failure('refused', { ...base, next: 'update Proxmox VE: this version does not have the call' });
  return failure('refused', { ...base, next: 'check the task log in Proxmox and the journal of the node' });
}

/**
 * 595…599 are the entry node's words about the node it asked for us. What was asked for may still be done, even
 * after the answer (PVE 8.4), so a write is in doubt.
 */
function unreached(attempt: Attempt, status: number, message: string): Failure {
  const node = /^\/nodes\/([^/]+)/.exec(attempt.path)?.[1];
  const who = node ? decodeURIComponent(node) : 'the entry node';
  const why =
    status === 596 ? `${who} did not answer in time, or its certificate is wrong` : `${who} cannot be reached`;
  return failure(lostKind(attempt, 'unknown'), {
    what: whatOf(attempt, 'unknown'),
    why: `${why} (${status} ${message})`,
    next: node ? `check whether ${who} is online: {root}node list` : 'try again in a minute',
    sent: 'unknown',
    status,
  });
}

function badToken(attempt: Attempt, message: string) {
  return {
    why: `Proxmox does not accept the token ${tokenId(attempt.token)}: ${message}`,
    next: 'check that the token exists, has not expired and its user is enabled: pveum user token list',
  };
}

function badParameters(base: Omit<Failure, 'kind' | 'next'>, parameters: Readonly<Record<string, string>>): Failure {
  const list = Object.entries(parameters).map(([name, text]) => `${name}: ${text}`);
  const [kind, next] = list.map(kindOf).find((hit) => hit !== undefined) ?? ['bad-input', 'correct these values'];
  return failure(kind, { ...base, why: list.join(' · '), next, parameters });
}

function grantHint(right: MissingRight, { token, held }: Attempt): string {
  if (right.path === undefined || right.privileges.length === 0)
    return 'give the token this right on the guest, or name a pool where it has it';
  return `on a node, as root: ${grantLine(right.path, right.privileges, token, held)}`;
}

/** Our own finding that an empty list means missing rights: Proxmox answers 200 and nothing, not 403. */
export function nothingVisible(attempt: Attempt, path: string, privilege: string): Failure {
  return failure('no-privilege', {
    what: whatOf(attempt),
    why: `the list is empty and the token ${tokenId(attempt.token)} lacks ${privilege} on ${path}`,
    next: `on a node, as root: ${grantLine(path, [privilege], attempt.token, attempt.held)}`,
    sent: 'refused',
  });
}

/** An answer that is a success but not what we can read. A write was executed all the same. */
export function unreadable(attempt: Attempt, why: string): Failure {
  return failure(isWrite(attempt) ? 'in-doubt' : 'refused', {
    what: whatOf(attempt, 'unknown'),
    why: `unexpected answer: ${scrub(why, attempt)}`,
    next: 'check that this address is Proxmox VE itself, and not a proxy in front of it',
    sent: isWrite(attempt) ? 'unknown' : 'refused',
    status: 200,
  });
}

/** No answer at all. `sent` is `no` only when it is certain that nothing of the request was written. */
export function unanswered(attempt: Attempt, url: string, error: unknown, sent: Sent): Failure {
  if (error instanceof PinMismatch) return wrongCertificate(attempt, url, error);
  const { code = '', message } = error as NodeJS.ErrnoException;
  if (UNKNOWN_AUTHORITY.has(code) || code === 'ERR_TLS_CERT_ALTNAME_INVALID') return untrusted(attempt, url, code);
  const why = scrub(
    `${url} ${sent === 'no' ? 'cannot be reached' : 'gave no answer'}: ${reasonFor(code, message)}`,
    attempt,
  );
  return failure(lostKind(attempt, sent), {
    what: whatOf(attempt, sent),
    why,
    next: nextStep(attempt, sent),
    sent,
  });
}

function nextStep(attempt: Attempt, sent: Sent): string {
  if (sent === 'no') return 'check the address, and whether a node of the cluster is up';
  return isWrite(attempt) ? 'check in Proxmox whether it was done' : 'try again in a minute';
}

/** What Node calls a certificate that no authority it knows has signed, as those of every new Proxmox node. */
const UNKNOWN_AUTHORITY = new Set([
  'DEPTH_ZERO_SELF_SIGNED_CERT',
  'SELF_SIGNED_CERT_IN_CHAIN',
  'UNABLE_TO_GET_ISSUER_CERT',
  'UNABLE_TO_GET_ISSUER_CERT_LOCALLY',
  'UNABLE_TO_VERIFY_LEAF_SIGNATURE',
]);

function untrusted(attempt: Attempt, url: string, code: string): Failure {
  const isUnknown = UNKNOWN_AUTHORITY.has(code);
  return failure('unavailable', {
    what: whatOf(attempt),
    why: `${url} has a certificate ${isUnknown ? 'from an unknown authority' : 'for another name or address'}; nothing was sent`,
    next: isUnknown
      ? 'set fingerprints: or ca: of the cluster in the config'
      : 'write an address from the certificate under urls:, or set fingerprints: instead of ca:',
    sent: 'no',
  });
}

/** We hung up ourselves: the bot is going down. */
export function closed(attempt: Attempt): Failure {
  return failure('internal', {
    what: whatOf(attempt, 'unknown'),
    why: 'the connection to the cluster was closed',
    next: 'ask again when the bot is back',
    sent: 'unknown',
  });
}

function wrongCertificate(attempt: Attempt, url: string, error: PinMismatch): Failure {
  return failure('unavailable', {
    what: whatOf(attempt),
    why: `${url} has another certificate than the config expects (${error.expected.join(' or ')}): ${error.seen}; nothing was sent`,
    next: 'run `pvenode cert info` on the node; if it shows the same fingerprint, the certificate was renewed: put it into the config',
    sent: 'no',
  });
}

// biome-ignore format: this is a table
const reasons: Readonly<Record<string, string>> = {
  ECONNREFUSED:              'connection refused',
  ENOTFOUND:                 'the name does not resolve',
  EAI_AGAIN:                 'the name does not resolve now',
  EHOSTUNREACH:              'no route to host',
  ENETUNREACH:               'no route to host',
  UND_ERR_CONNECT_TIMEOUT:   'no connection in time',
  ETIMEDOUT:                 'no connection in time',
  UND_ERR_HEADERS_TIMEOUT:   'no answer in time',
  UND_ERR_BODY_TIMEOUT:      'the answer stopped half way',
  ECONNRESET:                'the connection was cut',
  UND_ERR_SOCKET:            'the connection was cut',
  EPIPE:                     'the connection was cut',
};

const reasonFor = (code: string, message: string): string =>
  code === '' ? message : (reasons[code] ?? `${code} ${message}`.slice(0, 300));
