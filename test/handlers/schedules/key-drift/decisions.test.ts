import { expect, test } from 'vitest';
import {
  canKeepOldKeys,
  changesToApply,
  doubtfulHolders,
  dueRemoval,
  type Holder,
  type RemovalTerms,
  unconfirmedTooLong,
} from '../../../../handlers/schedules/key-drift/decisions.ts';
import type { GrantKeyChange } from '../../../../handlers/ssh/github/key-changes.ts';
import type { Guest } from '../../../../src/core/cluster/cluster.ts';
import type { FetchedGithubKeys } from '../../../../src/core/people/github.ts';
import type { Grant } from '../../../../src/core/store/kept-records.ts';
import { granted } from '../../../support/commands/fake-access.ts';

const HOUR = 3_600_000;
const NOW = 100 * HOUR;
const DELETED = { fingerprint: 'a', type: 'ed25519' };
const WEAK = { fingerprint: 'b', type: 'rsa', refused: 'too short' };

const change = (removed: GrantKeyChange['removed'], more: Partial<Grant> = {}): GrantKeyChange => ({
  grant: granted({ fingerprints: ['a', 'b'], ...more }),
  added: [],
  removed,
});

test.each<[string, GrantKeyChange, Partial<RemovalTerms>, boolean]>([
  ['removes a key that its owner has deleted', change([DELETED]), {}, true],
  ['removes a deleted key that stands beside a weak one', change([WEAK, DELETED]), {}, true],
  ['leaves a weak key that is still on GitHub', change([WEAK]), {}, false],
  ['adds no key', { ...change([]), added: [DELETED] }, {}, false],
  ['leaves the keys of an imported account', change([DELETED], { adopted: true }), {}, false],
  ['removes nothing where the config wants a question', change([DELETED]), { removedKeys: 'ask' }, false],
  ['removes nothing in read-only mode', change([DELETED]), { isReadOnly: true }, false],
  ['removes nothing if GitHub may be wrong', change([DELETED]), { isDoubtful: true }, false],
])('unasked, the bot %s', (_, one, terms, isApplied) => {
  expect(changesToApply([one], { removedKeys: 'apply', isReadOnly: false, ...terms })).toEqual(isApplied ? [one] : []);
});

function holder(keys: number, refused = 0, fingerprints = ['a']): Holder {
  const seen = {
    keys: Array.from({ length: keys }),
    refused: Array.from({ length: refused }),
  } as unknown as FetchedGithubKeys;
  return { person: 'alice', grants: [granted({ fingerprints })], answer: { state: 'seen', seen } };
}
const [EMPTIED, PRESENT] = [holder(0), holder(1)];
const UNANSWERED: Holder = { ...PRESENT, answer: { state: 'unsure', why: 'no answer' } };

test.each<[string, Holder[], number]>([
  ['is believed if one person has lost all keys', [EMPTIED], 0],
  ['is doubted about those who have lost all keys, if they are most', [EMPTIED, PRESENT, EMPTIED], 2],
  ['is believed if they are half', [EMPTIED, EMPTIED, PRESENT, PRESENT], 0],
  ['has shown a key even if it is too weak', [EMPTIED, EMPTIED, PRESENT, holder(0, 1)], 0],
  ['has taken nothing from somebody whose grant had no key', [EMPTIED, holder(0, 0, [])], 0],
  ['has neither shown nor taken keys by its silence', [EMPTIED, EMPTIED, UNANSWERED, UNANSWERED], 2],
])('GitHub %s', (_, holders, doubted) => {
  expect(doubtfulHolders(holders)).toEqual(Array.from({ length: doubted }, () => EMPTIED));
});

const guests = (second: Guest['status']) => [
  { vmid: 103, status: 'running' as const },
  { vmid: 104, status: second },
];
const CHANGES = [change([DELETED]), change([DELETED], { vmid: 104 })];

// biome-ignore format: one case on each line
test.each<[string, number, GrantKeyChange[], Guest['status'], boolean]>([
  ['is not repeated within six hours', 6 * HOUR - 1, CHANGES, 'stopped', false],
  ['is repeated after six hours', 6 * HOUR, CHANGES, 'stopped', true],
  ['is repeated at once when another guest has started', 1, CHANGES, 'running', true],
  ['is repeated at once when another key was deleted', 1, [change([DELETED, { ...DELETED, fingerprint: 'b' }])], 'stopped', true],
])('a removal of keys %s', (_, later, changes, status, isDue) => {
  const first = dueRemoval(CHANGES, guests('stopped'), undefined, NOW);
  expect(first?.at).toBe(NOW);
  expect(dueRemoval(changes, guests(status), first, NOW + later)?.at).toBe(isDue ? NOW + later : undefined);
});

const LAST_KEY = { fingerprints: ['a'] };

test.each<[string, GrantKeyChange[], boolean, boolean]>([
  ['is offered while nothing is being removed', [change([DELETED], LAST_KEY)], false, true],
  ['is offered if a key stays', [change([DELETED])], true, true],
  ['is not offered if one grant loses its last key', [change([DELETED]), change([DELETED], LAST_KEY)], true, false],
  [
    'is offered for an imported account, which loses none',
    [change([DELETED], { ...LAST_KEY, adopted: true })],
    true,
    true,
  ],
  ['is not offered for a grant without keys', [change([], { fingerprints: [] })], false, false],
])('keeping the old keys %s', (_, changes, isRemoving, expected) => {
  expect(canKeepOldKeys(changes, isRemoving)).toBe(expected);
});

test('GitHub’s silence about a person is reported after six hours', () => {
  const since = NOW - 6 * HOUR;
  expect(unconfirmedTooLong({ alice: since + 1, bob: since }, NOW)).toEqual([['bob', since]]);
});
