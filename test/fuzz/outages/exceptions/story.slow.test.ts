import { beforeEach, expect, test, vi } from 'vitest';
import { NEWS_KINDS } from '../../../../src/core/alerts/news-kinds.ts';
import { SEED, storyCount } from '../../../support/setup/extent.ts';
import type { Verdict, Way } from './ground-truth.ts';
import { LEFT_OUT } from './left-out.ts';
import { type Nodes, PROBLEMS } from './problems.ts';
import { describeScenario, scenarioOf } from './scenario.ts';
import { playExceptions } from './story.ts';

// This checks both sides of an exception on one host, two nodes and three nodes. A seed chooses a problem, one of six
// ways to accept it, and what happens next: it stays, ends, comes back or gets worse. `ground-truth.ts` compares the
// simulator's state with the one that was accepted, and uses none of the bot's rules. The test checks that:
//
// - whatever is worse mentions and pages people as soon as in the same story without the exception, which is played
//   for comparison;
// - a regular absence that lasts over four times as long is told by its end;
// - everything else calls nobody after one declaration, except that the guests of a power cut are named on their
//   return, outside a maintenance window;
// - nothing worse and nothing in a maintenance window gets a green tick, and that no summary is green beside an open
//   error.
//
// Add a new kind of alert to `problems.ts` and `ground-truth.ts`, or give a reason in `left-out.ts`. The bot has no
// node program in these stories, so the alerts that need one are left out.

// Monitoring spreads its questions at random, and two stories can be compared only if they ask at the same times.
beforeEach(() => {
  const random = vi.spyOn(Math, 'random').mockReturnValue(0.5);
  return () => random.mockRestore();
});

test('every kind of alert takes part, or is left out for one reason', () => {
  const raised = new Set(PROBLEMS.flatMap(({ raises }) => Object.values(raises)));
  expect([...raised, ...Object.values(LEFT_OUT).flat()].sort()).toEqual(NEWS_KINDS.toSorted());
});

/** These have each rule, both sides and each site, whatever the seed draws. */
// biome-ignore format: one story on each line
const SAMPLE: readonly [Nodes, problem: string, Way, next: string, Verdict][] = [
  [3, 'a node with an HA guest stays off after a reboot', 'a maintenance window', 'it comes back as a power cut, with a failover', 'told'],
  [1, 'a pool is degraded', 'the button, with an end', 'it stops', 'told'],
  [1, 'a guest crashes', 'the button', 'it comes back as it was', 'told'],
  [2, 'the line drops', 'the button, as regular', 'it comes back as a much longer power cut', 'told in the end'],
  [1, 'the host is shut down', 'the button, as regular', 'it comes back as it was', 'quiet'],
  [2, 'a node loses power', 'a maintenance window', 'it ends', 'quiet'],
  [2, 'a node is shut down', 'a typed silence', 'it comes back as a power cut', 'told'],
];

const askedFor = process.env['BASCULE_OUTAGES'];
const count = Number(askedFor ?? storyCount(8 * PROBLEMS.length, 1));

for (const [nodes, name, way, next, verdict] of askedFor === undefined ? SAMPLE : []) {
  const scenario = { seed: 1, nodes, problem: PROBLEMS.find((problem) => problem.name === name)!, way, next };
  test(`${describeScenario(scenario)}: ${verdict}`, async () => {
    expect(await playExceptions(scenario)).toEqual({ verdict, violations: [] });
  });
}

for (let seed = SEED; seed < SEED + count; seed++) {
  const scenario = scenarioOf(seed);
  test(`what is worse is told and the rest is quiet with seed ${seed}: ${describeScenario(scenario)}`, async () => {
    expect((await playExceptions(scenario)).violations).toEqual([]);
  });
}
