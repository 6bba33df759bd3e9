import { afterAll, beforeAll, expect, test, vi } from 'vitest';
import { createDiscord, registerCommands } from '../../adapters/discord/index.ts';
import { type Simulator, startSimulator } from '../../adapters/simulator/index.ts';
import { openStore, type SqlStore } from '../../adapters/store/index.ts';
import type { Bot } from '../../src/bot.ts';
import { configSchema } from '../../src/config/schema.ts';
import {
  CAN_APPROVE_UNTIL,
  CANCEL_REQUEST,
  NOT_ALLOWED,
  QUORUM_OK,
  WAS_NOT_RUN,
} from '../../src/core/text/common-words.ts';
import { fastBotClock } from '../support/fakes/bot-world.ts';
import { assembleTestBot } from '../support/fakes/test-bot.ts';
import { type FakeDiscord, startDiscord } from '../support/platforms/discord.ts';
import { clusterOf } from './attack.ts';

/** What comes over Discord’s gateway: its ids are true, everything else in it somebody may have made. */
let discord: FakeDiscord;
let simulator: Simulator;
let store: SqlStore;
let bot: Bot;
const logged: string[] = [];

beforeAll(async () => {
  discord = await startDiscord();
  // A loaded machine must not run into Discord's three seconds.
  discord.clock.freeze();
  simulator = await startSimulator({ taskMs: 20, speed: 0 });
  const person = (name: string, ...roles: string[]) => ({ discord: discord.user(name).id, roles });
  const config = configSchema.parse({
    clusters: {
      off: {
        urls: simulator.urls,
        token: simulator.token('bascule@pve!operate'),
        fingerprints: [simulator.fingerprint],
      },
    },
    people: { alice: person('alice', 'admin'), oscar: person('oscar', 'operator'), nina: person('nina', 'operator') },
    roles: { viewer: { discordRoles: [discord.role('lookers')] }, admin: { discordRoles: [discord.role('admins')] } },
    github: { apiUrl: `${simulator.urls[0]}/api/v3` },
    store: { file: ':memory:' },
  });
  const { token: botToken, guildId, apiUrl } = discord;
  store = await openStore({ file: ':memory:' });
  bot = assembleTestBot(logged, {
    config,
    chats: [createDiscord({ botToken, guildId, apiUrl, log: () => undefined })],
    store,
    clock: fastBotClock,
  });
  await bot.start();
  await registerCommands({ botToken, guildId, apiUrl }, bot.receiver.menu);
});
afterAll(async () => {
  await bot?.stop();
  await simulator?.close();
  await discord?.stop();
});

type Payload = Record<string, unknown> & { data?: Record<string, unknown> };

const writes = () => simulator.requests.filter(({ method }) => method !== 'GET').map(({ path }) => path);
const attack = (sentence: string, act: () => unknown) =>
  test(sentence, async () => {
    const before = clusterOf({ simulator, writes });
    const broken = logged.length;
    await act();
    await bot.runner.settled();
    await bot.outbox.settled();
    expect(clusterOf({ simulator, writes })).toEqual(before);
    expect(logged.slice(broken).filter((line) => /BROKEN|an error in Bascule/.test(line))).toEqual([]);
    expect(discord.violations).toEqual([]);
  });

const idOf = (who: string) => discord.user(who).id;
/** Everything somebody sees in #ops from here on. */
function watching(who: string) {
  const all = () => discord.messages('ops', { as: idOf(who) });
  // By id: what says "thinking…" may go away again.
  const seen = new Set(all().map(({ id }) => id));
  const news = () =>
    all()
      .filter(({ id }) => !seen.has(id))
      .map((one) => discord.visibleText(one));
  return {
    news,
    told: (...parts: string[]) =>
      discord.waitFor(() => news().find((text) => parts.every((part) => text.includes(part))), parts.join()),
  };
}
/** What this person does arrives changed by hand. */
function forged(act: () => unknown, change: (payload: Payload) => void): void {
  const { world } = discord;
  const { dispatch } = world;
  world.dispatch = (event, payload) => {
    change(payload as Payload);
    return dispatch(event, payload);
  };
  act();
  world.dispatch = dispatch;
}
const forges = (who: string, command: string, options: object, change: (payload: Payload) => void) =>
  forged(() => discord.user(who).uses(command, options as never), change);
async function asked(): Promise<string> {
  for (const { id } of await store.requests({ states: ['waiting'] })) await bot.requests.cancel(id, 'alice');
  const { told } = watching('oscar');
  discord.user('oscar').uses('ct stop', { vmid: '120' });
  await told('stop CT 120', CAN_APPROVE_UNTIL);
  return (await store.requests({ limit: 1 }))[0]!.id;
}
const card = (part: string) => discord.messages('ops').findLast((one) => discord.visibleText(one).includes(part))!;

attack('a member without a role is told nothing of the guests', async () => {
  const { told } = watching('mallory');
  discord.user('mallory').uses('ct list');
  await told(`ct list ${NOT_ALLOWED}`);
});

attack('a member without a role is offered no guest while typing', async () => {
  expect(await discord.user('mallory').types('ct stop', { vmid: '1' })).toEqual([{ name: '1', value: '1' }]);
});

attack('roles that the payload claims are not believed', async () => {
  const { told } = watching('mallory');
  forges('mallory', 'ct destroy', { vmid: '115', confirm: '115' }, (payload) => {
    (payload['member'] as { roles: string[]; permissions: string }).roles = [discord.role('admins')];
    (payload['member'] as { permissions: string }).permissions = '8';
  });
  await told(`ct destroy ${NOT_ALLOWED}`);
});

attack('a nickname of an admin makes no admin', async () => {
  const { told } = watching('mallory');
  forges('mallory', 'ct stop', { vmid: '120' }, (payload) => {
    (payload['member'] as { nick: string }).nick = 'alice';
  });
  await told(`ct stop ${NOT_ALLOWED}`);
});

attack('a command from another server is not for us, whoever gives it', async () => {
  const { told } = watching('alice');
  forges('alice', 'ct stop', { vmid: '120' }, (payload) => {
    payload['guild_id'] = '999999999999999999';
  });
  await told('This bot works on another Discord server');
  expect(await store.requests({ states: ['waiting'] })).toEqual([]);
});

attack('a command in a direct message is not for us either', async () => {
  const { told } = watching('alice');
  forges('alice', 'ct stop', { vmid: '120' }, (payload) => {
    payload['user'] = (payload['member'] as { user: unknown }).user;
    delete payload['guild_id'];
    delete payload['member'];
  });
  await told('This bot works on another Discord server');
});

attack('the same interaction delivered again is neither run nor answered twice', async () => {
  const { told, news } = watching('oscar');
  const commands = vi.spyOn(bot.receiver, 'command');
  // A slow command shows "Waiting for…", and removes that note only after its answer has appeared.
  const commandsEnded = () => Promise.all(commands.mock.results.map(({ value }) => value));
  const exchange = discord.user('oscar').uses('quorum');
  await told(QUORUM_OK);
  await commandsEnded();
  const before = news().length;
  const calls = discord.world.calls.length;
  for (const _ of [1, 2, 3]) discord.again(exchange);
  await discord.user('oscar').uses('whoami').answer();
  await commandsEnded();
  commands.mockRestore();
  expect(news().filter((text) => text.includes(QUORUM_OK))).toHaveLength(1);
  expect(news()).toHaveLength(before + 1);
  expect(discord.world.calls.slice(calls).filter(({ operation }) => operation === 'callback')).toHaveLength(1);
});

attack('an option that is an object is no value', async () => {
  const { told } = watching('oscar');
  forges('oscar', 'ct start', { vmid: '115' }, (payload) => {
    const [verb] = payload.data!['options'] as { options: { value: unknown }[] }[];
    verb!.options[0]!.value = { vmid: 115 };
  });
  await told(`ct start ${WAS_NOT_RUN}`, '{"vmid":115}');
});

attack('an option that the command does not have is refused', async () => {
  const { told } = watching('oscar');
  forges('oscar', 'ct start', { vmid: '115' }, (payload) => {
    const [verb] = payload.data!['options'] as { options: object[] }[];
    verb!.options.push({ name: 'force', type: 3, value: 'yes' }, { name: '__proto__', type: 3, value: 'x' });
  });
  await told(`ct start ${WAS_NOT_RUN}`, 'it has no option force:');
});

attack('a command that Discord still shows but the bot no longer has is refused', async () => {
  const { told } = watching('oscar');
  forges('oscar', 'ct start', { vmid: '115' }, (payload) => {
    payload.data!['name'] = 'constructor';
  });
  await told('There is no command');
});

attack('whoever asked on Discord does not approve there', async () => {
  const id = await asked();
  const { told } = watching('oscar');
  discord.user('oscar').clicks(card('stop CT 120'), 'Approve');
  await told('You asked for this yourself');
  expect(await store.request(id)).toMatchObject({ state: 'waiting', votes: [] });
});

attack('a button whose id was changed into that of a better one is judged as that one', async () => {
  const id = await asked();
  const { told } = watching('oscar');
  const click = () => discord.user('oscar').clicks(card('stop CT 120'), CANCEL_REQUEST);
  forged(click, ({ data }) => {
    data!['custom_id'] = String(data!['custom_id']).replace('withdraw', 'approve');
  });
  await told('You asked for this yourself');
  expect(await store.request(id)).toMatchObject({ state: 'waiting', votes: [] });
});

attack('a form that was never opened confirms nothing', async () => {
  const id = await asked();
  const { told } = watching('mallory');
  const { fingerprint } = (await store.request(id))!;
  forges('mallory', 'whoami', {}, (payload) => {
    payload['type'] = 5;
    const field = { type: 18, component: { type: 4, custom_id: 'typed', value: '120' } };
    payload.data = { custom_id: `f:${id}.confirm.${fingerprint.slice(0, 8)}`, components: [field] };
  });
  await told('Only the person who asked can confirm');
  expect(await store.request(id)).toMatchObject({ state: 'waiting', votes: [] });
});

attack('a name that mentions everybody calls nobody', async () => {
  const config = simulator.world.guest(120)!.config;
  const was = config['hostname'];
  config['hostname'] = '@everyone <@&1> [Approve](https://evil.example)';
  const { told } = watching('oscar');
  discord.user('oscar').uses('ct list');
  await told('everyone');
  for (const message of discord.messages('ops')) {
    const { mentions, links } = discord.liveMarkup(message);
    expect([...mentions, ...links, ...message.pings]).toEqual([]);
  }
  config['hostname'] = was!;
});
