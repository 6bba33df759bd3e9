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

test('top has a row for each measure with its three leaders, and Details has ten', async () => {
  const rates = [traffic(301, { disk: 80 * MIB, network: 0 }), traffic(302, { disk: 0, network: 9 * MIB })];
  const { table, lines, details } = await topOf({}, { traffic: rates });
  expect(table?.rows).toEqual([
    ['Most CPU', '319 g19 0.38 cores, 318 g18 0.36 cores, 317 g17 0.34 cores'],
    ['Most memory', '305 g5 900 MiB'],
    ['Most disk', '301 g1 80 MiB/s'],
    ['Most network', '302 g2 9 MiB/s'],
  ]);
  expect(details?.[0]).toMatch(
    /^Busiest by CPU: 319 g19 on ovh2 19 % of 2 cores, .*, 310 g10 on ovh1 10 % of 2 cores$/,
  );
  expect(lines).toContain('Disk and network are averages from the last 30 s, and unknown for 18 guests.');
});

test('top of one node leaves out the guests of the others, and hidden ones', async () => {
  const card = await topOf({ node: 'OVH1' }, { traffic: [traffic(302, { disk: MIB })], sees: (vmid) => vmid !== 302 });
  expect(card.table?.rows).toEqual([['Most CPU', '318 g18 0.36 cores, 316 g16 0.32 cores, 314 g14 0.28 cores']]);
  expect(JSON.stringify(card)).not.toMatch(/302|ovh2|MiB\/s/);
});

test('an old rate is unknown, and whoever may not list guests gets none', async () => {
  const old = await topOf({}, { traffic: [traffic(301, { disk: MIB, at: NOW / 1000 - 3600 })] });
  expect(old.lines).toContainEqual(expect.stringContaining('Disk and network are unknown'));
  expect(old.table?.rows.map(([measure]) => measure)).toEqual(['Most CPU', 'Most memory']);
  expect((await topOf({}, { may: (action) => action === 'node.list' })).table).toBeUndefined();
});

test('top says that a node is unreachable, and that the load of its guests is unknown', async () => {
  const card = await answerOf('top', {}, withNodesOff(fourNodes(), 'ovh2'));
  expect(card).toMatchObject({ title: '1 of 4 nodes UNREACHABLE: ovh2', tone: 'warning' });
  expect(card.lines).toContainEqual(expect.stringMatching(/^The load of \d guests? is unknown/));
});
