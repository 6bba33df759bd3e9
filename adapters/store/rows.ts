import type { Card, CardText } from '../../src/core/chat/card.ts';
import type { Plan } from '../../src/core/plans/plan.ts';
import type { RequestRecord, StepState, Vote } from '../../src/core/plans/request.ts';
import type { OutboxMessage, StoredStep } from '../../src/core/store/store.ts';
import { cardTextParts } from '../../src/core/text/card-text.ts';
import { storableText, type Tables } from './schema.ts';

/** This file converts between the rows of the tables and the records that the rest of the bot uses. */

function optionalNumber(value: number | null): number | undefined {
  return value === null ? undefined : Number(value);
}

function optionalJson(json: string | null | undefined) {
  return json ? JSON.parse(json) : undefined;
}

/** Up to 0.4.0, each guard was stored with a sentence beside its code. */
export function readStoredPlan(json: string): Plan {
  const plan: Omit<Plan, 'guards'> & { guards?: readonly (string | { code: string })[] } = JSON.parse(json);
  return { ...plan, guards: (plan.guards ?? []).map((guard) => (typeof guard === 'string' ? guard : guard.code)) };
}

const LARGE_PLAN_LENGTH = 100_000;
let lastLargePlan: { readonly json: string; readonly plan: Plan } | undefined;

/** A run reads its request many times in each step. At 500 guests, parsing the plan anew took half of all its CPU time. */
function parsePlan(json: string): Plan {
  if (json.length < LARGE_PLAN_LENGTH) return readStoredPlan(json);
  if (lastLargePlan?.json !== json) lastLargePlan = { json, plan: readStoredPlan(json) };
  return lastLargePlan.plan;
}

export function toRequest(
  row: Tables['requests'],
  votes: readonly Vote[],
  postedJson: string | null | undefined,
): RequestRecord {
  return {
    id: row.id,
    state: row.state as RequestRecord['state'],
    cluster: row.cluster,
    command: row.command,
    action: row.action,
    risk: row.risk,
    options: JSON.parse(row.options_json),
    requester: row.requester,
    actor: JSON.parse(row.actor_json),
    place: JSON.parse(row.place_json),
    posted: optionalJson(postedJson),
    plan: parsePlan(row.plan_json),
    fingerprint: row.fingerprint,
    votes,
    createdAt: Number(row.created_at),
    expiresAt: Number(row.expires_at),
    approvedAt: optionalNumber(row.approved_at),
    startedAt: optionalNumber(row.started_at),
    endedAt: optionalNumber(row.ended_at),
    left: JSON.parse(row.left_json),
    note: row.note,
  };
}

export function fromRequest(record: RequestRecord): Tables['requests'] {
  return {
    id: record.id,
    state: record.state,
    cluster: record.cluster,
    command: record.command,
    action: record.action,
    risk: record.risk,
    options_json: JSON.stringify(record.options),
    requester: record.requester,
    actor_json: JSON.stringify(record.actor),
    place_json: JSON.stringify(record.place),
    plan_json: JSON.stringify(record.plan),
    fingerprint: record.fingerprint,
    created_at: record.createdAt,
    expires_at: record.expiresAt,
    approved_at: record.approvedAt ?? null,
    started_at: record.startedAt ?? null,
    ended_at: record.endedAt ?? null,
    note: storableText(record.note),
    left_json: JSON.stringify(record.left),
    stop_asked: 0,
  };
}

export function toVote(row: Tables['votes']): Vote {
  return {
    person: row.person,
    kind: row.kind as Vote['kind'],
    fingerprint: row.fingerprint,
    actor: JSON.parse(row.actor_json),
    place: JSON.parse(row.place_json),
    roles: JSON.parse(row.roles_json),
    typed: Number(row.typed) === 1,
    factor: Number(row.factor) === 1,
    reason: row.reason || undefined,
    at: Number(row.at),
  };
}

export function fromVote(request: string, vote: Vote): Tables['votes'] {
  return {
    request,
    person: vote.person,
    kind: vote.kind,
    fingerprint: vote.fingerprint,
    actor_json: JSON.stringify(vote.actor),
    place_json: JSON.stringify(vote.place),
    roles_json: JSON.stringify(vote.roles),
    typed: vote.typed ? 1 : 0,
    factor: vote.factor ? 1 : 0,
    reason: storableText(vote.reason ?? ''),
    at: vote.at,
  };
}

/** The table has no column for a step's warnings, so each follows the note behind this mark. It must not change. */
const BEFORE_WARNING = '\nWARN: ';

function readStepNote({ note: stored, state }: Tables['steps']): Pick<StoredStep, 'note' | 'warnings'> {
  // Only a step that has worked has warnings. A failure may quote a log that has the same mark.
  if (state === 'failed' || state === 'in-doubt') return { note: stored };
  const [note = '', ...warnings] = stored.split(BEFORE_WARNING);
  return warnings.length > 0 ? { note, warnings } : { note };
}

export function toStep(row: Tables['steps']): StoredStep {
  return {
    request: row.request,
    n: Number(row.n),
    name: row.name,
    says: row.says,
    state: row.state as StepState,
    upid: row.upid ?? undefined,
    startedAt: optionalNumber(row.started_at),
    endedAt: optionalNumber(row.ended_at),
    ...readStepNote(row),
    result: optionalJson(row.result_json),
    sent: Number(row.sent),
    ours: Number(row.ours) === 1,
  };
}

export function fromStep(step: StoredStep): Tables['steps'] {
  return {
    request: step.request,
    n: step.n,
    name: step.name,
    says: storableText(step.says),
    state: step.state,
    upid: step.upid === undefined ? null : storableText(step.upid),
    started_at: step.startedAt ?? null,
    ended_at: step.endedAt ?? null,
    note: storableText([step.note, ...(step.warnings ?? [])].join(BEFORE_WARNING)),
    sent: step.sent,
    ours: step.ours ? 1 : 0,
    result_json: step.result === undefined ? null : JSON.stringify(step.result),
  };
}

/** Up to 0.5.0, commands were plain words, and up to 0.4.0 also the file of a shortened plan. */
function readStoredCard(json: string): Card {
  const { hasTypedCommands, ...stored } = JSON.parse(json);
  if (hasTypedCommands) return stored;
  const card: Card = { ...stored, isUntyped: true };
  const [file] = card.files ?? [];
  if (!card.wholePlan || !file) return card;
  const says = `in ${file.name}, or `;
  const markFile = (line: CardText): CardText => {
    const [first, ...rest] = cardTextParts(line);
    const [before = '', after] = typeof first === 'string' ? first.split(says) : [];
    return after === undefined ? line : [before, { says, isPlanFile: true }, after, ...rest];
  };
  return { ...card, lines: card.lines?.map(markFile), details: card.details?.map(markFile) };
}

export function toMessage(row: Tables['messages']): OutboxMessage {
  return {
    key: row.key,
    place: JSON.parse(row.place_json),
    card: readStoredCard(row.card_json),
    version: Number(row.version),
    posted: optionalJson(row.posted_json),
    perhaps: Number(row.sending) === 1 && !row.posted_json,
    shows: Number(row.delivered),
    at: Number(row.at),
  };
}
