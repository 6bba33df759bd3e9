import { describe, expect, test } from 'vitest';
import type { Plan } from '../../../src/core/plans/plan.ts';
import type { RequestRecord } from '../../../src/core/plans/request.ts';
import type { NewAuditEntry } from '../../../src/core/store/store.ts';
import { newRequestId } from '../../../src/requests/draft.ts';
import { Requests } from '../../../src/requests/requests.ts';
import { NODE_CALL, row, START } from '../runs/scripted.ts';
import { actorOf, approvals, PLACE, PLAN, sample, vote } from './samples.ts';

/** What is stored of a new request, and what the audit says of each turn that it takes. */

function deskOf(answer: string, more: Partial<RequestRecord> = {}, answers: object = {}) {
  const verdict = { answer, needs: answer === 'needs' ? [approvals()] : [], policies: ['base'], why: 'night' };
  const request = sample(more);
  const desk = { audit: [] as NewAuditEntry[], created: [] as object[], events: [] as string[] };
  const audit = (entries: NewAuditEntry[]) => desk.audit.push(...entries) > 0;
  const requests = new Requests({
    ...{
      clock: { now: () => START },
      config: { requestHours: 2 },
      planning: { judge: () => verdict, isReadOnly() {} },
    },
    people: { nameOf: (id: string) => id, identify: () => ({}) },
    override: { raiseAlarm: () => desk.events.push('alarm') },
    messages: {
      ...{ changed() {}, withUnknownRoles: new Set(['unknown']) },
      draw: () => desk.events.push('drawn'),
      show: (_record: unknown, steps: unknown[]) => desk.events.push(`shown with ${steps.length} steps`),
    },
    store: {
      ...{
        audit,
        request: () => request,
        auditOf: async () => [],
        steps: () => [row(0, { name: 'a', state: 'intent' })],
      },
      requests: ({ states }: { states: string[] }) => (states.includes(request.state) ? [request] : []),
      createRequest(created: { audit: NewAuditEntry[] }) {
        desk.created.push(created);
        audit(created.audit);
        return {};
      },
      vote: (_id: string, _vote: unknown, entries: NewAuditEntry[]) => audit(entries),
      askToStop: (_id: string, entries: NewAuditEntry[]) => audit(entries),
      changeRequestState: (_id: string, from: string[], _to: string, _fields: object, entries: NewAuditEntry[]) =>
        from.includes(request.state) && audit(entries),
      ...answers,
    },
    onApproved: () => desk.events.push('wakes'),
  } as never);
  const command = { name: 'ct start', action: 'ct.start', risk: 'routine' } as never;
  const submitter = { person: { id: 'alice' } as never, actor: actorOf('alice'), place: PLACE };
  const submit = (plan: Plan = PLAN, extra = {}) =>
    requests.submit(command, { vmid: '103' }, plan, { ...submitter, ...extra });
  return { ...desk, requests, request, verdict, submit };
}

const briefly = (entries: NewAuditEntry[]) => entries.map(({ kind, who, body }) => [kind, who, body]);

describe('a new request', () => {
  const asked = { command: 'ct start', cluster: 'off', options: { vmid: '103' } };

  test.each([
    ['needs', 'waiting', undefined, []],
    ['allowed', 'approved', START, ['wakes']],
  ])('that policies answer with %s is stored as %s', async (answer, state, approvedAt, events) => {
    const desk = deskOf(answer);
    const record = (await desk.submit()).request!;
    expect(record).toMatchObject({ state, expiresAt: START + 7_200_000, votes: [], left: [], note: '' });
    expect([record.approvedAt, desk.events]).toEqual([approvedAt, ['shown with 0 steps', ...events]]);
    const verbs = ['approve', 'deny', 'confirm', 'withdraw', 'stop', 'break-glass', 'review'];
    const buttons = verbs.map((verb) => ({ verb, request: record.id, fingerprint: record.fingerprint }));
    expect(desk.created).toMatchObject([{ record, buttons, replaces: undefined }]);
    expect(briefly(desk.audit)).toEqual([
      ['request', 'alice', { ...asked, version: 1, vmid: 103, actor: actorOf('alice'), place: PLACE }],
      ['plan', 'bot', { fingerprint: record.fingerprint, plan: PLAN }],
      ['verdict', 'bot', { answer, needs: desk.verdict.needs, policies: ['base'] }],
    ]);
  });

  test('that is denied leaves only an entry in the audit', async () => {
    const { submit, verdict, audit, created } = deskOf('denied');
    expect(await submit({ ...PLAN, target: { kind: 'node', id: 'ovh1', name: 'ovh1' } })).toEqual({ refused: verdict });
    expect([briefly(audit), created]).toStrictEqual([[['refused', 'alice', { ...asked, verdict }]], []]);
  });

  test('that replaces another ends that one', async () => {
    const { submit, audit, created } = deskOf('needs');
    const { request } = await submit(PLAN, { replaces: sample(), note: 'it changed' });
    expect([created, audit[0]]).toMatchObject([[{ replaces: 'r1' }], { body: { replaces: 'r1' } }]);
    const body = { state: 'superseded', by: request?.id, why: 'it changed' };
    expect(audit.slice(3)).toEqual([{ at: START, id: 'r1', kind: 'outcome', who: 'bot', body }]);
  });

  test('whose number is taken is not shown', async () => {
    const { submit, events } = deskOf(
      'allowed',
      {},
      { createRequest: () => ({ taken: { slot: 'vmid/off/103', by: 'r2' } }) },
    );
    await expect(submit()).rejects.toMatchObject({ failure: { kind: 'conflict' } });
    expect(events).toEqual([]);
  });

  test('keeps its scripts out of the audit, wherever they stand', async () => {
    const { submit, audit } = deskOf('needs');
    const planWith = (script: string) => ({
      ...PLAN,
      intent: { none: null, calls: [{ asIs: ['script'], args: { script, vmid: 103 } }] },
    });
    await submit(planWith('secret'));
    expect(audit[1]?.body['plan']).toEqual(planWith('(left out)'));
  });

  test('has an id of eight signs that cannot be mistaken', () => {
    expect(Array.from({ length: 50 }, newRequestId).join(' ')).toMatch(/^([0-9a-hjkmnp-tv-z]{8} ?){50}$/);
  });
});

const nina = { person: { id: 'nina', roles: ['admin'] } as never, actor: actorOf('nina'), place: PLACE };
const voted = { fingerprint: 'f1', actor: nina.actor, place: PLACE, roles: ['admin'], typed: false, factor: false };
const policies = ['base'];
const schedule = { state: 'approved', actor: { platform: 'bot', id: 'n', name: 'n' } } as const;
const dropped = { persons: ['ben'], why: 'late' };
type Turn = (requests: Requests, request: RequestRecord) => Promise<unknown>;
const cancel: Turn = (requests) => requests.cancel('r1', 'nina', policies);

const deny: Turn = (all, one) => all.vote(one, { ...nina, kind: 'deny', reason: 'no', policies });

// biome-ignore format: this is a table
test.each<[string, string, Partial<RequestRecord>, Turn, unknown[][]]>([
  ['an approval', 'needs', {}, (all, one) => all.vote(one, { ...nina, kind: 'approve' }), [['vote', 'nina', { ...voted, vote: 'approve', policies: [] }]]],
  ['a denial', 'allowed', {}, deny, [['vote', 'nina', { ...voted, vote: 'deny', reason: 'no', policies }], ['outcome', 'nina', { state: 'denied' }]]],
  ['the last verdict', 'allowed', { votes: [vote('ben')] }, (all) => all.reassess('r1'), [['approved', 'bot', { fingerprint: 'f1', policies, votes: [vote('ben')] }]]],
  ['a late refusal', 'denied', {}, (all) => all.reassess('r1'), [['outcome', 'bot', { state: 'denied', why: 'night', policies }]]],
  ['a cancel', 'needs', {}, (all) => all.cancel('r1', 'nina'), [['outcome', 'nina', { state: 'withdrawn', policies: [] }]]],
  ['a close', 'needs', { state: 'in-doubt' }, cancel, [['outcome', 'nina', { state: 'closed', policies }]]],
  ['a stop', 'needs', { state: 'running' }, cancel, [['stop', 'nina', { state: 'running', policies }]]],
  ['an expiry', 'needs', { expiresAt: START }, (all) => all.expire(), [['outcome', 'bot', { state: 'expired' }]]],
  ['that of a schedule', 'needs', schedule, (all, one) => all.expireApproval(one), [['outcome', 'bot', { state: 'expired', note: expect.stringContaining('schedule') }]]],
  ['dropped votes', 'needs', {}, (all, one) => all.sendBack(one, [vote('ben'), vote('ben', 'confirm')], 'late'), [['votes-dropped', 'bot', dropped], ['asks-again', 'bot', dropped]]],
])('the audit of %s', async (_, answer, more, turn, entries) => {
  const { requests, request, audit } = deskOf(answer, more);
  await turn(requests, request);
  expect(briefly(audit)).toStrictEqual(entries);
});

test.each<[string, string, Partial<RequestRecord>, object, string[]]>([
  ['without votes, whose card says that roles are unknown', 'needs', { id: 'unknown' }, {}, ['alarm', 'drawn']],
  [
    'that somebody else approves first',
    'allowed',
    { votes: [vote('ben')] },
    { changeRequestState: () => false },
    ['alarm'],
  ],
  ['that is gone meanwhile', 'allowed', { votes: [vote('ben')] }, { request: () => undefined }, []],
])('a recount of a request %s', async (_, answer, more, store, events) => {
  const desk = deskOf(answer, more, store);
  await desk.requests.recount();
  expect(desk.events).toEqual(events);
});

const script = { ...PLAN, steps: [{ name: 'a', call: { ...NODE_CALL, verb: 'script.run' } }] } as never;

test.each<[Partial<RequestRecord>, object, string]>([
  [{ plan: script }, {}, 'stopping-script'],
  [{ plan: script, risk: 'disruptive', votes: [vote('ben')] }, {}, 'needs-second-person'],
  [{}, { request: () => undefined }, 'stopping'],
  [{}, { request: () => undefined, askToStop: () => false }, 'already-over'],
])('the answer to a stop: %#', async (more, store, answer) => {
  expect(await deskOf('needs', { state: 'running', ...more }, store).requests.cancel('r1', 'alice')).toBe(answer);
});

test('a vote for a request that is gone says so', async () => {
  const { requests, request } = deskOf('needs', {}, { request: () => undefined, vote: () => false });
  const failure = { kind: 'conflict', what: expect.stringMatching(/is gone$/), why: '', next: '' };
  expect(await requests.vote(request, { ...nina, kind: 'approve' })).toMatchObject(failure);
});
