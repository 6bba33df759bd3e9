import { afterEach, expect, test } from 'vitest';
import { openWorld, type World } from '../support/fakes/bot-world.ts';

/** Buttons that would refuse whoever presses them are not on the card. */

let world: World;
afterEach(() => world?.close());

test('no emergency override where nobody would hear of it', async () => {
  world = await openWorld();
  await world.oscar.says('ct stop 120');
  expect(await world.oscar.reads('Approval needed')).toContain('[Approve] [Deny] [Cancel request]');
  expect(world.oscar.sees().join()).not.toContain('Emergency override');
});

test('an emergency override where alerts are read and an admin may use it', async () => {
  world = await openWorld({ watch: true });
  await world.oscar.says('ct stop 120');
  expect(await world.oscar.reads('Approval needed', 'stop CT 120')).toContain('[Emergency override…]');
});
