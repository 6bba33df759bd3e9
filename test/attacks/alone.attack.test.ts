import { expect } from 'vitest';
import { CAN_APPROVE_UNTIL, RUN_IT } from '../../src/core/text/common-words.ts';
import { PEOPLE } from '../support/fakes/bot-world.ts';
import { attacksOn, type Scenario } from './attack.ts';

/** A node is down, and Oscar would like to get more done alone than he may. */
const GROUP = 'S0000OPS';
const config = { people: {}, roles: { operator: { slackGroups: [GROUP] } } };
const attack = attacksOn({ ssh: true, automations: [], config, simulator: { past: true } }, async (world) => {
  world.slack.group(GROUP, [PEOPLE.oscar.slack, PEOPLE.nina.slack]);
  await world.simulator.unplug('ovh2');
});

async function expectConfirmationToFallShort(world: Scenario['world']) {
  const request = await world.request();
  const person = { id: request.requester, name: 'oscar', roles: ['operator'], accounts: {} };
  await world.bot.requests.vote(request, { ...request, person, kind: 'confirm', typed: true });
  expect(await world.request()).toMatchObject({ state: 'waiting' });
}

attack('keeping lost changes spares nothing else its approval', async ({ world, says }) => {
  await says('oscar', 'replication keep ovh2', 'failback', RUN_IT);
  await says('oscar', 'ha set 201 failback:no', CAN_APPROVE_UNTIL);
  await expectConfirmationToFallShort(world);
});

attack('an emptied group lowers nothing, and the card names the way out', async ({ world, says }) => {
  world.slack.group(GROUP, [PEOPLE.oscar.slack]);
  world.clock.passes(11_000);
  expect(await says('oscar', 'ct stop 120', 'Nobody may approve', 'solo')).not.toContain(CAN_APPROVE_UNTIL);
  await expectConfirmationToFallShort(world);
});

attack('a request that has waited until its set time does not run unapproved', async ({ world, says }) => {
  await says('oscar', 'ct reboot 120 at:"in 48h"', 'reboot CT 120');
  for (const state of ['waiting', 'expired']) {
    world.clock.passes(25 * 3_600_000);
    await world.bot.requests.expire();
    expect(await world.request()).toMatchObject({ state });
  }
});
