import { expect, test } from 'vitest';
import { linuxAccountName } from '../../../../handlers/ssh/accounts/names.ts';
import { Failed } from '../../../../src/core/failure.ts';
import { has, refused } from '../../../support/commands/outcomes.ts';
import { failureNow } from '../../../support/fakes/failures.ts';

const why = (login: string, alias?: string) => {
  try {
    return linuxAccountName(login, alias);
  } catch (error) {
    if (error instanceof Failed) return error.why;
    throw error;
  }
};

test('names of Linux accounts are the login in lower case, or what was chosen', () => {
  expect(why('Alice-Hub')).toBe('alice-hub');
  expect(why('4lice', 'alice')).toBe('alice');
  expect(why('a'.repeat(32))).toBe('a'.repeat(32));
});

test('names of Linux accounts are never one of the system, too long, without a letter, or what Linux does not take', () => {
  for (const name of ['root', 'Daemon', 'sudo', 'docker', 'www-data', 'systemd-network', '_apt'])
    expect(why(name), name).toMatch(/account or group of the system/);
  for (const name of ['-alice', '4lice', 'a'.repeat(33), '__', 'al.ice', 'ali ce', 'älice', '', "a'b", 'a\nb'])
    expect(why('any', name), name).not.toBe(name);
});

test.each(['a', '_a', 'a-1_b', 'a'.repeat(32), 'my-systemd'])('%s can name an account', (name) => {
  expect(linuxAccountName(name.toUpperCase())).toBe(name);
});

test.each([
  ['a'.repeat(33), '33 characters'],
  ['1a', 'begins with 1,'],
  ['-a', 'begins with -'],
  ['a.b', 'lower-case'],
  ['Ab', 'lower-case'],
  ['_1', 'no letter'],
  ['docker', 'of the system'],
  ['systemd-x', 'of the system'],
  ['bascule-former-1000', 'of the system'],
])('%s cannot name an account: %s', (alias, why) => {
  expect(failureNow(() => linuxAccountName('hub', alias))).toMatchObject({
    ...refused('bad-input', why, 'person:… github:hub name:…'),
    what: has(`${alias} cannot`),
  });
});
