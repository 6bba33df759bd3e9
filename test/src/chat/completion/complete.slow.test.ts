import { expect, test } from 'vitest';
import { type Name, OPS, PEOPLE } from '../../../support/fakes/bot-world.ts';
import { site } from '../../../support/fakes/policy-questions.ts';
import { openTestWorld } from '../../../support/fakes/test-world.ts';

test('keys that share one look at the cluster are judged for each person and channel', async () => {
  const directory = site({
    'house.cedar': `@id("house.databases") forbid (principal, action == Action::"guest.see", resource is Guest)
when { resource.tags.contains("db") } unless { principal in Role::"admin" && context.channel == "${OPS}" };`,
  });
  const world = await openTestWorld({ config: { policy: { directory } } });
  const offered = async (who: Name, channel: string) => {
    const choices = await world.bot.receiver.complete({
      actor: { platform: 'slack', id: PEOPLE[who].slack, name: who },
      place: { platform: 'slack', channel },
      ...{ command: 'ct show', option: 'vmid', typed: '10', options: {}, limit: 25 },
    });
    return choices.map(({ value }) => value).filter((vmid) => vmid === '103' || vmid === '104');
  };
  expect(await offered('alice', OPS)).toEqual(['103', '104']);
  expect(await offered('oscar', OPS)).toEqual(['103']);
  expect(await offered('alice', 'C000LOBBY')).toEqual(['103']);
  expect(await offered('alice', OPS)).toEqual(['103', '104']);
});

test('a guest is suggested for the start of its name, or a part of it', async () => {
  const { bot } = await openTestWorld();
  const actor = { platform: 'slack', id: PEOPLE.vera.slack, name: 'vera' } as const;
  const query = { actor, place: { platform: 'slack', channel: OPS }, command: 'ct show', option: 'vmid' } as const;
  for (const typed of ['stag', 'aging'])
    expect(await bot.receiver.complete({ ...query, typed, options: {}, limit: 25 })).toMatchObject([{ value: '120' }]);
});
