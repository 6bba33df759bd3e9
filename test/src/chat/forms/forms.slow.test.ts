import { afterAll, afterEach, beforeAll, expect, test, vi } from 'vitest';
import { discordCommands } from '../../../../adapters/discord/commands.ts';
import { DEMO_VM_SETTINGS } from '../../../../adapters/simulator/index.ts';
import { addCeph } from '../../../../adapters/simulator/systems/ceph.ts';
import { commands } from '../../../../handlers/index.ts';
import { sharedOptions } from '../../../../handlers/options/index.ts';
import { parseCommandText } from '../../../../src/commands/parse.ts';
import { makeRegistry } from '../../../../src/commands/registry.ts';
import type { IncomingCommand } from '../../../../src/core/chat/chat.ts';
import { inFields } from '../../../contract/slack-driver.ts';
import { PROXY } from '../../../handlers/proxy/sample-proxy.ts';
import { OPS, openWorld, PEOPLE, type World } from '../../../support/fakes/bot-world.ts';
import { atDiscord } from '../../../support/fakes/discord-people.ts';
import { type FakeDiscord, startDiscord } from '../../../support/platforms/discord.ts';
import { elementsOf, type Values } from '../../../support/platforms/slack-inputs.ts';

/** Every form is filled in with only what its platform sends: Slack asks for suggestions without the other fields. */

const registry = makeRegistry(commands, ['off'], sharedOptions);
let world: World;
let discord: FakeDiscord;

beforeAll(async () => {
  discord = await startDiscord();
  const house = { proxy: PROXY, vm: DEMO_VM_SETTINGS };
  world = await openWorld({ ssh: true, discord, cluster: { house } });
  addCeph(world.simulator.world);
  for (const ugid of ['bascule@pve', 'bascule@pve!operate']) world.simulator.grant(ugid, '/vms', 'BasculeRollback');
});
afterEach(() => vi.restoreAllMocks());
afterAll(async () => {
  await world.close();
  await discord.stop();
});

/** Types a line, shows all fields of its form, and sends that. Resolves the errors at its fields. */
async function submit(line: string, values: Values) {
  const alice = world.slack.user(PEOPLE.alice.slack);
  const typed = alice.says(`/pve ${line}`);
  const view = await typed.view();
  const isFolded = () => elementsOf(typed.views[0]!).some(({ block }) => block.block_id === 'more-fields');
  if (isFolded()) alice.clicks(view, 'more-fields');
  await world.slack.waitFor(() => !isFolded(), 'the other fields');
  const sent = await alice.submits(view, values);
  await sent.acked();
  return sent.errors;
}

/** The command that reaches the bot. It is not run, since examples name things that this cluster lacks. */
async function arriving(send: () => unknown): Promise<IncomingCommand['input']> {
  const { promise, resolve } = Promise.withResolvers<IncomingCommand['input']>();
  vi.spyOn(world.bot.receiver, 'check').mockResolvedValue({});
  vi.spyOn(world.bot.receiver, 'command').mockImplementation(async ({ input }) => resolve(input));
  await send();
  return promise;
}

test.each(registry.menu)('$name takes its examples, and values that nothing suggests', async (entry) => {
  const { name: command } = entry;
  const required = entry.options.filter((option) => option.required);
  const examples = entry.examples.map((line) => parseCommandText(line, registry, () => undefined, '').options);
  const unheardOf = Object.fromEntries(
    entry.options.map(({ name, choices, range }) => [name, choices?.[0] ?? String(range?.min ?? 'unheard-of')]),
  );
  // With one cluster, few commands ask for it, and their forms hold it already.
  const cluster = 'cluster' in unheardOf ? { cluster: 'off' } : undefined;
  for (const { cluster: _, ...given } of [...examples, unheardOf]) {
    const options = { ...given, ...cluster };
    if (required.length > 0)
      expect(await arriving(() => submit(command, inFields(options)))).toEqual({ command, options });
    // Options for which Discord has no field left are typed after the first value.
    const fields = JSON.stringify(discordCommands([entry]));
    const typed: Record<string, string> = {};
    for (const [name, value] of Object.entries(options)) if (fields.includes(`"name":"${name}"`)) typed[name] = value;
    for (const [name, value] of Object.entries(options))
      if (!(name in typed)) typed[required[0]!.name] += ` ${name}:${value}`;
    expect(await arriving(() => discord.user('alice').uses(command, typed))).toEqual({ command, options });
  }
});

test.each([
  ['file restore', 'path'],
  ['file restore', 'from'],
  ['snapshot rollback', 'snapshot'],
  ['service log', 'unit'],
  ['node update', 'node'],
  ['ha set', 'nodes'],
])('in the form of %s, %s is text', async (line, name) => {
  const field = elementsOf(await world.alice.opens(line)).find(({ block }) => block.block_id === `field-${name}`);
  expect(field?.element.type).toBe('plain_text_input');
});

test('the form of a known guest names its snapshots, but not to a stranger', async () => {
  world.guest(104)!.snapshots.push({ name: 'before_v2', description: '', snaptime: 1_000_000, config: {} });
  const shown = async () => world.slack.visibleText(await world.alice.opens('snapshot delete 104'));
  await expect.poll(shown).toContain('In this guest: before_v2');
  expect(world.slack.visibleText(await world.mallory.opens('snapshot delete 104'))).not.toContain('In this guest: ');
});

test.each<[string, Values, string]>([
  ['ssh grant', { Guest: '103' }, '<@U000ALICE>'],
  ['ssh grant alice', { Guest: '103' }, '<@U000ALICE>'],
  ['ssh grant', { Guest: '103', Person: 'U00000ZOE' }, '<@U00000ZOE>'],
  ['ssh grant', { Guest: '103', 'Or a name': 'nina' }, 'nina'],
  ['ssh grant person:@zoe', { Guest: '103', Person: 'U00000ZOE' }, '<@U00000ZOE>'],
  [
    'ct create',
    { Name: 'a', 'SSH access for': ['U00000ZOE', 'U0000NINA'], 'Or a name': 'vera' },
    '<@U00000ZOE>,<@U0000NINA>,vera',
  ],
])('the form of %s with %j is about %s', async (line, values, person) => {
  expect(await arriving(() => submit(line, values))).toMatchObject({ options: { person } });
});

test('a typed mention is picked already, and a name stays text', async () => {
  const actor = { platform: 'slack', id: PEOPLE.mallory.slack, name: 'mallory' } as const;
  const picked = async (person: string) => {
    const form = await world.bot.receiver.form(`ssh grant ${person}`, {
      actor,
      place: { platform: 'slack', channel: OPS },
    });
    return form?.fields[0]?.picker?.accounts;
  };
  expect([await picked('<@U0000NINA>'), await picked('nina')]).toEqual([['U0000NINA'], []]);
});

test('a form without its person stays open', async () => {
  expect(await submit('person remove', {})).toEqual({ 'field-person': 'Fill in: Person' });
});

test('the versions of a file are found from an empty form', async () => {
  expect(await submit('file versions', inFields({ vmid: 'nutrition', path: '/etc/nginx/nginx.conf' }))).toEqual({});
  await world.alice.reads('version', 'of /etc/nginx/nginx.conf');
});

test('on Discord, a name that means nobody is corrected with the picker', async () => {
  const alice = atDiscord(discord, world)('alice');
  alice.uses('ssh grant', { person: '@ozzy', vmid: '103' });
  await alice.fills('Correct it…', { Person: discord.user('oscar').id });
  expect((await world.becomes('waiting', 'ssh grant')).plan.title).toContain('oscar');
});

test('on Discord, a suggested line names its options, and a pasted label is its value', async () => {
  const alice = atDiscord(discord, world)('alice');
  const [offered] = await discord.user('alice').types('ct destroy', { vmid: '120' });
  expect(offered?.name).toContain('120 staging (');
  alice.uses('ct destroy', { vmid: offered!.name });
  await alice.reads('/ct shutdown vmid:120');
});
