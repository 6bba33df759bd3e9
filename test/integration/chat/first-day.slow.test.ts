import { afterAll, beforeAll, expect, test } from 'vitest';
import { addPastBackups } from '../../../adapters/simulator/fleet/past.ts';
import { QUORUM_OK } from '../../../src/core/text/common-words.ts';
import { registered } from '../../adapters/discord/server-with-bot.ts';
import { OPS, openWorld, PEOPLE, type World } from '../../support/fakes/bot-world.ts';
import { atDiscord, type OnDiscord } from '../../support/fakes/discord-people.ts';
import { type FakeDiscord, startDiscord } from '../../support/platforms/discord.ts';
import { ed25519 } from '../../support/platforms/github-keys.ts';

/** A team on Slack and Discord, with the settings that `init` writes. Nobody is an administrator of the server. */

let discord: FakeDiscord;
let world: World;
let alice: OnDiscord;
let oscar: OnDiscord;

beforeAll(async () => {
  discord = await startDiscord();
  const alerts = [{ slack: OPS }, { discord: discord.channel('ops') }].map((to) => ({ ...to, mentionAdmins: true }));
  world = await openWorld({
    ssh: true,
    discord,
    shortMenu: true,
    automations: [],
    cluster: { alerts, house: { ssh: { longest: 'never' } }, approvals: { remind: '0min' } },
  });
  world.github.person('zoe-hub', ed25519('zoe'));
  alice = atDiscord(discord, world)('alice');
  oscar = atDiscord(discord, world)('oscar');
});
afterAll(async () => {
  await world.close();
  await discord.stop();
});

const onDiscord = (text: string) => discord.world.messages.findLast((one) => discord.visibleText(one).includes(text));

function hideAsReleased(): void {
  for (const command of discord.world.commands.guild) command.default_member_permissions = '0';
}

test('a start shows members the commands that an earlier release hid, and the next start changes nothing', async () => {
  hideAsReleased();
  expect(() => oscar.uses('quorum')).toThrow('does not see');
  await world.restart();
  oscar.uses('quorum');
  await oscar.reads(QUORUM_OK);
  const puts = discord.calls('put-commands').length;
  await world.restart();
  expect(discord.calls('put-commands')).toHaveLength(puts);
});

test.each([
  { kind: 'http', status: 403, stored: false },
  { kind: 'rate-limited', retryAfter: 40_000 },
] as const)('a registration that fails ($kind) is posted, and tried until it works', async (fault) => {
  hideAsReleased();
  world.clock.passes(1000);
  const before = discord.calls('create-message').length;
  discord.failNext('put-commands', ...Array.from({ length: 2 }, () => fault));
  await world.restart();
  const posted = () => JSON.stringify(discord.calls('create-message').slice(before));
  await expect.poll(posted).toContain('Commands NOT registered on Discord');
  expect(posted()).not.toContain('an error in Bascule');
  await expect.poll(() => oscar.sees().at(-1)).toContain('Resolved: the commands are registered');
  expect(discord.world.commands.guild[0]?.default_member_permissions).toBeNull();
});

test('a picked member who never used the bot is named on every card, and approvers are mentioned at once', async () => {
  const zoe = discord.user('Zoe K');
  alice.uses('ssh grant', { member: zoe.id, vmid: '103', github: 'zoe-hub', for: 'never' });
  await alice.seesRequest('Zoe K');
  await expect.poll(() => onDiscord('Approval needed')?.pings.join()).toContain(discord.user('oscar').id);
  expect(onDiscord('Approval needed')?.pings.join()).not.toContain(discord.user('alice').id);
  const onSlack = () => world.slack.calls('chat.postMessage').map((call) => JSON.stringify(call));
  await expect.poll(() => onSlack().findLast((text) => text.includes('Approval needed'))).toContain(PEOPLE.oscar.slack);
  await oscar.clicks('Approve');
  await alice.reads('SSH access granted', 'Zoe K');

  // Earlier releases stored no name for her.
  await world.store.saveSetting('people/names', '{}');
  await world.restart();
  alice.uses('person list');
  alice.uses('ssh who', { vmid: '103' });
  alice.uses('audit show');
  await alice.reads('may log in', 'Zoe K');
  await alice.reads('oscar-hub', 'Zoe K');
  await alice.reads('in the audit');
  expect([...alice.sees(), ...world.alice.sees()].join('\n')).not.toContain(zoe.id);
});

test('after she has left, she is still suggested, and the command on her card works as printed', async () => {
  discord.world.members.delete(discord.user('Zoe K').id);
  const suggested = await discord.user('alice').types('ssh revoke', { person: 'zo' });
  expect(suggested.map(({ name }) => name)).toEqual(['Zoe K', 'zo']);
  const [line = ''] = /ssh revoke person:Zoe\S+ vmid:103/.exec(await world.alice.reads('SSH access granted')) ?? [];
  await world.alice.says(line);
  await world.alice.reads('emove SSH access: Zoe K');
});

test('a name alone finds only people of the config, and one person must be named exactly once', async () => {
  alice.uses('ssh keys', { person: 'oscar' });
  await alice.reads('oscar-hub', 'SHA256');
  alice.uses('ssh keys', { person: 'Zoe-K' });
  await alice.reads('Nobody here is called Zoe-K');
  alice.uses('ssh revoke', { member: 'oscar', person: 'nina' });
  await alice.reads('Both member and person');
  alice.uses('ssh revoke', { vmid: '103' });
  await alice.reads('person is missing');
});

test('somebody who is only mentioned on Slack is named too', async () => {
  world.slack.user('U00000YAN', { name: 'yan' });
  await world.alice.says('person add person:<@U00000YAN> github:vera-hub');
  expect(await world.alice.reads('link yan')).not.toContain('U00000YAN');
});

test('admins are mentioned on critical alerts only', async () => {
  for (const severity of ['error', 'critical']) {
    const before = discord.messages('ops').length;
    await world.alice.says(`alert test severity:${severity}`);
    const alert = await discord.waitFor(
      () =>
        discord
          .messages('ops')
          .slice(before)
          .find((one) => /test/i.test(discord.visibleText(one))),
      'the alert',
    );
    expect(alert.content).toMatch(
      severity === 'critical' ? RegExp(`^<@${discord.user('alice').id}> .*test`, 'i') : /^$/,
    );
    expect(alert.embeds[0]?.title === undefined).toBe(severity === 'critical');
  }
});

test('cards name the commands of the short menu on Discord, and those of always on Slack', async () => {
  expect(() => alice.uses('ct shutdown', { vmid: '120' })).toThrow('"shutdown" is not registered');
  alice.uses('destroy', { vmid: '120' });
  expect(await alice.reads('shut it down first')).toContain(' /shutdown vmid:120');
  await world.alice.says('destroy 120');
  expect(await world.alice.reads('shut it down first')).toContain('/pve ct shutdown 120');
  alice.uses('help', { command: 'ct resize' });
  expect(await alice.reads('/resize', 'cores')).not.toContain('/ct resize');
  alice.uses('help', { command: 'all' });
  expect(await alice.reads('Commands for alice')).toMatch(/^Start, stop and move: .*\bstart\b/m);
  alice.uses('help', { command: 'vm' });
  expect(await alice.reads('/vm …', 'vm list:')).toMatch(/^start: /m);
});

test('a number field reaches the plan, and the thread is named after the request', async () => {
  expect(() => alice.uses('resize', { vmid: '120', cores: '0' })).toThrow('out of range');
  alice.uses('ct create', { hostname: 'numbers', node: 'ovh1', vmid: '177', cores: '3' });
  await alice.reads('177 numbers');
  await oscar.clicks('Approve');
  const thread = () => [...discord.world.channels.values()].find(({ type, name }) => type === 11 && /177/.test(name));
  await expect.poll(() => thread()?.name).toBe((await world.request()).plan.title);
  await world.settled();
  expect(Number(world.guest(177)?.config.cores)).toBe(3);
});

test('a client that still shows the commands of 0.3.0, all names with texts only, is answered', async () => {
  const asReleased = world.bot.receiver.menu.map((entry) => ({
    ...entry,
    options: entry.options.map(({ range: _, ...option }) => option),
  }));
  registered(discord, asReleased);
  alice.uses('ct resize', { vmid: '120', cores: '7' });
  await expect.poll(async () => (await world.request()).options).toMatchObject({ cores: '7' });
  alice.uses('snapshot keep', { vmid: 'nobody', keep: 'monthly' });
  await alice.reads('The config has no rules for snapshots');
});

test('the backups of a guest are suggested, and the one that is picked is planned', async () => {
  addPastBackups(world.simulator.world, 2, 0);
  const suggest = async (options: Record<string, string>) =>
    (await discord.user('alice').types('restore', options)).map(({ value }) => String(value));
  const [latest, newest = '', older = ''] = await suggest({ vmid: '103', from: '' });
  expect([latest, older < newest]).toEqual(['latest', true]);
  expect(await suggest({ vmid: '999', from: 'yesterday' })).toEqual(['yesterday']);
  alice.uses('restore', { vmid: '103', from: older });
  await alice.reads('restore a copy of CT 103', 'nutrition-backup-12jan');
  expect((await world.request()).options).toMatchObject({ from: older });
});
