import { expect, test } from 'vitest';
import { PEOPLE, type WorldOptions } from '../../../support/fakes/bot-world.ts';
import { openTestWorld } from '../../../support/fakes/test-world.ts';

/** Vera is a requester through a group of the chat, and Nina a viewer. */
async function open(options: WorldOptions) {
  const people = {
    alice: PEOPLE.alice,
    nina: { ...PEOPLE.nina, roles: ['viewer'] },
    vera: { ...PEOPLE.vera, roles: [] },
  };
  const roles = { developers: { includes: ['requester'], slackGroups: ['S0000DEV'] } };
  const world = await openTestWorld({
    automations: [],
    config: { people, roles, policy: { preset: 'solo' } },
    ...options,
  });
  world.slack.group('S0000DEV', [PEOPLE.vera.slack]);
  return world;
}

test('one approval links a requester, creates her container and lets her in, as whoami then shows', async () => {
  const world = await open({ ssh: true });
  const { alice, vera } = world;
  await vera.says('help');
  await vera.reads('ct create NAME github:LOGIN', 'ssh grant me GUEST');
  await vera.says('ct create sandbox github:vera-hub');
  await alice.seesRequest('the GitHub account vera-hub is theirs', 'will have SSH access for 30 d');
  await alice.clicks('Approve');
  await world.becomes('done');

  await vera.says('whoami');
  const login = 'ssh -J bascule-jump@gate.example.org vera-hub@10.1.0.100';
  await vera.reads('You are vera', 'SSH access to CT 100 sandbox until Fri 2027-02-12', login);
  await alice.says('whoami');
  expect(await alice.reads('You are alice')).not.toContain('sandbox');

  await vera.says('ct create second');
  await alice.seesRequest('second', 'will have SSH access for 30 d');
  await vera.says('ssh revoke me sandbox account:remove');
  await alice.seesRequest('can affect others');
  await alice.clicks('Approve', 'can affect others');
  await world.becomes('done', 'ssh revoke');
});

test('her access stays within the limit of the site, and without a link the plan says what is missing', async () => {
  const world = await open({ ssh: true, cluster: { house: { ssh: { longest: '7d' } } } });
  const { alice, vera } = world;
  await vera.says('ct create sandbox github:vera-hub');
  await alice.seesRequest('will have SSH access for 7 d');
  await vera.says('ct create plain');
  await alice.seesRequest('comes without SSH access', 'github:LOGIN');
  await alice.clicks('Approve', 'sandbox');
  await alice.reads('sandbox runs on');
  // She is linked by now, but nobody has approved access to this one.
  await alice.clicks('Approve', 'plain');
  expect((await world.becomes('done')).plan.intent).toMatchObject({ hostname: 'plain', access: null });

  await vera.says('whoami');
  await vera.reads('You are vera', 'ssh vera-hub@10.1.0.100');
  world.simulator.world.state.guests.delete(100);
  world.clock.passes(60_000);
  await vera.says('whoami');
  expect(await vera.reads('that guest was not found')).not.toContain('vera-hub@');
});

test('without SSH she can still ask for a container, and a viewer learns which role that takes', async () => {
  const { alice, nina, vera } = await open({});
  await vera.says('help');
  expect(await vera.reads('ct create NAME')).not.toContain('github:');
  await vera.says('ct create sandbox');
  await alice.seesRequest('comes without SSH access. The bot has no node account');
  await nina.says('ct create other');
  await nina.reads('you need the role requester, which an admin (alice) can give you');
  await vera.says('ct stop 120');
  await vera.reads('you need the role operator');
});
