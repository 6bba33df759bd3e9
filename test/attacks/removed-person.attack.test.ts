import { expect, test } from 'vitest';
import { People } from '../../src/access/people.ts';
import { readmit } from '../../src/cli/readmit.ts';
import type { Name, World } from '../support/fakes/bot-world.ts';
import { site } from '../support/fakes/policy-questions.ts';
import { openTestWorld } from '../support/fakes/test-world.ts';
import { attacksOn } from './attack.ts';

/** Oscar is an operator by the config, and a site policy names him. Mallory is an operator by a group. */
const REMOVED = 'Your access was removed';
const BY_NAME = '@id("site.oscar") permit (principal == Person::"oscar", action in Action::"read", resource);';
const attack = attacksOn(
  {
    watch: true,
    config: {
      roles: { operator: { slackGroups: ['S000OPS'] } },
      policy: { preset: 'team', directory: site({ 'site.cedar': BY_NAME }) },
    },
  },
  (world) => world.slack.group('S000OPS', ['U0MALLORY']),
);

async function ask(world: World, who: Name, line: string): Promise<string> {
  const newest = async () => (await world.store.requests({ limit: 1 }))[0]?.id;
  const last = await newest();
  world.clock.passes(1000);
  await world[who].says(line);
  const id = await world.slack.waitFor(async () => ((await newest()) === last ? undefined : newest()), line);
  await world[who].reads(`${id} · `);
  return id;
}

async function approve(world: World, who: Name, id: string, state = 'done'): Promise<string> {
  await world[who].clicks('Approve', `${id} · `);
  await world.slack.waitFor(async () => (await world.store.request(id))?.state === state, `${id} to be ${state}`);
  await world.settled();
  return id;
}

let ofAlice: string;

attack('a removal ends their requests and their votes, as its plan says', async ({ world }) => {
  const waiting = await ask(world, 'oscar', 'reboot 103');
  const timed = await approve(world, 'nina', await ask(world, 'oscar', 'shutdown 104 at:"in 5h"'), 'approved');
  ofAlice = await approve(world, 'oscar', await ask(world, 'alice', 'reboot 110 at:"in 6h"'), 'approved');
  const removal = await ask(world, 'alice', 'person remove @oscar');
  await world.nina.reads('can do nothing in Bascule', 'votes no longer count', waiting, timed, ofAlice);
  await approve(world, 'nina', removal);
  for (const id of [waiting, timed]) expect(await world.store.request(id)).toMatchObject({ state: 'withdrawn' });
  expect(await world.store.request(ofAlice)).toMatchObject({ state: 'waiting', votes: [] });
  await world.restart();
});

for (const line of ['ct list', 'readonly on reason:mine', 'person readmit @oscar'])
  attack(`after a restart, they are refused ${line}`, async ({ says, refused }) => {
    await says('oscar', line, REMOVED);
    await refused('oscar');
  });

for (const button of ['Approve', 'Deny', 'Details'])
  attack(`they are refused the button ${button}`, async ({ world, told }) => {
    await world.oscar.clicks(button, `${ofAlice} · `);
    await told('oscar', REMOVED);
    expect(await world.store.request(ofAlice)).toMatchObject({ state: 'waiting', votes: [] });
  });

attack('they get no form and no home tab', async ({ world: { bot } }) => {
  const actor = { platform: 'slack', id: 'U000OSCAR', name: 'oscar' } as const;
  expect(await bot.receiver.form('ct create', { actor, place: { platform: 'slack', channel: 'C1' } })).toBeUndefined();
  expect((await bot.receiver.home(actor)).map((card) => JSON.stringify(card))).toEqual([
    expect.stringContaining(REMOVED),
  ]);
});

attack('another name in the config gives none of their accounts a role or a mention', async ({ world }) => {
  const ossi = { ...world.config.people['oscar']!, discord: '4242' };
  const people = new People({ ...world.config, roles: {}, people: { ossi } }, []);
  people.removed.load(await world.store.keptRecords('removals'));
  expect((await people.identify({ platform: 'discord', id: '4242', name: 'o' })).person.roles).toEqual([]);
  expect([people.mentionsForRole('operator', 'slack', []), people.namesWithRole('operator')]).toEqual([[], []]);
});

attack('a role from a group ends too, until a readmission is approved', async ({ world, says }) => {
  await approve(world, 'nina', await ask(world, 'mallory', 'person remove person:slack:U0MALLORY'));
  await says('mallory', 'ct list', REMOVED);
  await approve(world, 'nina', await ask(world, 'alice', 'person readmit person:slack:U0MALLORY'));
  await says('mallory', 'whoami', 'operator');
});

attack('the terminal lifts one removal while the bot runs, and not the next', async ({ world, says, told, audit }) => {
  await expect(readmit('nina', world.config)).rejects.toThrow('nina is not removed');
  await readmit('oscar', world.config);
  world.clock.passes(5000);
  await told('alice', 'Readmitted at the bot’s terminal: oscar');
  expect(await audit()).toContainEqual(expect.objectContaining({ kind: 'readmitted', who: 'oscar' }));
  await says('oscar', 'whoami', 'operator');
  await approve(world, 'nina', await ask(world, 'alice', 'person remove @oscar'));
  await says('oscar', 'ct list', REMOVED);
});

attack('one removal does not leave an admin alone with the next', async ({ world }) => {
  await world.restart(() => void Object.assign(world.config, { roles: {} }));
  const id = await ask(world, 'alice', 'person remove @nina');
  expect(await world.alice.reads(`${id} · `)).not.toContain('confirm by typing');
  await world.bot.requests.cancel(id, 'alice');
});

attack('even with solo, one operator neither locks out an admin nor readmits anybody', async ({ world }) => {
  await world.restart(() => void Object.assign(world.config.policy, { preset: 'solo' }));
  for (const line of ['person remove @alice', 'person readmit @oscar']) {
    const request = (await world.store.request(await ask(world, 'nina', line)))!;
    const { person } = await new People(world.config, []).identify(request.actor);
    await world.bot.requests.vote(request, { ...request, person, kind: 'confirm', typed: true });
    expect(await world.store.request(request.id)).toMatchObject({ state: 'waiting', votes: [{ typed: true }] });
  }
});

test('a cluster that is down holds no removal back', async () => {
  const world = await openTestWorld();
  for (const node of world.simulator.nodes) await world.simulator.unplug(node);
  await ask(world, 'alice', 'person remove @vera');
  await world.nina.clicks('Approve');
  await world.becomes('done', 'person remove');
  await world.vera.says('whoami');
  await world.vera.reads(REMOVED);
});
