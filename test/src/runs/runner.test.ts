import { afterEach, beforeEach, describe, expect, test } from 'vitest';
import { openStore, type SqlStore } from '../../../adapters/store/index.ts';
import type { ClusterConnection, ClusterWriter, ProbeAnswer } from '../../../src/core/cluster/cluster.ts';
import { makeLog } from '../../../src/core/log.ts';
import { stopStep } from '../../../src/core/operations/guest/power.ts';
import { isApiCall, type Plan, planFingerprint } from '../../../src/core/plans/plan.ts';
import type { RequestRecord } from '../../../src/core/plans/request.ts';
import { Runner } from '../../../src/runs/runner.ts';
import type { RunnerHooks } from '../../../src/runs/runner-hooks.ts';

/** The runner alone, on a real store, with a cluster and a last check that do as told. */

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
  const place = { platform: 'web', channel: 'ops' } as const;
  const plan: Plan = {
    command: 'ct stop',
    version: 1,
    cluster: 'off',
    target: { kind: 'guest', id: '120', name: 'staging' },
    title: 'Stop CT 120',
    intent: {},
    guards: [],
    observations: [],
    risks: [],
    steps: [stopStep({ node: 'ovh4', type: 'lxc', vmid: 120, name: 'staging' })],
    reserves: [],
    locks: ['guest/off/120'],
    ...changes,
  };
  const record: RequestRecord = {
    id,
    state: 'approved',
    cluster: 'off',
    command: 'ct stop',
    action: 'ct.stop',
    risk: 'disruptive',
    options: {},
    requester: 'oscar',
    actor: { platform: 'web', id: 'oscar', name: 'Oscar' },
    place,
    plan,
    fingerprint: planFingerprint(plan),
    votes: [],
    createdAt: 0,
    expiresAt: 1,
    left: [],
    note: '',
  };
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
