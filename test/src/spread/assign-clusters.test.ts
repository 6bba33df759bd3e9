import { expect, test } from 'vitest';
import { assignClusters } from '../../../src/spread/assign-clusters.ts';

const clusters = Array.from({ length: 100 }, (_, n) => `c${n}`);
const among = (ids: readonly number[], owners: ReadonlyMap<string, number> = new Map()) =>
  assignClusters({ members: ids.map((id) => ({ id, clusters })), owners });
const loads = (given: ReadonlyMap<string, number>) =>
  [...Map.groupBy(given.values(), String).values()].map(({ length }) => length).sort();
const moved = (from: ReadonlyMap<string, number>, to: ReadonlyMap<string, number>) =>
  clusters.filter((cluster) => from.get(cluster) !== to.get(cluster));

test('spread divides a hundred clusters evenly among the bots, and then moves none', () => {
  const three = among([1, 2, 3]);
  expect(loads(three)).toEqual([33, 33, 34]);
  expect(among([1, 2, 3], three)).toEqual(three);
});

test('a new bot gets its share, and nothing else moves', () => {
  const three = among([1, 2, 3]);
  const four = among([1, 2, 3, 4], three);
  expect(loads(four)).toEqual([25, 25, 25, 25]);
  expect(moved(three, four)).toHaveLength(25);
});

test('only the clusters of a dead bot move', () => {
  const three = among([1, 2, 3]);
  const two = among([1, 3], three);
  expect(loads(two)).toEqual([50, 50]);
  expect(moved(three, two)).toEqual(clusters.filter((cluster) => three.get(cluster) === 2));
});

test('a cluster goes only to a bot that has it in its config', () => {
  const members = [
    { id: 1, clusters: ['a'] },
    { id: 2, clusters: ['a', 'b', 'c', 'd'] },
  ];
  expect(Object.fromEntries(assignClusters({ members, owners: new Map([['a', 2]]) }))).toEqual({
    a: 1,
    b: 2,
    c: 2,
    d: 2,
  });
});
