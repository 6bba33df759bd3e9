import { expect, test } from 'vitest';
import { OF_S1, useThreeClusters } from '../three-clusters.ts';

const { answer, guestOf, opened } = useThreeClusters();

test('lists span the clusters, and problems come first', async () => {
  const { world } = opened();
  guestOf('z1', 101105).lock = 'backup';
  world.fleet.cluster('z1').world.reports.catchUp();
  const list = await answer('alice', 'ct list');
  delete guestOf('z1', 101105).lock;
  expect(list).toContain('All 3 clusters: ct list');
  expect(list.match(/\b[sz]\d-g\d+/g)?.slice(0, 2)).toEqual(['z1-g5', 's1-g0']);
  expect(await answer('alice', 'ct list cluster:all', OF_S1)).toContain('s6-g0');
  expect(await answer('alice', 'proxy list')).toContain('All 3 clusters: proxy list');
  const nouns = ['vm', 'node', 'update', 'task', 'replication', 'ha', 'person'];
  for (const command of [...nouns.map((noun) => `${noun} list`), 'storage space', 'backup jobs', 'rules check'])
    expect(await answer('alice', command)).toContain(`One cluster in full: /pve ${command} cluster:`);
});

test('ssh list answers for all clusters', async () => {
  const { alice } = opened();
  await alice.says('ssh list');
  await alice.reads('All 3 clusters', 'Cluster s6: 0 SSH grants');
});
