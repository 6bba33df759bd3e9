import { expect, test } from 'vitest';
import type { HaService } from '../../../../src/core/ha/ha.ts';
import { haArmingFrom, haPlacementsFrom } from '../../../../src/core/ha/ha-config.ts';
import {
  type HaView,
  haAllowsNode,
  haCarriesOnTo,
  haChoicesFor,
  haFailoverOf,
  haMoveTo,
  readHaView,
  withHaService,
  withHaSettings,
} from '../../../../src/core/ha/ha-moves.ts';
import {
  DatacenterOptionsAnswer,
  HaGroupsAnswer,
  HaResourcesAnswer,
  HaRulesAnswer,
} from '../../../../src/core/pve/answers/for-commands.ts';
import { anywhere, fakeView, fourNodes } from '../../../support/commands/fake-cluster-reader.ts';
import { has } from '../../../support/commands/outcomes.ts';

interface Site {
  readonly rules?: readonly object[];
  readonly group?: object;
  readonly resource?: object;
  readonly crs?: unknown;
  readonly areOptionsUnread?: true;
  readonly service?: Partial<HaService>;
  /** The service of guest 2. */
  readonly second?: Partial<HaService>;
  readonly view?: Partial<HaView>;
}

/** Node a is away. Guests 1 and 2 run on b, and guest 3 on c. The settings are those of guest 1. */
function viewOf({ rules = [], group, resource, crs, areOptionsUnread, service, second, view }: Site): HaView {
  const config = {
    resources: HaResourcesAnswer.parse([
      { sid: 'ct:1', ...(group && { group: 'g' }), ...resource },
      { sid: 'ct:2' },
      { sid: 'vm:3' },
    ]),
    rules: HaRulesAnswer.parse(rules),
    groups: HaGroupsAnswer.parse(group ? [{ group: 'g', type: 'group', ...group }] : []),
    nodes: ['a', 'b', 'c', 'd'],
  };
  return {
    services: [
      { sid: 'ct:1', node: 'b', ...service },
      { sid: 'ct:2', node: 'b', ...second },
      { sid: 'vm:3', node: 'c' },
    ],
    placements: haPlacementsFrom(
      config,
      areOptionsUnread ? undefined : DatacenterOptionsAnswer.parse(crs ? { crs } : {}).crs,
    ),
    available: ['b', 'c', 'd'],
    maintenanceOrigins: new Map(),
    arming: 'armed',
    ...view,
  };
}

const on = (nodes: string, more = {}) => ({
  rule: 'r',
  type: 'node-affinity',
  resources: 'ct:1',
  digest: 'f',
  order: 1,
  nodes,
  ...more,
});
const between = (affinity: string, resources: string) => ({
  rule: affinity,
  type: 'resource-affinity',
  affinity,
  resources,
});
const PREFERS_A = [on('a:2,b:1')];
const TOGETHER = between('positive', 'ct:1,ct:2');
const APART = between('negative', 'ct:1,ct:2');
const BALANCER = { ha: 'dynamic', 'ha-auto-rebalance': 1, 'ha-auto-rebalance-threshold': '20' };
const LEFT_A = { maintenanceOrigins: new Map([['ct:1', 'a']]) };
const NO_FAILBACK = { failback: 0 };
const AVOID = { affinity: 'negative', strict: 1 };

// biome-ignore format: this is a table
test.each<[string, Site, string]>([
  ['no rule', {}, 'no'],
  ['equal priorities', { rules: [on('a:1,b:1')] }, 'no'],
  ['a higher priority', { rules: PREFERS_A }, 'will failback'],
  ['a rule that names only that node', { rules: [on('a')] }, 'will failback'],
  ['a better third node', { rules: [on('c:3,a:2,b:1')] }, 'no'],
  ['an equally good third node', { rules: [on('c:2,a:2,b:1')] }, 'may failback'],
  ['failback off', { rules: PREFERS_A, resource: NO_FAILBACK }, 'no'],
  ['failback off on a forbidden node', { rules: [on('a', { strict: 1 })], resource: NO_FAILBACK }, 'will displaced'],
  ['a disabled rule', { rules: [on('a', { disable: 1, weight: 3 })] }, 'no'],
  ['a group that prefers it', { group: { nodes: 'b:1,a:2' } }, 'will failback'],
  ['a group of equals', { group: { nodes: 'b,a' } }, 'no'],
  ['a group with nofailback', { group: { nodes: 'a:2,b', nofailback: 1 } }, 'no'],
  ['a rule that avoids it', { rules: [on('a', AVOID)], crs: BALANCER }, 'no'],
  ['a rule that avoids all others', { rules: [on('b,c,d', { affinity: 'negative' })] }, 'will failback'],
  ['its maintenance over', { view: LEFT_A }, 'will maintenance'],
  ['its maintenance over and failback off', { view: LEFT_A, resource: NO_FAILBACK }, 'no'],
  ['the balancer and failback off', { crs: BALANCER, resource: NO_FAILBACK }, 'may balancer'],
  ['the balancer and a higher priority', { crs: BALANCER, rules: PREFERS_A }, 'will failback balancer'],
  ['the balancer and a lower priority', { crs: BALANCER, rules: [on('a:1,b:2')] }, 'no'],
  ['the balancer under the basic scheduler', { crs: { 'ha-auto-rebalance': 1 } }, 'no'],
  ['an exemption from the balancer', { crs: BALANCER, resource: { 'auto-rebalance': 0 } }, 'no'],
  ['rebalancing on start', { crs: 'ha=static,ha-rebalance-on-start=1' }, 'may on-start'],
  ['the rule of a partner', { rules: [TOGETHER, on('a', { resources: 'ct:2' })] }, 'will failback together'],
  ['a partner that fails back', { rules: [TOGETHER, on('a')], resource: NO_FAILBACK }, 'may together'],
  ['a stopped guest', { rules: PREFERS_A, service: { requested: 'stopped' } }, 'may failback'],
  ['an ignored guest', { rules: PREFERS_A, service: { requested: 'ignored' } }, 'no'],
  ['HA disarmed', { rules: PREFERS_A, view: { arming: 'ignore' } }, 'may failback'],
  ['unread options', { areOptionsUnread: true }, 'unknown'],
  ['a new scheduler', { crs: { ha: 'thermal' } }, 'unknown'],
  ['a new option of the scheduler', { crs: { 'ha-consolidate': 1 } }, 'unknown'],
  ['a new kind of rule for another guest', { rules: [on('a', { type: 'zone', resources: 'vm:3' })] }, 'no'],
  ['a guest that is there already', { crs: BALANCER, service: { node: 'a' } }, 'no'],
  ['a guest that HA does not know', { view: { services: [] } }, 'no'],
  ['a rival that runs there', { rules: [APART, on('a')], second: { node: 'a' }, view: { available: ['a', 'b'] } }, 'no'],
  ['a rival that may leave before', { rules: [APART, on('a')], second: { node: 'a' } }, 'may failback'],
  ['a partner that stays', { rules: [TOGETHER] }, 'no'],
  ['a partner that runs there', { rules: [TOGETHER], second: { node: 'a' } }, 'may together'],
  ['a partner that is stopped there', { rules: [TOGETHER], second: { node: 'a', requested: 'stopped' } }, 'no'],
  ['a partner that is ignored there', { rules: [TOGETHER], second: { node: 'a', requested: 'ignored' } }, 'no'],
  ['a partner that is rebalanced on start', { rules: [TOGETHER], crs: 'ha-rebalance-on-start=1' }, 'may on-start'],
  ['a partner with an unclear setting', { view: { placements: [{ ...anywhere('ct:1'), together: ['ct:2'] }, { ...anywhere('ct:2'), unknown: 'pinned' }] } }, 'may together'],
])('whether HA moves a guest to a node that returns, with %s', (_, site, expected) => {
  const forecast = haMoveTo(viewOf(site), 1, 'a');
  expect([forecast.moves, ...('reasons' in forecast ? forecast.reasons : [])].join(' ')).toBe(expected);
});

// biome-ignore format: this is a table
test.each<[string, Site, string | string[]]>([
  ['no rule', {}, ['c', 'd']],
  ['priorities', { rules: [on('a:9,c:1,d:2')] }, ['d']],
  ['a strict rule whose other node is away', { rules: [on('a,b', { strict: 1 })] }, 'no-node'],
  ['a restricted group whose other node is away', { group: { nodes: 'a,b', restricted: 1 } }, 'no-node'],
  ['a node to avoid', { rules: [on('c', AVOID)] }, ['d']],
  ['only forbidden nodes left', { rules: [on('c,d', AVOID)] }, 'no-node'],
  ['only avoided nodes left', { rules: [on('c,d', { affinity: 'negative' })] }, ['c', 'd']],
  ['a rival', { rules: [between('negative', 'ct:1,vm:3')] }, ['d']],
  ['the rival of a partner', { rules: [TOGETHER, between('negative', 'ct:2,vm:3')] }, ['d']],
  ['a rival on the only preferred node', { rules: [on('b,c'), between('negative', 'ct:1,vm:3')] }, 'no-node'],
  ['the partner of a partner', { rules: [TOGETHER, between('positive', 'ct:2,vm:3')] }, ['c']],
  ['HA disarmed', { view: { arming: 'freeze' } }, 'disarmed'],
  ['HA disarmed during the fencing', { view: { arming: 'freeze' }, service: { crmState: 'fence' } }, ['c', 'd']],
  ['a stopped guest', { service: { requested: 'stopped' } }, 'not-wanted'],
  ['an ignored guest', { service: { requested: 'ignored' } }, 'unmanaged'],
  ['a guest in error', { service: { crmState: 'error' } }, 'stuck'],
  ['a frozen guest', { service: { crmState: 'freeze' } }, 'stuck'],
  ['the older word for started', { service: { requested: 'enabled' } }, ['c', 'd']],
  ['a stopped rival', { rules: [APART], second: { node: 'c', requested: 'stopped' } }, ['c', 'd']],
  ['an open group whose other node is away', { group: { nodes: 'a,b' } }, ['c', 'd']],
  ['a node rule that it shares', { rules: [on('a', { ...AVOID, resources: 'ct:1,vm:3' })] }, ['c', 'd']],
  ['HA disarmed and ignoring its guests', { view: { arming: 'ignore' } }, 'disarmed'],
  ['HA disarmed during the recovery', { view: { arming: 'freeze' }, service: { crmState: 'recovery' } }, ['c', 'd']],
])('where HA starts a guest whose node fails, with %s', (_, site, expected) => {
  const failover = Array.isArray(expected) ? { will: 'start-elsewhere', nodes: expected } : { will: 'not-start', because: expected };
  expect(haFailoverOf(viewOf(site), 1)).toEqual(failover);
});

test.each<[string, Site]>([
  ['a new kind of rule', { rules: [on('a', { type: 'zone' })] }],
  ['a new kind of rule for a partner', { rules: [TOGETHER, on('a', { type: 'zone', resources: 'ct:2' })] }],
  ['a rule that selects guests in a new way', { rules: [on('a', { resources: 'tag:web' })] }],
  ['a new field of a rule', { rules: [on('a', { invert: 1 })] }],
  ['a new affinity', { rules: [on('a', { affinity: 'neutral' })] }],
  ['a new strictness', { rules: [on('a', { strict: 'soft' })] }],
  ['a new way to write nodes', { rules: [on('!a')] }],
  ['rules in conflict', { rules: [on('a', { errors: { resources: ['used twice'] } })] }],
  ['a new field of a group', { group: { nodes: 'a', sticky: 1 } }],
  ['a missing group', { resource: { group: 'gone' } }],
  ['a new field of the resource', { resource: { pinned: 1 } }],
  ['a new value of failback', { resource: { failback: 'later' } }],
  ['a new state of arming', { view: { arming: haArmingFrom('paused', undefined) } }],
  ['unread rules', { view: { placements: [] } }],
  ['a rule without a type', { rules: [{ rule: 'r', resources: 'ct:1,vm:3', nodes: 'a' }] }],
  ['a node rule without nodes', { rules: [on('')] }],
  ['a rule between guests that names nodes', { rules: [{ ...TOGETHER, nodes: 'a' }] }],
  ['a rule between guests that is strict', { rules: [{ ...TOGETHER, strict: 1 }] }],
])('nothing is forecast with %s', (_, site) => {
  expect([haMoveTo(viewOf(site), 1, 'a').moves, haFailoverOf(viewOf(site), 1).will]).toEqual(['unknown', 'unknown']);
});

test('a rule that is not understood rules out no node, and is named as the doubt', () => {
  const view = viewOf({ rules: [on('c', { strict: 1, invert: 1 })] });
  expect(haAllowsNode(view.placements[0]!, 'd')).toBe(true);
  expect(haChoicesFor(view, 1, 'b')).toEqual(['c', 'd']);
  expect(haMoveTo(view, 1, 'a')).toEqual({ moves: 'unknown', why: has('invert') });
});

test('a partner that is taken along on a move does not draw the guest back', () => {
  expect(haMoveTo(viewOf({ rules: [TOGETHER] }), 1, 'b', 'c')).toEqual({ moves: 'no' });
});

test.each<[string, Site, string[]]>([
  ['no rule', {}, []],
  ['only the balancer', { crs: BALANCER }, []],
  ['two better nodes and the balancer', { rules: [on('b,c')], crs: BALANCER }, ['b', 'c']],
  ['a better node and failback off', { rules: [on('b')], resource: NO_FAILBACK }, []],
  ['a rule that forbids the node', { rules: [on('b', { strict: 1 })], resource: NO_FAILBACK }, ['b']],
])('where HA carries a guest on to after a move to d, with %s', (_, site, nodes) => {
  expect(haCarriesOnTo(viewOf(site), 1, 'd')).toEqual(nodes);
});

test('a changed setting concerns only its guest', () => {
  const { placements } = withHaSettings(viewOf({}), 2, { failback: false });
  expect(placements.map(({ failback }) => failback)).toEqual([true, false, true]);
});

test('a guest that HA manages keeps its rule in a new state', () => {
  const view = viewOf({ rules: PREFERS_A });
  const stopped = { sid: 'ct:1', node: 'b', requested: 'stopped' };
  expect(withHaService(view, stopped)).toEqual({ ...view, services: [...view.services.slice(1), stopped] });
});

test.each<[string, Site, object | undefined]>([
  ['off, as for the others', {}, undefined],
  ['on, as for the others', { crs: BALANCER }, { whileRunning: true, onStart: false }],
  ['unknown if it is the first', { view: { placements: [] } }, { unknown: has('load balancer') }],
])('a guest that is new to HA may run anywhere, and its balancing is %s', (_, site, balancing) => {
  const { placements } = withHaService(viewOf(site), { sid: 'ct:9', node: 'b' });
  expect(placements.at(-1)).toEqual({ ...anywhere('ct:9'), balancing });
});

test('HA starts guests on no node that is offline or in maintenance', async () => {
  const world = { ...fourNodes(), services: [{ sid: 'ct:103', node: 'ovh1' }], takenFrom: { 'ct:103': 'ovh3' } };
  const states = [{}, { hastate: 'online' }, { hastate: 'maintenance' }, { online: false }] as const;
  world.nodes = world.nodes.map((node, index) => ({ ...node, ...states[index] }));
  const { available, maintenanceOrigins } = await readHaView(fakeView(world));
  expect([available, maintenanceOrigins.get('ct:103')]).toEqual([['ovh1', 'ovh2'], 'ovh3']);
});

test('a cluster without HA guests need not say who left for maintenance', async () => {
  const view = await readHaView(fakeView({ ...fourNodes(), broken: { haMaintenanceOrigins: 'no manager' } }));
  expect(view.maintenanceOrigins.size).toBe(0);
});
