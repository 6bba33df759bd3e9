import { expect, test } from 'vitest';
import type { GuestTraffic } from '../../src/core/cluster/guest-traffic.ts';
import { type Around, answerOf } from '../support/commands/call-command.ts';
import { fourNodes, NOW, withNodesOff } from '../support/commands/fake-cluster-reader.ts';

const MIB = 2 ** 20;
const traffic = (vmid: number, rates: Partial<GuestTraffic>) => ({ vmid, seconds: 30, at: NOW / 1000, ...rates });

/** Twenty guests on two nodes. The higher its number, the more a guest computes. */
function topOf(options: Record<string, string>, around: Around = {}) {
  const world = fourNodes();
  world.guests = Array.from({ length: 20 }, (_, n) => ({
    ...world.guests[0]!,
    ...{
      vmid: 300 + n,
      name: `g${n}`,
      node: `ovh${1 + (n % 2)}`,
      cores: 2,
      cpu: n / 100,
      memoryUsed: n === 5 ? 900 * MIB : undefined,
    },
  }));
  return answerOf('top', options, world, around);
}

test('top shows ten guests, led by the busiest of each measure', async () => {
  const rates = [traffic(301, { disk: 80 * MIB, network: 0 }), traffic(302, { disk: 0, network: 9 * MIB })];
  const { table, lines } = await topOf({}, { traffic: rates });
  expect(table?.rows).toHaveLength(10);
  expect(table?.rows.slice(0, 5)).toEqual([
    ['319 g19', 'ovh2', '19 % of 2 cores', 'unknown', 'unknown', 'unknown'],
    ['305 g5', 'ovh2', '5 % of 2 cores', '900 MiB', 'unknown', 'unknown'],
    ['301 g1', 'ovh2', '1 % of 2 cores', 'unknown', '80 MiB/s', '0 B/s'],
    ['302 g2', 'ovh1', '2 % of 2 cores', 'unknown', '0 B/s', '9 MiB/s'],
    ['318 g18', 'ovh1', '18 % of 2 cores', 'unknown', 'unknown', 'unknown'],
  ]);
  expect(lines).toContain('Disk and network are averages from the last 30 s, and unknown for 18 guests.');
});

test('top of one node leaves out the guests of the others, and hidden ones', async () => {
  const card = await topOf({ node: 'OVH1' }, { traffic: [traffic(302, { disk: MIB })], sees: (vmid) => vmid !== 302 });
  expect(card.table?.rows.map(([, node]) => node)).toEqual(Array(9).fill('ovh1'));
  expect(JSON.stringify(card)).not.toMatch(/302|ovh2|MiB\/s/);
});

test('an old rate is unknown, and whoever may not list guests gets none', async () => {
  const old = await topOf({}, { traffic: [traffic(301, { disk: MIB, at: NOW / 1000 - 3600 })] });
  expect(old.lines).toContainEqual(expect.stringContaining('Disk and network are unknown'));
  expect(old.table?.rows[0]).toEqual(['319 g19', 'ovh2', '19 % of 2 cores', 'unknown', '', '']);
  expect((await topOf({}, { may: (action) => action === 'node.list' })).table).toBeUndefined();
});

test('top says that a node is unreachable, and that the load of its guests is unknown', async () => {
  const card = await answerOf('top', {}, withNodesOff(fourNodes(), 'ovh2'));
  expect(card).toMatchObject({ title: '1 of 4 nodes UNREACHABLE: ovh2', tone: 'warning' });
  expect(card.lines).toContainEqual(expect.stringMatching(/^The load of \d guests? is unknown/));
});
