import { expect, onTestFinished, test } from 'vitest';
import { accessReconcile } from '../../../handlers/schedules/access-reconcile.ts';
import { DAY, HOUR, toMs } from '../../../src/core/basics/time-units.ts';
import { parseStamp } from '../../../src/core/plans/plan.ts';
import { GRANT_RECORDS, grantSchema } from '../../../src/core/store/kept-records.ts';
import { CONF, OLD } from '../../handlers/file/files-world.ts';
import { OPS, PEOPLE } from '../../support/fakes/bot-world.ts';
import { atDiscord } from '../../support/fakes/discord-people.ts';
import { openTestWorld } from '../../support/fakes/test-world.ts';
import { startDiscord } from '../../support/platforms/discord.ts';

/** Vera is a requester, and not in #ops. She writes to the bot directly on Slack, and in #dev on Discord. */
async function openSite(platform: string) {
  const discord = platform === 'Discord' ? await startDiscord() : undefined;
  onTestFinished(() => discord?.stop());
  discord?.clock.freeze();
  const accountOf = (name: 'alice' | 'vera') => (discord ? discord.user(name).id : PEOPLE[name].slack);
  const chat = platform.toLowerCase();
  const [ops, hers] = discord ? [discord.channel('ops'), discord.channel('dev')] : [OPS, `D${accountOf('vera')}`];
  const people = {
    alice: { [chat]: accountOf('alice'), roles: ['admin'] },
    vera: { [chat]: accountOf('vera'), roles: ['requester'] },
  };
  const world = await openTestWorld({
    ssh: true,
    discord,
    simulator: { speed: 0, past: true },
    automations: [accessReconcile],
    cluster: { alerts: [{ [chat]: ops }], channels: undefined, approvals: { remind: '0min' } },
    config: { people, policy: { preset: 'solo' }, slack: undefined },
  });
  const { slack } = world;
  const notices = (account: string, channel: string) =>
    discord
      ? discord
          .messages(channel)
          .filter(({ pings }) => pings.includes(account))
          .map(discord.visibleText)
      : slack
          .messages(channel)
          .filter((one) => slack.liveMarkup(one).mentions.includes(`@${account}`))
          .map(slack.visibleText);
  return {
    world,
    alice: discord ? atDiscord(discord, world)('alice') : world.alice,
    herNotices: () => notices(accountOf('vera'), hers),
    dailyLists: () => notices(accountOf('alice'), ops).filter((text) => text.includes('Still waiting for approval')),
    async asks(command: string, options: Record<string, string>) {
      const line = [command, ...Object.entries(options).map((option) => option.join(':'))].join(' ');
      if (discord) discord.user('vera').uses(command, options, { channel: hers });
      else slack.user(accountOf('vera')).says(line, { channel: hers });
      const request = await world.becomes('waiting', command);
      await expect.poll(async () => (await world.request(command)).posted).toBeDefined();
      return request;
    },
    passes(hours: number) {
      for (const clock of [world.tasks, world.clock]) clock.passes(toMs(hours * HOUR));
      discord?.clock.advance(toMs(hours * HOUR));
    },
  };
}

test.each(['Slack', 'Discord'])(
  'on %s, a requester gets through her first week without meeting the admin',
  async (platform) => {
    const { alice, asks, dailyLists, herNotices, passes, world } = await openSite(platform);
    /** She asks at 19:10 and hears at 09:10. Resolves her one new message, on the next evening. */
    const getsOvernight = async (command: string, options: Record<string, string>, atNight?: () => Promise<void>) => {
      const [told, reminded] = [herNotices().length, dailyLists().length];
      const { id } = await asks(command, options);
      passes(9);
      await alice.reads(id, 'over 9 hours old');
      await world.restart();
      await atNight?.();
      expect(dailyLists()).toHaveLength(reminded);
      passes(5);
      await expect.poll(() => dailyLists().slice(reminded)).toEqual([expect.stringContaining(id)]);
      await alice.clicks('Approve', 'over 14 hours old');
      await world.becomes('done', command);
      await world.settled();
      expect(herNotices()).toHaveLength(told + 1);
      passes(10);
      return herNotices().at(-1);
    };
    const hoursLeft = async () => {
      const grants = (await world.store.keptRecords(GRANT_RECORDS)).map(({ value }) => grantSchema.parse(value));
      return Math.round((parseStamp(grants.find(({ vmid }) => vmid === 103)!.until!) - world.clock.now()) / toMs(HOUR));
    };
    passes(9);

    const sandbox: Record<string, string> =
      platform === 'Slack' ? { hostname: 'sandbox', github: 'vera-hub' } : { hostname: 'sandbox github:vera-hub' };
    expect(await getsOvernight('ct create', sandbox)).toMatch(/sandbox.*ssh .*vera-hub@/s);
    expect(await getsOvernight('ssh grant', { person: 'me', vmid: '103', for: '11h' })).toMatch(
      /ssh .*vera-hub@.*\.103/,
    );
    const extended = await getsOvernight('ssh extend', { person: 'me', vmid: '103', for: '2d' }, async () => {
      await world.runs('access-reconcile');
      expect(await hoursLeft()).toBe(-8);
    });
    expect([extended, await hoursLeft()]).toEqual([expect.stringContaining('SSH access extended'), 38]);
    expect(await getsOvernight('file restore', { vmid: '103', path: CONF, from: OLD })).toContain(CONF);

    const { createdAt, expiresAt } = await asks('ct reboot', { vmid: '103' });
    expect(expiresAt - createdAt).toBe(toMs(4 * DAY));
    passes(96);
    await expect.poll(() => herNotices().slice(4)).toEqual([expect.stringContaining('Expired: reboot')]);
  },
);
