import { expect, test } from 'vitest';
import { TWO_OTHERS } from '../../support/fakes/bot-world.ts';
import { openTestWorld } from '../../support/fakes/test-world.ts';

test('team: routine work needs only the confirmation of who asked', async () => {
  const world = await openTestWorld({ config: { policy: { preset: 'team' } } });
  const { oscar, nina } = world;
  await oscar.says('ct start matomo');
  await oscar.reads('start CT 115 matomo', 'asked by oscar', 'oscar must confirm');
  await nina.clicks('Run it');
  await nina.reads('Only the person who asked can confirm');
  expect(world.simulator.effects.count('start', 115)).toBe(0);
  await oscar.clicks('Run it');
  await nina.reads('CT 115 matomo runs on ovh3', 'asked by oscar · confirmed');
  await world.settled();
  expect(world.simulator.effects.count('start', 115)).toBe(1);
});

test('two others where a rule says so, and the card counts them', async () => {
  const world = await openTestWorld({ config: { policy: TWO_OTHERS } });
  const { alice, oscar, nina } = world;
  await alice.says('ct destroy 115');
  await alice.reads(
    'DESTROY CT 115 matomo',
    'This needs 2 approvals, which oscar or nina can give',
    'alice must also confirm by typing 115',
  );
  await oscar.clicks('Approve');
  await nina.reads('oscar approved', 'This needs 1 more approval');
  await alice.confirms('115');
  await nina.reads('alice confirmed', 'This needs 1 more approval');
  expect((await world.request()).state).toBe('waiting');
  expect(world.writes()).toEqual([]);
  await nina.clicks('Approve');
  await alice.reads('CT 115 matomo is destroyed', 'approved by oscar, nina');
  await world.settled();
  expect(world.guest(115)).toBeUndefined();
  expect(world.simulator.effects.count('destroy', 115)).toBe(1);
});
