import { expect, test } from 'vitest';
import { findForgottenGrantId } from '../../../../handlers/ssh/accounts/forgotten-account.ts';
import type { CtKey, CtUser } from '../../../../src/core/node-program/nodes.ts';

const THEIRS = { ours: true, marker: 'bascule:g2' } as CtKey;
const OTHERS = { ours: true, marker: 'bascule:g3' } as CtKey;
const ADDED = { ours: false } as CtKey;
const UNMARKED = { ours: false, note: 'Dana Smith' };

// biome-ignore format: this is a table
test.each<[string, Partial<CtUser>, string | undefined]>([
  ['their line and an added key', { name: 'other', keys: [THEIRS, ADDED] }, 'g2'],
  ['their line and somebody else’s', { keys: [THEIRS, OTHERS] }, undefined],
  ['their name, and only an added key', { keys: [ADDED] }, 'g1'],
  ['another name, and only an added key', { name: 'eli', keys: [ADDED] }, undefined],
  ['their line, but neither the bot’s mark nor its sudo', { ...UNMARKED, keys: [THEIRS] }, undefined],
  ['their name and the bot’s sudo, but no mark', { ...UNMARKED, ourSudo: true }, 'unknown'],
])('an account with %s has this forgotten grant of theirs', (_, more, id) => {
  const user = { name: 'dana', ours: true, ourSudo: false, note: 'bascule=g1', keys: [], ...more } as CtUser;
  expect(findForgottenGrantId(user, user.keys.filter((key) => key === THEIRS), ['dana'])).toBe(id);
});
