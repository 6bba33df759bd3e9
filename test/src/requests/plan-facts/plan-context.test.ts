import { expect, test } from 'vitest';
import { asking, commandOf, planningOf } from '../scripted-planning.ts';

test('a plan knows only the clusters and backup servers that its asker sees', async () => {
  const { planning, asked } = planningOf({ refuses: /^cluster.see Cluster lab|^ct.stop Cluster off/ });
  const command = commandOf();
  expect(await planning.plan(command, {}, asking)).not.toHaveProperty('notes');
  const { clusters, backupServers, everything, heldBack, underWay } = command.context;
  expect(clusters.map(({ name, reader, isDenied }) => [name, reader.name, isDenied?.('ct.stop')])).toEqual([
    ['off', 'off', true],
    ['unconfigured', 'unconfigured', false],
  ]);
  expect(asked.at(-1)?.context.risk).toBe('routine');
  const storage = { settings: { fingerprint: 'aa:bb' } } as never;
  expect(backupServers?.map(({ name, serves }) => [name, serves(storage)])).toEqual([['near', true]]);
  expect([everything.name, heldBack, await underWay()]).toMatchObject(['off', undefined, [{}, {}]]);
});

test('a plan reaches GitHub, roles, orders and the nodes through its context', async () => {
  const nodes = { has: () => true };
  const parts = {
    github: { keys: (login: string) => [`key of ${login}`] },
    people: { roleSourcesOf: (id: string) => [`role of ${id}`] },
    orders: (cluster: string) => ({ keepOff: [cluster] }),
    ssh: new Map([['off', { reader: nodes }]]),
  };
  const command = commandOf();
  await planningOf({ parts }).planning.plan(command, {}, asking);
  const { github, rolesOf, keepOffOrders, clusters, root } = command.context;
  const answers = [await github.keys('ben'), await rolesOf('ben'), await keepOffOrders(), root];
  expect(answers).toEqual([['key of ben'], ['role of ben'], ['off'], '/pve ']);
  expect(clusters.map((cluster) => cluster.nodes.has('ovh1'))).toEqual([true, false, false]);
});
