import { expect, test } from 'vitest';
import { notesWithException, readRuleException } from '../../../../src/core/site/rule-exceptions.ts';

test.each([
  ['the backup_job of R&D needs it (50%)', 'the backup_job of R&D needs it (50%)'],
  ['ask <dana>', String.raw`ask \<dana\>`],
  ['![x](https://example.org/x.png)', String.raw`!\[x\](https://example.org/x.png)`],
  ['*a* _b_ ~c~ `d` &lt;', '\\*a\\* \\_b\\_ \\~c\\~ \\`d\\` \\&lt;'],
  [String.raw`C:\*`, String.raw`C:\\\*`],
])('the reason %s is no markup in the notes, and is read back as typed', (reason, written) => {
  const description = notesWithException('', 'swap', { reason });
  expect(description).toBe(`except-swap: ${written}`);
  expect(readRuleException({ tags: ['except-swap'], description }, 'swap', '2027-01-01')).toEqual({ reason });
});
