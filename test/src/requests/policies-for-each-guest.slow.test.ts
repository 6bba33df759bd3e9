import { describe, expect, test } from 'vitest';
import { demoWorld } from '../../../adapters/simulator/index.ts';
import { CAN_APPROVE_UNTIL, NOT_ALLOWED } from '../../../src/core/text/common-words.ts';
import { PEOPLE, type World, type WorldOptions } from '../../support/fakes/bot-world.ts';
import { site } from '../../support/fakes/policy-questions.ts';
import { openTestWorld } from '../../support/fakes/test-world.ts';

/** Vera also has the role dev, and Nina the role sre. 110 and 115 are in the pool data; 104 is protected. */
async function openWithRules(rules: string, options: WorldOptions = {}): Promise<World> {
  const { alice, oscar, nina, vera } = PEOPLE;
  const people = {
    alice: { ...alice, ...(options.ssh ? { github: 'alice-hub' } : {}) },
    oscar,
    nina: { ...nina, roles: ['sre'] },
    vera: { ...vera, roles: ['dev'] },
  };
  const roles = { sre: { includes: ['operator'] }, dev: { includes: ['viewer'] } };
  const policy = { directory: site({ 'site.cedar': rules }) };
  return openTestWorld({ ...options, config: { people, roles, policy } });
}

const forbid = (head: string, rest = '') => `@id("site.rule") @says("Not that one.") forbid (${head}) ${rest};`;
const CHANGES = 'principal is Person, action in Action::"changes", resource is Guest';
const IN_DATA = 'when { resource has pool && resource.pool == "data" }';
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

  test('waits for the approvals that the single command needs for one of them, and for nothing else', async () => {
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

test('a guest whose pool the token cannot see is held to the rules of that pool', async () => {
  const cluster = demoWorld('9.2');
  const roles = cluster.roles?.map((role) => ({ ...role, privs: role.privs.filter((one) => one !== 'Pool.Audit') }));
  const { oscar } = await openWithRules(forbid(CHANGES, IN_DATA), { simulator: { world: { ...cluster, roles } } });
  await oscar.says('ct stop 110');
  await oscar.seesRefusalOf('ct stop', 'Not that one.', 'ask an admin (alice) about that rule');
});

describe('whether a guest is protected', () => {
  test('is read for every command, and counts as so where its node is off', async () => {
    const world = await openWithRules(forbid(CHANGES, 'when { resource.protected }'), { ssh: true });
    const { oscar, simulator } = world;
    for (const command of ['ct stop 104', 'ct migrate 104 target:ovh1', 'replication disable 104-0', 'vm stop 201']) {
      await oscar.says(command);
      await oscar.seesRefusalOf(command.split(' ', 2).join(' '), 'Not that one.');
    }
    await oscar.says('ct stop 120');
    await oscar.seesRequest('stop CT 120');
    world.guest(104)!.config['protection'] = 0;
    simulator.unplug('ovh2');
    world.clock.passes(60_000);
    await oscar.says('replication disable 104-0');
    await expect
      .poll(() => oscar.sees().filter((text) => new RegExp(`replication disable ${NOT_ALLOWED}`).test(text)))
      .toHaveLength(2);
  });

  test('is read for a list where a rule hides protected guests', async () => {
    const { vera } = await openWithRules(
      forbid('principal in Role::"dev", action == Action::"guest.see", resource', 'when { resource.protected }'),
    );
    await vera.says('ct list');
    expect(await vera.reads('staging')).not.toContain('mongodb');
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

test('a guest that a rule keeps from the schedule does not cost the others their snapshots', async () => {
  const rule = forbid('principal, action in Action::"changes", resource is Guest', IN_DATA);
  const house = { snapshots: [{ vmids: [110, 120], keep: { daily: '7d' } }] };
  const world = await openWithRules(rule, { watch: true, cluster: { house } });
  const { alice } = world;
  await world.runs('snapshots');
  await alice.reads('Scheduled snapshots NOT possible for 1 guest', 'CT 110 metabase: Not that one.');
  expect(world.writes()).toEqual(['POST /nodes/ovh4/lxc/120/snapshot']);
});

test('a guest that was made anew under its number is not stopped on the old approval', async () => {
  const world = await openWithRules('');
  const { oscar, nina } = world;
  await oscar.says('ct stop 120');
  await nina.seesRequest();
  const { config } = world.guest(120)!;
  config['net0'] = String(config['net0']).replace(/hwaddr=[^,]+/, 'hwaddr=BC:24:11:00:77:77');
  await nina.clicks('Approve');
  await nina.reads('Asked again', 'CT 120 staging is not the guest that was approved');
  expect(world.guest(120)!.running).toBe(true);
});

test.each([
  ['ct.restore', 'resource == Guest::"off/110"', ''],
  ['ct.create', 'resource is Guest', IN_DATA],
])('a clone obeys a rule for %s', async (action, resource, condition) => {
  const { oscar } = await openWithRules(forbid(`principal, action == Action::"${action}", ${resource}`, condition));
  await oscar.says('clone 110 trial');
  await oscar.seesRefusalOf('clone', 'site.rule');
});
