import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { ed25519 } from '../../support/platforms/github-keys.ts';
import { hasOscarsKey } from './expected-changes.ts';
import { openFuzzWorld } from './world.ts';

test('a key is looked for on the disks that a guest has left behind', async () => {
  const world = await openFuzzWorld();
  onTestFinished(() => world.close());
  const { simulator } = world;
  const guest = simulator.world.guest(117)!;
  const folders = ['pve', 'proxmox2'].map((node) =>
    join(simulator.disks.root({ ...guest, node }).change(), 'home/oscar-hub/.ssh'),
  );
  guest.node = 'backup';
  expect(hasOscarsKey(simulator, guest)).toBe(false);

  for (const folder of folders) {
    mkdirSync(folder, { recursive: true });
    writeFileSync(join(folder, 'authorized_keys'), ed25519('oscar'));
  }
  expect(hasOscarsKey(simulator, guest)).toBe(true);
});
