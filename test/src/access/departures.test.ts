import { expect, test } from 'vitest';
import { type ChatMembership, noteMemberships, readDepartures } from '../../../src/access/departures.ts';

const here = (person: string, accounts = `slack:${person}`): ChatMembership => ({ person, accounts, hasLeft: false });
const gone = (person: string, accounts?: string): ChatMembership => ({ ...here(person, accounts), hasLeft: true });
const HOUR = 3_600_000;

// Each list is one hourly check. Somebody whose look-up has failed is not in it.
// biome-ignore format: this is a table
test.each<[string, ChatMembership[][], string[]]>([
  ['one person who leaves', [[here('a'), here('b')], [gone('a'), here('b')], [gone('a')]], ['a at 1']],
  ['one who had left before the first check', [[gone('a'), here('b')]], ['a at 0']],
  ['nobody whose look-up fails', [[here('a')], []], []],
  ['nobody who is back', [[gone('a')], [here('a')]], []],
  ['nobody of several who leave at once, also later', [[gone('a'), gone('b')], [], [], [gone('a'), here('b')]], []],
  ['two who leave while as many stay', [[gone('a'), gone('b'), here('c'), here('d')]], ['a at 0', 'b at 0']],
  ['nobody of those who outnumber the others', [[gone('a'), gone('b'), here('c')]], []],
  ['nobody where those who stay were found only earlier', [[here('c'), here('d')], [gone('a'), gone('b')]], []],
  ['two who leave long after two others', [[gone('a'), gone('b')], [], [gone('a'), gone('b'), gone('c'), gone('d'), here('e'), here('f')]], ['c at 2', 'd at 2']],
  ['nobody who follows another by one check', [[gone('a'), here('b')], [gone('a'), gone('b')]], ['a at 0']],
  ['one who follows another by two checks', [[gone('a')], [], [gone('a'), gone('b')]], ['a at 0', 'b at 2']],
  ['nobody whose account was edited in the config', [[here('a')], [gone('a', 'slack:typo')], [], [gone('a', 'slack:typo')]], []],
  ['one whose new account was seen first', [[here('a')], [here('a', 'slack:new')], [gone('a', 'slack:new')]], ['a at 2']],
])('the departures are %s', async (_, checks, expected) => {
  const settings = new Map<string, string>();
  const store = {
    setting: async (key: string) => settings.get(key),
    saveSetting: async (key: string, value: string) => void settings.set(key, value),
  };
  for (const [hour, answers] of checks.entries()) await noteMemberships(store, answers, hour * HOUR);
  expect((await readDepartures(store)).map(({ person, at }) => `${person} at ${at / HOUR}`)).toEqual(expected);
});
