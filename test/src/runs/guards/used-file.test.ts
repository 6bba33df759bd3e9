import { expect, test } from 'vitest';
import { DATABASE_WITH_LOG, TWO_FILES } from '../file-pair.ts';
import { runOnSite, type SiteStory } from '../scripted-site.ts';

// biome-ignore format: this is a table
test.each<[string, typeof TWO_FILES, SiteStory, boolean]>([
  ['a log is not put under a database that was used during a pause', DATABASE_WITH_LOG, { rows: [{}], isFileUsed: true }, false],
  ['nor is it sent again', DATABASE_WITH_LOG, { rows: [{}, { state: 'intent' }], isFileUsed: true }, false],
  ['it is put under one that is as it was restored', DATABASE_WITH_LOG, { rows: [{}] }, true],
  ['without a pause, nothing is asked', DATABASE_WITH_LOG, { isFileUsed: true }, true],
  ['a file that completes no other is restored all the same', TWO_FILES, { rows: [{}], isFileUsed: true }, true],
])('%s', async (_, plan, story, isRestored) => {
  const { log, note } = await runOnSite([[plan]], story);
  expect([log.includes('restore:log'), note.includes('was used meanwhile')]).toEqual([isRestored, !isRestored]);
});
