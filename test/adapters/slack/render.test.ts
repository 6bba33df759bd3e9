import { expect, test } from 'vitest';
import { FALLBACK_MAX } from '../../../adapters/slack/limits.ts';
import { renderCard } from '../../../adapters/slack/render.ts';

test.each([
  [['U1', 'W2', 'S3', 'here'], '\n<@U1> <@W2> <!subteam^S3> <!here>'],
  [['4242', 'channel', 'U1><!channel'], ''],
  [[], ''],
])('with the mentions %j, the text of a message ends in %j', (mentions, end) => {
  expect(renderCard({ title: 'Ask <@U9>', tone: 'plain', mentions }).text).toBe(`Ask &lt;@U9&gt;${end}`);
});

test('a text that is too long keeps its mentions', () => {
  const { text } = renderCard({
    title: 'Long',
    tone: 'plain',
    lines: Array(99).fill('é'.repeat(99)),
    mentions: ['U1'],
  });
  expect(text).toMatch(/\n<@U1>$/);
  expect(Buffer.byteLength(text)).toBeLessThanOrEqual(FALLBACK_MAX);
});
