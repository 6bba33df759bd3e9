import { describe, expect, test } from 'vitest';
import { checks } from '../../../../handlers/checks/index.ts';
import { planAspects } from '../../../../src/access/plan-aspects.ts';
import type { GuestChange } from '../../../../src/core/changes/change.ts';
import type { DefaultCheck, EffectName } from '../../../../src/core/changes/change-effects.ts';
import { changesForCheck, makeCheckedPlan } from '../../../../src/core/changes/checked-plan.ts';
import { readPlannedSizes, UNLIMITED_SIZE } from '../../../../src/core/changes/planned-sizes.ts';
import { changesOfPlan } from '../../../../src/core/changes/step-changes.ts';
import { Failed } from '../../../../src/core/failure.ts';
import type { Plan, PlanBody } from '../../../../src/core/plans/plan.ts';
import { caseOf, cases } from '../../../handlers/checks/cases.ts';
import { changeGuest } from '../../../handlers/checks/danger.ts';
import { planContext, planOf } from '../../../support/commands/call-command.ts';
import { type FakeWorld, fourNodes, withNodesOff } from '../../../support/commands/fake-cluster-reader.ts';

/** The table says what each command must do and wait for. It is written out, and follows from no list in the code. */

const ALL: readonly DefaultCheck[] = ['quorum', 'lock', 'node-online'];
const NO_LOCK: readonly DefaultCheck[] = ['quorum', 'node-online'];
const both = (...verbs: string[]) => verbs.flatMap((verb) => [`ct ${verb}`, `vm ${verb}`]);

type Row = readonly [titles: readonly string[], effects: readonly EffectName[], stoppedBy: readonly DefaultCheck[]];
const TABLE: readonly Row[] = [
  // These change only records of the bot, or a flag of Ceph.
  [
    [
      'factor reset',
      'alert silence',
      'alert unsilence',
      'person add',
      'person readmit',
      'ssh keep',
      'ceph noout',
      'ceph unset',
    ],
    [],
    [],
  ],
  // Access ends whatever is broken, and what cannot be written now is queued.
  [['ssh revoke', 'person remove'], ['ends-access'], []],
  [['ssh grant', 'ssh extend', 'ssh adopt'], ['gives-access'], []],
  [['ssh sync'], ['gives-access', 'ends-access'], []],
  // These are needed just when a node has failed.
  [['replication disable', 'replication keep', ...both('recover')], ['ends-failover', 'keeps-data'], ['quorum']],
  [both('recover, from its backup'), ['adds-size'], ['quorum']],
  [['replication abort'], ['keeps-data'], []],
  [['replication enable'], [], ['quorum']],
  // Backup jobs belong to the cluster.
  [['backup add', 'backup cover', 'backup retention', 'backup schedule'], [], ['quorum']],
  [['backup remove'], ['ends-backups'], ['quorum']],
  [['backup exclude'], ['ends-backups'], ALL],
  [['backup delete'], ['deletes'], ['quorum', 'lock']],
  // Work inside a guest needs no quorum.
  [['service restart'], ['interrupts'], ['lock', 'node-online']],
  [['proxy add'], ['gives-access'], ['node-online']],
  [['proxy remove'], [], ['node-online']],
  // A guest that does not exist yet has no lock, and nobody misses the copy of a test.
  [['ct create', 'backup test', ...both('restore')], ['adds-size'], NO_LOCK],
  [['vm create'], ['gives-access', 'adds-size'], NO_LOCK],
  [['task stop'], ['interrupts', 'ends-backups'], ['node-online']],
  [[...both('unlock'), 'replication add', 'replication run', 'node return'], [], NO_LOCK],
  [['replication remove', 'replication renew'], ['deletes', 'ends-failover'], NO_LOCK],
  [['ha remove'], ['ends-failover'], NO_LOCK],
  [['ha set', 'node shutdown'], ['interrupts'], NO_LOCK],
  [[...both('start', 'rename', 'protect', 'unprotect'), 'rules enforce', 'rules except', 'rules fix'], [], ALL],
  [['set', 'snapshot extend'], [], ALL],
  [['set, of a VM’s hardware'], ['adds-size'], ALL],
  [['set, of its address', 'set, of its VLAN'], ['interrupts'], ALL],
  // A VM moves while it runs, and a file that is replaced is kept beside the new one.
  [['ha add', 'vm migrate', 'disk move, of a VM', 'file restore', 'file undo'], [], ALL],
  [[...both('stop', 'shutdown', 'reboot'), 'ct migrate', 'disk move'], ['interrupts'], ALL],
  [['node drain', 'node reboot', 'node update'], ['interrupts'], ALL],
  [[...both('destroy'), 'snapshot rollback'], ['interrupts', 'deletes'], ALL],
  [both('restore, in its place'), ['interrupts', 'deletes', 'adds-size', 'keeps-data'], ALL],
  [[...both('resize'), 'disk add', 'disk attach, as a further disk'], ['adds-size'], ALL],
  [['clone'], ['adds-size', 'keeps-data'], ALL],
  [['clone, of a VM'], ['adds-size'], ALL],
  [['disk attach'], ['interrupts', 'adds-size'], ALL],
  [['disk remove', 'snapshot delete'], ['deletes'], ALL],
  [['snapshot create', 'backup run'], ['keeps-data'], ALL],
  [['snapshot keep'], ['deletes', 'keeps-data'], ALL],
];

const TROUBLE: Readonly<Record<DefaultCheck, (world: FakeWorld, plan: Plan) => void>> = {
  quorum(world) {
    world.membership = { quorate: false };
  },
  lock(world) {
    for (const { vmid } of world.guests) changeGuest(world, vmid, { lock: 'rollback' });
  },
  'node-online'(world, plan) {
    const rescuer = changesOfPlan(plan).find((change) => change.kind === 'recover')?.target;
    for (const { name } of world.nodes) if (name !== rescuer) withNodesOff(world, name);
  },
};

const aspectsOf = (plan: Plan) => planAspects(plan, { action: 'any', risk: 'routine' }, false);
const effectsOf = (plan: Plan) => aspectsOf(plan)[0].context.effects;

test.each(cases)('$title has its effects, and is stopped by what it must wait for and by nothing else', async (one) => {
  const row = [one.title, one.command.name].flatMap((title) => TABLE.filter(([titles]) => titles.includes(title)))[0];
  const plan = await planOf(one.command.name, one.options, one.world(), one.around);
  const careless = { ...one.command, plan: async () => plan as unknown as PlanBody };
  const stoppedBy: DefaultCheck[] = [];
  for (const name of ALL) {
    const world = one.world();
    TROUBLE[name](world, plan);
    const alone = checks.filter((check) => check.name === name);
    await makeCheckedPlan(careless, {}, planContext(world, one.around), alone).catch((error: unknown) => {
      if (!(error instanceof Failed)) throw error;
      stoppedBy.push(name);
    });
  }
  expect([effectsOf(plan), stoppedBy], 'its row of the table').toEqual(row?.slice(1));
});

test.each([
  ['backup cover', 'deletes-backups', 'deletes'],
  ['backup retention', 'deletes-backups', 'deletes'],
  ['backup schedule', 'may-delete-backups', 'deletes'],
  ['ct create', 'deletes-backups', 'deletes'],
  ['replication enable', 'overwrites-target', 'deletes'],
  ['node drain', 'overwrites-target', 'deletes'],
  ['vm migrate', 'backups-end', 'ends-backups'],
  ['ha add', 'backups-end', 'ends-backups'],
  ['set, of a VM’s hardware', 'starved', 'interrupts'],
  ['set, of its pool', 'backups-end', 'ends-backups'],
  ['set, of its pool', 'deletes-backups', 'deletes'],
  ['disk attach', 'not-backed-up', 'ends-backups'],
  ['disk move', 'ha-without-disk', 'ends-failover'],
  ['ha set', 'ha-no-disks', 'ends-failover'],
  ['snapshot rollback', 'access-returns', 'gives-access'],
  ['ct restore', 'access-returns', 'gives-access'],
  ['file restore', 'gives-access', 'gives-access'],
  ['file undo', 'gives-access', 'gives-access'],
] as const)('%s with the danger %s has the effect %s, for the plan and for its guests', async (title, code, effect) => {
  const { around, command, options, world } = caseOf(title);
  const plan = await planOf(command.name, options, world(), around);
  const [whole, ...ofGuests] = aspectsOf({ ...plan, risks: [{ code, says: '' }] });
  expect(whole.context.effects).toContain(effect);
  expect(ofGuests.at(-1)?.context.effects).toContain(effect);
});

describe('an operation that no check knows', () => {
  const change = (...does: EffectName[]): GuestChange => ({ kind: 'other', vmid: 103, does, countsAs: [] });

  test.each([
    [[], ALL],
    [['interrupts'], ['gateway', 'way-in', 'production']],
    [['deletes'], ['production']],
    [['ends-failover'], ['failover-ends', 'production']],
  ] as const)('with the effects %j meets the checks %j', (does, names) => {
    const met = checks.filter((check) => changesForCheck(check, [change(...does)]).length > 0);
    expect(met.map(({ name }) => name)).toEqual(expect.arrayContaining([...names]));
  });

  test('is above every cap if it adds size and does not say how much', async () => {
    const sizes = await readPlannedSizes([change('adds-size')], undefined, planContext(fourNodes(), {}).everything);
    expect(sizes?.diskGiB).toBe(UNLIMITED_SIZE);
  });
});
