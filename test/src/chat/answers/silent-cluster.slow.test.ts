import { describe, expect, test } from 'vitest';
import { useThreeClusters } from '../three-clusters.ts';

const { answer, opened } = useThreeClusters();

describe('a silent cluster', () => {
  test('is only a bystander in a list of all clusters, which does not wait for its late sign of life', async () => {
    const { world } = opened();
    const { faults } = world.fleet.cluster('s6');
    faults.onRequest({ path: '/version', times: 9 }, { kind: 'delay', ms: 2_500 });
    faults.onRequest({ path: '/cluster/resources', times: 9 }, { kind: 'delay', ms: 5_000 });
    const list = await answer('alice', 'ct list');
    faults.clear();
    expect(list).toContain('Cluster s6: NO ANSWER, last seen');
    expect(list).toContain('100 s1-g0 · running');
  });

  test('gives what was last seen, with its age, even before monitoring has missed it', async () => {
    const { world } = opened();
    await world.passes(2);
    await world.fleet.switchLines(false, ['s6']);
    expect(await answer('alice', 'show s6-g2')).toMatch(/NO ANSWER, last seen .* ago with CT 102 s6-g2 running on s6a/);
    await world.passes(30, 10);
    for (const command of ['ct list', 'node list', 'backup list', 'replication list', 'recovery plan', 'show s6a'])
      expect(await answer('alice', `${command} cluster:s6`)).toMatch(/NO ANSWER, last seen 3\d min ago/);
    expect(await answer('alice', 'storage space s6a nas')).toMatch(/3\d min ago with nas 33 % full.*58\.6 TiB/s);
    expect(await answer('alice', 'update list s6a')).toMatch(/3\d min ago with 1 update known.*had 1 update 5\d min/s);
    expect(await answer('alice', 'task list s6-g2')).toMatch(/3\d min ago.*has no saved data for task list/s);
    const list = await answer('oscar', 'ct list');
    expect(list).toContain('Problems on 1 of 3 clusters: s6');
    expect(list).toContain('100 s6-g0 · was running');
    expect(list).not.toContain('s6-g1');
  });

  test('still counts for the names that it had, and no plan rests on them', async () => {
    expect(await answer('alice', 'shutdown 102')).toContain(
      'Cluster s6 does not answer. Last seen there: CT 102 s6-g2',
    );
    expect(await answer('alice', 'shutdown s6-g2')).toContain('could not be read: cluster s6');
    expect(await answer('alice', 'shutdown s1-g2')).toContain('shut down CT 102 s1-g2');
  });
});
