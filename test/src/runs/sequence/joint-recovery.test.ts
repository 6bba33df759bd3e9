import { setImmediate } from 'node:timers/promises';
import { expect, onTestFinished, test, vi } from 'vitest';
import { systemClock } from '../../../../src/core/clock.ts';
import { startStep } from '../../../../src/core/operations/guest/power.ts';
import { nodeProgramStep } from '../../../../src/core/operations/node-verb.ts';
import type { ApiCall, OffNode, PlannedStep } from '../../../../src/core/plans/plan.ts';
import type { AnswerWait } from '../../../../src/core/pve/sign-of-life.ts';
import type { StoredStep } from '../../../../src/core/store/store.ts';
import { nodeCall } from '../../../../src/core/verbs/call.ts';
import { whyNodeMayBeOn } from '../../../../src/requests/plan-facts/node-still-off.ts';
import { PlanRun } from '../../../../src/runs/sequence/run.ts';
import { failed, JumpingClock, requestOf, row, START, sees } from '../scripted.ts';

/**
 * Three guests are recovered from ovh2, and a log shows the order of calls and questions. Every question is answered at a
 * set time after it was asked, on a clock that moves only while the run waits.
 */

const GUESTS = [1, 2, 3];
const TIMEOUT_MS = 10_000;
const STEP_MS = 3000;

function stepsOf(vmid: number, isByNode = false): PlannedStep[] {
  const call = (path: string): ApiCall => ({ method: 'POST', path: `${path}${vmid}`, params: {} });
  const adopt = nodeCall({ cluster: 'off', node: 'ovh1' }, 'guest.adopt', { vmid, type: 'lxc', from: 'ovh2' });
  const take = nodeProgramStep(adopt, { name: `take${vmid}`, says: 'take' });
  const undo = [{ says: 'return', call: call('return'), probe: take.probe, needsMarker: false }];
  const { probe } = startStep({ node: 'ovh1', type: 'lxc', vmid, name: 'web' });
  const whileOff = { node: 'ovh2', since: 0 };
  return [
    { ...take, call: isByNode ? adopt : call('take'), undo, whileOff },
    { name: `start${vmid}`, says: 'start', call: call('start'), probe, repeat: 'refused', whileOff },
  ];
}

/** The node answers the question with this number, counted from 1, after so many milliseconds. */
type Answer = readonly [question: number, ms: number];

interface Scenario {
  readonly api?: Answer;
  readonly ssh?: Answer;
  /** The cluster takes this long to list its nodes, or their addresses. */
  readonly nodesMs?: number;
  readonly membershipMs?: number;
  readonly isMember?: true;
  /** This call takes 25 s. */
  readonly slow?: string;
  readonly refuses?: string;
  /** The first answer to this call is lost. */
  readonly loses?: string;
  /** The guests have replicas, and these start orders. */
  readonly orders?: readonly (number | undefined)[];
  /** The take-over is a call of the node program. */
  readonly isByNode?: true;
  /** With rows, an earlier process has begun the run. */
  readonly rows?: readonly StoredStep[];
}

async function recover(scenario: Scenario) {
  const clock = new JumpingClock();
  const timers = new Set<{ at: number; fire: () => void }>();
  const after = (ms: number, signal?: AbortSignal) =>
    new Promise<void>((fire) => {
      const timer = { at: clock.elapsedMs + ms, fire };
      timers.add(timer);
      signal?.addEventListener('abort', () => timers.delete(timer));
    });
  clock.wait = after;
  const realWait = vi.spyOn(systemClock, 'wait').mockImplementation(after);
  onTestFinished(() => realWait.mockRestore());

  const log: string[] = [];
  let questions = 0;
  async function answers([question, ms]: Answer = [0, 0]): Promise<boolean> {
    const isAnswered = question === questions;
    await after(isAnswered ? ms : TIMEOUT_MS);
    return isAnswered;
  }
  async function ask(_cluster: string, off: OffNode, seconds: number, wait?: AnswerWait) {
    const began = clock.elapsedMs;
    questions += 1;
    const membership = after(scenario.membershipMs ?? 0);
    const reader = {
      nodes: () => after(scenario.nodesMs ?? 0).then(() => [{ name: 'ovh2', online: scenario.isMember }]),
      membership: () => membership,
      stillAnswers: () => membership.then(() => answers(scenario.api)),
    };
    const quorumFacts = async () => {
      if (!(await answers(scenario.ssh))) throw failed('timeout', { sent: 'no' });
    };
    const parts = { reader, nodes: { has: () => true, quorumFacts }, store: { incidents: async () => [] } };
    const why = await whyNodeMayBeOn(off, seconds, parts as never, wait);
    log.push(`ask:${(clock.elapsedMs - began) / 1000}s`);
    return why;
  }
  const writer = {
    name: 'off',
    async send({ path }: ApiCall) {
      const isLost = path === scenario.loses && !log.includes(path);
      log.push(path);
      await after(path === scenario.slow ? 25_000 : STEP_MS);
      if (isLost) throw failed('no answer');
      if (path === scenario.refuses) throw failed('refused', { sent: 'refused' });
      return {};
    },
    probe: async () => sees('absent'),
  };
  const findOutdatedInList = async (vmids: readonly number[]) => {
    log.push(`list:${[...new Set(vmids)]}`);
    return [];
  };
  const members = GUESTS.map((vmid) => ({
    ...{ stepCount: 2, target: { kind: 'guest', vmid }, locks: [] },
    recovery: scenario.orders && { source: 'replica', startOrder: scenario.orders[vmid - 1] },
  }));
  const steps = GUESTS.flatMap((vmid) => stepsOf(vmid, scenario.isByNode));
  const byNode = {
    send: ({ args }: { args: { vmid: number } }) => writer.send({ path: `take${args.vmid}` } as ApiCall),
    probe: writer.probe,
  };
  const request = { ...requestOf(steps, { members } as never), state: 'running', left: [] };
  const store = {
    ...{ steps: async () => scenario.rows ?? [], writeStep() {}, saveSetting() {}, setting: async () => undefined },
    ...{ unlock() {}, lock: async () => undefined, lockHolder: async () => undefined, requests: async () => [] },
    ...{ hasTask: async () => false, lostLocks: async () => [], stopAsked: async () => false },
    changeRequestState: async (_id: string, _from: string[], state: string, fields: object) =>
      Object.assign(request, { state, ...fields }),
  };
  const side = { nameOf: String, async changed() {}, stepEnded() {}, lastCheck: async () => ({ go: true }) };
  const clusters = new Map([
    ['off', { writer, guestLookup: { findOutdatedInList }, reader: () => ({ nodes: async () => [] }) }],
  ]);
  const parts = {
    store,
    side: { ...side, whyNodeMayBeOn: ask },
    clock,
    clusters,
    ssh: new Map(scenario.isByNode && [['off', { writer: byNode }]]),
    onLocksFreed() {},
  };

  const run = new PlanRun(parts as never, request as never, new AbortController().signal).finish();
  const hasEnded = run.then(() => true);
  while (!(await Promise.race([hasEnded, setImmediate(false)]))) {
    const next = [...timers].reduce((first, timer) => (timer.at < first.at ? timer : first));
    timers.delete(next);
    clock.elapsedMs = next.at;
    next.fire();
  }
  return { log: log.join(' '), state: request.state, note: request.note };
}

const firstGuestDone = [0, 1].map((n) => row(n, { startedAt: START, endedAt: START }));
const allGuestsDone = [0, 1, 2, 3, 4, 5].map((n) => row(n, { startedAt: START, endedAt: START }));
const [BY_API, BY_SSH] = [/ovh2 still runs, and answers at its API.*may run twice/, /answers over SSH.*may run twice/];

// biome-ignore format: this is a table
test.each<[string, Scenario, string, string, RegExp]>([
  ['silence is awaited for two seconds, and the list only at the end', {}, 'take1 start1 ask:2s take2 start2 ask:2s take3 start3 list:1,2,3 ask:2s', 'done', /^$/],
  ['a slow list of members is awaited', { nodesMs: 7000, isMember: true }, 'take1 start1 ask:7s list:1 ask:7s', 'failed', /ovh2 is back$/],
  ['the two seconds begin once the address of the node is known', { membershipMs: 7000, api: [1, 1000] }, 'take1 start1 ask:8s list:1', 'failed', BY_API],
  ['an answer of the API counts at once, while SSH hangs', { api: [1, 500] }, 'take1 start1 ask:0.5s list:1', 'failed', BY_API],
  ['an answer over SSH counts at once, while the API hangs', { ssh: [1, 500] }, 'take1 start1 ask:0.5s list:1', 'failed', BY_SSH],
  ['an answer during a take-over stops the start, and the guest is given back', { ssh: [1, 4000] }, 'take1 start1 ask:2s take2 return2 list:1,2', 'failed', BY_SSH],
  ['an answer during a start stops the next take-over', { api: [1, 7000] }, 'take1 start1 ask:2s take2 start2 ask:2s list:1,2', 'failed', BY_API],
  ['so does an answer that comes during the next question', { api: [1, 9000] }, 'take1 start1 ask:2s take2 start2 ask:2s list:1,2', 'failed', BY_API],
  ['an answer after the last guest is in the result', { ssh: [2, 9000] }, 'take1 start1 ask:2s take2 start2 ask:2s take3 start3 list:1,2,3 ask:2s', 'failed', BY_SSH],
  ['it is there too if a guest has failed', { refuses: 'start1', ssh: [2, 9000] }, 'take1 start1 return1 ask:2s take2 start2 ask:2s take3 start3 list:1,2,3 ask:2s', 'failed', BY_SSH],
  ['a lost start is sent again while the node is silent', { loses: 'start3' }, 'take1 start1 ask:2s take2 start2 ask:2s take3 start3 start3 list:1,2,3 ask:2s', 'done', /^$/],
  ['but not after a late answer', { loses: 'start3', ssh: [2, 7000] }, 'take1 start1 ask:2s take2 start2 ask:2s take3 start3 list:1,2,3', 'in-doubt', BY_SSH],
  ['the wait is full after a restart', { rows: firstGuestDone, ssh: [1, 9000] }, 'ask:9s list:1 ask:2s', 'failed', /answers over SSH$/],
  ['a restart after the last guest hides no late answer', { rows: allGuestsDone, ssh: [1, 9000] }, 'list:1,2,3 ask:2s', 'failed', BY_SSH],
  ['and changes nothing if the node is silent', { rows: allGuestsDone }, 'list:1,2,3 ask:2s', 'done', /^$/],
  ['it is full after a start that has waited', { slow: 'start1', ssh: [1, 9000] }, 'take1 start1 ask:9s list:1 ask:2s', 'failed', /answers over SSH$/],
  ['also if that start has failed and was undone', { slow: 'start1', refuses: 'start1', ssh: [1, 9000] }, 'take1 start1 return1 ask:9s list:1 ask:2s', 'failed', /answers over SSH/],
  ['it is full after a take-over that has waited, and then brief again', { slow: 'take1' }, 'take1 ask:10s start1 ask:2s take2 start2 ask:2s take3 start3 list:1,2,3 ask:2s', 'done', /^$/],
])('between the guests of a recovery, %s', async (_, scenario, log, state, note) => {
  expect(await recover(scenario)).toEqual({ log, state, note: expect.stringMatching(note) });
});

// biome-ignore format: this is a table
test.each<[string, Scenario, string, string]>([
  ['all are taken over before any starts', { orders: [] }, 'take1 take2 take3 start1 start2 start3 list:1,2,3 ask:2s', 'done'],
  ['each start order is checked and started by itself', { orders: [undefined, 2, 2] }, 'take2 take3 start2 start3 ask:2s take1 start1 list:2,3,1 ask:2s', 'done'],
  ['a refused take-over gives the others back unstarted', { orders: [], refuses: 'take2', isByNode: true }, 'take1 take2 take3 return1 return3 list:1,3 ask:2s', 'failed'],
  ['a failed start gives back only its own guest', { orders: [], refuses: 'start2' }, 'take1 take2 take3 start1 start2 start3 return2 list:1,3,2 ask:2s', 'failed'],
  ['an answer during the take-overs of a later order gives that group back', { orders: [1, 2, 2], ssh: [1, 4000] }, 'take1 start1 ask:2s take2 take3 return2 return3 list:1,2,3', 'failed'],
  ['a node that first answers during the starts is in the result', { orders: [], ssh: [1, 9000] }, 'take1 take2 take3 start1 start2 start3 list:1,2,3 ask:2s', 'failed'],
])('of guests with replicas, %s', async (_, scenario, log, state) => {
  expect(await recover(scenario)).toMatchObject({ log, state });
});
