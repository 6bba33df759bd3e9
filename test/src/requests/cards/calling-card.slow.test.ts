import { expect, onTestFinished, test } from 'vitest';
import { MINUTE, toMs } from '../../../../src/core/basics/time-units.ts';
import { requestCardKey } from '../../../../src/messages/keys.ts';
import { OPS, PEOPLE, type World } from '../../../support/fakes/bot-world.ts';
import { atDiscord } from '../../../support/fakes/discord-people.ts';
import { openTestWorld } from '../../../support/fakes/test-world.ts';
import { startDiscord } from '../../../support/platforms/discord.ts';

/** With `remind: 0min`, as `init` writes it, one message calls the approvers and can be answered. */

const approvals = { remind: '0min' };
const callsOnSlack = ({ slack }: World) =>
  slack.world.messages.filter((one) => slack.liveMarkup(one).mentions.includes(`@${PEOPLE.nina.slack}`));

async function restartLater(world: World): Promise<void> {
  await world.settled();
  world.clock.passes(toMs(2 * MINUTE));
  await world.restart();
  await world.settled();
}

test('on Discord the card calls once and names who asks and the worst danger, also where the bot can only answer', async () => {
  const discord = await startDiscord();
  onTestFinished(() => discord.stop());
  discord.clock.freeze();
  const world = await openTestWorld({ discord, automations: [], cluster: { approvals } });
  const oscar = atDiscord(discord, world)('oscar');
  const calls = () => discord.world.messages.filter(({ pings }) => pings.includes(discord.user('nina').id));
  oscar.uses('ct stop', { vmid: '120' });
  await oscar.seesRequest('CT 120');
  await restartLater(world);
  discord.deny('ops', 'ViewChannel');
  oscar.uses('ct stop', { vmid: '117' });
  await oscar.seesRequest('CT 117');
  await restartLater(world);

  expect(calls().map(({ content }) => content)).toEqual([
    expect.stringMatching(/> Approval needed: stop CT 120 .*, asked by oscar\n⚠️ /),
    expect.stringMatching(/> Approval needed: stop CT 117 .*, asked by oscar\n⚠️ /),
  ]);
  for (const call of calls()) {
    expect(discord.visibleText(call)).toMatch(/Open until .*\[Approve\]/s);
    const said = discord.visibleText(call).match(/Approval needed|⚠️ .*/g);
    expect(said).toEqual([...new Set(said)]);
    expect(call.pings).not.toContain(discord.user('oscar').id);
  }
  expect(discord.world.messages.filter(({ deleted }) => !deleted)).toEqual(calls());

  discord.deny('ops');
  await atDiscord(discord, world)('nina').clicks('Approve', 'CT 120');
  await oscar.reads('CT 120 staging is stopped');
  await world.settled();
  expect(calls().map(({ content }) => content !== '')).toEqual([false, true]);
});

test('on Slack a request from a direct message calls in the channel, and its result mentions no approver', async () => {
  const world = await openTestWorld({ automations: [], cluster: { channels: [OPS], approvals } });
  world.slack.user(PEOPLE.oscar.slack).says('/pve ct stop 120', { channel: `D${PEOPLE.oscar.slack}` });
  await world.nina.seesRequest('CT 120');
  await restartLater(world);

  const [call, ...others] = callsOnSlack(world);
  expect([call?.channel, others]).toEqual([OPS, []]);
  expect(call?.text).toMatch(/^\S+ Approval needed: stop CT 120 .*, asked by oscar\n/);
  expect(world.slack.visibleText(call!)).toMatch(/@U000ALICE @U0000NINA can approve until .*\n\[Approve\]/);
  await world.nina.clicks('Approve');
  await world.becomes('done');
  await world.settled();
  expect(callsOnSlack(world)).toEqual([]);
});

test('a card that an earlier release has posted gets no mentions by an edit, but one call below it', async () => {
  const world = await openTestWorld({ automations: [], cluster: { approvals } });
  const queue = world.store.queueMessage.bind(world.store);
  world.store.queueMessage = ({ card: { call: _call, mentions, ...card }, ...message }) =>
    queue({ ...message, card: message.key.startsWith(requestCardKey('')) ? card : { ...card, mentions } });
  await world.oscar.says('ct stop 120');
  await world.nina.reads('Please decide');
  world.store.queueMessage = queue;
  await restartLater(world);
  expect(callsOnSlack(world).map(({ text }) => text)).toEqual([expect.stringContaining('Please decide')]);
});
