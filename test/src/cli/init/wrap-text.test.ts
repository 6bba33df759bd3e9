import { expect, test } from 'vitest';
import { wrapForTerminal } from '../../../../src/cli/init/wrap-text.ts';

test('sentences break between words, and what people copy stays whole', () => {
  const block = 'USERS=$(pveum user list --output-format json | head -n 100)';
  const text = `Compare it, so that nobody between here and there can read it.
Stopped. To go on: npm run --silent bascule -- init --changes
${block}
  openssl s_client -connect localhost:8006 </dev/null 2>/dev/null
Which channel should get the alerts? (for example #ops): `;
  expect(wrapForTerminal(text, 40)).toBe(`Compare it, so that nobody between here
and there can read it.
Stopped. To go on:
npm run --silent bascule -- init --changes
${block}
  openssl s_client -connect localhost:8006 </dev/null 2>/dev/null
Which channel should get the alerts?
(for example #ops): `);
  expect(wrapForTerminal(text, 0)).toBe(text);
});
