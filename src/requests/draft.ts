import { randomBytes } from 'node:crypto';
import { riskOf } from '../core/changes/risk.ts';
import type { Actor, Place } from '../core/chat.ts';
import type { ChangeCommand } from '../core/command.ts';
import type { Person } from '../core/person.ts';
import { fingerprint, type NodeCall, type Plan } from '../core/plan.ts';
import type { Verdict } from '../core/policy.ts';
import type { RequestRecord } from '../core/request.ts';
import type { Button, ButtonVerb, NewAudit } from '../core/store.ts';
import { buttonRef } from './plan-card.ts';

/** A request as it is first stored: its record, its buttons, and what the audit says of it. */

export interface Submitter {
  readonly person: Person;
  readonly actor: Actor;
  readonly place: Place;
  /** The request whose plan this one takes the place of, and why. */
  readonly replaces?: RequestRecord;
  readonly note?: string;
}

export function draftOf(
  command: ChangeCommand,
  options: Readonly<Record<string, string>>,
  plan: Plan,
  { actor, note = '', person, place }: Submitter,
  { now, expiresAt }: { readonly now: number; readonly expiresAt: number },
): RequestRecord {
  return {
    id: newId(),
    state: 'waiting',
    cluster: plan.cluster,
    command: command.name,
    action: command.action,
    risk: riskOf(command.risk, plan),
    options,
    requester: person.id,
    actor,
    place,
    plan,
    fingerprint: fingerprint(plan),
    votes: [],
    createdAt: now,
    expiresAt,
    left: [],
    note,
  };
}

const VERBS: readonly ButtonVerb[] = ['approve', 'deny', 'confirm', 'withdraw', 'stop', 'break-glass', 'review'];

export const buttonsOf = ({ fingerprint: print, id }: RequestRecord): Button[] =>
  VERBS.map((verb) => ({ ref: buttonRef(id, verb, print), request: id, verb, fingerprint: print }));

const entry = ({ createdAt: at, id }: RequestRecord, kind: string, who: string, body: NewAudit['body']): NewAudit => ({
  at,
  id,
  kind,
  who,
  body,
});

const aboutOf = ({ cluster, target: { vmid } }: Plan) => ({ cluster, ...(vmid === undefined ? {} : { vmid }) });

export function refusedEntry(draft: RequestRecord, verdict: Verdict): NewAudit {
  const { command, options, plan, requester } = draft;
  return entry(draft, 'refused', requester, { command, ...aboutOf(plan), options, verdict: { ...verdict } });
}

export function submittedEntries(
  record: RequestRecord,
  { answer, needs, policies }: Verdict,
  replaces: RequestRecord | undefined,
): NewAudit[] {
  const { actor, command, fingerprint: print, id, note, options, place, plan, requester } = record;
  const replaced = replaces && entry(record, 'outcome', 'bot', { state: 'superseded', by: id, why: note });
  return [
    entry(record, 'request', requester, {
      command,
      version: plan.version,
      options,
      ...aboutOf(plan),
      actor: { ...actor },
      place: { ...place },
      ...(replaces ? { replaces: replaces.id } : {}),
    }),
    entry(record, 'plan', 'bot', { fingerprint: print, plan: withoutScripts(plan) }),
    entry(record, 'verdict', 'bot', { answer, needs, policies }),
    ...(replaces && replaced ? [{ ...replaced, id: replaces.id }] : []),
  ];
}

/**
 * The audit is kept and exported for ever, and scripts of `defaults:` may hold passwords: their hash is in the intent.
 * A step has them in its call, and again in the probe and the undo that repeat this call.
 */
function withoutScripts<T>(value: T): T {
  if (Array.isArray(value)) return value.map(withoutScripts) as T;
  if (value === null || typeof value !== 'object') return value;
  const copy = Object.fromEntries(Object.entries(value).map(([key, item]) => [key, withoutScripts(item)]));
  const { args, asIs } = copy as Partial<NodeCall>;
  const left = asIs && Object.fromEntries(asIs.map((name) => [name, '(left out)']));
  return (left ? { ...copy, args: { ...args, ...left } } : copy) as T;
}

/** Eight letters and digits without look-alikes: 40 random bits. */
export function newId(): string {
  const alphabet = '0123456789abcdefghjkmnpqrstvwxyz';
  return [...randomBytes(8)].map((byte) => alphabet[byte & 31]).join('');
}
