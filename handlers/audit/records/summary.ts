import type { AuditEntry, RequestState } from '../../../src/core/plans/request.ts';
import { requestStateText } from '../../cards/requests.ts';
import { describeAuditKind, fieldOf, stringOrEmpty } from './facts.ts';

export interface AuditSummary {
  /** What was asked for, as its plan calls it or as it was typed. */
  readonly what: string;
  readonly result: string;
  readonly who: string;
  /** It reads `approved by alice, bob`, and is empty when nobody voted. */
  readonly approval: string;
  readonly at: number;
}

/**
 * Says in one row what became of a request, a read or a refusal. `found` is the record that the search found, and
 * `entries` are all records with its id.
 */
export function summarizeAudit(found: AuditEntry, entries: readonly AuditEntry[]): AuditSummary {
  const lastOfKind = (kind: string) => entries.findLast((entry) => entry.kind === kind);
  const request = entries.find(({ kind }) => kind === 'request');
  const first = request ?? (found.kind === 'guest' ? lastOfKind('refused') : undefined) ?? found;
  const title = stringOrEmpty(fieldOf(lastOfKind('plan')?.body['plan'], 'title'));
  const what = title || typedCommand(first) || describeAuditKind(found);
  const result = request ? requestResult(lastOfKind('outcome')) : resultWithoutRequest(first);
  // What the bot records by itself, such as a new key, has no result besides its kind.
  const isBare = result === what && first.who === 'bot';
  return { what, result: isBare ? 'recorded' : result, who: first.who, approval: describeVotes(entries), at: first.at };
}

function typedCommand({ body }: AuditEntry): string {
  const repeated = [body['formerNames']].flat();
  const recorded = Object.entries((body['options'] ?? {}) as Readonly<Record<string, unknown>>);
  const options = recorded.filter(([name]) => !repeated.includes(name));
  const command = [stringOrEmpty(body['command']), ...options.map(([name, value]) => `${name}:${String(value)}`)];
  return (
    command.filter(Boolean).join(' ') ||
    stringOrEmpty(fieldOf(body['typed'], 'text')) ||
    stringOrEmpty(fieldOf(body['typed'], 'command'))
  );
}

function requestResult(outcome: AuditEntry | undefined): string {
  if (!outcome) return 'not ended yet';
  const state = stringOrEmpty(outcome.body['state']) as RequestState;
  const left = Array.isArray(outcome.body['left']) ? outcome.body['left'].map(String) : [];
  return [requestStateText({ state, left }) ?? state, stringOrEmpty(outcome.body['note'])].filter(Boolean).join(': ');
}

function resultWithoutRequest(entry: AuditEntry): string {
  if (entry.kind === 'read') return 'shown';
  const { body } = entry;
  const why =
    stringOrEmpty(fieldOf(body['failure'], 'why')) ||
    stringOrEmpty(body['why']) ||
    stringOrEmpty(fieldOf(body['verdict'], 'why')) ||
    stringOrEmpty(fieldOf(body['failure'], 'what'));
  return [describeAuditKind(entry), why].filter(Boolean).join(': ');
}

const VOTE_WORDS: Readonly<Record<string, string>> = {
  approve: 'approved by',
  deny: 'denied by',
  'break-glass': 'EMERGENCY OVERRIDE by',
};

function describeVotes(entries: readonly AuditEntry[]): string {
  const votes = Map.groupBy(
    entries.filter(({ kind }) => kind === 'vote'),
    ({ body }) => stringOrEmpty(body['vote']),
  );
  const parts: string[] = [];
  for (const [vote, says] of Object.entries(VOTE_WORDS)) {
    const people = new Set(votes.get(vote)?.map(({ who }) => who));
    if (people.size > 0) parts.push(`${says} ${[...people].join(', ')}`);
  }
  return parts.join('; ');
}
