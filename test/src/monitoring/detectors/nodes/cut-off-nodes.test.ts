import { afterEach, expect, test } from 'vitest';
import { openWorld, type World } from '../../../../support/fakes/bot-world.ts';
import { T0, Timeline, told } from '../../timeline.ts';

let world: World | undefined;
afterEach(async () => {
  await world?.close();
  world = undefined;
});

/** ovh2 is missed by the others from the second minute on, and asked itself as well. */
function cutOff(answers: boolean, until = 240): Timeline {
  const line = new Timeline().guest(117, 'wiki', 'ovh2', { ha: false }).until(60);
  line.node('ovh2', { quorate: false, state: 'unknown' });
  for (; line.at < T0 + until; line.until(line.at - T0 + 10)) {
    if (answers) line.see('ovh2', '/cluster/status', 200, line.status('ovh2'));
    else line.see('ovh2', '/cluster/status', 0, undefined, 'connect ETIMEDOUT');
  }
  return line;
}

test('a node that answers without quorum is cut off and still runs, however long that lasts', () => {
  const texts = told(cutOff(true).observations).map(({ text }) => text);
  expect(texts.length).toBeGreaterThan(0);
  for (const text of texts) {
    expect(text).toContain('Node CUT OFF: ovh2 still runs, without quorum');
    expect(text).toContain('The node’s guests may still run: do not start them elsewhere.');
    expect(text).not.toMatch(/UNREACHABLE|LOST|DOWN/);
  }
});

test('one that gives no answer is unreachable, and its guests may still run', () => {
  const last = told(cutOff(false).observations).at(-1)!;
  expect(last.text).toMatch(/^Node UNREACHABLE: ovh2, for /);
  expect(last.text).toContain(
    'The node’s guests may still run: start them elsewhere only if you have seen that ovh2 is off.',
  );
});

test('a node that was cut off and answered all the time was never down, nor were its guests', () => {
  const line = cutOff(true);
  line.node('ovh2', { quorate: true, state: 'online' }).until(300);
  const back = told(line.observations).at(-1)!;
  expect(back.text).toMatch(/^ovh2 has quorum again, after .*; it ran all the time$/);
  expect(back.facts?.stillDown).toEqual([]);
});

test('every address is asked before a node is called unreachable, and the first card says that it runs', async () => {
  world = await openWorld({ watch: true, simulator: { speed: 1 } });
  const goesOn = async (seconds: number) => {
    for (let passed = 0; passed < seconds; passed += 10) {
      world!.clock.passes(10_000);
      world!.tasks.passes(10_000);
      world!.simulator.haRound();
      await world!.polls();
    }
  };
  world.simulator.haRound();
  await world.polls();
  await goesOn(200);
  world.simulator.partition(['ovh1', 'ovh3', 'ovh4'], ['ovh2']);
  await goesOn(30);
  await world.alice.reads('Node CUT OFF: ovh2 still runs, without quorum');
  const [incident] = (await world.store.incidents({ cluster: 'off' })).filter(({ key }) => key === 'node/ovh2');
  expect(incident!.news.map(({ text }) => text.split('\n')[0])).not.toContainEqual(
    expect.stringMatching(/UNREACHABLE/),
  );
});
