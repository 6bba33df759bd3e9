import { expect, test } from 'vitest';
import { SEED, storyCount } from '../../../support/setup/extent.ts';
import { COMMANDS } from './oracle.ts';
import { describeScenario, scenarioOf } from './scenario.ts';
import { playHangs } from './story.ts';

// This checks what green means on two nodes and a Backup Server. A seed lets one or two kinds of task hang, fail or
// never begin, or deletes backups, sometimes before the bot's first start. The test reads only the simulated servers
// and the words on the cards. It checks that:
//
// - the first card, the daily report and the lists have no green tick while a guest is down or a backup, replica or
//   job is overdue, and that the lists get it back once all is fixed;
// - an open alert or the first card names each such problem within its time limit in `ground-truth.ts`;
// - no printed age is too small, and no open card keeps a duration for more than an hour;
// - a healthy day and a slow backup that makes progress raise no alert.
//
// The bot polls seldom, and more often as a limit approaches.

/** Between them, these seeds make each of the four answers bad. The first has only a slow backup, and in the next two the bot comes late. */
const SAMPLE = [41, 21, 15, 32];

const RULES = [
  ...['guest', 'backup', 'replica', 'server job'].map((question) => `${question} is told`),
  ...['first card', 'daily report', ...Object.keys(COMMANDS)].map((card) => `${card} is not green`),
  ...['open alert', 'new message', 'answer'].map((where) => `age on ${where}`),
  'no alarm: slow backup',
  'tick has no alarm',
  'well is green',
];

const askedFor = process.env['BASCULE_OUTAGES'];
const count = Number(askedFor ?? storyCount(200));

if (askedFor === undefined) {
  test('what hangs, vanishes or never begins is told and not green, in a sample of stories that tests every rule', async () => {
    const met = new Set<string>();
    for (const scenario of SAMPLE.map(scenarioOf)) {
      const { violations, confirmed } = await playHangs(scenario);
      expect.soft(violations, describeScenario(scenario)).toEqual([]);
      for (const rule of confirmed) met.add(rule);
    }
    expect(RULES.filter((rule) => !met.has(rule))).toEqual([]);
  });
}

for (let seed = SEED; seed < SEED + count; seed++) {
  const scenario = scenarioOf(seed);
  test(`the cards tell what is bad, and only that, with ${describeScenario(scenario)}`, async () => {
    expect((await playHangs(scenario)).violations).toEqual([]);
  });
}
