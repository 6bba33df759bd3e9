import { test } from 'vitest';
import { openTestWorld } from '../support/fakes/test-world.ts';

test('deny typed as a command says why as well, and only to what still waits', async () => {
  const world = await openTestWorld();
  const { oscar, nina, vera } = world;
  await oscar.says('ct stop 120');
  await oscar.seesRequest();
  const { id } = await world.request();
  await vera.says(`deny ${id} no`);
  await vera.reads('deny NOT ALLOWED');
  await nina.says(`deny ${id} an import runs until 15:00`);
  await nina.reads('Denied: stop CT 120 staging');
  await oscar.reads('DENIED by nina: stop CT 120', '"an import runs until 15:00"');
  await nina.says(`deny ${id}`);
  await nina.reads('Not denied, it no longer waits: stop CT 120 staging', 'The request is denied');
});
