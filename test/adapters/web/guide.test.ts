import { expect, onTestFinished, test } from 'vitest';
import { type GuideStep, trackGuideProgress } from '../../../adapters/web/guide.ts';

function track(happened: ReadonlySet<string>) {
  const step = (title: string, more: Partial<GuideStep> = {}) => ({
    title,
    about: '',
    happened: () => happened.has(title),
    ...more,
  });
  const steps = [
    step('off', { part: 'A node fails', flip: { id: 'ovh2', on: false } }),
    step('keep'),
    step('on', { flip: { id: 'ovh2', on: true } }),
    step('return'),
    step('other', { part: 'Another part' }),
  ];
  const guide = trackGuideProgress(
    { steps },
    () => undefined,
    () => false,
    { warn: () => expect.unreachable() } as never,
  );
  onTestFinished(() => guide.stop());
  return guide;
}

test.each([
  ['a switch that was never off is not on again', ['on'], [], []],
  ['a skipped step does not block the rest', ['off', 'on', 'return'], ['off', 'on', 'return'], ['keep']],
  ['a step of another part skips nothing', ['off', 'other'], ['off', 'other'], []],
])('%s', async (_name, happened, done, skipped) => {
  const guide = track(new Set(happened));
  await guide.check();
  const titles = (state: 'done' | 'skipped') => guide.read().steps.flatMap((step) => (step[state] ? step.title : []));
  expect([titles('done'), titles('skipped')]).toEqual([done, skipped]);
});
