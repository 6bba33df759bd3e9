import { expect, onTestFinished, test } from 'vitest';
import { HOUR, MINUTE, toMs } from '../../../src/core/basics/time-units.ts';
import { OPS, PEOPLE, type World } from '../../support/fakes/bot-world.ts';
import { atDiscord } from '../../support/fakes/discord-people.ts';
import { openTestWorld } from '../../support/fakes/test-world.ts';
import { startDiscord } from '../../support/platforms/discord.ts';

/** The messages that mention the person, each with its place in front. */
async function noticesOf(world: World, name: keyof typeof PEOPLE): Promise<string[]> {
  const { slack } = world;
  await world.settled();
  return slack.world.messages
    .filter((one) => slack.liveMarkup(one).mentions.includes(`@${PEOPLE[name].slack}`))
    .map((one) => `${one.threadTs ? 'thread' : one.channel} ${slack.visibleText(one)}`);
}
const like = (...patterns: RegExp[]) => patterns.map((pattern) => expect.stringMatching(pattern));

test('an operator is notified once of a failure and of an expiry, but not of what is their own doing', async () => {
  const world = await openTestWorld({ automations: [] });
  const { nina, oscar } = world;
  await oscar.says('ct stop 117');
  await oscar.cancels();
  await oscar.says('ct rename 103 other');
  await oscar.reads('Confirmation needed');
  await oscar.says('ct reboot 101');
  await oscar.seesRequest('reboot CT 101');
  await oscar.says('ct stop 120');
  await oscar.seesRequest('stop CT 120');
  world.simulator.world.state.guests.delete(120);
  await nina.clicks('Approve', 'stop CT 120');
  await world.becomes('failed');
  world.clock.passes(toMs(HOUR));
  await world.becomes('expired', 'ct rename');
  await world.restart();
  await expect.poll(() => noticesOf(world, 'oscar')).toEqual(like(/^thread .*FAILED/, /^C000OPS .*Expired: reboot/));
});

test('each grantee gets only their own login, and somebody who asked where the bot is no member hears directly', async () => {
  const world = await openTestWorld({ ssh: true, automations: [] });
  const { alice, slack } = world;
  slack.channel('C0000DEV');
  slack.world.rules.set('C0000DEV', { refuses: 'not_in_channel' });
  slack.user(PEOPLE.nina.slack).says('/pve ct create shared person:alice,oscar', { channel: 'C0000DEV' });
  await world.becomes('waiting');
  world.clock.passes(toMs(31 * MINUTE));
  await alice.clicks('Approve');
  await slack.shows(`D${PEOPLE.nina.slack}`, /Created: .*shared/);
  expect(slack.visibleText(await slack.shows(`D${PEOPLE.oscar.slack}`, /ssh .*oscar-hub@/))).not.toContain('alice-hub');
});

test('access to several guests is one message, and access that waits is sent once the guest runs', async () => {
  const world = await openTestWorld({ ssh: true });
  const direct = async () => (await noticesOf(world, 'oscar')).filter((text) => !text.startsWith(OPS));
  world.guest(120)!.running = false;
  await world.nina.says('ssh grant oscar 103,117,120 stopped:wait');
  await world.alice.clicks('Approve');
  await world.becomes('done');
  expect(await direct()).toEqual(like(/2 guests.*ssh .*\.103.*ssh .*\.117/s));
  world.guest(120)!.running = true;
  world.simulator.world.reports.catchUp();
  await world.runs('queued-grants');
  await expect.poll(direct).toEqual(like(/2 guests/, /ssh .*\.120/));
});

test('on Discord, a channel that takes nothing leads to direct messages, and closed direct messages to the channel', async () => {
  const discord = await startDiscord();
  onTestFinished(() => discord.stop());
  discord.clock.freeze();
  const world = await openTestWorld({ ssh: true, discord, automations: [] });
  const nina = atDiscord(discord, world)('nina');
  const pinged = (name: string, channel: string) =>
    discord
      .messages(channel)
      .filter(({ pings }) => pings.includes(discord.user(name).id))
      .map(discord.visibleText);
  const grant = async (vmid: string, meanwhile: () => void) => {
    nina.uses('ssh grant', { person: 'oscar', vmid });
    await nina.seesRequest(`CT ${vmid}`);
    meanwhile();
    world.clock.passes(toMs(6 * MINUTE));
    await world.alice.clicks('Approve', `CT ${vmid}`);
    await world.becomes('done');
  };

  await grant('103', () => discord.deny('ops', 'SendMessages'));
  await world.settled();
  for (const name of ['nina', 'oscar']) expect(pinged(name, `dm-${name}`)).toEqual(like(/ssh .*oscar-hub@/));

  discord.deny('ops');
  await grant('117', () => discord.deny('dm-oscar', 'SendMessages'));
  await world.restart();
  await world.settled();
  expect(pinged('oscar', 'ops')).toEqual(like(/ssh .*\.117/));
  expect(pinged('oscar', 'dm-oscar')).toHaveLength(1);
});
