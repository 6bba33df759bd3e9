import { expect, test } from 'vitest';
import { site } from '../../../support/fakes/policy-questions.ts';
import { openTestWorld } from '../../../support/fakes/test-world.ts';

test('where a policy asks for a reason, nobody denies without one', async () => {
  const directory = site({
    'site.cedar':
      '@id("site.why") forbid (principal, action == Action::"deny", resource) when { context.reason == "" };',
  });
  const world = await openTestWorld({ config: { policy: { directory } } });
  const { oscar, nina } = world;
  await oscar.says('ct stop 120');
  await oscar.seesRequest();
  const { id } = await world.request();
  await nina.says(`deny ${id}`);
  await nina.reads('deny was not run: it needs a reason', 'A policy requires a reason for this command');
  expect((await world.request()).state).toBe('waiting');
  await nina.denies('the backup still runs');
  await oscar.reads('DENIED by nina', '"the backup still runs"');
});
