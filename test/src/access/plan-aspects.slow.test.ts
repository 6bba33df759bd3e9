import { describe, expect, test } from 'vitest';
import { commands } from '../../../handlers/index.ts';
import { loadPolicies } from '../../../policies/index.ts';
import { type JudgedPlan, planAspects } from '../../../src/access/plan-aspects.ts';
import type { ChangedGuest, GuestAction } from '../../../src/core/changes/change.ts';
import { describePolicyNeed, type PolicyJudge, type PolicyQuestion } from '../../../src/core/people/policy.ts';
import { CAN_APPROVE_UNTIL } from '../../../src/core/text/common-words.ts';
import { site, tuesday } from '../../support/fakes/policy-questions.ts';
import { CHANGES, forbid, IN_DATA, openWithRules } from './site-rules.ts';

/** What policies answer about a whole plan: its command, each changed guest, and each effect. */

const judgeOf = (preset: 'solo' | 'team' | 'strict' | 'lead', rules?: string) =>
  loadPolicies({ preset, roles: { dev: {} }, actions: commands, siteDir: rules && site({ 'site.cedar': rules }) });

const ADMIN = { id: 'ada', roles: ['admin'] };
const DEV = { id: 'dana', roles: ['dev'] };
const START = { action: 'ct.start', risk: 'routine' } as const;
const MOVE = { action: 'ct.migrate', risk: 'disruptive' } as const;
const PRUNE = { action: 'backup.retention', risk: 'destructive' } as const;

function guest(vmid: number, actions: readonly GuestAction[], more?: Partial<ChangedGuest>): ChangedGuest {
  const facts = { name: `g${vmid}`, node: 'ovh1', tags: [], protected: false };
  return { cluster: 'ovh', vmid, type: 'lxc', ...facts, actions, ...more };
}

const about = (one: ChangedGuest): JudgedPlan => ({
  cluster: 'ovh',
  target: { kind: 'guest', id: String(one.vmid), name: one.name, vmid: one.vmid },
  risks: [],
  guests: [one],
});

const onNode = (guests: readonly ChangedGuest[], risks: JudgedPlan['risks'] = []): JudgedPlan => ({
  cluster: 'ovh',
  target: { kind: 'node', id: 'ovh1', name: 'ovh1' },
  risks,
  guests,
});

/** What is missing, or `no`. */
function answer(
  judge: PolicyJudge,
  action: string,
  plan: JudgedPlan,
  person: PolicyQuestion['person'] = ADMIN,
): string {
  const aspects = planAspects(plan, { action, risk: judge.riskOf(action)! }, person.schedule !== undefined);
  const { verdict } = judge.decideAll({ person, context: tuesday }, aspects);
  return verdict.answer === 'denied' ? 'no' : verdict.needs.map((need) => describePolicyNeed(need)).join('; ');
}

describe.each(['solo', 'team', 'strict', 'lead'] as const)('in the preset %s', (preset) => {
  const judge = judgeOf(preset);
  const alone = (action: string) => answer(judge, action, about(guest(103, [])));

  test.each([
    ['backup.cover', PRUNE],
    ['replication.enable', { action: 'replication.remove', risk: 'disruptive' }],
    ['vm.restore', { action: 'vm.destroy', risk: 'destructive' }],
  ] as const)('%s with a riskier effect is approved exactly as that is', (action, effect) => {
    expect(answer(judge, action, about(guest(103, [START, effect])))).toBe(alone(effect.action));
  });

  test('a restored file that may let somebody in is approved as a grant with sudo is', () => {
    const withSudo = { ...about(guest(103, [])), risks: [{ code: 'sudo', says: '' }] } as const;
    const restoring = about(guest(103, [START, { action: 'ssh.grant', risk: 'disruptive' }]));
    expect(answer(judge, 'file.restore', restoring)).toBe(answer(judge, 'ssh.grant', withSudo));
  });

  test('a start that a check calls disruptive is approved as a stop is', () => {
    expect(answer(judge, 'ct.start', about(guest(103, [{ ...START, risk: 'disruptive' }])))).toBe(alone('ct.stop'));
  });

  test('a routine effect adds no confirmation, and neither does a node that cannot be read', () => {
    expect(answer(judge, 'node.drain', onNode([guest(103, [MOVE, START])]))).toBe(alone('node.drain'));
    expect(answer(judge, 'ct.recover', about(guest(103, [START], { protected: 'unknown' })))).toBe(alone('ct.recover'));
  });
});

describe('the rules of a site', () => {
  const judge = judgeOf(
    'team',
    `@id("a") permit (principal in Role::"dev", action in [Action::"snapshot.rollback", Action::"backup.cover", Action::"node.drain"], resource);
     @id("b") forbid (principal, action == Action::"ct.start", resource is Guest) when { resource.name == "g666" };
     @id("c") forbid (principal, action == Action::"ct.stop", resource is Guest) unless { resource.protected };
     @id("d") forbid (principal, action == Action::"ct.reboot", resource is Guest) when { resource.protected };
     @id("e") forbid (principal, action == Action::"ct.migrate", resource is Guest)
       when { context.riskCodes.contains("devices") && resource has pool };
     @id("f") forbid (principal, action == Action::"node.reboot", resource) when { context.riskCodes.contains("104:devices") };
     @id("h") forbid (principal, action == Action::"ct.start", resource is Guest)
       when { resource.vmid == 740 } unless { context.approvals.admin >= 2 };
     @id("g") forbid (principal, action == Action::"rules.fix", resource is Guest)
       when { context.risk == "destructive" || (resource has pool && resource.pool == "shop") };`,
  );

  test('need no permit for a lesser effect on the named guest, but a forbid of it holds', () => {
    expect(answer(judge, 'snapshot.rollback', about(guest(103, [START])), DEV)).toContain('1 approval');
    expect(answer(judge, 'snapshot.rollback', about(guest(666, [START])), DEV)).toBe('no');
  });

  test('need a permit for an effect that raises the risk, or that is on another guest', () => {
    expect(answer(judge, 'backup.cover', about(guest(103, [PRUNE])), DEV)).toBe('no');
    expect(answer(judge, 'node.drain', onNode([guest(103, [MOVE])]), DEV)).toBe('no');
  });

  test('let a schedule do the lesser effects of its own action, and nothing riskier', () => {
    const schedule = { id: 'backup-tests', roles: [], schedule: 'backup-tests' };
    expect(answer(judge, 'backup.test', about(guest(103, [START])), schedule)).toBe('');
    expect(answer(judge, 'backup.test', about(guest(103, [PRUNE])), schedule)).toBe('no');
  });

  test.each(['ct.stop', 'ct.reboot'])('about %s are asked both ways where protection is not known', (action) => {
    expect(answer(judge, action, about(guest(103, [], { protected: action === 'ct.stop' })))).not.toBe('no');
    expect(answer(judge, action, about(guest(103, [], { protected: 'unknown' })))).toBe('no');
  });

  test('see of each guest its own dangers, and of the whole the released codes', () => {
    const guests = [guest(103, [MOVE], { pool: 'web' }), guest(104, [MOVE])];
    const devices = (vmid: number) => [{ code: 'devices' as const, says: '', vmid }];
    expect(answer(judge, 'node.drain', onNode(guests, devices(103)))).toBe('no');
    expect(answer(judge, 'node.drain', onNode(guests, devices(104)))).not.toBe('no');
    expect(answer(judge, 'node.reboot', onNode(guests, devices(104)))).toBe('no');
  });

  test('find the one guest among many that they name', () => {
    const guests = (from: number) => Array.from({ length: 21 }, (_, n) => guest(from + n, [START]));
    expect(answer(judge, 'node.return', onNode(guests(650)))).toBe('no');
    expect(answer(judge, 'node.return', onNode(guests(720)))).toBe('0 of 2 approvals from admin');
  });

  test('see the raised risk under the action of the command, and the pool that a guest joins', () => {
    expect(answer(judge, 'rules.fix', about(guest(103, [])))).not.toBe('no');
    expect(answer(judge, 'rules.fix', about(guest(103, [PRUNE])))).toBe('no');
    expect(answer(judge, 'rules.fix', about(guest(103, [], { joins: 'shop' })))).toBe('no');
  });
});

const hidden = `@id("site.hidden") forbid (principal == Person::"oscar", action == Action::"guest.see", resource) ${IN_DATA};`;

describe('a command that changes several guests', () => {
  test('is refused for the rule of one of them, and says which', async () => {
    const world = await openWithRules(forbid(CHANGES, IN_DATA), { ssh: true });
    const { oscar } = world;
    await oscar.says('backup cover vmid:120,110');
    await oscar.seesRefusalOf('backup cover', 'The plan also changes CT 110 metabase.', 'Not that one.', 'site.rule');
    await oscar.says('node shutdown ovh3 down:yes');
    await oscar.seesRefusalOf('node shutdown', 'CT 110 metabase');
    expect(await world.store.requests({ limit: 5 })).toEqual([]);
  });

  test('such as a drain, needs the approvals that a policy requires for one of its guests', async () => {
    const head = 'principal, action == Action::"ct.migrate", resource == Guest::"off/104"';
    const world = await openWithRules(forbid(head, 'unless { context.approvals.sre >= 1 }'), { ssh: true });
    const { oscar, alice } = world;
    await oscar.says('node drain ovh2');
    await oscar.reads(`. nina ${CAN_APPROVE_UNTIL}`);
    await alice.clicks('Approve');
    await oscar.reads(`alice approved. nina ${CAN_APPROVE_UNTIL}`);
    expect(world.writes()).toEqual([]);
  });

  test('is approved only by somebody who sees all of them, and whose pool holds all of them', async () => {
    const head = 'principal in Role::"sre", action == Action::"approve", resource';
    const world = await openWithRules(hidden + forbid(head, 'unless { resource.pools == ["data"] }'));
    const { alice, oscar, nina } = world;
    await alice.says('ct stop 120');
    await alice.reads('CT 120', `. oscar ${CAN_APPROVE_UNTIL}`);
    await nina.clicks('Approve', 'CT 120');
    await nina.seesRefusalOf('Approve', 'Not that one.');
    await alice.says('ct stop 110');
    await alice.reads('CT 110', `. nina ${CAN_APPROVE_UNTIL}`);
    await oscar.clicks('Approve', 'CT 110');
    await oscar.seesRefusalOf('Approve', 'you may not see');
    await nina.clicks('Approve', 'CT 110');
    expect((await world.becomes('done')).votes.map(({ person }) => person)).toEqual(['nina']);
    expect(world.guest(120)!.running).toBe(true);
  });
});

describe('an effect', () => {
  test('that deletes disks makes a restore destructive, and is not for a role that may only restore', async () => {
    const restores = '@id("site.dev") permit (principal in Role::"dev", action == Action::"ct.restore", resource);';
    const rule = forbid(
      'principal, action in Action::"destructive", resource',
      'unless { context.approvals.sre >= 1 }',
    );
    const world = await openWithRules(restores + rule);
    const { alice, oscar, vera } = world;
    await oscar.says('backup run 115 storage:backups');
    await oscar.runsIt();
    await world.becomes('done');
    world.clock.passes(60_000);
    await vera.says('ct restore 115 overwrite:yes');
    await vera.seesRefusal('For CT 115 matomo it counts as ct destroy (destructive).');
    await alice.says('ct restore 115 overwrite:yes');
    await alice.reads(`. nina ${CAN_APPROVE_UNTIL}`, 'alice must also confirm by typing 115');
    expect((await world.request()).risk).toBe('destructive');
  });

  test('is refused as its own command is: a stop by HA, and access to a new container', async () => {
    const head = 'principal, action in [Action::"ct.shutdown", Action::"ssh.grant"], resource';
    const { oscar } = await openWithRules(forbid(head), { ssh: true });
    await oscar.says('ha set vmid:103 state:stopped');
    await oscar.seesRefusalOf('ha set', 'it counts as ct shutdown');
    await oscar.says('ct create hostname:shop node:ovh1 person:alice');
    await oscar.seesRefusalOf('ct create', 'it counts as ssh grant');
  });
});

test('a cap on sizes holds for create, resize and restore', async () => {
  const world = await openWithRules(forbid(CHANGES, 'when { context.cores > 4 || context.diskGiB > 50 }'));
  const { oscar } = world;
  await oscar.says('ct create hostname:big node:ovh1 disk:60');
  await oscar.seesRefusalOf('ct create');
  await oscar.says('ct resize 120 cores:6');
  await oscar.seesRefusalOf('ct resize');
  await oscar.says('backup run 200 storage:backups');
  await oscar.runsIt();
  await world.becomes('done');
  world.clock.passes(60_000);
  await oscar.says('vm restore 200');
  await oscar.seesRefusalOf('vm restore');
  await oscar.says('ct create hostname:small node:ovh1 cores:4 disk:50');
  await oscar.seesRequest('create CT');
});

test.each([
  ['ct.restore', 'resource == Guest::"off/110"', ''],
  ['ct.create', 'resource is Guest', IN_DATA],
])('a clone obeys a rule for %s', async (action, resource, condition) => {
  const { oscar } = await openWithRules(forbid(`principal, action == Action::"${action}", ${resource}`, condition));
  await oscar.says('clone 110 trial');
  await oscar.seesRefusalOf('clone', 'site.rule');
});
