import { expect, test } from 'vitest';
import { CAN_APPROVE_UNTIL } from '../../../src/core/text/common-words.ts';
import { PEOPLE } from '../../support/fakes/bot-world.ts';
import { openDiscord } from '../../support/fakes/local-servers.ts';
import { openTestWorld } from '../../support/fakes/test-world.ts';

test('a card waits for a Discord role only if somebody else has it', async () => {
  const discord = await openDiscord();
  const alice = { slack: PEOPLE.alice.slack, discord: discord.user('alice', { roles: ['sre'] }).id, roles: ['admin'] };
  const config = { people: { alice }, roles: { operator: { discordRoles: [discord.role('sre')] } } };
  const world = await openTestWorld({ automations: [], discord, config });
  await world.alice.says('ct stop 120');
  expect(await world.alice.reads('Nobody may approve', 'solo')).not.toContain(CAN_APPROVE_UNTIL);
  discord.user('olga', { roles: ['sre'] });
  await world.alice.says('ct reboot 103');
  await world.alice.reads('reboot CT 103', CAN_APPROVE_UNTIL);
});
