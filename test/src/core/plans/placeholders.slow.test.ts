import { expect, test } from 'vitest';
import { openTestWorld } from '../../../support/fakes/test-world.ts';

test('notes and reasons that look like placeholders are stored as typed', async () => {
  const world = await openTestWorld();
  async function runs(line: string, words: string) {
    await world.alice.says(line);
    await world.alice.runsIt(words);
    await world.becomes('done');
  }
  await runs('set 120 notes:"+logs to {run}"', 'Added to the notes');
  await runs('set 120 notes:"+since {stamp}"', 'Added to the notes');
  expect(world.guest(120)?.config['description']).toContain('logs to {run}\n\nsince {stamp}');

  await runs('alert silence guest:120 for:1h reason:"{run} of {job}"', '{run} of {job}');
  await world.alice.says('alert list');
  await world.alice.reads('alert unsilence', '{run} of {job}');
});
