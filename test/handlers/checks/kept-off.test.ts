import { expect, test } from 'vitest';
import { keptOffCheck } from '../../../handlers/checks/kept-off.ts';
import { planOf, refusalOf } from '../../support/commands/call-command.ts';
import { fourNodes, withNodesOff } from '../../support/commands/fake-cluster-reader.ts';
import { all, around, itsJob, node, off, placed, preferring, ruled } from '../../support/commands/scenario.ts';
import { cases } from './cases.ts';
import { expectFindings, NOTHING, type Row, refused, risk } from './findings.ts';
import {
  create,
  download,
  giveBack,
  ha,
  haRule,
  maintenance,
  move,
  powerOff,
  reboot,
  recover,
  replace,
  replication,
  start,
} from './sample-changes.ts';

/** 103 runs on ovh1, and is replicated to ovh3. */
const without = (...nodes: string[]) => withNodesOff(fourNodes(), ...nodes);
const job = { job: '103-0' };
const order = (node: string) => ({ keptOff: [{ node, alert: 'k3m9x', isSoon: false }] });

test('a job is not run towards a node that must stay off, also before it has turned round', async () => {
  for (const ends of [{}, { source: 'ovh3', target: 'ovh1' }]) {
    const world = without('ovh3');
    world.jobs = [{ ...world.jobs[0]!, ...ends, disabled: true }];
    expect(await refusalOf('replication enable', job, world, order('ovh3'))).toMatchObject({
      why: 'this needs ovh3, which must not be started or reconnected yet',
      next: expect.stringContaining('alert show k3m9x'),
    });
  }
});

test('nothing is said of a job that gets disabled or leads elsewhere, or of a node that is up again', async () => {
  const plans = await Promise.all([
    planOf('replication disable', job, without('ovh3'), order('ovh3')),
    planOf('replication run', job, without('ovh2'), order('ovh2')),
    planOf('replication run', job, without(), order('ovh3')),
  ]);
  expect(plans.flatMap(({ risks }) => risks.map(({ code }) => code))).not.toContain('kept-off');
});

test('a rule that makes HA prefer the node says the order, and one that only names it does not', async () => {
  const { world: underHa, around } = cases.find(({ command }) => command.name === 'ha set')!;
  const saidOf = async (nodes: string) => {
    const world = underHa();
    withNodesOff(world, 'ovh3');
    const { risks } = await planOf('ha set', { vmid: '103', nodes, strict: 'no' }, world, {
      ...around,
      ...order('ovh3'),
    });
    return risks.find(({ code }) => code === 'kept-off')?.says;
  };
  expect(await saidOf('ovh3,ovh1')).toMatch(
    /^After this, HA may move guests to ovh3 as soon as that is up\. Do not start or reconnect ovh3\./,
  );
  expect(await saidOf('ovh1,ovh3')).toBeUndefined();
});

const keptOff = (isSoon = false) => all(off('ovh3'), around({ keptOff: [{ node: 'ovh3', alert: 'k3m9x', isSoon }] }));
const there = { node: 'ovh3' };
const NEEDS_IT = refused('conflict', 'ovh3, which must not be started or reconnected yet', 'k3m9x', '"nodes":["ovh3"]');
const NEEDING = {
  'a new guest': create(there),
  'a restore in place': replace(there),
  'a start': start(there),
  'a move': move({ target: 'ovh3' }),
  'a recovery': recover(),
  'a download': download(there),
  'a reboot': reboot(there),
  'its return': giveBack(there),
  'the end of its maintenance': maintenance({ ...there, enable: false }),
  'a run of a job': replication(),
  'a job that is enabled': replication({ how: 'enable' }),
};
const ATTRACTS = [risk('kept-off', null, /^After this, HA may move guests to ovh3/, 'Do not start or reconnect ovh3')];
const rule = (priorities: Record<string, number>) => haRule({ home: preferring(priorities) });
const notUnderstood = placed({ unknown: 'a new rule' });

// biome-ignore format: this is a table
test.each<Row>([
  ...Object.entries(NEEDING).map(([name, change]): Row => [`refuses ${name} that needs the node`, change, NEEDS_IT]),
  ['says "not yet" of a node that may soon be started', start(there), refused('conflict', 'must not be started or reconnected yet'), keptOff(true)],
  ['lets the node be shut down', powerOff(there), NOTHING],
  ['lets it go into maintenance', maintenance(there), NOTHING],
  ['lets work go to another node', [start(), move()], NOTHING],
  ['forgets the order once the node is up, though another is off', start(there), NOTHING, node('ovh3', { online: true }), off('ovh4')],
  ['looks at the job that is meant', replication({ job: '103-1' }), NOTHING],
  ['looks at the other end of a job that has not turned round', replication(), NEEDS_IT, itsJob({ source: 'ovh3', target: 'ovh1' })],
  ['says nothing of a new job that leads elsewhere', replication({ how: 'add', target: 'ovh4' }), NOTHING],
  ['repeats it where HA prefers the node from now on', rule({ ovh1: 1, ovh3: 2 }), ATTRACTS, ruled(103, { ovh1: 1 })],
  ['does not where both nodes rank the same', rule({ ovh1: 2, ovh3: 2 }), NOTHING, ruled(103, { ovh1: 1 })],
  ['does not where HA preferred it before', rule({ ovh3: 5 }), NOTHING, ruled(103, { ovh3: 2 })],
  ['repeats it where failback is allowed again', [ha({ vmid: 110 }), ha({ failback: true })], ATTRACTS, ruled(103, { ovh3: 2 }), placed({ failback: false })],
  ['repeats it where a rule that is not understood gets its failback again', ha({ failback: true }), ATTRACTS, ruled(103, {}), placed({ failback: false, unknown: 'a new rule' })],
  ['does not for a preferred node while failback stays off', rule({ ovh1: 1, ovh3: 2 }), NOTHING, ruled(103, { ovh1: 1 }), placed({ failback: false })],
  ['repeats it for new nodes beside a rule that is not understood', rule({ ovh1: 1, ovh3: 2 }), ATTRACTS, ruled(103, { ovh1: 1 }), notUnderstood],
  ['repeats it for a guest that joins HA under such a rule', ha({ how: 'add' }), ATTRACTS, ruled(103, {}), notUnderstood],
  ['repeats it where such a guest may be rebalanced again', [ha(), ha({ rebalance: true })], ATTRACTS, ruled(103, {}), notUnderstood],
  ['does not for a guest that leaves HA', [rule({ ovh1: 1, ovh3: 2 }), ha({ how: 'remove' })], NOTHING, ruled(103, { ovh1: 1 })],
  ['does not where failback is stopped', ha({ failback: false }), NOTHING, ruled(103, { ovh3: 2 })],
  ['does not for the failback of another guest', ha({ vmid: 110, failback: true }), NOTHING, ruled(103, { ovh3: 2 })],
])('the check kept-off %s', (_name, changes, finds, ...given) =>
  expectFindings(keptOffCheck, changes, finds, keptOff(), ...given),
);

test('the check kept-off repeats the order for a new job, which only waits', () =>
  expectFindings(
    keptOffCheck,
    [start(), replication({ how: 'add', target: 'ovh3' })],
    [risk('kept-off', null, /^This replicates to ovh3/, 'Do not start or reconnect ovh3')],
    keptOff(),
  ));

test('the check kept-off repeats it where the load balancer may move a guest again', () =>
  expectFindings(
    keptOffCheck,
    ha({ rebalance: true }),
    ATTRACTS,
    keptOff(),
    ruled(103, { ovh1: 1, ovh3: 1 }),
    placed({ autoRebalance: false, balancing: { whileRunning: true, onStart: false } }),
  ));

const orders = ['ovh3', 'ovh4'].map((node) => ({ node, alert: `of-${node}`, isSoon: false }));

// biome-ignore format: this is a table
test.each<Row>([
  ['names the order of the node that is needed', [start(), move({ target: 'ovh4' })], refused('conflict', 'ovh4', 'of-ovh4')],
  ['says nothing of the job of a guest that is not listed', replication({ vmid: 999 }), NOTHING],
])('the check kept-off %s', (_name, changes, finds, ...given) =>
  expectFindings(keptOffCheck, changes, finds, off('ovh3', 'ovh4'), around({ keptOff: orders }), ...given),
);

test('the check kept-off repeats only the order of the node that a new job waits for', () =>
  expectFindings(
    keptOffCheck,
    replication({ how: 'add', target: 'ovh4' }),
    [risk('kept-off', null, /^(?!.*ovh3)(?!.*HA may)/, 'is up. Do not start or reconnect ovh4')],
    off('ovh3', 'ovh4'),
    around({ keptOff: orders }),
  ));
