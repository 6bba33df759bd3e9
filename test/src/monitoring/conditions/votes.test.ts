import { describe, expect, test } from 'vitest';
import { QUORUM_FACTS_ENDPOINT } from '../../../../src/monitoring/conditions/corosync-links.ts';
import { DetectorDriver, gistOf } from '../detector-driver.ts';

const NOW = 1_795_000_000;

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
