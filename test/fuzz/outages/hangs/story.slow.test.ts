import { expect, test } from 'vitest';
import { IS_FULL_RUN, SEED } from '../../../support/setup/extent.ts';
import { COMMANDS } from './oracle.ts';
import { describeScenario, scenarioOf } from './scenario.ts';
import { playHangs } from './story.ts';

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
const count = Number(askedFor ?? (IS_FULL_RUN ? 200 : 0));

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
