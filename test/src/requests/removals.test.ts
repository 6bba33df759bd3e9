import { expect, test } from 'vitest';
import type { RequestRecord, Vote } from '../../../src/core/plans/request.ts';
import { Removals } from '../../../src/requests/removals.ts';
import { teamWith } from '../access/team.ts';
import { START } from '../runs/scripted.ts';
import { sample, vote } from './samples.ts';

/** Oscar was removed by the run r8, and Vera by r9. Resolves what was done about that, in a few words. */
async function applyRemovals(open: readonly RequestRecord[], terminalLines?: string): Promise<string[]> {
  const done: string[] = [];
  let records = Object.entries({ oscar: 'r8', vera: 'r9' }).map(([key, run]) => ({
    key,
    run,
    value: { accounts: [] },
  }));
  await new Removals({
    people: teamWith().people,
    config: { clusters: {} },
    clock: { now: () => START },
    messages: { draw: async () => {} },
    isUnchecked: async () => false,
    readmissions: async () => terminalLines,
    store: {
      keptRecords: async () => records,
      requests: async ({ states }: { states: string[] }) => open.filter(({ state }) => states.includes(state)),
      async writeRecord({ key }: { key: string }) {
        records = records.filter((record) => record.key !== key);
        done.push(`${key} is readmitted`);
      },
    },
    requests: {
      cancel: async (id: string) => done.push(`${id} is cancelled`),
      sendBack: async ({ id }: RequestRecord, votes: readonly Vote[]) =>
        done.push(`${id} loses ${votes.map(({ person }) => person)}`),
    },
  } as never).apply();
  return done;
}

test('the requests of removed people end, others lose only their votes, and the rest stay as they are', async () => {
  const open = [
    sample({ id: 'r1', votes: [vote('nina')] }),
    sample({ id: 'r2', requester: 'oscar', votes: [vote('nina')] }),
    sample({ id: 'r3', votes: [vote('nina'), vote('oscar'), vote('vera')] }),
  ];
  expect(await applyRemovals(open)).toEqual(['r2 is cancelled', 'r3 loses oscar,vera']);
});

test.each([
  ['waiting', ['r1 is cancelled', 'r2 loses oscar']],
  ['approved', ['r1 is cancelled', 'r2 loses oscar']],
  ['running', []],
] as const)('a removal reaches a request that is %s only if it has not begun', async (state, done) => {
  const open = [sample({ id: 'r1', state, requester: 'oscar' }), sample({ id: 'r2', state, votes: [vote('oscar')] })];
  expect(await applyRemovals(open)).toEqual(done);
});

test.each([
  ['an earlier removal', 'r7 root', []],
  ['a run whose id only begins alike', 'r88 root', []],
  ['an earlier removal and one of today’s', 'r7 root\nr9 root', ['vera is readmitted']],
])('a readmission at the terminal lifts only the removal that it names: %s', async (_, lines, done) => {
  expect(await applyRemovals([], lines)).toEqual(done);
});
