import { expect, test } from 'vitest';
import { startStep } from '../../../src/core/operations/guest/power.ts';
import { type PlannedStep, planFingerprint } from '../../../src/core/plans/plan.ts';
import type { RequestRecord } from '../../../src/core/plans/request.ts';
import { LostLead, type NewAuditEntry, type StoredStep } from '../../../src/core/store/store.ts';
import type { BotAbsence } from '../../../src/runs/bot-downtime.ts';
import { Runner } from '../../../src/runs/runner.ts';
import { CT, failed, goldenRequest, JumpingClock, requestOf, row, START } from './scripted.ts';

/** Whether the runner takes up one request of two steps, and what it writes down about that. */

const step = (name: string): PlannedStep => ({
  ...{ name, says: name, call: { method: 'POST', path: name, params: {} }, probe: startStep(CT).probe },
  ...{ repeat: 'never', byHand: [`look at ${name}`] },
});

interface Scenario {
  readonly request?: Partial<RequestRecord>;
  readonly rows?: readonly StoredStep[];
  /** The answer of the last check. */
  readonly check?: object | Error;
  /** The run that holds its guest. */
  readonly holder?: string;
  readonly isCancelled?: boolean;
  readonly isLeftToAnotherBot?: boolean;
  readonly absence?: BotAbsence;
}

async function admit({ rows = [], check = { go: true }, holder, isCancelled = false, ...scenario }: Scenario) {
  const planned = requestOf([], { ...goldenRequest('ct-start').plan, guests: [], steps: [step('a'), step('b')] });
  const request = { ...planned, fingerprint: planFingerprint(planned.plan), note: '', ...scenario.request };
  const events: string[] = [];
  const audit: NewAuditEntry[] = [];
  const store = {
    // A request that has had its last check is not listed again, so that one which stays approved ends the case.
    requests: async ({ states }: { states: string[] }) =>
      states.includes(request.state) && !events.includes('check') ? [{ ...request }] : [],
    request: async (id: string) => (id === request.id ? { ...request } : undefined),
    ...{ lock: async () => holder, unlock() {}, lostLocks: async () => [], writeStep() {} },
    ...{ steps: async () => rows, stopAsked: async () => isCancelled },
    async changeRequestState(_id: string, from: string[], state: string, fields: object, entries: NewAuditEntry[]) {
      if (!from.includes(request.state)) return false;
      Object.assign(request, { state, ...fields });
      events.push(state);
      audit.push(...entries);
      return true;
    },
  };
  async function lastCheck() {
    events.push('check');
    if (check instanceof Error) throw check;
    return check;
  }
  async function send({ path }: { path: string }) {
    events.push(path);
    return {};
  }
  const connection = { writer: { name: 'off', send }, guestLookup: { findOutdatedInList: async () => [] } };
  const runner = new Runner({
    ...{ store, clock: new JumpingClock(), clusters: new Map([['off', connection]]), ssh: new Map() },
    side: { lastCheck, nameOf: String, async changed() {}, stepEnded() {} },
    log: { error: () => events.push('logged') },
    absence: async () => scenario.absence,
    leaves: () => scenario.isLeftToAnotherBot,
    onBroken: () => events.push('broken'),
  } as never);
  await runner.wake();
  await runner.settled();
  if (holder) await runner.wake();
  await runner.stop();
  return { events: events.join(' '), request, audit };
}

const running = { state: 'running' } as const;
const halfWay = { request: running, rows: [row(0, { name: 'a' })] };
const gone = { ...running, cluster: 'gone' };
const refusal = { go: false, failure: failed('No room.').failure };

// biome-ignore format: this is a table
test.each<[string, Scenario, string, RegExp]>([
  ['an approved request is checked and run', { request: { note: 'waits' } }, 'check running a b done', /^$/],
  ['its last check refuses it', { check: refusal }, 'check failed', /^No room\. Nothing was changed\nNext: try again$/],
  ['its last check sends it back', { check: { go: false } }, 'check', /^$/],
  ['its guest is held, which is noted once', { holder: 'r2' }, 'approved', /waits for run r2/],
  ['another bot has its cluster', { isLeftToAnotherBot: true }, '', /^$/],
  ['it has ended', { request: { state: 'failed' } }, '', /^$/],
  ['its plan was altered', { request: { fingerprint: 'other' } }, 'check running in-doubt', /not the one that was approved/],
  ['it is resumed without another check', halfWay, 'b done', /^$/],
  ['it is checked again if no step had begun', { request: running }, 'approved check running a b done', /^$/],
  ['but not if it was cancelled', { request: running, isCancelled: true }, 'undoing failed', /on request/],
  ['nor if it was being undone', { request: { state: 'undoing', note: 'a check' } }, 'failed', /^a check$/],
  ['nor if its cluster is gone', { request: gone }, 'in-doubt', /cluster gone/],
  ['it began before a long absence', { ...halfWay, absence: { until: START + 1, ms: 7_200_000 } }, 'failed', /away for 2 h/],
  ['it began as that ended', { ...halfWay, absence: { until: START, ms: 7_200_000 } }, 'b done', /^$/],
  ['a bug is logged, and stops the bot', { check: new TypeError('bug') }, 'check logged broken', /^$/],
  ['a lost lead stops it without a log of an error', { check: new LostLead() }, 'check broken', /^$/],
])('%s', async (_, scenario, events, note) => {
  expect(await admit(scenario)).toMatchObject({ events, request: { note: expect.stringMatching(note) } });
});

test('the audit says why a run was checked again, and which plan it ran', async () => {
  const { audit, request } = await admit({ request: { ...running, startedAt: START - 1 } });
  expect(request.startedAt).toBe(START);
  expect(audit.slice(0, 2)).toEqual([
    { at: START, id: 'r1', who: 'bot', kind: 'looks-again', body: { why: expect.stringContaining('first step') } },
    { at: START, id: 'r1', who: 'bot', kind: 'run', body: { fingerprint: request.fingerprint } },
  ]);
});

test('the audit has the failure of a last check', async () => {
  const { audit, request } = await admit({ check: refusal });
  expect([request.endedAt, audit]).toMatchObject([
    START,
    [{ kind: 'outcome', body: { state: 'failed', failure: refusal.failure } }],
  ]);
});

test('a run that cannot go on names the steps that are begun and not undone', async () => {
  const rows = [
    row(0, { state: 'undone', upid: 'UPID:1' }),
    row(1, { state: 'failed', note: 'full' }),
    row(1000, { state: 'intent' }),
    row(1010, { state: 'pending' }),
  ];
  const { audit, request } = await admit({ request: { ...gone, state: 'undoing' }, rows });
  const left = ['Step 1: failed, full', 'Step 1000: intent', 'look at b'];
  expect(request).toMatchObject({ state: 'in-doubt', endedAt: START, left });
  expect(audit).toEqual([
    {
      at: START,
      id: 'r1',
      who: 'bot',
      kind: 'outcome',
      body: { state: 'in-doubt', note: request.note, left, upids: ['UPID:1'] },
    },
  ]);
});

const recovery = goldenRequest('ct-recover');
const onItsGuest = (command: string, state: string) => {
  const request = goldenRequest(command);
  return { ...request, id: `${state} ${command}`, state, plan: { ...request.plan, locks: recovery.plan.locks } };
};
const backup = onItsGuest('backup-run', 'running');

// The first rival holds the locks.
test.each<[string, (typeof backup)[], string[], string[] | undefined]>([
  ['takes the guest from a backup, after its last check', [backup], ['check', 'running'], [backup.id]],
  [
    'does not mind a second recovery that has not begun',
    [backup, onItsGuest('ct-recover', 'approved')],
    ['check', 'running'],
    [backup.id],
  ],
  [
    'waits for one that has',
    [backup, onItsGuest('ct-recover', 'running')],
    ['waits for run running ct-recover'],
    undefined,
  ],
  [
    'waits for one that holds the guest',
    [onItsGuest('ct-recover', 'in-doubt')],
    ['waits for run in-doubt ct-recover'],
    undefined,
  ],
])('a recovery %s', async (_, rivals, expected, takenFrom) => {
  const events: string[] = [];
  let overtaken: readonly string[] | undefined;
  const store = {
    // Only the recovery is offered to the runner, and only until something has happened to it.
    async requests({ states, cluster }: { states: string[]; cluster?: string }) {
      if (cluster) return events.length === 0 ? [recovery] : [];
      return rivals.filter(({ state }) => states.includes(state));
    },
    request: async (id: string) => [recovery, ...rivals].find((request) => request.id === id),
    async lock(_id: string, _locks: string[], from: string[]) {
      if (!from.includes(rivals[0]!.id)) return rivals[0]!.id;
      overtaken = from;
      return undefined;
    },
    unlock() {},
    async changeRequestState(_id: string, _from: string[], state: string, { note }: { note: string }) {
      events.push(note.replace(/ on the same guest.*/s, '') || state);
      return false;
    },
  };
  async function lastCheck() {
    events.push('check');
    return { go: true };
  }
  const onBroken = (error: unknown) => events.push(String(error));
  const parts = { store, cluster: 'off', clock: new JumpingClock(), side: { lastCheck, changed() {} }, onBroken };
  const runner = new Runner(parts as never);
  await runner.wake();
  await runner.stop();
  expect([events, overtaken]).toEqual([expected, takenFrom]);
});
