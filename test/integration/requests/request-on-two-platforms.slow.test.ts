import { execFile } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { promisify } from 'node:util';
import { afterAll, beforeAll, beforeEach, describe, expect, test } from 'vitest';
import { outcomeCardKey } from '../../../src/messages/keys.ts';
import { enrolled } from '../../support/fakes/authenticator.ts';
import { openWorld, TWO_OTHERS, type World } from '../../support/fakes/bot-world.ts';
import { atDiscord, type OnDiscord } from '../../support/fakes/discord-people.ts';
import { type FakeDiscord, startDiscord } from '../../support/platforms/discord.ts';

/** One bot on Slack and Discord: a request is on both, whoever sees it first answers, and every person counts once. */

const GROUP = 'S000OPERS';
let discord: FakeDiscord;
let world: World;
let on: (name: string) => OnDiscord;

beforeAll(async () => {
  discord = await startDiscord();
  const operator = { slackGroups: [GROUP], discordRoles: [discord.role('operators')] };
  world = await openWorld({
    discord,
    config: { policy: TWO_OTHERS, roles: { operator } },
  });
  world.slack.group(GROUP, ['U0MALLORY']);
  on = atDiscord(discord, world);
});
afterAll(async () => {
  await world?.close();
  await discord?.stop();
});
beforeEach(async () => {
  for (const { id } of await world.store.requests({ states: ['waiting'] }))
    await world.bot.requests.cancel(id, 'alice');
  await world.settled();
});

const approvers = async () =>
  (await world.request()).votes.filter(({ kind }) => kind === 'approve').map(({ person }) => person);
const count = (type: string, vmid: number) => world.simulator.effects.count(type as 'stop', vmid);

describe('a request on two platforms', () => {
  test('asked in Slack, approved on Discord: both cards change, and it runs once', async () => {
    await world.oscar.says('ct stop 120');
    await on('nina').seesRequest('stop CT 120 staging', 'asked by oscar');
    await on('nina').clicks('Approve');
    await world.oscar.reads('CT 120 staging is stopped on ovh4', 'approved by nina');
    await on('vera').reads('CT 120 staging is stopped on ovh4', 'approved by nina');
    await world.settled();
    expect(count('stop', 120)).toBe(1);
  });

  test('Discord has the commands without ct or vm too', async () => {
    on('oscar').uses('shutdown', { vmid: 'docker-staging' });
    await world.alice.seesRequest('VM 200');
    expect((await world.request()).command).toBe('vm shutdown');
    on('oscar').uses('show', { vmid: 'ovh2' });
    await on('oscar').reads('ovh2', 'local-zfs');
  });

  test('asked on Discord, approved in Slack', async () => {
    on('oscar').uses('ct reboot', { vmid: '103' });
    await world.alice.seesRequest('reboot CT 103');
    await world.alice.clicks('Approve');
    await on('oscar').reads('CT 103', 'approved by alice', 'runs');
    await world.alice.reads('CT 103', 'approved by alice', 'runs');
  });

  test('denied on one, it is over on the other', async () => {
    await world.oscar.says('ct reboot 103');
    await on('nina').seesRequest('reboot CT 103');
    await on('nina').fills('Deny', { reason: 'a backup runs' });
    await world.oscar.reads('DENIED by nina: reboot CT 103', '"a backup runs"');
    await on('oscar').reads('DENIED by nina: reboot CT 103');
  });

  test('a wrong value on Discord is corrected in a form that holds what was typed, as often as it takes', async () => {
    on('oscar').uses('ct create', { hostname: 'notes', node: 'ovh1', memory: 'lots' });
    await on('oscar').reads('"lots" is not');
    await on('oscar').fills('Correct it…', { memory: 'many' });
    await on('oscar').reads('"many" is not');
    await on('oscar').fills('Correct it…', { memory: '2048' });
    await on('nina').seesRequest('notes on ovh1');
    expect((await world.request()).options).toMatchObject({ hostname: 'notes', node: 'ovh1', memory: '2048' });
  });

  test('what only its requester confirms stays where it was asked', async () => {
    await world.oscar.says('ct start 115');
    await world.oscar.reads('start CT 115', 'asked by oscar', 'oscar must confirm');
    await world.settled();
    expect(on('nina').sees().join('\n')).not.toContain('start CT 115');
  });
});

describe('people, not accounts', () => {
  test('one person with two accounts counts once, and nobody approves their own request with the other one', async () => {
    await world.alice.says('ct destroy 115');
    await on('nina').reads('DESTROY CT 115 matomo', 'This needs 2 approvals');
    await on('alice').clicks('Approve');
    await on('alice').reads('You asked for this yourself');
    await world.nina.clicks('Approve');
    await on('nina').reads('DESTROY CT 115 matomo', '1 more approval');
    await on('nina').clicks('Approve');
    await on('nina').reads('Already counted');
    expect(await approvers()).toEqual(['nina']);
    expect(world.writes().filter((call) => call.includes('115'))).toEqual([]);
  });

  test('clicks on both platforms in the same moment count once each', async () => {
    await world.alice.says('ct destroy 115');
    await on('nina').reads('DESTROY CT 115 matomo', 'This needs 2 approvals');
    await world.alice.confirms('115');
    await on('nina').reads('alice confirmed', 'This needs 2 approvals');
    await Promise.all([
      world.nina.clicks('Approve'),
      on('nina').clicks('Approve'),
      on('oscar').clicks('Approve'),
      world.oscar.clicks('Approve'),
    ]);
    await world.alice.reads('CT 115 matomo is destroyed');
    await on('vera').reads('CT 115 matomo is destroyed');
    await world.settled();
    expect((await approvers()).sort()).toEqual(['nina', 'oscar']);
    expect(count('destroy', 115)).toBe(1);
  });

  test('somebody whom the config does not know could be anybody on another platform, and does not count there', async () => {
    discord.user('mallory', { roles: ['operators'] });
    await world.mallory.says('ct reboot 103');
    await on('mallory').seesRequest('reboot CT 103');
    await on('mallory').clicks('Approve');
    await on('mallory').reads('Approve NOT COUNTED', 'may belong to', 'under people: in the config');
    expect(await approvers()).toEqual([]);
    // Nina is listed with an account on both, so she is surely not Mallory.
    await on('nina').clicks('Approve');
    await world.mallory.reads('CT 103', 'approved by nina', 'runs');
  });

  test('nor in what is about their own second factor', async () => {
    discord.user('mallory', { roles: ['operators'] });
    await enrolled(world.config, 'slack:U0MALLORY', world.clock);
    await world.alice.says('factor reset person:slack:U0MALLORY');
    await on('mallory').reads('remove the second factor of', 'This needs 2 approvals');
    await on('mallory').clicks('Approve');
    await on('mallory').reads('Approve NOT COUNTED', 'may belong to mallory (Slack)');
    expect(await approvers()).toEqual([]);
  });
});

test('two clicks of one stranger that did not see each other do not both last until the run', async () => {
  await world.alice.says('ct destroy 120');
  await world.alice.confirms('120');
  await world.mallory.clicks('Approve');
  await world.alice.reads('DESTROY CT 120', '1 more approval');
  const { fingerprint, id, votes } = await world.request();
  const slack = votes.find(({ kind }) => kind === 'approve')!;
  const other = { platform: 'discord', id: discord.user('mallory').id, name: 'mallory' } as const;
  await world.store.vote(id, { ...slack, fingerprint, person: `discord:${other.id}`, actor: other }, []);
  await world.bot.requests.reassess(id);
  await world.alice.reads('DESTROY CT 120', 'may no longer approve this', '1 more approval');
  expect(count('destroy', 120)).toBe(0);
});

test('while Slack is away, Discord asks, approves and runs; Slack learns it later', async () => {
  world.slack.failNext(
    'chat.postMessage',
    ...Array.from({ length: 4 }, () => ({ kind: 'http', status: 503, stored: false }) as const),
  );
  on('oscar').uses('ct shutdown', { vmid: '110' });
  await on('nina').clicks('Approve');
  await on('oscar').reads('CT 110', 'shut down', 'approved by nina');
  await world.nina.reads('CT 110', 'shut down', 'approved by nina');
});

test('an operator by a Discord role gets no answer, completion or mention from removal until bascule readmit', async () => {
  const dave = discord.user('dave', { roles: ['operators'] });
  const channel = discord.channel('ops');
  const person = `discord:${dave.id}`;
  const choices = async () => (await dave.types('ct show', { vmid: '10' }, { channel })).map(({ value }) => value);
  expect(await choices()).toContain('103');
  on('dave').uses('ct reboot', { vmid: '102', at: 'in 5h' });
  await world.nina.clicks('Approve', 'reboot CT 102');
  await world.becomes('approved', 'ct reboot');
  const { id } = await world.request('ct reboot');

  await world.alice.says(`person remove person:${person}`);
  await world.nina.clicks('Approve', 'can do nothing in Bascule');
  await world.becomes('done', 'person remove');
  await world.alice.reads('Access removed, but NOT everywhere', 'any account of theirs on Slack');
  await world.settled();
  const notice = await world.store.message(outcomeCardKey(id, (await world.store.request(id))!.endedAt!));
  expect(notice?.card.mentions).toEqual([]);
  on('dave').uses('ct list');
  await on('dave').reads('Your access was removed');
  expect(await choices(), 'only what was typed').toEqual(['10']);

  const { store } = world.config;
  const file = `${'file' in store && store.file}.yaml`;
  const clusters = { off: { urls: world.simulator.urls, token: world.simulator.token('bascule@pve!operate') } };
  writeFileSync(file, JSON.stringify({ clusters, store }), { mode: 0o600 });
  const run = promisify(execFile)(process.execPath, ['bin/bascule.cjs', 'readmit', person, '--config', file]);
  expect((await run).stdout).toContain(`The bot will readmit ${person}`);
  world.clock.passes(5000);
  await expect.poll(choices).toContain('103');
});
