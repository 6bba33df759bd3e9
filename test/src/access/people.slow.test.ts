import { describe, expect, test } from 'vitest';
import { People } from '../../../src/access/people.ts';
import { WAS_NOT_RUN } from '../../../src/core/text/common-words.ts';
import { PEOPLE, type World } from '../../support/fakes/bot-world.ts';
import { openTestWorld } from '../../support/fakes/test-world.ts';

const GROUP = 'S000OPERS';

test('while Slack cannot say who is in the group nothing is counted, and nothing is lost', async () => {
  const world = await openTestWorld({ config: { roles: { operator: { slackGroups: [GROUP] } } } });
  const { alice, mallory } = world;
  world.slack.group(GROUP, ['U0MALLORY']);
  await alice.says('ct destroy 115');
  await alice.confirms('115');
  await alice.seesRequest();
  world.clock.passes(11_000);
  const faults = Array.from({ length: 50 }, () => ({ kind: 'error', error: 'internal_error' }) as const);
  world.slack.failNext('usergroups.users.list', ...faults);
  await mallory.clicks('Approve');
  await mallory.reads('Not counted: your roles are unknown', 'group roles are unknown');
  expect((await world.request()).votes).toMatchObject([{ person: 'alice', kind: 'confirm' }]);
  world.slack.heals();
  world.clock.passes(11_000);
  await mallory.clicks('Approve');
  await alice.reads('CT 115 matomo is destroyed', 'approved by mallory');
});

describe('a Slack group that somebody deleted', () => {
  test('keeps nobody from denying, withdrawing, stopping or going read-only; what says yes waits, and is told which role is in doubt', async () => {
    const roles = { sre: { slackGroups: ['S0000SRE'] }, operator: { slackGroups: ['S0000OPS'] } };
    const world = await openTestWorld({ config: { roles } });
    const { alice, oscar, nina, mallory } = world;
    world.slack.group('S0000SRE', []);
    world.slack.group('S0000OPS', [PEOPLE.mallory.slack]);
    for (const vmid of [103, 110, 120]) {
      await oscar.says(`ct reboot ${vmid}`);
      await oscar.seesRequest(`reboot CT ${vmid}`);
    }
    world.slack.world.groups.delete('S0000SRE');
    world.clock.passes(11_000);
    await alice.clicks('Approve', 'reboot CT 120');
    await alice.reads('Not counted: your roles are unknown', 'group roles are unknown (sre)');
    // An operator by the other group, which Slack knows of.
    await mallory.denies(undefined, 'reboot CT 120');
    await mallory.reads('DENIED by', 'reboot CT 120');
    await oscar.cancels('reboot CT 110');
    await oscar.reads('reboot CT 110', 'Cancelled by oscar');
    const [waiting] = await world.store.requests({ states: ['waiting'] });
    await nina.says(`run cancel id:${waiting!.id}`);
    await nina.reads('reboot CT 103', 'Cancelled by nina');
    await nina.says('readonly on reason:"who is who?"');
    await nina.reads('Read-only mode ON: off', 'who is who?');
    await alice.says('readonly off');
    await alice.reads(`readonly off ${WAS_NOT_RUN}`, 'group roles are unknown (sre)');
  });

  test('takes nothing from whoever holds its role by the config', async () => {
    const world = await openTestWorld({ config: { roles: { operator: { slackGroups: ['S0000OPS'] } } } });
    await world.oscar.says('ct stop 120');
    await world.alice.clicks('Approve');
    await world.oscar.reads('CT 120 staging is stopped', 'approved by alice');
    await world.mallory.says('ct stop 120');
    await world.mallory.reads(`ct stop ${WAS_NOT_RUN}`, 'group roles are unknown (operator)');
  });
});

test.each([
  ['slack', 'operator,viewer'],
  ['discord', 'admin,operator,viewer'],
] as const)('a Slack user group or a Discord role gives its role: on %s, %s', async (platform, held) => {
  const none = { includes: [], slackGroups: [], discordRoles: [] };
  const roles = { operator: { ...none, slackGroups: [GROUP] }, admin: { ...none, discordRoles: ['42'] } };
  const chat = { platform, groupsOf: (_id: string, groups: string[]) => groups };
  const people = new People({ people: {}, roles, everyone: 'none' }, [chat as never]);
  expect((await people.identify({ platform, id: '7', name: '7' })).person.roles.join()).toBe(held);
});

test('the accounts of one entry in the config are one person, who is mentioned for their roles', async () => {
  const accounts = { slack: 'U000ALICE', discord: '234567890123456789' };
  const { config } = await openTestWorld({ config: { people: { alice: { ...accounts, roles: ['admin'] } } } });
  const people = new People(config, []);
  expect(Object.entries(accounts).map((account) => people.currentId(account.join(':')))).toEqual(['alice', 'alice']);
  expect(people.mentionsForRole('operator', 'discord', [])).toEqual([accounts.discord]);
  expect(people.mentionsForRole('operator', 'slack', ['alice'])).toEqual([]);
});

describe('while Slack cannot tell who is in the groups that all roles come from', () => {
  let world: World;
  const GROUPS = { operator: { slackGroups: ['S0000OPS'] }, admin: { slackGroups: ['S00ADMINS'] } };
  const asked = async () => {
    world = await openTestWorld({ config: { people: {}, roles: GROUPS } });
    world.slack.group('S0000OPS', [PEOPLE.oscar.slack, PEOPLE.nina.slack]);
    world.slack.group('S00ADMINS', [PEOPLE.alice.slack]);
    await world.oscar.says('ct stop 120');
    await world.oscar.seesRequest('stop CT 120 staging');
    return world;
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
    world.clock.passes(8 * 24 * 3_600_000);
    await alice.says('readonly on reason:"too late"');
    await alice.reads(`readonly on ${WAS_NOT_RUN}`, 'group roles are unknown');
  });
});

test.each(['none', 'viewer'] as const)('somebody who is not listed has the role of everyone: %s', async (everyone) => {
  const people = new People({ people: {}, roles: {}, everyone }, []);
  const { person } = await people.identify({ platform: 'slack', id: 'U0MALLORY', name: 'mallory' });
  expect([...person.roles].join() || 'none').toBe(everyone);
});
