import { expect, test } from 'vitest';
import { matchAccountsToPeople } from '../../../../handlers/ssh/accounts/match-owners.ts';
import { fingerprint } from '../../../support/platforms/github-keys.ts';
import { foreign, NEW, OLD, OTHER, ours, seen, user } from '../sample-keys.ts';

const alice = { id: 'alice', name: 'Alice', seen: seen([OLD]) };
const oscar = { id: 'oscar', name: 'Oscar', seen: seen([OTHER], { id: 9, login: 'oscar-hub' }) };
const none = new Set<string>();

test('accounts made by hand: belong to the one person whose key they have; other lines stay', () => {
  const { matches, stays } = matchAccountsToPeople([user([foreign(OLD), foreign(NEW)])], [alice, oscar], none);
  expect(matches.map(({ who, keys }) => [who.id, keys.map(({ line }) => line)])).toEqual([['alice', [OLD]]]);
  expect(stays).toEqual([
    `alice-hub: ${fingerprint(NEW)} ed25519 (by hand): nobody who is linked here has it on GitHub`,
  ]);
});

test.each([
  ['root', user([foreign(OLD)], { name: 'root', uid: 0 }), 'an account of the system'],
  ['a daemon', user([foreign(OLD)], { uid: 999 }), 'an account of the system'],
  ['two people in one', user([foreign(OLD), foreign(OTHER)]), 'keys of Alice and Oscar in one account'],
  ['a line with options', user([foreign(OLD, { options: 'from="10.0.0.1"' })]), 'has options: from="10.0.0.1"'],
  ['another file', user([foreign(OLD, { file: '/home/alice-hub/.ssh/authorized_keys2' })]), 'authorized_keys2'],
  ['a line that is no key', user([{ file: 'x', line: 1, ours: false, unreadable: 'oops' }]), '"oops": no key'],
])('accounts made by hand: are not taken over: %s', (_, account, why) => {
  const { matches, stays } = matchAccountsToPeople([account], [alice, oscar], none);
  expect(matches).toEqual([]);
  expect(stays.join('\n')).toContain(why);
});

test('accounts made by hand: that are granted already are not taken over, nor a key that two people have', () => {
  expect(matchAccountsToPeople([user([foreign(OLD)])], [alice], new Set(['alice-hub'])).stays[0]).toContain(
    'the bot manages this account already',
  );
  const twin = { ...oscar, seen: seen([OLD], { id: 9 }) };
  expect(matchAccountsToPeople([user([foreign(OLD)])], [alice, twin], none).stays[0]).toContain(
    'Alice and Oscar both have it',
  );
});

test('accounts made by hand: lines that are ours are none of it', () => {
  expect(matchAccountsToPeople([user([ours(OLD)])], [alice], none)).toEqual({ matches: [], stays: [] });
});
