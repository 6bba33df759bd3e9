import { expect, test } from 'vitest';
import { Obstacles } from '../../../../handlers/guest/restore/obstacles.ts';
import { type FailureKind, throwRefusal } from '../../../../src/core/failure.ts';
import { orRefusal } from '../../../support/commands/outcomes.ts';

const passes = () => undefined;
const refuses =
  (why: string, kind: FailureKind = 'conflict') =>
  () =>
    throwRefusal(kind, { why, next: `fix ${why}`, offers: [{ label: why, command: 'any', options: {} }] });

// biome-ignore format: this is a table
test.each<[string, (() => unknown)[], (() => void)[], string | undefined]>([
  ['nothing is in the way', [passes], [passes], undefined],
  ['one obstacle keeps its own words', [passes, refuses('room')], [], 'room [room]'],
  ['so does one of the last checks', [], [refuses('HA')], 'HA [HA]'],
  ['several are numbered, with all their buttons', [refuses('room')], [refuses('HA')], '1. room.\n2. HA.\nFix these in this order, and ask again. Details has the later steps. [room,HA]'],
  ['what is no conflict ends the plan at once', [refuses('room'), refuses('silent', 'unavailable')], [refuses('HA')], 'silent [silent]'],
  ['also among the last checks', [refuses('room')], [refuses('silent', 'unavailable')], 'silent [silent]'],
])('before an overwrite, %s', async (_, found, last, refusal) => {
  const obstacles = new Obstacles();
  const collect = async () => {
    for (const find of found) await obstacles.keep(find);
    obstacles.refuse(last);
  };
  expect(await orRefusal(collect, ({ offers, why }) => `${why} [${offers.map(({ label }) => label)}]`)).toBe(refusal);
});

test('of several obstacles, the first has the next step, and the others have theirs in Details', async () => {
  const refuse = async () => new Obstacles().refuse([refuses('room'), refuses('HA')]);
  expect(await orRefusal(refuse, ({ failure, offers }) => ({ ...failure, offers }))).toMatchObject({
    next: 'fix room',
    details: ['For 2: fix HA'],
    offers: [expect.not.objectContaining({ isInDetails: true }), { isInDetails: true }],
  });
});
