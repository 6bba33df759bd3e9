import { expect, test } from 'vitest';
import { NOT_ALLOWED } from '../../../src/core/text/common-words.ts';
import { CHANGES, forbid, openWithRules } from './site-rules.ts';

test('whether a guest is protected is read for every command, and counts as so where its node is off', async () => {
  const world = await openWithRules(forbid(CHANGES, 'when { resource.protected }'), { ssh: true });
  const { oscar, simulator } = world;
  for (const command of ['ct stop 104', 'ct migrate 104 target:ovh1', 'replication disable 104-0', 'vm stop 201']) {
    await oscar.says(command);
    await oscar.seesRefusalOf(command.split(' ', 2).join(' '), 'Not that one.');
  }
  await oscar.says('ct stop 120');
  await oscar.seesRequest('stop CT 120');
  world.guest(104)!.config['protection'] = 0;
  simulator.unplug('ovh2');
  world.clock.passes(60_000);
  await oscar.says('replication disable 104-0');
  await expect
    .poll(() => oscar.sees().filter((text) => new RegExp(`replication disable ${NOT_ALLOWED}`).test(text)))
    .toHaveLength(2);
});

test('whether a guest is protected is read for a list where a rule hides protected guests', async () => {
  const { vera } = await openWithRules(
    forbid('principal in Role::"dev", action == Action::"guest.see", resource', 'when { resource.protected }'),
  );
  await vera.says('ct list');
  expect(await vera.reads('staging')).not.toContain('mongodb');
});
