import { expect, test } from 'vitest';
import { openTestWorld } from '../../support/fakes/test-world.ts';

test('whoever would delete a replica hears of the damaged pool that monitoring has found', async () => {
  const world = await openTestWorld();
  const { node } = world.guest(103)!;
  world.simulator.world.node(node).damaged = new Map([['local-zfs', 26]]);
  await world.polls();

  await world.oscar.says('replication renew 103-0');
  const { plan } = await world.becomes('waiting');

  expect(plan.risks).toContainEqual({ code: 'damaged-pool', says: expect.stringContaining(`local-zfs on ${node}`) });
});

test('the plan of a destroy names the exclude-path that Proxmox reports for the job and the node', async () => {
  const world = await openTestWorld();
  const { backups, world: cluster } = world.simulator;
  const guest = world.guest(120)!;
  guest.running = false;
  cluster.reports.catchUp();
  const [job] = cluster.state.backupJobs.values();
  Object.assign(job!, { vmid: '120', excludedPaths: ['/srv/media', '/srv/tmp'] });
  cluster.node(guest.node).excludedPaths = ['/var/cache', '/opt/big'];
  backups.add(120, { storage: job!.storage });

  await world.alice.says('destroy 120');

  await world.alice.reads('Left out of backups: /var/cache, /opt/big (', 'Left out of backups: /srv/media, /srv/tmp (');
});
