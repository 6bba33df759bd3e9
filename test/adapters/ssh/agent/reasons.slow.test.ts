import { chmodSync } from 'node:fs';
import { expect, test } from 'vitest';
import { allow, eachTestHasBoth, real } from './both.ts';

eachTestHasBoth();

const FAILURES = [
  ['no.such', {}, { reason: 'unknown-verb' }],
  ['node.logins', {}, { reason: 'verb-not-allowed' }],
  ['system.facts', { ask: { weather: {} } }, { reason: 'unknown-question', about: 'weather' }],
  ['file.stat', { vmid: 103, path: '/nowhere', from: 'live' }, { reason: 'no-such-path' }],
  ['file.stat', { vmid: 102, path: '/nowhere', from: 'live' }, {}],
] as const;

/** Olga's home is open to all, and the other user has none. */
async function askAll() {
  allow({ verbs: ['system.facts', 'file.stat', 'ct.users'] });
  chmodSync(real.inside('home/olga'), 0o777);
  const requests = [['ct.users', { vmid: 103 }], ...FAILURES].map(([verb, args]) => ({ v: 1, id: 'r', verb, args }));
  const [accounts, ...refused] = await real.many(requests.map((request) => JSON.stringify(request)));
  return { users: accounts!.answer.result.users, errors: refused.map(({ answer }) => answer.error) };
}
const CODES = FAILURES.map(([, , code]) => code);
const reasonOf = ({ reason }: { reason?: string }) => reason;

test('the program gives a code wherever the bot decides by the cause', async () => {
  const { users, errors } = await askAll();
  expect(errors.map(({ reason, about }) => ({ reason, about }))).toEqual(CODES);
  expect(users.map(reasonOf)).toEqual(['strict-modes', undefined]);
});
