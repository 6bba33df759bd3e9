import { expect, test } from 'vitest';
import { openTestWorld } from '../../../support/fakes/test-world.ts';

test('a guest that the button of its destroy brings back keeps its history, with who asked', async () => {
  const world = await openTestWorld({ config: { policy: { preset: 'solo' } } });
  const { alice } = world;
  world.guest(120)!.running = false;
  await alice.says('backup run 120 storage:backups');
  await alice.runsIt('120');
  await world.becomes('done', 'backup run');
  world.clock.passes(60_000);
  await alice.says('destroy 120');
  await alice.reads('DESTROY CT 120');
  await alice.confirms('120');
  await world.becomes('done', 'ct destroy');
  await alice.clicks('Restore its last backup');
  await alice.reads('with its old number');
  await alice.confirms('120');
  await world.becomes('done', 'ct restore');

  await alice.says('history 120');
  const history = await alice.reads('History of CT 120', 'A backup of several guests');
  expect(history).toMatch(/Restore CT 120.*alice, via the bot[\s\S]*Destroy CT 120.*alice, via the bot/);
  expect(history).not.toContain('earlier guest');
});
