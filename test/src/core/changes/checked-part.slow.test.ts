import { expect, test } from 'vitest';
import { APPROVAL_NEEDED } from '../../../../src/core/text/common-words.ts';
import { openWithGuests } from '../../../handlers/checks/several-guests-world.ts';

test('a danger that appears during the run stops it before that guest', async () => {
  const { world, ask } = await openWithGuests([{}, {}]);
  await ask('reboot a,b', APPROVAL_NEEDED);
  world.tasks.hold();
  await world.nina.clicks('Approve');
  await expect.poll(() => world.writes(), { timeout: 20_000 }).toHaveLength(1);
  world.guest(302)!.config['tags'] = 'production';
  world.tasks.release();
  await world.oscar.reads('a new risk has appeared');
  expect(world.writes()).toHaveLength(1);
});
