import type { CardText } from '../../src/core/chat/card.ts';
import { type Failure, type FailureKind, failure, plainFailure, type SentState } from '../../src/core/failure.ts';
import { NETWORK_ERRORS } from '../../src/core/network/network-errors.ts';
import { ProxyError } from '../../src/core/network/proxy-error.ts';
import type { RefusedCertificate } from '../../src/core/network/refused-certificate.ts';
import { asCode, cardText } from '../../src/core/text/card-text.ts';
import { capitalize } from '../../src/core/text/format.ts';
import { maskSecrets } from '../../src/core/text/mask-secrets.ts';
import { describeTooBigAnswer } from './answer-limits.ts';
import { isPmxcfsDown } from './error-kinds.ts';
import type { ApiResponse } from './http.ts';
import {
  type FailedPermissionCheck,
  grantPrivilegeLine,
  isNarrowPrivilege,
  type PrivilegesByPath,
  parsePermissionError,
  tokenIdOf,
} from './missing-privileges.ts';
import { PinMismatch } from './tls.ts';

/** An attempt says what was tried, so that a failure can name it. Only the id of `token` is ever shown. */
export interface ApiAttempt {
  /** Bascule's name for the cluster. */
  readonly cluster: string;
  readonly method: string;
  readonly path: string;
  /** A read names its subject, such as `the guests`. */
  readonly says?: string;
  readonly token: string;
  /** The token's privileges are here if they were read for the line that grants one more. */
  readonly held?: PrivilegesByPath | undefined;
  readonly params?: Readonly<Record<string, string | number | boolean>>;
}

const isWrite = (attempt: ApiAttempt) => attempt.method !== 'GET';

/** This words the title of the card. `sent` is `unknown` where a write may have taken effect. */
function describeAttempt({ cluster, method, path, says = path }: ApiAttempt, sent: SentState = 'refused'): string {
  if (method !== 'GET') {
    const result = sent === 'unknown' ? 'Result UNKNOWN' : 'Not done';
    return `${result} on cluster ${cluster}: ${method} ${path}`;
  }
  const verb = says.startsWith('whether ') ? 'checked' : 'read';
  return `${capitalize(says)} could not be ${verb}: cluster ${cluster}`;
}

/** What a write did is unknown once it may have left; for a read only the answer is missing. */
const kindWithoutAnswer = (attempt: ApiAttempt, sent: SentState): FailureKind =>
  isWrite(attempt) && sent === 'unknown' ? 'in-doubt' : 'unavailable';

/** The message is the first line of the body's message, or the reason phrase (before PVE 8.4 there is no body). */
export function refusalMessage({ reason, body }: ApiResponse): string {
  const inBody = (body as { message?: unknown } | null | undefined)?.message;
  const text = typeof inBody === 'string' && inBody.trim() !== '' ? inBody : reason;
  const [firstLine = ''] = text.trim().split('\n', 1);
  return firstLine.trim().slice(0, 600);
}

/** A 400 has a message for each wrong parameter. */
export function readParameterErrors(body: unknown): Readonly<Record<string, string>> | undefined {
  const errors = (body as { errors?: unknown } | null | undefined)?.errors;
  if (errors === null || typeof errors !== 'object' || Array.isArray(errors)) return undefined;
  const entries = Object.entries(errors).map(([name, message]) => [name.slice(0, 60), asOneLine(message)] as const);
  if (entries.length === 0) return undefined;
  return Object.fromEntries(entries);
}

function asOneLine(message: unknown): string {
  const text = typeof message === 'string' ? message : (JSON.stringify(message) ?? '');
  return text
    .trim()
    .replaceAll(/\s*\n\s*/g, '; ')
    .slice(0, 300);
}

/** Takes the token's secret, secret parameters, and whatever else looks like a secret out of a text. */
function maskAnswer(text: string, attempt: ApiAttempt): string {
  const secrets = [attempt.token.slice(tokenIdOf(attempt.token).length + 1)];
  for (const [name, value] of Object.entries(attempt.params ?? {}))
    if (/password|secret|token/i.test(name)) secrets.push(String(value));
  return maskSecrets(
    secrets.filter((secret) => secret.length > 2).reduce((rest, secret) => rest.replaceAll(secret, '***'), text),
  );
}

const CHECK_QUORUM = cardText`check the quorum first: ${asCode('{root}quorum')}`;
const NOT_IN_BACKUP = cardText`it is not in this backup: ${asCode('{root}file versions')} shows where it is`;

const LOOK_FOR_GUEST = cardText`check whether the guest was moved or destroyed: ${asCode('{root}ct list')}, ${asCode('{root}vm list')}`;
const READ_RESTORE_LOG =
  'Proxmox opens this backup in a small VM, which needs KVM and free memory: read /var/log/proxmox-backup/file-restore/qemu.log on that node';

/**
 * Proxmox has no error codes: most refusals are a 500 with a sentence. These sentences were recorded on 8.4 and
 * 9.2; they become kinds here and nothing behind this border looks at words again.
 */
// biome-ignore format: this is a table
const KNOWN_MESSAGES: readonly (readonly [RegExp, FailureKind, CardText])[] = [
  // Proxmox has three ways to say that this node may not write; the third is pmxcfs gone read-only.
  [/no quorum[?!]/i,                                          'no-quorum', CHECK_QUORUM],
  [/unable to open file '\/etc\/pve\/.*tmp.*Permission denied/, 'no-quorum', CHECK_QUORUM],
  [/Configuration file '.*' does not exist|unable to find configuration file for VM/, 'not-found', LOOK_FOR_GUEST],
  [/no such (replication )?job/,                              'not-found', cardText`list the jobs: ${asCode('{root}replication list')}`],
  [/no such task/,                                            'not-found', 'check the guest itself: the node has no record of this task'],
  [/no such cluster node|hostname lookup '.*' failed/,        'not-found', cardText`list the nodes: ${asCode('{root}node list')}`],
  [/^(Guest|Target|snapshot) '.*' does not exist/i,                    'not-found', 'check the name and try again'],
  [/^no such (resource|ha rule|ha group) /,                     'not-found', cardText`list them: ${asCode('{root}ha list')}`],
  [/resource '.*' does not exist in cluster|not HA managed/,  'not-found', 'check the name and try again'],
  [/storage '.*' does not exist/,                             'not-found', 'choose another storage'],
  [/binary not installed: .*ceph|ceph (configuration )?not /,  'not-found', 'there is no Ceph here'],
  [/not found in catalog|parent is not a directory/,          'not-found', NOT_IN_BACKUP],
  // Backups with split metadata say it so. Any other `lookup failed` is an archive that could not be read.
  [/lookup failed - error opening/,                           'not-found', NOT_IN_BACKUP],
  [/on a non-directory|expected directory entry, got/,        'not-found', NOT_IN_BACKUP],
  [/cannot run file-restore VM/,                              'unavailable', cardText`on that node: ${asCode('apt install proxmox-backup-restore-image')}`],
  [/starting VM (failed|timed out)|VM exited before connection/i, 'unavailable', READ_RESTORE_LOG],
  [/already (exists|defined|running|used|a pool member)/,     'conflict',  'check what has this name or number now'],
  // From the source of 9.3.
  [/guest ID \d+ (is already in use|is (not )?below|was used)|unable to get any free VMID/, 'conflict',  'choose another number, or check Next Free VMID Range under Datacenter → Options'],
  // Of a container that is on another node by now, its old node says the same.
  [/(CT|VM) \d+ not running/,                                 'conflict',  'check where it is: it was stopped, moved or destroyed in the meantime'],
  // Without a word about a lock, it waited for a program or for Ceph.
  [/(^|failed: )got timeout$/,                                'conflict',  cardText`check whether a storage or Ceph hangs: ${asCode('{root}alert list')}`],
  [/is locked|got (lock (request )?)?timeout|guest migration lock/, 'conflict',  'wait until the other task has ended and try again'],
  [/protection mode enabled/,                                 'conflict',  'first turn off Protection in Proxmox, under Options'],
  [/detected modified configuration|file change by other user/, 'conflict',  'somebody changed it at the same time: ask again'],
  [/(container|(VM|CT)( \d+)?|machine|guest) is running|running container/i, 'conflict', 'shut it down first'],
  [/is already at specified size|reserved name/,              'conflict',  'choose another value'],
];

const WAIT_FOR_BACKUP = 'opening the backup takes more than 25 s: ask again in a minute';

/** These conflicts say that the wanted state may hold already. */
const ALREADY_SO = /already (exists|defined|running|used|a pool member|at specified size)|(CT|VM) \d+ not running/;

const ROOT_ONLY = /only root|root@pam/i;

function classifyMessage(message: string): { readonly kind: FailureKind; readonly next: CardText } | undefined {
  for (const [pattern, kind, next] of KNOWN_MESSAGES) if (pattern.test(message)) return { kind, next };
  return undefined;
}

/** This turns an answer that is not a success into one of our failures. */
export function failureFromRefusal(attempt: ApiAttempt, answer: ApiResponse): Failure {
  const refusal = classifyRefusal(attempt, answer);
  const isNeedless = isWrite(attempt) && (refusal.kind === 'not-found' || ALREADY_SO.test(plainFailure(refusal).why));
  return isNeedless ? { ...refusal, needless: true } : refusal;
}

function classifyRefusal(attempt: ApiAttempt, answer: ApiResponse): Failure {
  const message = maskAnswer(refusalMessage(answer), attempt) || `HTTP ${answer.status}`;
  const given = readParameterErrors(answer.body);
  const parameters =
    given && Object.fromEntries(Object.entries(given).map(([name, text]) => [name, maskAnswer(text, attempt)]));
  const base = { what: describeAttempt(attempt), why: message, status: answer.status, sent: 'refused' as const };
  if (/list not finished in time/.test(message)) return failure('unavailable', { ...base, next: WAIT_FOR_BACKUP });
  if (isPmxcfsDown({ ...answer, reason: message }))
    return failure('unavailable', {
      ...base,
      next: cardText`on the node that answers: ${asCode('systemctl status pve-cluster')}`,
    });
  // The call had its lock and had begun: Proxmox stops such work after 60 s (PVE 9.2, source).
  if (isWrite(attempt) && /-locked command timed out/.test(message))
    return failure('in-doubt', {
      ...base,
      what: describeAttempt(attempt, 'unknown'),
      next: nextStep(attempt, 'unknown'),
      sent: 'unknown',
    });
  if (answer.status >= 595 || [502, 503, 504].includes(answer.status))
    return unreachableNodeFailure(attempt, answer.status, message);
  if (answer.status === 401) return failure('no-privilege', { ...base, ...explainBadToken(attempt, message) });
  const right = parsePermissionError(message);
  if (right) return failure('no-privilege', { ...base, next: grantHint(right, attempt) });
  if (parameters) return badParametersFailure(base, parameters);
  const known = classifyMessage(message);
  if (known) return failure(known.kind, { ...base, next: known.next });
  if (answer.status === 403 || ROOT_ONLY.test(message))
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
function unreachableNodeFailure(attempt: ApiAttempt, status: number, message: string): Failure {
  const node = /^\/nodes\/([^/]+)/.exec(attempt.path)?.[1];
  const who = node ? decodeURIComponent(node) : 'the entry node';
  const trouble = status === 596 ? 'did not answer in time, or its certificate is wrong' : 'cannot be reached';
  return failure(kindWithoutAnswer(attempt, 'unknown'), {
    what: describeAttempt(attempt, 'unknown'),
    why: `${who} ${trouble} (${status} ${message})`,
    next: node ? cardText`check whether ${who} is online: ${asCode('{root}node list')}` : 'try again in a minute',
    needs: node ? [who] : undefined,
    sent: 'unknown',
    status,
  });
}

function explainBadToken(attempt: ApiAttempt, message: string) {
  return {
    why: `Proxmox does not accept the token ${tokenIdOf(attempt.token)}: ${message}`,
    next: cardText`check that the token exists, has not expired and its user is enabled. For a new one: ${asCode('bascule init --replace pve-token')}`,
  };
}

function badParametersFailure(
  base: Omit<Failure, 'kind' | 'next'>,
  parameters: Readonly<Record<string, string>>,
): Failure {
  const list = Object.entries(parameters).map(([name, text]) => `${name}: ${text}`);
  const known = list.map(classifyMessage).find((match) => match !== undefined);
  const { kind, next } = known ?? { kind: 'bad-input', next: 'correct these values' };
  return failure(kind, { ...base, why: list.join(' · '), next, parameters });
}

export function grantHint({ path, privileges }: FailedPermissionCheck, { token, held }: ApiAttempt): CardText {
  if (path === undefined)
    return cardText`the bot’s token lacks a right that Proxmox does not name. Check its rights: ${asCode('bascule doctor')}`;
  const narrow = privileges.filter((privilege) => isNarrowPrivilege(privilege, path));
  if (narrow.length === 0)
    return `the bot’s token lacks ${privileges.join(' or ')} on ${path}. That right allows much more than this, so do it in Proxmox instead`;
  const line = grantPrivilegeLine(path, narrow, token, held);
  return cardText`the bot’s token lacks ${narrow.join(' or ')}. Add it on a node, as root: ${asCode(line)}`;
}

/** Where rights are missing, Proxmox answers some lists with 200 and no rows instead of 403. */
export function hiddenListFailure(attempt: ApiAttempt, path: string, privilege: string): Failure {
  return failure('no-privilege', {
    what: describeAttempt(attempt),
    why: `the list is empty and the token ${tokenIdOf(attempt.token)} lacks ${privilege} on ${path}`,
    next: cardText`on a node, as root: ${asCode(grantPrivilegeLine(path, [privilege], attempt.token, attempt.held))}`,
    sent: 'refused',
  });
}

/** The answer is a success, but cannot be read. A write was executed all the same. */
export function unreadableAnswerFailure(attempt: ApiAttempt, why: string): Failure {
  const details = {
    what: describeAttempt(attempt, 'unknown'),
    why: `unexpected answer: ${maskAnswer(why, attempt)}`,
    next: 'check that this address is Proxmox VE itself, and not a proxy in front of it',
    status: 200,
  };
  if (isWrite(attempt)) return failure('in-doubt', { ...details, sent: 'unknown' });
  return failure('refused', { ...details, sent: 'refused' });
}

/** There was no answer at all. `sent` is `no` only when it is certain that nothing of the request was written. */
export function unansweredCallFailure(attempt: ApiAttempt, url: string, error: unknown, sent: SentState): Failure {
  if (error instanceof PinMismatch) return wrongCertificateFailure(attempt, url, error);
  const { code = '', message, cause } = error as NodeJS.ErrnoException;
  if (UNKNOWN_AUTHORITY.has(code) || code === 'ERR_TLS_CERT_ALTNAME_INVALID')
    return untrustedCertificateFailure(attempt, url, code);
  if (cause instanceof ProxyError)
    return failure('unavailable', { what: describeAttempt(attempt), why: cause.message, next: cause.next, sent: 'no' });
  const tooBig = describeTooBigAnswer(error);
  if (tooBig)
    return failure(kindWithoutAnswer(attempt, sent), {
      what: describeAttempt(attempt, sent),
      why: `${url}: ${tooBig}`,
      next: 'check in Proxmox why there is so much, and that this address is Proxmox VE itself',
      sent,
    });
  const trouble = sent === 'no' ? 'cannot be reached' : 'gave no answer';
  const why = maskAnswer(`${url} ${trouble}: ${describeNetworkError(code, message)}`, attempt);
  return failure(kindWithoutAnswer(attempt, sent), {
    what: describeAttempt(attempt, sent),
    why,
    next: nextStep(attempt, sent),
    sent,
  });
}

function nextStep(attempt: ApiAttempt, sent: SentState): string {
  if (sent === 'no') return 'check the address, and whether a node of the cluster is up';
  if (isWrite(attempt)) return 'check in Proxmox whether it was done';
  return 'try again in a minute';
}

/** Node gives these codes to a certificate that no known authority has signed, as that of every new Proxmox node. */
const UNKNOWN_AUTHORITY = new Set([
  // A CA that was made anew has the name of the old one, and another key.
  'CERT_SIGNATURE_FAILURE',
  'DEPTH_ZERO_SELF_SIGNED_CERT',
  'SELF_SIGNED_CERT_IN_CHAIN',
  'UNABLE_TO_GET_ISSUER_CERT',
  'UNABLE_TO_GET_ISSUER_CERT_LOCALLY',
  'UNABLE_TO_VERIFY_LEAF_SIGNATURE',
]);

const UNFIT_CERTIFICATE = ['ERR_TLS_CERT_ALTNAME_INVALID', 'CERT_HAS_EXPIRED', 'CERT_NOT_YET_VALID'];

export function refusedCertificateOf(url: string, error: unknown): RefusedCertificate | undefined {
  if (error instanceof PinMismatch) return { url, fingerprint: error.seen };
  const { code = '' } = error as NodeJS.ErrnoException;
  return UNKNOWN_AUTHORITY.has(code) || UNFIT_CERTIFICATE.includes(code) ? { url } : undefined;
}

const ACCEPT_CERTIFICATE = cardText`type ${asCode('bascule init')} on the machine of the bot, which shows the new certificate and takes it`;

function untrustedCertificateFailure(attempt: ApiAttempt, url: string, code: string): Failure {
  const notSent = { what: describeAttempt(attempt), sent: 'no', reason: 'certificate' } as const;
  if (UNKNOWN_AUTHORITY.has(code))
    return failure('unavailable', {
      ...notSent,
      why: `${url} has a certificate from an unknown authority: if it worked before, its certificate or CA has changed; nothing was sent`,
      next: cardText`${ACCEPT_CERTIFICATE}; or set fingerprints: or ca: of the cluster in the config`,
    });
  return failure('unavailable', {
    ...notSent,
    why: `${url} has a certificate for another name or address; nothing was sent`,
    next: 'write a name from the certificate under certificateNames: or urls:, or set fingerprints: instead of ca:',
  });
}

/** We hung up ourselves: the bot is going down. */
export function closedConnectionFailure(attempt: ApiAttempt): Failure {
  return failure('internal', {
    what: describeAttempt(attempt, 'unknown'),
    why: 'the connection to the cluster was closed',
    next: 'ask again when the bot is back',
    sent: 'unknown',
  });
}

function wrongCertificateFailure(attempt: ApiAttempt, url: string, error: PinMismatch): Failure {
  return failure('unavailable', {
    what: describeAttempt(attempt),
    why: `${url} has another certificate than the config expects (${error.expected.join(' or ')}): ${error.seen}; nothing was sent`,
    next: cardText`it has changed. If ${asCode('pvenode cert info')} on the node shows the same fingerprint, it was renewed: ${ACCEPT_CERTIFICATE}`,
    reason: 'certificate',
    sent: 'no',
  });
}

export function describeNetworkError(code: string, message: string): string {
  if (code === '') return message;
  return NETWORK_ERRORS[code] ?? `${code} ${message}`.slice(0, 300);
}
