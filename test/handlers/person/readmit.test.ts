import { expect, test } from 'vitest';
import { openTestWorld } from '../../support/fakes/test-world.ts';

test('somebody who was removed can use the bot again once readmitted', async () => {
  const world = await openTestWorld();
  for (const [command, title] of [
    ['person remove', 'remove all access'],
    ['person readmit', 'readmit vera'],
  ] as const) {
    await world.oscar.says(`${command} person:@vera`);
    await world.alice.clicks('Approve', title);
    await world.becomes('done', command);
  }
  await world.vera.says('readonly show');
  expect(await world.vera.reads('stops all changes')).toContain('Read-only mode is off');
});
