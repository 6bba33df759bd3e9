import { expect, test } from 'vitest';
import { packagesOf } from '../../../../adapters/simulator/systems/packages.ts';
import { gist, recording } from './recordings.ts';
import { NODE, openTwin } from './twin.ts';

/** The simulator's twin is offered the packages that the real node was offered, and says what that said. */

const installOf = (name: string) => gist(recording(name).answer).install;

test('the twin works out the same upgrade and the same digest', async () => {
  const { saysOf, world } = await openTwin();
  await saysOf('updates/never-refreshed', ({ install, digest, complete, obstacles }) => ({
    install,
    digest,
    complete,
    obstacles,
  }));
  const frozen = { name: 'frozen', from: '1', to: '2', security: false };
  Object.assign(packagesOf(world, NODE), {
    held: ['frozen'],
    offered: { install: [frozen, ...installOf('updates/refresh')], remove: [] },
  });
  await saysOf('updates/refresh', ({ install, digest, held, keptBack, rebootAfter, rebootFor }) => ({
    install,
    digest,
    held,
    keptBack,
    rebootAfter,
    rebootFor,
  }));
  await saysOf('updates/refresh', (answer) => Object.keys(answer).sort());
});

test('the twin refuses and installs in the same words', async () => {
  const { says, both, saysOf, world, clock } = await openTwin();
  const packages = packagesOf(world, NODE);
  packages.offered = { install: [], remove: [{ name: 'proxmox-ve', version: '8.4.0' }] };
  await both('updates/refresh');
  await says('updates/removes-proxmox');

  packages.offered = { install: [{ name: 'app', from: '1', to: '2', security: true }], remove: [] };
  Object.assign(packages, { editedConfigs: ['/etc/app.conf'], installMs: 0 });
  await both('updates/refresh');
  await says('updates/changed');
  await says('updates/install');
  await clock.advance(1);
  packages.needrestart = gist(recording('updates/installed').answer).needrestart;
  await says('updates/installed');
  await saysOf('updates/changed-late', (answer) => Object.keys(answer).sort());
  expect(packages.offered.install).toEqual([]);
});
