import { describe, expect, test } from 'vitest';
import { CAN_APPROVE_UNTIL, WAS_NOT_RUN } from '../../../src/core/text/common-words.ts';
import { PEOPLE, type World, type WorldOptions } from '../../support/fakes/bot-world.ts';
import { openTestWorld } from '../../support/fakes/test-world.ts';

/** The brake: who pulls it, what it stops, what goes on, and who releases it. */

let world: World;
const open = async (options: WorldOptions = {}) => {
  world = await openTestWorld(options);
  return world;
};
const MINUTES = 60_000;

describe('readonly on', () => {
  test('stops what is asked, what waits and what was approved; each refusal says who, why and until when', async () => {
    const { oscar, nina, alice, vera } = await open();
    await oscar.says('ct stop 120');
    await oscar.seesRequest('stop CT 120');
    const old = alice.screen(CAN_APPROVE_UNTIL);
    await vera.says('readonly on reason:"for fun"');
    await vera.seesRefusalOf('readonly on');
    await nina.says('readonly on reason:"storage moves" for:2h');
    await oscar.reads('Read-only mode ON: off', 'nina switched it on', 'storage moves', 'readonly off');

    await oscar.reads(
      'stop CT 120',
      'This cannot run now: The bot is in read-only mode',
      'nina switched it on',
      'storage moves',
    );
    await alice.clicks('Approve', old);
    await alice.seesRefusal('approve', 'nina switched it on', 'until', 'storage moves');
    await oscar.says('ct start 115');
    await oscar.seesRefusalOf('ct start', 'nina switched it on', 'storage moves');
    await oscar.says('ct list');
    await oscar.reads('staging');
    await vera.says('readonly show');
    await vera.reads('Read-only mode is ON', 'off', 'nina switched it on');

    await world.restart();
    await oscar.says('ct start 110');
    await oscar.seesRefusalOf('ct start', 'storage moves');
    expect(world.writes()).toEqual([]);

    await nina.says('readonly off');
    await nina.seesRefusalOf('readonly off');
    await alice.says('readonly off');
    await alice.reads('Read-only mode OFF: off can be changed again');
    await alice.clicks('Approve');
    await oscar.reads('CT 120 staging is stopped', 'approved by alice');
    const audit = await world.store.auditOf('readonly');
    expect(audit.map(({ who, body }) => [who, body['on']])).toEqual([
      ['nina', true],
      ['alice', false],
    ]);
  });

  test('what was approved but had to wait does not begin, and a run under way goes on to its end', async () => {
    const { oscar, alice } = await open();
    await oscar.says('ct reboot 120');
    world.tasks.hold();
    await alice.clicks('Approve', 'reboot CT 120');
    await world.becomes('running', 'ct reboot');
    await oscar.says('ct shutdown 120');
    await alice.clicks('Approve', 'shut down CT 120');
    await oscar.reads('shut down CT 120', 'Waits for run');
    await alice.says('readonly on reason:"ceph is full"');
    await alice.reads('Read-only mode ON: off', '1 run already started continues');
    world.tasks.release();
    await oscar.reads('CT 120 staging', 'runs', 'approved by alice');
    await oscar.reads(
      'FAILED, nothing changed: shut down CT 120',
      'alice switched it on',
      'ceph is full',
      'Nothing was changed',
    );
    await world.settled();
    expect(world.simulator.effects.count('shutdown', 120)).toBe(0);
  });

  test('ends by itself, and what waited can be approved again; denying and withdrawing never stopped', async () => {
    const { oscar, alice, nina } = await open();
    await oscar.says('ct stop 120');
    await oscar.seesRequest('stop CT 120');
    await oscar.says('ct reboot 103');
    await oscar.seesRequest('reboot CT 103');
    await alice.says('readonly on reason:"a look at the night" for:20min');
    await oscar.reads('stop CT 120', 'This cannot run now');
    await nina.denies(undefined, 'reboot CT 103');
    await oscar.reads('DENIED by nina: reboot CT 103');
    world.clock.passes(21 * MINUTES);
    await world.slack.waitFor(
      () => !oscar.sees().some((text) => text.includes('This cannot run now')),
      'the card without it',
    );
    await alice.clicks('Approve', 'stop CT 120');
    await oscar.reads('CT 120 staging is stopped');
    await alice.says('readonly off');
    await alice.reads('Read-only mode was not ended', 'Read-only mode was not on for off');
  });

  test('without a reason, or with an end that is over or said twice, it is refused', async () => {
    const { alice } = await open();
    await alice.says('readonly on reason:" "');
    await alice.reads(`readonly on ${WAS_NOT_RUN}`, 'reason is empty');
    await alice.says('readonly on reason:x until:"2020-01-01 10:00"');
    await alice.reads('Read-only mode was not turned on', 'is in the past');
    await alice.says('readonly on reason:x for:1h until:18:00');
    await alice.reads('Read-only mode was not turned on', 'both say when it ends');
    await alice.says('readonly on maintenance until 2027-02-30 18:00');
    await alice.reads('Read-only mode was not turned on', 'there is no such day');
    await alice.says('readonly show');
    await alice.reads('Read-only mode is off');
    await alice.says('readonly on maintenance for 2 hours');
    await alice.reads('Read-only mode ON', 'maintenance', 'until');
    world.clock.passes(121 * MINUTES);
    await alice.says('readonly show');
    await alice.reads('Read-only mode is off');
  });
});

describe('while Slack cannot tell who is in the groups that all roles come from', () => {
  const GROUPS = { operator: { slackGroups: ['S0000OPS'] }, admin: { slackGroups: ['S00ADMINS'] } };
  const asked = async () => {
    const opened = await open({ config: { people: {}, roles: GROUPS } });
    opened.slack.group('S0000OPS', [PEOPLE.oscar.slack, PEOPLE.nina.slack]);
    opened.slack.group('S00ADMINS', [PEOPLE.alice.slack]);
    await opened.oscar.says('ct stop 120');
    await opened.oscar.seesRequest('stop CT 120 staging');
    return opened;
  };
  const fails = () => {
    const faults = Array.from({ length: 200 }, () => ({ kind: 'error', error: 'internal_error' }) as const);
    world.slack.failNext('usergroups.users.list', ...faults);
    world.clock.passes(20_000);
  };

  test('whoever was in them last denies and switches to read-only, and nobody approves or releases', async () => {
    const { alice, nina, oscar, vera } = await asked();
    fails();
    await nina.clicks('Approve');
    await nina.reads('Not counted: your roles are unknown', 'group roles are unknown');
    await vera.says('readonly on reason:"for fun"');
    await vera.reads(`readonly on ${WAS_NOT_RUN}`, 'group roles are unknown');
    await nina.denies();
    await oscar.reads(`DENIED by nina: stop CT 120 staging`);
    await alice.says('readonly on reason:"stolen account"');
    await alice.reads('Read-only mode ON: off', 'stolen account');
    await alice.says('readonly off');
    await alice.reads(`readonly off ${WAS_NOT_RUN}`, 'group roles are unknown');
  });

  test('who asked takes it back even when nobody remembers their groups, by button or by command', async () => {
    const { nina, oscar } = await asked();
    const { id } = await world.request();
    await oscar.says('ct stop 110');
    await oscar.seesRequest('stop CT 110');
    fails();
    await world.restart();
    await oscar.reads('stop CT 110', 'This cannot run now: group roles are unknown');
    await nina.clicks('Deny', 'stop CT 110');
    await nina.reads('Not counted: your roles are unknown', 'group roles are unknown');
    await oscar.cancels('stop CT 110');
    await oscar.reads('Cancelled by', 'stop CT 110');
    await nina.says(`run cancel id:${id}`);
    await nina.reads(`run cancel ${WAS_NOT_RUN}`, 'group roles are unknown');
    await oscar.says(`run cancel id:${id}`);
    await oscar.reads('Cancelled by', 'stop CT 120 staging');
  });

  test('a card drawn meanwhile says so, and can be approved once Slack can tell again', async () => {
    const { nina, oscar } = await asked();
    fails();
    await world.restart();
    await oscar.reads('stop CT 120', 'This cannot run now: group roles are unknown');
    world.slack.heals();
    await oscar.seesRequest('stop CT 120');
    await nina.clicks('Approve');
    await oscar.reads('CT 120 staging is stopped');
  });

  test('a group somebody was in more than a week ago stops nothing', async () => {
    const { alice } = await asked();
    fails();
    world.clock.passes(8 * 24 * 60 * MINUTES);
    await alice.says('readonly on reason:"too late"');
    await alice.reads(`readonly on ${WAS_NOT_RUN}`, 'group roles are unknown');
  });
});

test('a time limit without a reason stays in the suggested line, which works', async () => {
  const { alice } = await open();
  await alice.says('readonly on reason:"for 2h"');
  expect(await alice.reads('No reason was given')).toContain('readonly on reason:"… for 2h"');
  await alice.says('readonly on reason:"repairs for 2h"');
  await alice.reads('Read-only mode ON', 'repairs', 'until');
});
