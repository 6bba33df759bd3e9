import { expect, test } from 'vitest';
import { newRequestId } from '../../../src/requests/draft.ts';
import { START } from '../runs/scripted.ts';
import { auditedRequests, briefly } from './audited-requests.ts';
import { actorOf, PLACE, PLAN, sample } from './samples.ts';

const asked = { command: 'ct start', cluster: 'off', options: { vmid: '103', reason: 'hangs' } };

test.each([
  ['needs', 'waiting', undefined, []],
  ['allowed', 'approved', START, ['wakes']],
])('a request judged as %s is stored as %s, and lasts requestHours', async (answer, state, approvedAt, events) => {
  const desk = auditedRequests(answer);
  const record = (await desk.submit()).request!;
  expect(record).toMatchObject({ state, expiresAt: START + 7_200_000, votes: [], left: [], note: '' });
  expect([record.approvedAt, desk.events]).toEqual([approvedAt, ['shown with 0 steps', ...events]]);
  const verbs = ['approve', 'deny', 'confirm', 'withdraw', 'stop', 'break-glass', 'review'];
  const buttons = verbs.map((verb) => ({ verb, request: record.id, fingerprint: record.fingerprint }));
  expect(desk.created).toMatchObject([{ record, buttons, replaces: undefined }]);
  expect(briefly(desk.audit)).toEqual([
    [
      'request',
      'alice',
      { ...asked, notifiesOfEnd: true, version: 1, vmid: 103, actor: actorOf('alice'), place: PLACE },
    ],
    ['plan', 'bot', { fingerprint: record.fingerprint, plan: PLAN }],
    ['verdict', 'bot', { answer, needs: desk.verdict.needs, policies: ['base'] }],
  ]);
});

test('a new request that is denied leaves only an entry in the audit', async () => {
  const { submit, verdict, audit, created } = auditedRequests('denied');
  expect(await submit({ ...PLAN, target: { kind: 'node', id: 'ovh1', name: 'ovh1' } })).toEqual({ refused: verdict });
  expect([briefly(audit), created]).toStrictEqual([[['refused', 'alice', { ...asked, verdict }]], []]);
});

test('a new request that replaces another ends that one', async () => {
  const { submit, audit, created } = auditedRequests('needs');
  const { request } = await submit(PLAN, { replaces: sample(), note: 'it changed' });
  expect([created, audit[0]]).toMatchObject([[{ replaces: 'r1' }], { body: { replaces: 'r1' } }]);
  const body = { state: 'superseded', by: request?.id, why: 'it changed' };
  expect(audit.slice(3)).toEqual([{ at: START, id: 'r1', kind: 'outcome', who: 'bot', body }]);
});

test('a new request whose number is taken is not shown', async () => {
  const { submit, events } = auditedRequests(
    'allowed',
    {},
    { createRequest: () => ({ taken: { slot: 'vmid/off/103', by: 'r2' } }) },
  );
  await expect(submit()).rejects.toMatchObject({ failure: { kind: 'conflict' } });
  expect(events).toEqual([]);
});

test('a new request keeps its scripts out of the audit, wherever they stand', async () => {
  const { submit, audit } = auditedRequests('needs');
  const planWith = (script: string) => ({
    ...PLAN,
    intent: { none: null, calls: [{ asIs: ['script'], args: { script, vmid: 103 } }] },
  });
  await submit(planWith('secret'));
  expect(audit[1]?.body['plan']).toEqual(planWith('(left out)'));
});

test('a new request has an id of eight signs that cannot be mistaken', () => {
  expect(Array.from({ length: 50 }, newRequestId).join(' ')).toMatch(/^([0-9a-hjkmnp-tv-z]{8} ?){50}$/);
});
