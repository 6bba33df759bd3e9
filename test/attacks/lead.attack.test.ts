import { expect } from 'vitest';
import { CAN_APPROVE_UNTIL } from '../../src/core/text/common-words.ts';
import { guesses } from '../support/fakes/guessed-button.ts';
import { attacksOn, type Scenario } from './attack.ts';

/** Alice is the admin. Oscar and Nina are operators, and would like to do without her. */
const attack = attacksOn({ ssh: true, automations: [], config: { policy: { preset: 'lead' } } });

async function typesTarget(world: Scenario['world'], roles: string[]) {
  const request = await world.request();
  const person = { id: request.requester, name: request.requester, roles, accounts: {} };
  await world.bot.requests.vote(request, { ...request, person, kind: 'confirm', typed: true });
}

attack('under lead, two operators together stop no guest without an admin', async ({ world, says }) => {
  await says('oscar', 'ct stop 120', 'stop CT 120');
  await typesTarget(world, ['operator']);
  await guesses(world, 'nina', 'approve');
  expect(await world.request()).toMatchObject({ state: 'waiting' });
});

attack('under lead, an admin does not lock a colleague out alone', async ({ world, says }) => {
  await says('alice', 'person remove @oscar', CAN_APPROVE_UNTIL);
  await typesTarget(world, ['admin', 'operator']);
  expect(await world.request()).toMatchObject({ command: 'person remove', state: 'waiting' });
});
