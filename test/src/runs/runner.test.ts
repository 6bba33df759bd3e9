import { afterEach, beforeEach, describe, expect, test } from 'vitest';
import { openStore, type SqlStore } from '../../../adapters/store/index.ts';
import type { ClusterConnection, ClusterWriter, ProbeAnswer } from '../../../src/core/cluster/cluster.ts';
import { makeLog } from '../../../src/core/log.ts';
import { startStep, stopStep } from '../../../src/core/operations/guest/power.ts';
import { isApiCall, type Plan, type PlannedStep, planFingerprint } from '../../../src/core/plans/plan.ts';
import type { RequestRecord } from '../../../src/core/plans/request.ts';
import { LostLead, type NewAuditEntry, type StoredStep } from '../../../src/core/store/store.ts';
import type { BotAbsence } from '../../../src/runs/bot-downtime.ts';
import { Runner } from '../../../src/runs/runner.ts';
import type { RunnerHooks } from '../../../src/runs/runner-hooks.ts';
import { PLAN, sample } from '../requests/samples.ts';
import { CT, failed, goldenRequest, JumpingClock, requestOf, row, START } from './scripted.ts';

let store: SqlStore;
let now = 0;
const broken: unknown[] = [];
beforeEach(async () => {
  store = await openStore({ file: ':memory:' });
  await store.lead(() => undefined);
  now = 0;
  broken.length = 0;
});
afterEach(() => store.close());

/** The runner alone, on a real store, with a cluster and a last check that do as told. */
function runner(writer: Partial<ClusterWriter>, lastCheck: RunnerHooks['lastCheck'] = async () => ({ go: true })) {
  const guestLookup = { findOutdatedInList: async () => [] };
  const connection = { name: 'off', guestLookup, writer: { name: 'off', ...writer } } as unknown as ClusterConnection;
  return new Runner({
    store,
    clusters: new Map([['off', connection]]),
    ssh: new Map(),
    clock: {
      now: () => now,
      wait: async (ms) => {
        now += ms;
      },
    },
    log: makeLog('silent'),
    side: {
      lastCheck,
      changed: async () => undefined,
      stepEnded: async () => undefined,
      nameOf: (id) => id,
      whyNodeMayBeOn: async () => undefined,
    },
    onBroken: (error) => broken.push(error),
  });
}

async function approved(id: string, changes: Partial<Plan> = {}): Promise<void> {
  const plan: Plan = {
    ...PLAN,
    command: 'ct stop',
    target: { kind: 'guest', id: '120', name: 'staging' },
    title: 'Stop CT 120',
    steps: [stopStep({ node: 'ovh4', type: 'lxc', vmid: 120, name: 'staging' })],
    reserves: [],
    locks: ['guest/off/120'],
    ...changes,
  };
  const stop = { command: 'ct stop', action: 'ct.stop', risk: 'disruptive', options: {} } as const;
  const record = sample({ ...stop, id, state: 'approved', plan, fingerprint: planFingerprint(plan), createdAt: 0 });
  await store.createRequest({ record, buttons: [], audit: [] });
}

const seen = (state: ProbeAnswer['state']): ProbeAnswer => ({ state, evidence: 'CT 120 on ovh4 is running' });

describe('what was accepted and did not come', () => {
  test('a stop that HA has taken note of may still come, and the card must say so', async () => {
    await approved('r1');
    const one = runner({ send: async () => ({}), probe: async () => seen('absent') });
    await one.wake();
    await one.settled();
    const request = await store.request('r1');
    expect(request).toMatchObject({ state: 'failed' });
    expect(request?.left.join('\n')).toContain('may still take effect');
    expect(broken).toEqual([]);
  });

  test('a stop that came is done', async () => {
    await approved('r1');
    const one = runner({ send: async () => ({}), probe: async () => seen('already') });
    await one.wake();
    await one.settled();
    expect(await store.request('r1')).toMatchObject({ state: 'done', left: [] });
  });
});

test('a step is not tried after the failure of one that it needs only through a step that ran beside it', async () => {
  const stop = (vmid: number, needs: readonly string[]) =>
    ({ ...stopStep({ node: 'ovh4', type: 'lxc', vmid, name: 'ct' }), name: `s${vmid}`, alone: true, needs }) as const;
  const beside = { most: 2, heavy: false };
  await approved('r1', { steps: [{ ...stop(1, []), beside }, { ...stop(2, ['s1']), beside }, stop(3, ['s2'])] });
  const one = runner({
    send: async () => ({}),
    probe: async (probe) => seen('vmid' in probe && probe.vmid === 1 ? 'absent' : 'already'),
  });
  await one.wake();
  await one.settled();
  expect((await store.steps('r1')).map(({ state }) => state)).toEqual(['failed', 'done']);
});

test('sent back and approved again during its last check, a run does not begin while another has its guest', async () => {
  await approved('r1');
  await approved('r2');
  const sends: string[] = [];
  let finish = (): void => undefined;
  const other = new Promise<void>((resolve) => {
    finish = resolve;
  });
  const one = runner(
    {
      send: async (call) => {
        sends.push(isApiCall(call) ? call.path : '');
        if (sends.length === 1) await other;
        return {};
      },
      probe: async () => seen('already'),
    },
    async ({ id }) => {
      if (id === 'r1' && sends.length === 0) {
        await store.changeRequestState('r1', ['approved'], 'waiting', {}, []);
        expect(await store.lock('r2', ['guest/off/120'])).toBeUndefined();
        await store.changeRequestState('r1', ['waiting'], 'approved', {}, []);
      }
      return { go: true };
    },
  );
  // r1 first, as it is the older one of the list.
  await one.wake();
  await expect.poll(() => sends.length).toBe(1);
  const states = [(await store.request('r1'))?.state, (await store.request('r2'))?.state];
  expect(states.sort()).toEqual(['approved', 'running']);
  finish();
  await expect.poll(async () => (await store.requests({ states: ['done'] })).length).toBe(2);
  await one.settled();
  expect(sends).toHaveLength(2);
  expect(broken).toEqual([]);
});

test('many guests are checked several at a time, none goes unchecked, and a refusal hits only its own', async () => {
  const steps = Array.from({ length: 120 }, (_, n) => ({
    ...stopStep({ node: 'ovh4', type: 'lxc', vmid: 200 + n, name: 'web' }),
    name: `stop-${n}`,
    alone: true as const,
  }));
  await approved('many', { target: { kind: 'cluster', id: 'off', name: 'off' }, steps });
  const passed: (readonly number[])[] = [];
  const running = runner(
    { send: async () => ({}), probe: async () => ({ state: 'done', evidence: 'it is off' }) },
    async (_, asked = [0]) => {
      if (asked.includes(50)) return { go: false, failure: { kind: 'conflict', what: '', why: 'locked', next: '' } };
      passed.push(asked);
      return { go: true };
    },
  );
  await running.wake();
  await running.settled();
  expect((await store.steps('many')).filter(({ state }) => state !== 'done').map(({ n }) => n)).toEqual([50]);
  expect(new Set(passed.flat()).size).toBe(119);
  expect(passed.length).toBeLessThan(40);
});

test('in a plan of over a thousand steps, an undo is not mistaken for a step that is done', async () => {
  const stop = stopStep({ node: 'ovh4', type: 'lxc', vmid: 120, name: 'staging' });
  const undo = [{ says: 'Undoing', call: { ...stop.call, path: '/undo' }, probe: stop.probe, needsMarker: false }];
  const steps = Array.from({ length: 1001 }, (_, n) => ({ ...stop, name: `stop-${n}`, undo }));
  await approved('long', { steps });
  await store.changeRequestState('long', ['approved'], 'undoing', {}, []);
  const row = { request: 'long', says: '', note: '', sent: 1, ours: true };
  await store.writeStep({ ...row, n: 0, name: 'stop-0', state: 'done' }, []);
  await store.writeStep({ ...row, n: 1000, name: 'stop-1000', state: 'done' }, []);
  const sent: unknown[] = [];
  const send = async (call: unknown) => {
    sent.push(call);
    return {};
  };
  const running = runner({ send, probe: async () => seen('done') });
  await running.wake();
  await running.settled();
  expect(sent).toHaveLength(2);
});

describe('plans over several guests', () => {
  const stopping = (...vmids: number[]): Partial<Plan> => ({
    target: { kind: 'cluster', id: 'off', name: 'off' },
    steps: vmids.map((vmid) => ({
      ...stopStep({ node: 'ovh4', type: 'lxc', vmid, name: '' }),
      name: `stop-${vmid}`,
      alone: true,
    })),
    locks: vmids.map((vmid) => `guest/off/${vmid}`),
  });

  test('two that take the same guests in opposite order hold one each, and both end', async () => {
    await approved('r1', stopping(120, 121));
    await approved('r2', stopping(121, 120));
    const answer = Promise.withResolvers<object>();
    const one = runner({ send: () => answer.promise, probe: async () => seen('done') });
    await one.wake();
    const holders = await Promise.all([120, 121].map((vmid) => store.lockHolder([`guest/off/${vmid}`], '')));
    answer.resolve({});
    await one.settled();
    expect(holders).toEqual(['r1', 'r2']);
    expect((await store.requests({})).map(({ state }) => state)).toEqual(['done', 'done']);
  });

  test('a guest that a run in doubt holds is left out, and holds up no other', async () => {
    await approved('r1');
    await store.lock('r1', ['guest/off/120']);
    await store.changeRequestState('r1', ['approved'], 'in-doubt', {}, []);
    await approved('r2', stopping(119, 120, 121));
    const one = runner({ send: async () => ({}), probe: async () => seen('done') });
    await one.wake();
    await one.settled();
    expect((await store.steps('r2')).map(({ sent }) => sent)).toEqual([1, 0, 1]);
    expect((await store.request('r2'))?.note).toContain('run cancel id:r1');
  });
});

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
