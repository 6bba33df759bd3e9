import { afterAll, beforeAll, beforeEach, expect, test } from 'vitest';
import { People } from '../../../src/access/people.ts';
import { readmit } from '../../../src/cli/readmit.ts';
import { APPROVAL_NEEDED, CAN_APPROVE_UNTIL, RUN_IT } from '../../../src/core/text/common-words.ts';
import { isAdminAloneWithRemoval, ownRemovalRefusal } from '../../../src/requests/removal-rules.ts';
import { type Name, openWorld, type World } from '../../support/fakes/bot-world.ts';
import { site } from '../../support/fakes/policy-questions.ts';

/** Alice is the admin and Oscar the only other approver, as `init` suggests. */

const OPERATOR = { roles: ['operator'] };

let world: World;
beforeAll(async () => {
  world = await openWorld({ ssh: true });
  Reflect.deleteProperty(world.config.people, 'nina');
});
afterAll(() => world?.close());
beforeEach(async () => {
  for (const { id } of await world.store.requests({ states: ['waiting'] }))
    await world.bot.requests.cancel(id, 'alice');
  await world.settled();
});

const withPolicy = (policy: object) => world.restart(() => void Object.assign(world.config.policy, policy));
const accounts = async () => (await world.store.keptRecords('grants')).map(({ key }) => key);
const notices = () => world.oscar.sees().filter((text) => text.includes('Confirmed by alice ALONE'));

async function asks(who: Name, line: string) {
  const before = (await world.store.requests({ limit: 1 }))[0]?.id;
  await world[who].says(line);
  await world.slack.waitFor(async () => (await world.store.requests({ limit: 1 }))[0]?.id !== before, line);
  const request = await world.request();
  return { ...request, card: await world[who].reads(`${request.id} · `) };
}

async function grant(person: Name, vmid: number) {
  const { id } = await asks('alice', `ssh grant @${person} ${vmid}`);
  await world.oscar.clicks('Approve', id);
  await world.becomes('done', 'ssh grant');
}

test('in a team of two, an admin ends the access of the only other approver by typing, and the channel is told', async () => {
  await grant('oscar', 103);
  const { id, card } = await asks('alice', 'ssh revoke @oscar 103');
  expect(card).not.toMatch(/\[(Approve|Deny)\]/);
  await world.oscar.cancels(id);
  await world.oscar.seesRefusal('your own access');
  await world.alice.confirms('103');
  await world.becomes('done', 'ssh revoke');
  expect(await accounts()).toEqual([]);
  expect(notices()).toEqual([expect.stringContaining(id)]);
});

test.each<[string, boolean, object]>([
  ['one', true, {}],
  ['three', false, { oscar: OPERATOR, nina: OPERATOR }],
])('in a team of %s, the admin confirms a removal alone: %s', async (_, isAlone, others) => {
  const people = new People({ ...world.config, people: { ...others, alice: world.config.people['alice']! } }, []);
  const { person } = await people.identify({ platform: 'slack', id: 'U000ALICE', name: 'alice' });
  expect(isAdminAloneWithRemoval(await world.request('ssh revoke'), person, people)).toBe(isAlone);
});

test('can says that an admin may confirm person remove alone', async () => {
  await world.alice.says('can person.remove');
  await world.alice.reads('may ask for person remove', 'typing their name is enough');
});

test('that lifts no rule: a reboot and a grant still need a second person', async () => {
  for (const line of ['ct reboot 103', 'ssh grant @oscar 103'])
    expect((await asks('alice', line)).card).toContain(`oscar ${CAN_APPROVE_UNTIL}`);
});

test('an operator alone does not end the access of the admin, who can end her own', async () => {
  await grant('alice', 103);
  const { card } = await asks('oscar', 'ssh revoke @alice 103');
  expect(card).toContain('Nobody may approve this');
  expect(card).not.toMatch(new RegExp(`\\[(Approve|${RUN_IT}|Confirm)`));
  await world.oscar.cancels();
  await world.becomes('withdrawn');
  await world.alice.runsIt((await asks('alice', 'ssh revoke @alice 103')).id);
  await world.becomes('done', 'ssh revoke');
  expect(await accounts()).toEqual([]);
  expect(notices()).toHaveLength(1);
});

test('under strict, a person is removed from several guests although they have switched read-only mode on', async () => {
  await withPolicy({ preset: 'strict' });
  await grant('oscar', 103);
  await grant('oscar', 104);
  await world.oscar.says('readonly on reason:mine');
  await world.oscar.reads('Read-only mode ON');
  await asks('alice', 'person remove @oscar');
  await world.alice.confirms('oscar');
  await world.becomes('done', 'person remove');
  expect(await accounts()).toEqual([]);
  expect(notices()).toHaveLength(2);
  await world.alice.says('readonly off');
  await world.alice.reads('Read-only mode OFF');
  await readmit('oscar', world.config);
  world.clock.passes(5000);
  await world.alice.reads('Readmitted');
});

test('a list of guests is confirmed in the same way', async () => {
  await grant('oscar', 103);
  await grant('oscar', 104);
  await asks('alice', 'ssh revoke @oscar 103,104');
  await world.alice.confirms('2 guests');
  await world.becomes('done', 'ssh revoke');
  expect(await accounts()).toEqual([]);
});

test('a site policy that asks for an approval still gets none from the admin herself', async () => {
  const rule = `@id("site.revoke") forbid (principal is Person, action == Action::"ssh.revoke", resource)
    unless { context.approvals.operator >= 1 };`;
  await withPolicy({ preset: 'team', directory: site({ 'site.cedar': rule }) });
  await grant('oscar', 103);
  const { card } = await asks('alice', 'ssh revoke @oscar 103');
  expect(card).toContain(APPROVAL_NEEDED);
  expect(card).not.toMatch(new RegExp(`\\[(Approve|${RUN_IT}|Confirm)`));
});

test.each([
  ['slack', 'U000OSCAR', 'your own access'],
  ['discord', '4242', 'may belong to oscar'],
  ['slack', 'U0MALLORY', undefined],
] as const)('the %s account %s is refused the stop of that run: %s', async (platform, id, why) => {
  const people = new People(world.config, []);
  const { person } = await people.identify({ platform, id, name: id });
  const refusal = ownRemovalRefusal('run.cancel', await world.request('ssh revoke'), person, people);
  expect(refusal?.why).toEqual(why && expect.stringContaining(why));
});

test.each(['approve', 'deny'])('nobody may %s their own removal', async (action) => {
  const people = new People(world.config, []);
  const { person } = await people.identify({ platform: 'slack', id: 'U000OSCAR', name: 'oscar' });
  const refusal = ownRemovalRefusal(action, await world.request('ssh revoke'), person, people);
  expect(refusal?.why).toContain('your own access');
});
