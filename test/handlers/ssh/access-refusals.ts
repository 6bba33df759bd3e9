import { expect } from 'vitest';
import { fail } from '../../../src/core/failure.ts';
import { type Around, refusalOf } from '../../support/commands/call-command.ts';
import { access, around, type FakeAccess, user } from '../../support/commands/fake-access.ts';
import { type FakeWorld, fourNodes } from '../../support/commands/fake-cluster-reader.ts';

/** What is refused of people's access, and in which words: what failed, why, what to try. */
export type AccessRefusal = [
  title: string,
  command: string,
  options: Readonly<Record<string, string>>,
  arrange: (there: FakeAccess, world: FakeWorld) => void,
  kind: string,
  why: RegExp,
  next: RegExp,
  more?: Around,
];

export const nothing = () => {};
export const users =
  (...all: Parameters<typeof user>[]) =>
  (there: FakeAccess) => {
    there.users[103] = all.map(([name, more]) => user(name, more));
  };
export const github = (kind: Parameters<typeof fail>[0], why: string): Around => ({
  github: { keys: async () => fail(kind, { what: 'no keys', why, next: 'as GitHub says' }) },
});

export const bob = { person: '@bob', github: 'bob-hub' };

export async function expectAccessRefused(...[, command, options, arrange, kind, why, next, more]: AccessRefusal) {
  const [there, world] = [access(), fourNodes()];
  arrange(there, world);
  const failure = await refusalOf(command, options, world, around(there, more));
  expect(failure.kind).toBe(kind);
  expect(failure.why).toMatch(why);
  expect(failure.next).toMatch(next);
  expect(failure.what).not.toBe('');
}
