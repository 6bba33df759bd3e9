import { describe, expect, test } from 'vitest';
import { AT_ITS_LIMIT, ServicesDriver } from './services-driver.ts';

describe('processes killed for lack of memory', () => {
  test('are posted once with a button for more, and resolved when the container has more', () => {
    const cluster = new ServicesDriver([]);
    Object.assign(cluster.counters, AT_ITS_LIMIT);
    expect(cluster.lives(1)).toEqual(['OUT OF MEMORY: 104 db']);
    expect(cluster.news[0]!.offers).toMatchObject([{ command: 'ct resize', options: { vmid: '104', memory: '2048' } }]);
    const { counters } = cluster;
    const another = () => Object.assign(counters, { kills: counters.kills + 1, atOwnLimit: counters.atOwnLimit + 1 });
    expect(cluster.lives(5, another)).toEqual([]);
    counters.limit *= 2;
    expect(cluster.lives(1)).toEqual(['104 db has 2 GiB of memory now, and no process was killed since']);
  });

  test.each([
    [{ kills: 1, atLimit: 1 }, {}, 'a service in 104 db'],
    [{ kills: 1 }, {}, 'node a, processes killed in 104 db'],
    [{}, { own: { kills: 1, atLimit: 0 } }, 'node a'],
    [{}, { own: { kills: 1, atLimit: 1 } }, 'a service on a'],
    [{}, { vms: { kills: 1, atLimit: 0 } }, 'node a, a VM was killed'],
  ])('%j %j do not blame the limit of a container, and are over after a calm day', (counters, node, title) => {
    const cluster = new ServicesDriver([]);
    Object.assign(cluster.counters, counters);
    Object.assign(cluster.node, node);
    expect(cluster.lives(1)).toEqual([`OUT OF MEMORY: ${title}`]);
    expect(cluster.news[0]!.offers).toBeUndefined();
    cluster.counters.limit *= 2;
    expect(cluster.lives(1)).toEqual([]);
    cluster.at += 25 * 3600;
    expect(cluster.lives(1)).toEqual([expect.stringMatching(/^No process .* was killed for a day$/)]);
  });
});
