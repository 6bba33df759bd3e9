import { describe, expect, test } from 'vitest';
import { CAN_APPROVE_UNTIL } from '../../../src/core/text/common-words.ts';
import { CHANGES, forbid, IN_DATA, openWithRules } from './site-rules.ts';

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
