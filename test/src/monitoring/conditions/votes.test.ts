import { describe, expect, test } from 'vitest';
import { DAY } from '../../../../src/core/basics/time-units.ts';
import { QUORUM_FACTS_ENDPOINT } from '../../../../src/monitoring/conditions/corosync-links.ts';
import { type Case, PolledCluster } from '../alert-state.ts';
import { DetectorDriver, gistOf } from '../detector-driver.ts';
import { NOW } from '../sample-resources.ts';

describe('votes', () => {
  const nodes = (votes: Readonly<Record<string, number>>) =>
    Object.entries(votes).map(([name, count]) => ({ name, quorum_votes: `${count}` }));
  const see = (watch: DetectorDriver, votes: Readonly<Record<string, number>>, at: number) =>
    gistOf(watch.sees('/cluster/config/nodes', nodes(votes), at));
  const counted = (watch: DetectorDriver, at: number, ...expected: readonly number[]) =>
    gistOf(
      watch.sees(
        QUORUM_FACTS_ENDPOINT,
        Object.fromEntries(expected.map((one, n) => [`ovh${n}`, { expected: one }])),
        at,
        {
          via: 'ssh',
        },
      ),
    );

  test('that somebody changes are told once, until they are as before or a day has passed', () => {
    const watch = new DetectorDriver();
    expect(see(watch, { ovh1: 1, ovh2: 1 }, NOW)).toEqual([]);
    expect(see(watch, { ovh1: 1, ovh2: 1, ovh3: 1 }, NOW + 60)).toEqual([]);
    expect(see(watch, { ovh1: 2, ovh2: 1, ovh3: 1 }, NOW + 120)).toEqual(['votes-unexpected warning opens']);
    expect(watch.news.at(-1)!.text).toBe('Votes CHANGED: ovh1 has 2, had 1\nQuorum now needs 3 of 4 votes.');
    expect(see(watch, { ovh1: 2, ovh2: 1, ovh3: 1 }, NOW + 180)).toEqual([]);
    expect(see(watch, { ovh1: 1, ovh2: 1, ovh3: 1 }, NOW + 240)).toEqual(['votes-expected info ends']);
    expect(see(watch, { ovh1: 2, ovh2: 1, ovh3: 1 }, NOW + 300)).toEqual(['votes-unexpected warning opens']);
    expect(see(watch, { ovh1: 2, ovh2: 1, ovh3: 1 }, NOW + 300 + 86_400)).toEqual(['votes-expected info ends']);
    expect(watch.news.filter(({ phase }) => phase === 'ends').map(({ unseen }) => unseen)).toEqual([undefined, true]);
    expect(see(watch, { ovh1: 2, ovh2: 1, ovh3: 1 }, NOW + 400 + 86_400)).toEqual([]);
  });

  test('are no longer lowered once the missing node has been removed', () => {
    const watch = new DetectorDriver();
    see(watch, { ovh1: 1, ovh2: 1 }, NOW);
    expect(counted(watch, NOW + 10, 1)).toEqual(['votes-unexpected warning opens']);
    expect(see(watch, { ovh1: 1 }, NOW + 60)).toEqual(['votes-expected info ends']);
  });

  test('that corosync was told to do without are dangerous, for as long as it does', () => {
    const watch = new DetectorDriver();
    expect(counted(watch, NOW, 1)).toEqual([]);
    see(watch, { ovh1: 1, ovh2: 1, ovh3: 1 }, NOW);
    // With a QDevice it expects more; a node that lags behind proves nothing.
    expect([counted(watch, NOW, 4, 4, 4), counted(watch, NOW, 3, 3, 1)]).toEqual([[], []]);
    expect(counted(watch, NOW + 300, 1, 1)).toEqual(['votes-unexpected warning opens']);
    expect(watch.news.at(-1)!.text).toContain('Expected votes LOWERED: corosync expects 1 of 3');
    expect(see(watch, { ovh1: 1, ovh2: 1, ovh3: 1 }, NOW + 2 * 86_400)).toEqual([]);
    expect(counted(watch, NOW + 3 * 86_400, 3, 3, 3)).toEqual(['votes-expected info ends']);
  });
});

describe('ovh1 and ovh2 were given a second vote', () => {
  const votes = (cluster: PolledCluster, byNode: Record<string, number>) =>
    cluster.sees(
      '/cluster/config/nodes',
      Object.entries(byNode).map(([name, count]) => ({ name, node: name, quorum_votes: String(count) })),
    );
  const [usual, changed] = [
    { ovh1: 1, ovh2: 1, ovh3: 1 },
    { ovh1: 2, ovh2: 2, ovh3: 1 },
  ];

  test.each<Case>([
    ['both have one again', (c) => votes(c, usual), 'resolved'],
    ['one has one again', (c) => votes(c, { ...usual, ovh2: 2 }), 'stays open'],
    ['the list is empty', (c) => votes(c, {}), 'stays open'],
    ['it stays so for almost a day', (c) => votes(c.waits(DAY - 1), changed), 'stays open'],
    ['it stays so for a day', (c) => votes(c.waits(DAY), changed), 'no longer seen'],
    ['one has one again, and the other has left', (c) => votes(c, { ovh1: 1, ovh3: 1 }), 'no longer seen'],
  ])('%s', (_, happens, alertState) => {
    const cluster = votes(votes(new PolledCluster(), usual), changed);
    happens(cluster);
    expect(cluster.alertState('quorum/votes')).toBe(alertState);
  });

  test('the end lists the votes', () => {
    const end = votes(votes(votes(new PolledCluster(), usual), changed), usual).last('quorum/votes');
    expect([end.facts, end.text]).toEqual([{ votes: usual, expected: usual }, expect.stringMatching(/ovh1 1.*ovh3 1/)]);
  });
});
