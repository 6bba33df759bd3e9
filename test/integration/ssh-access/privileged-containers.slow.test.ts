import { afterEach, expect, test } from 'vitest';
import { wantedScriptHashes } from '../../../src/config/wanted-allowances.ts';
import type { World } from '../../support/fakes/bot-world.ts';
import { ed25519 } from '../../support/platforms/github-keys.ts';
import { accessIn, openSshAccessWorld } from './ssh-access.ts';

/** What plans say where no dry run on the node would show that a privileged container is closed. */

let world: World;
afterEach(() => world?.close());
const { granted, keysOf } = accessIn(() => world);

function restrictNodes(): void {
  for (const node of ['ovh1', 'ovh2', 'ovh3', 'ovh4']) {
    const agent = world.simulator.nodeProgram(node);
    agent.config &&= { ...agent.config, scripts: wantedScriptHashes(world.config, 'off'), privileged: [] };
  }
}

const makePrivileged = (vmid: number) => delete world.simulator.world.state.guests.get(vmid)?.config['unprivileged'];

test('a closed container gets no access and no new key, and loses an old one', async () => {
  world = await openSshAccessWorld({}, 'ask');
  await granted(103);
  restrictNodes();
  makePrivileged(103);
  await world.oscar.says('ssh grant person:alice vmid:103');
  await world.oscar.reads('was not granted', 'bascule setup node --privileged 103');
  world.github.change('alice-hub', ed25519('alice-new'));
  await world.oscar.says('ssh sync person:alice');
  await world.oscar.reads('gets no new keys', '--privileged 103');
  await world.nina.clicks('Approve', 'GitHub keys');
  await world.becomes('done', 'ssh sync');
  expect(keysOf(103, 'alice-hub')).toBe('');
});

test('a privileged container is not created for access that its node would refuse', async () => {
  world = await openSshAccessWorld({ cluster: { house: { ct: { unprivileged: false } } } }, 'ask');
  restrictNodes();
  await world.oscar.says('ct create hostname:lab person:alice');
  await world.oscar.reads('is privileged', 'bascule setup node --privileged 100');
});

test('a new node checks the services of a backup, and the plan says why not in a privileged copy', async () => {
  // The default token may not restore a privileged container.
  world = await openSshAccessWorld({ token: 'root@pam!root' }, 'ask');
  restrictNodes();
  makePrivileged(103);
  const ctime = Math.floor(world.clock.now() / 1000) - 3600;
  const file = { storage: 'backups', content: 'backup', format: 'tar.zst', size: 9e8, used: 9e8, ctime } as const;
  for (const vmid of [103, 110])
    world.simulator.world.volumes.push({ ...file, vmid, volid: `backups:backup/vzdump-lxc-${vmid}-x.tar.zst` });
  await world.oscar.says('backup test 110');
  await world.oscar.reads('CT 110', 'checks its services');
  await world.oscar.says('backup test 103');
  await world.oscar.reads('CT 103', 'Services not checked', 'bascule setup node --privileged');
});

test('approvers read of the way to the node when sudo is granted, extended or given new keys', async () => {
  world = await openSshAccessWorld({}, 'ask');
  makePrivileged(103);
  const agent = world.simulator.nodeProgram(world.guest(103)!.node);
  agent.config &&= { ...agent.config, privileged: ['103'] };
  const approve = async (command: string, options: string) => {
    await world.oscar.says(`${command} person:alice ${options}`);
    await world.nina.clicks('Approve', 'is privileged: root in it can become root on its node');
    await world.becomes('done', command);
  };
  await approve('ssh grant', 'vmid:103 sudo:yes for:1h');
  await approve('ssh extend', 'vmid:103 for:4h');
  world.github.change('alice-hub', ed25519('alice-new'));
  await approve('ssh sync', '');
});
