import { expect, test } from 'vitest';
import { SecondFactor } from '../../../src/access/second-factor.ts';
import type { Failed } from '../../../src/core/failure.ts';
import { actorOf, sample } from '../requests/samples.ts';

interface Scenario {
  readonly code?: string;
  readonly isEnrolled?: false;
  /** The enrolment that was reset. Oscar's is e2. */
  readonly reset?: string;
  /** What the store says of the attempt. */
  readonly attempt?: { readonly locked: number } | { readonly last: number };
}

async function outcomeOf({ code = '123456', isEnrolled, reset, attempt }: Scenario): Promise<string> {
  const alarms: string[] = [];
  const factor = new SecondFactor({
    clock: { now: () => 0 },
    notices: { post: async (_cluster: string, { card }: { card: { title: string } }) => alarms.push(card.title) },
    factors: {
      enrolled: async () => (isEnrolled === false ? undefined : { person: 'oscar', id: 'e2' }),
      check: async (_person: string, typed: string) => (typed === '123456' ? 7 : undefined),
    },
    store: {
      keptRecord: async () => reset && { value: { enrolment: reset } },
      countCodeAttempt: async () => attempt ?? {},
    },
  } as never);
  const said = await factor.check({ id: 'oscar' } as never, actorOf('oscar'), sample(), code).then(
    ({ step }) => `step ${step}`,
    ({ failure }: Failed) => String(failure.what),
  );
  return [said, ...alarms].join('; ');
}

test.each<[string, Scenario, RegExp]>([
  ['is right', {}, /^step 7$/],
  ['is wrong', { code: '654321' }, /the code is wrong$/],
  ['is missing', { code: ' ' }, /the code is missing$/],
  ['comes from somebody without a second factor', { isEnrolled: false }, /no second factor$/],
  ['is of a second factor that was reset', { reset: 'e2' }, /no second factor$/],
  ['is of the one that was enrolled after a reset', { reset: 'e1' }, /^step 7$/],
  ['is right, but the account is locked', { attempt: { locked: 60_000 } }, /locked for 1 min$/],
  ['is right at the last try', { attempt: { last: 60_000 } }, /^step 7$/],
  ['is wrong at the last try', { code: '654321', attempt: { last: 60_000 } }, /locked for 1 min; WRONG CODES/],
])('what becomes of a code that %s', async (_, scenario, outcome) => {
  expect(await outcomeOf(scenario)).toMatch(outcome);
});
