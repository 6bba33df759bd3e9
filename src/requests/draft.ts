import { randomBytes } from 'node:crypto';
import { riskOfPlan } from '../core/changes/risk.ts';
import type { Actor, ChatPlace } from '../core/chat/chat.ts';
import type { ChangeCommand } from '../core/commands/command.ts';
import { writesOldNotes } from '../core/operations/guest/config.ts';
import type { Person } from '../core/people/person.ts';
import type { PolicyVerdict } from '../core/people/policy.ts';
import { type NodeCall, type Plan, planFingerprint } from '../core/plans/plan.ts';
import type { RequestRecord } from '../core/plans/request.ts';
import { auditedOptions } from '../core/store/audited-options.ts';
import type { ButtonVerb, NewAuditEntry, RequestButton } from '../core/store/store.ts';
import { maskSecrets } from '../core/text/mask-secrets.ts';
import { buttonRef } from './cards/plan-card.ts';

/** These functions make a request as it is first stored: its record, its buttons, and its entries in the audit. */

export interface Submitter {
  readonly person: Person;
  readonly actor: Actor;
  readonly place: ChatPlace;
  /** The earlier request whose plan has changed, and which this one replaces. */
  readonly replaces?: RequestRecord;
  /** The id of the request on whose card this one was offered. */
  readonly offeredBy?: string | undefined;
  /** Why people are asked again. */
  readonly note?: string;
  /** It is refused unless it may run without anybody's approval. */
  readonly nowOrNever?: boolean;
}

export function draftRequest(
  command: ChangeCommand,
  options: Readonly<Record<string, string>>,
  plan: Plan,
  { actor, note = '', person, place }: Submitter,
  { now, expiresAt }: { readonly now: number; readonly expiresAt: number },
): RequestRecord {
  return {
    id: newRequestId(),
    state: 'waiting',
    cluster: plan.cluster,
    command: command.name,
    action: command.action,
    risk: riskOfPlan(command.risk, plan),
    options,
    requester: person.id,
    actor,
    place,
    plan,
    fingerprint: planFingerprint(plan),
    votes: [],
    createdAt: now,
    expiresAt,
    left: [],
    note,
  };
}

const VERBS: readonly ButtonVerb[] = ['approve', 'deny', 'confirm', 'withdraw', 'stop', 'break-glass', 'review'];

export function requestButtons(request: RequestRecord): RequestButton[] {
  return VERBS.map((verb) => ({
    ref: buttonRef(request.id, verb, request.fingerprint),
    request: request.id,
    verb,
    fingerprint: request.fingerprint,
  }));
}

const auditEntry = (
  { createdAt: at, id }: RequestRecord,
  kind: string,
  who: string,
  body: NewAuditEntry['body'],
): NewAuditEntry => ({
  at,
  id,
  kind,
  who,
  body,
});

function clusterAndVmid({ cluster, target: { vmid } }: Pick<Plan, 'cluster' | 'target'>): NewAuditEntry['body'] {
  return vmid === undefined ? { cluster } : { cluster, vmid };
}

/** A record is filed under one guest and one command. So each guest of several gets one, by which a search finds the request. */
const memberAuditEntries = (record: RequestRecord): NewAuditEntry[] =>
  (record.plan.members ?? []).map((member) =>
    auditEntry(record, 'guest', record.requester, { command: member.command, ...clusterAndVmid(member) }),
  );

export function refusalAuditEntries(own: ChangeCommand, draft: RequestRecord, verdict: PolicyVerdict): NewAuditEntry[] {
  const { command, options, plan, requester } = draft;
  const body = { command, ...clusterAndVmid(plan), ...auditedOptions(own, options), verdict: { ...verdict } };
  return [auditEntry(draft, 'refused', requester, body), ...memberAuditEntries(draft)];
}

export function submissionAuditEntries(
  own: ChangeCommand,
  record: RequestRecord,
  { answer, needs, policies }: PolicyVerdict,
  replaces: RequestRecord | undefined,
): NewAuditEntry[] {
  const { actor, command, id, note, options, place, plan, requester } = record;
  const asked: Record<string, unknown> = {
    command,
    version: plan.version,
    ...auditedOptions(own, options),
    ...clusterAndVmid(plan),
    actor: { ...actor },
    place: { ...place },
    notifiesOfEnd: true,
  };
  if (replaces) asked['replaces'] = replaces.id;
  // Scripts that read the audit's export know each guard as an object.
  const audited = { ...withoutScripts(plan), guards: plan.guards.map((code) => ({ code })) };
  const entries = [
    auditEntry(record, 'request', requester, asked),
    ...memberAuditEntries(record),
    auditEntry(record, 'plan', 'bot', { fingerprint: record.fingerprint, plan: audited }),
    auditEntry(record, 'verdict', 'bot', { answer, needs, policies }),
  ];
  if (replaces) {
    const superseded = auditEntry(record, 'outcome', 'bot', { state: 'superseded', by: id, why: note });
    entries.push({ ...superseded, id: replaces.id });
  }
  return entries;
}

/**
 * The audit is kept and exported for ever, and scripts of `defaults:` may hold passwords: their hash is in the intent.
 * A step has them in its call, and again in the probe and the undo that repeat this call. So may a guest's notes.
 */
function withoutScripts<T>(value: T, field = ''): T {
  if (typeof value === 'string' && ['description', 'comment', 'text'].includes(field)) return maskSecrets(value) as T;
  if (Array.isArray(value)) return value.map((item) => withoutScripts(item)) as T;
  if (value === null || typeof value !== 'object') return value;
  const copy = Object.fromEntries(Object.entries(value).map(([key, item]) => [key, withoutScripts(item, key)]));
  if (copy['key'] === 'description' && 'vmid' in copy) return { ...copy, value: '(left out)' } as T;
  if (writesOldNotes(copy)) return { ...copy, params: { ...copy['params'], description: '(left out)' } } as T;
  const { args, asIs } = copy as Partial<NodeCall>;
  if (!asIs) return copy as T;
  const placeholders = Object.fromEntries(asIs.map((name) => [name, '(left out)']));
  return { ...copy, args: { ...args, ...placeholders } } as T;
}

/** An id is 40 random bits, written as eight letters and digits that cannot be mistaken for each other. */
export function newRequestId(): string {
  const alphabet = '0123456789abcdefghjkmnpqrstvwxyz';
  return [...randomBytes(8)].map((byte) => alphabet[byte & 31]).join('');
}
