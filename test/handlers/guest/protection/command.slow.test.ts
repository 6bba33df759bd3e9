import { expect, test } from 'vitest';
import { DEFAULT_PVE } from '../../../../adapters/simulator/index.ts';
import { TWO_OTHERS } from '../../../support/fakes/bot-world.ts';
import { approveDestruction, configOf, openWithStorages } from '../../disk/storage-world.ts';

test('protection is lifted for good only with approvals, and a button sets it again', async () => {
  const world = await openWithStorages(DEFAULT_PVE, { config: { policy: TWO_OTHERS } });
  await world.alice.says('ct unprotect 117');
  await approveDestruction(world, 'unprotect CT 117', 117);
  await world.alice.reads('Protection lifted: CT 117 wiki');
  expect(configOf(world, 117)['protection']).toBe(0);
  await world.alice.clicks('Protect 117 again', 'Protection lifted');
  await world.alice.runsIt(' protect CT 117');
  await world.becomes('done', 'ct protect');
  expect(configOf(world, 117)['protection']).toBe(1);
});
