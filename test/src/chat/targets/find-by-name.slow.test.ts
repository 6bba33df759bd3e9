import { expect, onTestFinished, test } from 'vitest';
import type { FleetClusterName } from '../../../../adapters/simulator/fleet/worlds.ts';
import { OF_S1, useThreeClusters } from '../three-clusters.ts';

const { answer, completions, guestOf, opened } = useThreeClusters();

/** No poll follows, so monitoring does not know the name. */
function rename(cluster: FleetClusterName, vmid: number, hostname: string): void {
  guestOf(cluster, vmid).config['hostname'] = hostname;
  opened().world.fleet.cluster(cluster).world.reports.catchUp();
}

test('a guest, its job or a node is found in the cluster that has it, and the card names that', async () => {
  expect(await answer('alice', 'show s6-g2')).toContain('CT 102 s6-g2: running on s6a · cluster s6');
  expect(await answer('alice', 'snapshot list 101101')).toContain('cluster z1');
  expect(await answer('alice', 'show z1b')).toMatch(/Node z1b is up.*cluster z1/);
  expect(await answer('alice', 'start s1-g4')).toMatch(/CT 104 s1-g4.*cluster s1/);
  expect(await answer('alice', 'replication run 101101-0')).toContain('cluster z1');
});

test('a number that two clusters use gets a button for each of them, and for no other', async () => {
  const { alice } = opened();
  const question = await answer('alice', 'show 101');
  expect(question).toContain('Cluster s1: CT 101 s1-g1 on s1a\nCluster s6: CT 101 s6-g1 on s6a');
  expect(question).not.toContain('z1');
  await alice.clicks('Cluster s6');
  await alice.reads('CT 101 s6-g1: running on s6a');
});

test('a hidden guest is neither offered nor told from one that does not exist', async () => {
  expect(await answer('oscar', 'show 101')).toContain('CT 101 s1-g1: running');
  const hidden = await answer('oscar', 'show s6-g1');
  expect(hidden).toContain('There is no guest or node s6-g1');
  expect(hidden).not.toContain('101 s6-g1');
  expect(await answer('oscar', 'show 10.17.1.2')).toContain('No guest was found with the address');
  expect(await completions('oscar', 'show', 'vmid', 's6-g1')).not.toContainEqual(
    expect.objectContaining({ label: expect.stringContaining('s6-g1') }),
  );
});

test('a name that is a moment old is found, and makes the bot ask if it is now the second', async () => {
  rename('s6', 103, 'fresh');
  expect(await answer('alice', 'show fresh')).toContain('CT 103 fresh: running on s6a');
  rename('s6', 103, 's1-g3');
  expect(await answer('alice', 'shutdown s1-g3')).toContain('which cluster?');
  rename('s6', 103, 's6-g3');
});

test('a channel’s own cluster comes first, and no change leaves it', async () => {
  expect(await answer('alice', 'show 101', OF_S1)).toContain('CT 101 s1-g1');
  expect(await answer('alice', 'show s6-g2', OF_S1)).toContain('CT 102 s6-g2');
  expect(await answer('alice', 'backup list s6-g2', OF_S1)).toMatch(/backups: CT 102 s6-g2.*cluster s6/);
  expect(await answer('alice', 'shutdown s6-g2', OF_S1)).toContain('ask in a channel of s6');
  expect(await answer('alice', 'shutdown 102 cluster:all')).toContain('it is for one cluster at a time');
});

test('the tasks of a number that no guest has any more are asked for by cluster', async () => {
  expect(await answer('alice', 'task list 101999')).toContain('A destroyed guest is looked for in one cluster only');
});

test('a command that a card suggests works as it is printed', async () => {
  const [, suggested = ''] = /\/pve (.*) for more/.exec(await answer('alice', 'ct list cluster:s6')) ?? [];
  expect(suggested).toBe('ct show 100 cluster:s6');
  expect(await answer('alice', suggested)).toContain('CT 100 s6-g0');
});

test('a template is shown and refused as a template, except to somebody who may not see it', async () => {
  const { world, alice, oscar } = opened();
  const guest = world.fleet.cluster('s6').world.state.guests.get(101)!;
  onTestFinished(async () => {
    guest.template = false;
    await world.passes(1, 1);
  });
  guest.template = true;
  await world.passes(1, 1);
  await alice.says('show s6-g1');
  await alice.reads('s6-g1: template on s6a', 'Size');
  await alice.says('set s6-g1 onboot:yes');
  await alice.reads('101 s6-g1 is a template');
  await oscar.says('set 101 onboot:yes cluster:s6');
  await oscar.reads('No guest with the number 101 was found');
  expect(oscar.sees().join()).not.toContain('is a template');
});
