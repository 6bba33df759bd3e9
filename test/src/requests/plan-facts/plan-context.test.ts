import { expect, test } from 'vitest';
import type { PlanContext } from '../../../../src/core/commands/command.ts';
import { START } from '../../runs/scripted.ts';
import { sample } from '../samples.ts';
import { asking, commandOf, planningOf, type Scenario } from '../scripted-planning.ts';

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

/** An alert that is open in the cluster `off`, and nowhere else. */
function withAlert(key: string, news: object): Scenario {
  const alert = { key, openedAt: START, news: [{ incident: key, phase: 'begins', ...news }] };
  const incidents = async ({ cluster, states }: { cluster: string; states: string[] }) =>
    cluster === 'off' && states.includes('open') ? [alert] : [];
  return { store: { incidents } };
}
const withSystem = (report: object): Scenario => ({
  parts: { systems: (cluster: string) => (cluster === 'off' ? [{ troubles: [], ...report }] : []) },
});
const LOST = { kind: 'node-lost', startedAt: 500, guests: [{ vmid: 103 }] };
const RECOVERED = { ...LOST, facts: { recovered: [{ vmid: 103, name: 'wiki', to: 'ovh3' }] } };
const SCRIPT = { name: 'run', call: { via: 'node', verb: 'script.run', args: { vmid: 103, name: 'deploy' } } };
const SCRIPT_RUNS = {
  lockHolder: async ([lock]: string[]) => (/off.*103/.test(lock!) ? 'r1' : undefined),
  request: async () => sample({}, { steps: [SCRIPT] as never }),
  steps: async () => [{ n: 0, state: 'intent' }],
};
const GUEST = { vmid: 103, type: 'lxc', node: 'ovh1', name: 'wiki', tags: [] } as never;
const LATER = { epochMs: START + 60_000 };

// The tests of guards bring their own context, so only these rows notice when a real one stops handing a fact on.
// biome-ignore format: this is a table
test.each<[string, Scenario, (context: PlanContext) => unknown, unknown]>([
  ['a storage on the root disk', withAlert('backup-on-root/ovh1/usb', {}), (context) => context.storagesOnRootDisk(), [{ node: 'ovh1', storage: 'usb' }]],
  ['the sides of a split', withAlert('quorum/split', { facts: { splitNodes: ['ovh1', 'ovh2'] } }), (context) => context.nodesInSplit(), ['ovh1', 'ovh2']],
  ['a damaged pool', withAlert('zfs', { node: 'ovh1', facts: { pool: 'tank', isDamaged: true } }), (context) => context.damagedPools('ovh1'), ['tank']],
  ['no damaged pool of another node', withAlert('zfs', { node: 'ovh2', facts: { pool: 'tank', isDamaged: true } }), (context) => context.damagedPools('ovh1'), []],
  ['no pool that is only degraded', withAlert('zfs', { node: 'ovh1', facts: { pool: 'tank' } }), (context) => context.damagedPools('ovh1'), []],
  ['the outage of a node', withAlert('node/ovh2', LOST), (context) => context.outage('ovh2'), { aliveAt: 500 }],
  ['the node with which a guest was lost', withAlert('node/ovh2', LOST), (context) => context.lostWithNode(103), { node: 'ovh2', aliveAt: 500 }],
  ['the guests that have left a node', withAlert('node/ovh2', RECOVERED), (context) => context.aftermath('ovh2'), { vmids: [103] }],
  ['a script that runs in a guest', { store: SCRIPT_RUNS }, (context) => context.openScriptIn(103), { run: 'r1', name: 'deploy' }],
  ['what the policies deny', { refuses: /^ct.restore \w+ off.103/ }, (context) => [context.isDenied('ct.restore', GUEST), context.isDenied('ct.stop', GUEST)], [true, false]],
  ['the policies that read a tag', {}, (context) => context.policiesReading({ tags: ['a'] }, { tags: [] }), ['reads a']],
  ['that the store may be an older copy', { store: { setting: async (name: string) => (name === 'store-doubt' ? '{"until":7}' : undefined) } }, (context) => context.storeDoubt, { until: 7 }],
  ['the storages that Ceph blocks', withSystem({ troubles: [{ blockedStorages: ['rbd'] }] }), (context) => context.blockedStorages, ['rbd']],
  ['the copies that Proxmox does not make', withSystem({ copies: { at: 7 } }), (context) => context.copies, { at: 7 }],
  ['the space in VMs', withSystem({ vmSpace: { at: 7 } }), (context) => context.vmSpace, { at: 7 }],
  ['the guest agents that are silent', { parts: { silentAgents: (cluster: string) => (cluster === 'off' ? [200] : []) } }, (context) => context.silentAgents(), [200]],
  ['the reserved numbers', { store: { reserved: () => ['vmid/off/200'] } }, (context) => [...context.reserved], ['vmid/off/200']],
])('a plan learns of %s', async (_, scenario, read, expected) => {
  const command = commandOf();
  await planningOf(scenario).planning.plan(command, {}, asking);
  expect(await read(command.context)).toMatchObject(expected as object);
});

test('a plan for a set time learns of the requests that are set for before it', async () => {
  const command = commandOf();
  const earlier = sample({ id: 'r7', state: 'approved' }, { at: LATER as never, steps: [] });
  const { planning } = planningOf({ store: { requests: async () => [earlier] } });
  await planning.plan(command, {}, { ...asking, at: { epochMs: LATER.epochMs + 1 } as never });
  expect(await command.context.setEarlier()).toEqual([earlier]);
});

test('a plan can ask whether the checks would refuse a part of it', async () => {
  const command = commandOf();
  const refusal = new Error('refused by a check');
  const checks = [{ name: 'refuses', inspect: () => Promise.reject(refusal) }];
  await planningOf({ parts: { checks } }).planning.plan(command, {}, asking);
  const { context } = command;
  await expect(context.assertStepsPass(sample().plan, context)).rejects.toBe(refusal);
});
