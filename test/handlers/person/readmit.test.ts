import { expect, test } from 'vitest';
import { REMOVAL_RECORDS } from '../../../src/core/store/kept-records.ts';
import { openTestWorld } from '../../support/fakes/test-world.ts';

test('person readmit gives somebody their roles back once it is approved, and nothing else', async () => {
  const world = await openTestWorld();
  for (const [command, title] of [
    ['person remove', 'remove all access'],
    ['person readmit', 'readmit vera'],
  ] as const) {
    await world.oscar.says(`${command} person:@vera`);
    await world.alice.clicks('Approve', title);
    await world.becomes('done', command);
  }
  const { plan } = await world.request('person readmit');
  expect(plan.steps).toMatchObject([{ call: { shelf: REMOVAL_RECORDS, value: null } }]);
  await world.vera.says('readonly show');
  expect(await world.vera.reads('stops all changes')).toContain('Read-only mode is off');
});
