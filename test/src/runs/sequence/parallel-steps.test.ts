import { expect, test } from 'vitest';
import type { PlannedStep } from '../../../../src/core/plans/plan.ts';
import { Interrupted } from '../../../../src/runs/abort-signal.ts';
import { groupParallelSteps, runStepsInParallel } from '../../../../src/runs/sequence/parallel-steps.ts';

const step = (name: string, beside?: PlannedStep['beside']) =>
  ({ name, ...(beside ? { beside } : {}) }) as unknown as PlannedStep;
const light = (name: string) => step(name, { most: 3, heavy: false });
const heavy = (name: string) => step(name, { most: 3, heavy: true });

/** Each step ends when it is told to. */
function work(steps: readonly PlannedStep[]) {
  const running = new Map<string, { readonly ends: () => void; readonly fails: (error: Error) => void }>();
  const [group = []] = groupParallelSteps(steps);
  const over = runStepsInParallel(group, ({ planned: { name } }) =>
    new Promise<void>((ends, fails) => running.set(name, { ends, fails })).finally(() => running.delete(name)),
  );
  const settle = () => new Promise((resolve) => setImmediate(resolve));
  return {
    over,
    async running() {
      await settle();
      return [...running.keys()];
    },
    ends: (name: string) => running.get(name)!.ends(),
    fails: (name: string, error: Error) => running.get(name)!.fails(error),
  };
}

test('only one copy fills the network at a time, and short ones go beside it', async () => {
  const { ends, over, running } = work([heavy('a'), heavy('b'), light('c'), light('d'), light('e')]);
  expect(await running()).toEqual(['a', 'c', 'd']);
  ends('c');
  expect(await running()).toEqual(['a', 'd', 'e']);
  ends('a');
  expect(await running()).toEqual(['d', 'e', 'b']);
  for (const name of ['d', 'e', 'b']) ends(name);
  await over;
});

test('when the bot stops, the journal is open until each of them has ended', async () => {
  const { fails, over, running } = work([light('a'), light('b')]);
  const stopped = expect(over).rejects.toThrow('stops');
  await running();
  fails('a', new Interrupted('the bot stops'));
  let isOver = false;
  void over.catch(() => (isOver = true));
  expect([await running(), isOver]).toEqual([['b'], false]);
  fails('b', new Interrupted('the bot stops'));
  await stopped;
});

test('a step that may not run beside others waits for all before it, and they for it', () => {
  const names = groupParallelSteps([light('a'), light('b'), step('c'), step('d'), light('e')]).map((group) =>
    group.map(({ planned }) => planned.name),
  );
  expect(names).toEqual([['a', 'b'], ['c'], ['d'], ['e']]);
});

test('a step that says nothing of others runs by itself', async () => {
  const { ends, over, running } = work([step('a')]);
  expect(await running()).toEqual(['a']);
  ends('a');
  await over;
});

test('a heavy step begins beside light ones', async () => {
  expect(await work([light('a'), heavy('b')]).running()).toEqual(['a', 'b']);
});

test('a bug in one step is passed on without waiting for the others', async () => {
  const { fails, over, running } = work([light('a'), light('b')]);
  await running();
  fails('a', new TypeError('bug'));
  await expect(over).rejects.toThrow('bug');
});
