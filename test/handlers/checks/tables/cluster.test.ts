import { describe, expect, test } from 'vitest';
import { emptiedNodeCheck } from '../../../../handlers/checks/emptied-node.ts';
import { haStateCheck } from '../../../../handlers/checks/ha-state.ts';
import { keptOffCheck } from '../../../../handlers/checks/kept-off.ts';
import { lockCheck } from '../../../../handlers/checks/lock.ts';
import { nodeOnlineCheck } from '../../../../handlers/checks/node-online.ts';
import { productionCheck } from '../../../../handlers/checks/production.ts';
import { pveVersionCheck } from '../../../../handlers/checks/pve-version.ts';
import { quorumCheck } from '../../../../handlers/checks/quorum.ts';
import { quorumMarginCheck } from '../../../../handlers/checks/quorum-margin.ts';
import type { PlanChange } from '../../../../src/core/changes/change.ts';
import type { ChangeCommand } from '../../../../src/core/commands/command.ts';
import { nodePowerStep } from '../../../../src/core/operations/node/power.ts';
import { commandNamed, planContext } from '../../../support/commands/call-command.ts';
import { fourNodes } from '../../../support/commands/fake-cluster-reader.ts';
import {
  backUp,
  create,
  destroy,
  download,
  giveBack,
  ha,
  haRule,
  maintenance,
  move,
  other,
  powerOff,
  reboot,
  recover,
  removeDisk,
  replace,
  replication,
  snapshot,
  start,
  stop,
} from '../sample-changes.ts';
import { expectFindings, guard, NOTHING, type Row, refused, risk } from '../findings.ts';
import {
  all,
  around,
  drained,
  guest,
  hidden,
  itsJob,
  node,
  off,
  otherRun,
  placed,
  preferring,
  ruled,
  unanswered,
  underHa,
  world,
} from '../../../support/commands/scenario.ts';

// biome-ignore format: this is a table
test.each<Row>([
  ['goes on with three votes of four', start(), [guard('quorate')], off('ovh4')],
  ['refuses with two', removeDisk(), refused('no-quorum', '2 of 3 needed votes, says ovh1', '"needs":"any"'), off('ovh3', 'ovh4')],
  ['lets a change pass that opts out', other({ skips: { quorum: 'why' } }), NOTHING, off('ovh3', 'ovh4')],
  ['refuses one that opts out of something else', other({ skips: { lock: 'why' } }), refused('no-quorum'), off('ovh3', 'ovh4')],
])('the check quorum %s', (_name, ...row) => expectFindings(quorumCheck, ...row));

describe('without quorum, the refusal of a command', () => {
  test.each([
    ['unavailable', 'ct start', 'no-quorum'],
    ['conflict', 'ct start', 'no-quorum'],
    ['bad-input', 'ct start', 'its own'],
    ['conflict', 'alert silence', 'its own'],
  ] as const)('that is %s, of %s, becomes: %s', async (kind, name, shown) => {
    const context = planContext({ ...fourNodes(), membership: { quorate: false } });
    const explained = quorumCheck.explain!(
      { kind, what: '', why: '', next: '' },
      commandNamed(name) as ChangeCommand,
      context,
    );
    expect(
      await explained.then(
        () => 'its own',
        ({ failure }) => failure.kind,
      ),
    ).toBe(shown);
  });
});

const TIGHT = [risk('quorum-margin-0', null)];
const moveVm = move({ vmid: 200 });

test.each<Row>([
  ['says nothing while one more node may fail', stop(), NOTHING, node('ovh4', { online: true })],
  ['warns where none may', stop(), TIGHT],
  ['warns for a VM that stops', stop({ vmid: 200 }), TIGHT],
  ['warns for a container that moves', move(), TIGHT],
  ['does not for a VM, which goes on running', moveVm, NOTHING],
  ['warns where one of two guests is down', [moveVm, move()], TIGHT],
  ['says nothing of a single node', stop(), NOTHING, ({ world }) => world.nodes.splice(1)],
  ['says nothing of two nodes that are both up', stop(), NOTHING, ({ world }) => world.nodes.splice(2)],
])('the check quorum-margin %s', (_name, changes, finds, ...given) =>
  expectFindings(quorumMarginCheck, changes, finds, off('ovh4'), ...given),
);

const version = (major: number) => world({ version: { major, minor: 4, text: `${major}.4` } });

test.each<Row>([
  ['refuses version 7', start(), refused('conflict', 'this is 7.4'), version(7)],
  ['takes version 8', start(), NOTHING, version(8)],
  ['lets a change pass that needs no quorum', other({ skips: { quorum: 'why' } }), NOTHING, version(7)],
])('the check pve-version %s', (_name, ...row) => expectFindings(pveVersionCheck, ...row));

const UNLOCKED = [guard('unlocked')];
const LOCKS = [
  'backup',
  'clone',
  'create',
  'migrate',
  'mounted',
  'rollback',
  'snapshot',
  'snapshot-delete',
  'suspended',
];
const PASSES: readonly (readonly [string, PlanChange, readonly string[]])[] = [
  ['a start', start(), ['mounted', 'suspended']],
  ['a forced stop', stop({ how: 'force' }), ['mounted']],
  ['a stop with its node', stop({ how: 'with-node' }), ['mounted']],
  ['a shutdown', stop(), []],
  ['a change of HA', ha(), ['backup', 'snapshot', 'snapshot-delete']],
  ['the deletion of a disk', removeDisk(), []],
];

// biome-ignore format: this is a table
test.each<Row>([
  ['records that there is no lock', start(), UNLOCKED],
  ['judges each change of a guest', [start(), destroy()], refused('conflict', 'locked'), guest(103, { lock: 'mounted' })],
  ['goes by the list where the guest cannot be read', start(), refused('conflict', 'locked'), guest(103, { lock: 'backup' }), off('ovh1')],
  ['does not believe the last word of a failed node', [recover(), start()], NOTHING, guest(103, { lock: 'backup' })],
  ['lets a change pass that opts out', other({ skips: { lock: 'why' } }), NOTHING, guest(103, { lock: 'backup' })],
])('the check lock %s', (_name, ...row) => expectFindings(lockCheck, ...row));

test.each<Row>(
  PASSES.flatMap(([name, change, harmless]) =>
    LOCKS.map(
      (lock): Row =>
        harmless.includes(lock)
          ? [`lets ${name} pass the lock ${lock}`, change, UNLOCKED, guest(103, { lock })]
          : [
              `stops ${name} at the lock ${lock}`,
              change,
              refused('conflict', `locked (${lock})`),
              guest(103, { lock }),
            ],
    ),
  ),
)('the check lock %s', (_name, ...row) => expectFindings(lockCheck, ...row));

// biome-ignore format: this is a table
test.each<Row>([
  ['records that the node of the guest is up', stop(), [guard('node-online:ovh1')], off('ovh2')],
  ['refuses a guest whose node is off', stop(), refused('unavailable', 'Node ovh1 is offline'), off('ovh1')],
  ['refuses a node that is off', reboot(), refused('unavailable', 'ovh1 is offline', '"nodes":["ovh1"]'), off('ovh1')],
  ['refuses to put a new guest on one', create({ node: 'ovh2' }), refused('unavailable', 'ovh2 is offline'), off('ovh2')],
  ['lets a recovered guest start on its new node', [recover(), start({ node: 'ovh3' })], NOTHING, off('ovh1')],
  ['lets a change pass that opts out', other({ skips: { 'node-online': 'why' } }), NOTHING, off('ovh1')],
  ['reads nothing for a change without guest or node', haRule(), NOTHING, unanswered('nodes')],
])('the check node-online %s', (_name, ...row) => expectFindings(nodeOnlineCheck, ...row));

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

const on2 = { node: 'ovh2' };
const EMPTIED = refused('conflict', 'ovh2 was emptied');
const stopped117 = guest(117, { status: 'stopped' });

// biome-ignore format: this is a table
test.each<Row>([
  ['moves no guest there', move(), refused('conflict', 'ovh2 was emptied', 'choose another node', 'node return')],
  ['creates none there', create(on2), refused('conflict', 'choose another node')],
  ['restores none in place there', replace({ ...on2, vmid: 117 }), refused('conflict', 'move it to another node first')],
  ['starts none there', start({ ...on2, vmid: 117 }), EMPTIED, stopped117],
  ['has HA start none there', ha({ vmid: 117, state: 'started' }), EMPTIED, stopped117],
  ['starts none there that runs elsewhere now', start(on2), EMPTIED],
  ['lets one be started again that runs there', start({ ...on2, vmid: 117 }), NOTHING],
  ['lets one leave', move({ vmid: 117, target: 'ovh1' }), NOTHING],
  ['only warns of a recovery', recover({ target: 'ovh2' }), [risk('emptied-node', 103, 'stays on')]],
  ['refuses another guest beside that recovery', [recover({ target: 'ovh2' }), create(on2)], EMPTIED],
  ['lets guests come with the return of the node', [giveBack(on2), move()], NOTHING],
  ['lets them come with the end of its maintenance', [maintenance({ ...on2, enable: false }), move()], NOTHING],
  ['lets them come after its reboot', [reboot(on2), move()], NOTHING],
  ['does not after its shutdown, or with its maintenance', [powerOff(on2), maintenance(on2), move()], EMPTIED],
  ['does not with the return of another node', [giveBack(), move()], EMPTIED],
  ['does not mind a namesake in another cluster', move(), NOTHING, drained('ovh2', 'lab')],
  ['refuses a node in maintenance', move({ target: 'ovh4' }), refused('conflict', 'ovh4 is in maintenance'), node('ovh4', { hastate: 'maintenance' })],
  ['refuses a node that another run reboots', move({ target: 'ovh4' }), refused('conflict', 'ovh4 is being rebooted'), otherRun(nodePowerStep('ovh4', 'reboot', {}))],
])('the check emptied-node %s', (_name, changes, finds, ...given) =>
  expectFindings(emptiedNodeCheck, changes, finds, drained('ovh2'), ...given),
);

const inError = underHa(103, { crmState: 'error' });
const KEPT_OFF = risk('ha-managed', 103, 'keeps the guest off');
const RESTARTED = [risk('ha-managed', 103, 'may start it again')];

// biome-ignore format: this is a table
test.each<Row>([
  ['says nothing of a guest without HA', stop({ vmid: 117 }), NOTHING],
  ['says nothing of a start', start(), NOTHING],
  ['says that HA keeps a stopped guest off', stop(), [KEPT_OFF]],
  ['says that HA may start one that reboots', stop({ how: 'reboot' }), RESTARTED],
  ['says so too where the plan starts it later', [stop(), start()], RESTARTED],
  ['does not where it starts it before, or starts another', [start(), stop(), start({ vmid: 110 }), destroy()], [KEPT_OFF]],
  ['waits for a guest that HA moves', destroy(), refused('conflict', 'HA is moving the guest', '"passesWithin":900'), underHa(103, { crmState: 'migrate' })],
  ['refuses a start after HA gave up', start(), refused('conflict', 'gave up', 'ct:103 --state disabled', '--state started'), inError],
  ['says how to force it off then', stop({ how: 'force' }), refused('conflict', '--state ignored, then pct stop 103'), inError],
  ['says how to reboot it then', stop({ how: 'reboot' }), refused('conflict', 'disabled, and when it is off --state started'), inError],
  ['says how to shut it down then', stop(), refused('conflict', 'disabled, and HA shuts it down'), inError],
  ['lets a plan pass that clears the error', [ha({ state: 'disabled' }), start()], NOTHING, inError],
  ['does not for another state, or another guest', [ha({ state: 'stopped' }), ha({ vmid: 110, state: 'disabled' }), start()], refused('conflict', 'gave up'), inError],
  ['lets such a guest be moved', move(), NOTHING, inError],
])('the check ha-state %s', (_name, changes, finds, ...given) =>
  expectFindings(haStateCheck, changes, finds, underHa(103), ...given),
);

const wiki = { vmid: 117 };
const expire = (name: string) => snapshot({ ...wiki, how: 'delete', snapshot: name, does: ['deletes'] });

// biome-ignore format: this is a table
test.each<Row>([
  ['says nothing without the tag', stop(), NOTHING],
  ['names the tag of the one guest', stop(wiki), [risk('prod-tag', 117, 'tagged prod')]],
  ['does not name a hidden one', [stop(), stop(wiki)], [risk('prod-tag', 117, ': a guest that you may not see.')], hidden(117)],
  ['does not hold up what saves data', backUp({ ...wiki, does: ['interrupts', 'keeps-data'] }), NOTHING],
  ['does not hold up the expiry of a snapshot', expire('bascule-daily-20261101T0200'), NOTHING],
  ['speaks of any other snapshot', expire('v1'), [risk('prod-tag', 117)]],
])('the check production %s', (_name, ...row) => expectFindings(productionCheck, ...row));

test('the check production names all tagged guests of a larger plan', () =>
  expectFindings(
    productionCheck,
    [stop(wiki), stop(), stop({ vmid: 200 })],
    [117, 103].map((vmid) => risk('prod-tag', vmid, 'CT 117 wiki, CT 103 robotoff.')),
    guest(103, { tags: ['Production'] }),
  ));
