import { test } from 'vitest';
import { openTestWorld } from '../../../support/fakes/test-world.ts';

test('the limit of waiting requests holds for each person alone', async () => {
  const { oscar, nina } = await openTestWorld({ config: { limits: { waiting: 1 } } });
  await oscar.says('ct stop 120');
  await oscar.seesRequest('stop CT 120');
  await oscar.says('ct stop 110');
  await oscar.reads('Not planned: 1 of your requests', 'approval list');
  await nina.says('ct stop 110');
  await nina.seesRequest('stop CT 110');
});
