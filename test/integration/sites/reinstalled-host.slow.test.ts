import { expect, test } from 'vitest';
import { letTimePass, openSmallSite } from '../../support/fakes/small-site.ts';

test('a host that comes back empty is not all back, and its cards lead to the backups of its guests', async () => {
  const { world } = await openSmallSite('one-host', 'Slack');
  const { alice, simulator } = world;
  const cluster = simulator.world;
  const guests = [...cluster.state.guests.values()];
  const { vmid } = guests[0]!;
  await simulator.unplug('pve');
  await letTimePass(world, 4, 2);
  cluster.state.guests.clear();
  for (const { volid, node } of cluster.volumes.filter(({ storage }) => storage === 'local-lvm'))
    cluster.dropVolume(volid, node);
  await simulator.plug('pve');
  // It takes two hours to connect the bot again.
  await letTimePass(world, 120, 120);
  await letTimePass(world, 10, 2);
  await alice.reads('NOT back', `${guests.length} guests`, 'no longer exist', `backup list vmid:${vmid}`);

  const restore = `restore vmid:${vmid} overwrite:yes start:yes`;
  await alice.says('backup list');
  await alice.reads(`No guests, but backups of ${guests.length} guests`, restore);
  await alice.says(`backup list ${vmid}`);
  await alice.reads('With its old number', restore);
  await alice.says(restore);
  await alice.reads('with its old number');
  await alice.confirms(`${vmid}`);
  await world.becomes('done');
  await letTimePass(world, 4, 2);
  await alice.reads('NOT back', `${guests.length - 1} guests`);

  await letTimePass(world, 8 * 24 * 60, 8 * 24 * 60);
  await letTimePass(world, 20, 10);
  await alice.reads('some of it was removed');
  expect(alice.sees().join()).not.toContain('All back');
});
