import type { Fact } from '../../../src/core/chat/card.ts';
import type { AuditEntry } from '../../../src/core/plans/request.ts';
import { formatIsoDateTime } from '../../../src/core/text/format.ts';

/** The body of an audit record is untyped JSON, so each field is read with care before it is shown. */

export const stringOrEmpty = (value: unknown): string => (typeof value === 'string' ? value : '');
const stringsIn = (value: unknown): readonly string[] =>
  Array.isArray(value) ? value.filter((item) => typeof item === 'string') : [];
export const fieldOf = (value: unknown, name: string): unknown =>
  (value as Readonly<Record<string, unknown>> | undefined)?.[name];

const listDistinct = (values: readonly string[]): string => [...new Set(values)].join(', ');

/** Sums up the records of one id: who asked, who approved which plan, by which policies, and how it ended. */
export function auditFacts(entries: readonly AuditEntry[], zone: string): readonly Fact[] {
  const ofKind = (kind: string) => entries.filter((entry) => entry.kind === kind);
  const [request] = ofKind('request');
  if (!request) return [];
  const plan = ofKind('plan').at(-1);
  const votes = ofKind('vote').map(
    ({ at, body, who }) => `${who} (${stringOrEmpty(body['vote'])}, ${formatIsoDateTime(at, zone).slice(11)})`,
  );
  const steps = ofKind('result').map(({ body }) => `${stringOrEmpty(body['step'])} ${stringOrEmpty(body['state'])}`);
  const outcome = ofKind('outcome').at(-1);
  const facts: readonly (readonly [string, string])[] = [
    ['Asked by', `${request.who}, ${formatIsoDateTime(request.at, zone)}`],
    ['Votes', votes.join(', ')],
    ['Plan', stringOrEmpty(fieldOf(plan?.body['plan'], 'title'))],
    ['Fingerprint', stringOrEmpty(plan?.body['fingerprint']).slice(0, 16)],
    ['Policies', listDistinct(entries.flatMap(({ body }) => stringsIn(body['policies'])))],
    ['Steps', steps.join(', ')],
    ['Result', describeOutcome(outcome)],
  ];
  return facts.filter(([, value]) => value !== '').map(([label, value]) => ({ label, value }));
}

function describeOutcome(outcome: AuditEntry | undefined): string {
  if (!outcome) return 'not ended yet';
  return [stringOrEmpty(outcome.body['state']), stringOrEmpty(outcome.body['note'])].filter(Boolean).join(': ');
}

/** Lists every Proxmox task that the records name, so that people can find it in the task viewer. */
export function auditedUpids(entries: readonly AuditEntry[]): readonly string[] {
  return [
    ...new Set(
      entries.flatMap(({ body }) => [stringOrEmpty(body['upid']), ...stringsIn(body['upids'])]).filter(Boolean),
    ),
  ];
}

const KIND_WORDS: Readonly<Record<string, string>> = {
  request: 'asked for',
  guest: 'one of several guests',
  plan: 'planned',
  verdict: 'checked by policy',
  vote: 'voted',
  turn: 'next guest',
  noted: 'noted for a later step',
  intent: 'step started',
  result: 'step finished',
  undo: 'undo started',
  outcome: 'ended',
  key: 'new key that seals the audit log',
  read: 'read',
  refused: 'REFUSED',
  'not-planned': 'not possible',
  'not-understood': 'not understood',
  readmitted: 'readmitted at the terminal',
  'too-much': 'TOO MUCH AT ONCE',
};

/** A kind that has no words here is shown as it is stored. */
export const describeAuditKind = ({ kind }: Pick<AuditEntry, 'kind'>): string => KIND_WORDS[kind] ?? kind;
