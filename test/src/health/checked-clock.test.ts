import { expect, test } from 'vitest';
import { CheckedClock } from '../../../src/health/checked-clock.ts';

const HOUR = 3_600_000;
const START = Date.UTC(2027, 0, 13);

/** Each clock is given in hours from the start. Without `nodes`, none answers. */
type Clocks = readonly [machine: number, nodes?: readonly number[]];

async function startAt(first: Clocks) {
  const state = { clocks: first, elapsedMs: 0, questions: 0 };
  const timeOf = (hours: number) => START + state.elapsedMs + hours * HOUR;
  const machine = {
    now: () => timeOf(state.clocks[0]),
    wait: async (ms: number) => {
      state.elapsedMs += ms;
    },
  };
  const readNodes = async () => {
    state.questions += 1;
    return state.clocks[1]?.map((hours, n) => ({ node: `pve${n}`, ms: timeOf(hours) - clock.now() }));
  };
  const clock: CheckedClock = new CheckedClock(machine, readNodes, () => state.elapsedMs);
  await clock.compare();
  return { clock, state, hours: () => (clock.now() - timeOf(0)) / HOUR };
}

const THREE = [0, 0, 0];
const at = (machine: number, nodes?: readonly number[]): Clocks => [machine, nodes];
const RIGHT = at(0, THREE);

test.each<[string, Clocks, Clocks[], number, boolean]>([
  ['ignores a jump forward', RIGHT, [at(999, THREE)], 0, true],
  ['ignores a jump back', RIGHT, [at(-2, THREE)], 0, true],
  ['ignores a jump that its only node contradicts', at(0, [0]), [at(999, [0])], 0, true],
  ['ignores a jump that it shares with its own node', RIGHT, [at(999, [999, 0, 0])], 0, true],
  ['ignores a jump that it shares with one of two nodes', at(0, [0, 0]), [at(999, [999, 0])], 0, true],
  ['follows a suspend', RIGHT, [at(8, [8, 8, 8])], 8, false],
  ['follows a suspend while the machine is wrong', RIGHT, [at(999, THREE), at(1007, [8, 8, 8])], 8, true],
  ['trusts a machine that was set right', RIGHT, [at(999, THREE), RIGHT], 0, false],
  ['follows a correction while no node answers', RIGHT, [at(999, THREE), at(0)], 0, true],
  ['doubts a jump without a witness', RIGHT, [at(999)], 999, true],
  ['takes back such a jump when the nodes return', RIGHT, [at(999), at(999, THREE)], 0, true],
  ['takes the time of the nodes if it starts far ahead', at(999, THREE), [], 0, true],
  ['never takes a later time at its start', at(0, [999, 999, 999]), [], 0, true],
  ['does not believe a single node at its start', at(0, [-999]), [], 0, true],
  ['does not follow nodes that jump by themselves', RIGHT, [at(0, [999, 999, 999])], 0, true],
  ['is not troubled by one wrong node', at(0, [0, 999, 0]), [], 0, false],
  ['trusts the machine if the token may read no clock', at(0, []), [at(8, [])], 8, false],
])('the bot %s', async (_, first, later, expected, isInDoubt) => {
  const { clock, state, hours } = await startAt(first);
  for (const clocks of later) {
    state.clocks = clocks;
    await clock.compare();
  }
  expect([hours(), clock.isInDoubt()]).toEqual([expected, isInDoubt]);
});

test.each<[string, Clocks, boolean]>([
  ['agrees with the nodes after a jump that it has ignored', at(999, THREE), true],
  ['does not agree with nodes that are elsewhere', at(0, [-1, -1, -1]), false],
  ['cannot agree without a witness of a jump', at(999), false],
])('the time of the bot %s', async (_, clocks, expected) => {
  const { clock, state } = await startAt(RIGHT);
  state.clocks = clocks;
  expect(await clock.agreesWithNodes()).toBe(expected);
});

test('nothing sees a jump before the nodes have confirmed it, and a wait ends only after that', async () => {
  const { clock, state, hours } = await startAt(RIGHT);
  state.clocks = at(8, [8, 8, 8]);
  expect(hours()).toBe(0);
  await clock.wait(1);
  expect(hours()).toBe(8);
});

test('the nodes are asked again only while the time is in doubt', async () => {
  const { clock, state } = await startAt(at(0));
  state.clocks = RIGHT;
  await clock.wait(10_000);
  await expect.poll(() => clock.isInDoubt()).toBe(false);
  await clock.wait(HOUR);
  expect(state.questions).toBe(2);
});
