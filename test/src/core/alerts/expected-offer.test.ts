import { expect, test } from 'vitest';
import { EXPECTED_LABEL, expectedOffers } from '../../../../src/core/alerts/expected-offer.ts';
import type { Incident } from '../../../../src/core/alerts/incident.ts';

const PAST = { isUncheckable: true };

// biome-ignore format: this is a table
test.each<[string, string, object, string, string[]]>([
  ['a lasting problem may be expected for a time, or regularly', 'bot-trouble', {}, EXPECTED_LABEL, ['for', 'regular']],
  ['work that the bot has asked for, and cannot see, is marked as done', 'bot-trouble', PAST, 'Mark as done…', []],
  ['another past event is expected, without an end', 'guest-out-of-memory', {}, EXPECTED_LABEL, []],
  ['a disk in doubt is marked as checked', 'disk-in-doubt', PAST, 'Mark as checked…', []],
  ['a guest that runs twice is never regular', 'guest-twin-runs', {}, EXPECTED_LABEL, ['for']],
])('%s', (_, kind, facts, label, asked) => {
  const news = [{ kind, key: 'one', state: 'open', severity: 'warning', facts }];
  const alert = { id: 'a1', kind, state: 'open', news } as unknown as Incident;
  const options = { id: 'a1', reason: '', ...Object.fromEntries(asked.map((name) => [name, ''])) };
  expect(expectedOffers(alert)).toEqual([{ label, command: 'alert silence', options }]);
});
