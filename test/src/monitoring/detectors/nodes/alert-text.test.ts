import { expect, test } from 'vitest';
import { cutOff } from '../../node-timelines.ts';
import { told } from '../../timeline.ts';

test('a node that answers without quorum is cut off and still runs, however long that lasts', () => {
  const texts = told(cutOff(true).observations).map(({ text }) => text);
  expect(texts.length).toBeGreaterThan(0);
  for (const text of texts) {
    expect(text).toContain('Node CUT OFF: ovh2 still runs, without quorum');
    expect(text).toContain('The node’s guests may still run: do not start them elsewhere.');
    expect(text).not.toMatch(/UNREACHABLE|LOST|DOWN/);
  }
});

test('a node that gives no answer is unreachable, and its guests may still run', () => {
  const last = told(cutOff(false).observations).at(-1)!;
  expect(last.text).toMatch(/^Node UNREACHABLE: ovh2, for /);
  expect(last.text).toContain(
    'The node’s guests may still run: start them elsewhere only if you have seen that ovh2 is off.',
  );
});
