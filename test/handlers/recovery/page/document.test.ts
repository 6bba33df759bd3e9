import { expect, test } from 'vitest';
import { answerOf } from '../../../support/commands/call-command.ts';
import { world } from '../sample-cluster.ts';

test('names stay text on the page and in Markdown', async () => {
  const four = world();
  four.guests[0] = { ...four.guests[0]!, name: '<img src=x>**x**`y`' };
  const { files = [] } = await answerOf('recovery plan', {}, four);
  const [html, markdown] = files.map(({ text }) => text) as [string, string];
  expect(html).toContain('&lt;img src=x&gt;**x**`y`');
  expect(html).not.toContain('<img');
  expect(markdown).toContain('\\<img src=x\\>\\*\\*x\\*\\*\\`y\\`');
});
