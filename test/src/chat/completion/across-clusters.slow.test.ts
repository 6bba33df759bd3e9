import { expect, test } from 'vitest';
import { PEOPLE } from '../../../support/fakes/bot-world.ts';
import { OF_S1, useThreeClusters } from '../three-clusters.ts';

const { answer, completions, opened } = useThreeClusters();

test('completion spans the clusters, and what is picked tells the cluster', async () => {
  expect(await completions('alice', 'ct start', 'vmid', '104')).toEqual(
    expect.arrayContaining([
      { label: '104 s1-g4 (s1a, stopped, cluster s1)', value: '104 s1-g4' },
      { label: '104 s6-g4 (s6a, stopped, cluster s6)', value: '104 s6-g4' },
    ]),
  );
  expect(await answer('alice', 'show vmid:"104 s6-g4"')).toContain('cluster s6');
  // The guest is on z1a, which is no target.
  const targets = await completions('alice', 'ct migrate', 'target', '', { vmid: 'z1-g0' });
  expect(targets.map(({ value }) => value)).toEqual(['z1b']);
  expect(await completions('alice', 'ct list', 'cluster', 'a')).toContainEqual({ label: 'all', value: 'all' });
});

test('completion in a cluster’s channel turns to the others where that has no match, but not for a change', async () => {
  const { world } = opened();
  const inChannel = async (command: string, typed: string) => {
    const actor = { platform: 'slack', id: PEOPLE.alice.slack, name: 'alice' } as const;
    const place = { platform: 'slack', channel: OF_S1 } as const;
    const query = { actor, place, command, option: 'vmid', typed, options: {}, limit: 25 };
    return (await world.bot.receiver.complete(query)).map(({ value }) => value);
  };
  expect(await inChannel('ct show', 'g2')).toEqual(['102']);
  expect(await inChannel('ct show', 's6-g2')).toEqual(['102 s6-g2']);
  expect(await answer('alice', 'ct show vmid:"102 s6-g2"', OF_S1)).toContain('CT 102 s6-g2');
  expect(await inChannel('ct stop', 's6-g2')).toEqual([]);
});
