import { expect, test } from 'vitest';
import { APPROVAL_NEEDED } from '../../../src/core/text/common-words.ts';
import { openTestWorld } from '../../support/fakes/test-world.ts';
import { card, openWithGuests } from './several-guests-world.ts';

test('two guests with one address are no routine start, and the approved danger does not stop the second', async () => {
  const twin = { running: false, config: card('10.1.0.9') };
  const { ask, approve } = await openWithGuests([twin, twin]);
  await ask('start a,b', APPROVAL_NEEDED, 'is part of this plan too');
  await approve();
});

test('a copy with the address of its original takes a second person, at a start and at boot', async () => {
  const world = await openTestWorld();
  const [copy, original] = [world.guest(115)!, world.guest(102)!];
  copy.config['net0'] = String(copy.config['net0']).replace('10.1.0.115', '10.1.0.102');
  await world.oscar.says('ct start 115');
  await world.oscar.seesRequest('start CT 115', 'shares the address 10.1.0.102 with CT 102 off-query');
  expect(copy.running).toBe(false);
  Object.assign(copy, { running: true, config: { ...copy.config, onboot: 0 } });
  original.running = false;
  await world.oscar.says('rules fix vmid:115 rule:onboot');
  await world.oscar.seesRequest('with CT 102 off-query, which starts at boot');
});
