import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { commands } from '../../../handlers/index.ts';
import type { News } from '../../../src/core/alerts/news.ts';
import type { Card } from '../../../src/core/chat/card.ts';
import { type Command, shownCommandName } from '../../../src/core/commands/command.ts';
import { CAN_APPROVE_UNTIL, CANCEL_REQUEST, NOT_ALLOWED, RUN_IT } from '../../../src/core/text/common-words.ts';
import { PROXY } from '../../handlers/proxy/sample-proxy.ts';
import { ALL_RULES, type Name, OPS, openWorld, PEOPLE, type World } from '../../support/fakes/bot-world.ts';
import { site } from '../../support/fakes/policy-questions.ts';
import { withWording } from '../../support/fakes/wording.ts';

/**
 * Oscar may ask for everything, but sees only CT 110 and the proxy. Every command is tried with each of its examples, about
 * his own guest and about every request, alert and node there is. No answer may name or count the guests of others.
 */

const POLICY = `
@id("site.oscar-sees-his-own")
forbid (principal == Person::"oscar", action == Action::"guest.see", resource is Guest)
unless { [110, ${PROXY.vmid}].contains(resource.vmid) };

@id("site.oscar-asks")
permit (principal == Person::"oscar", action, resource);`;

let world: World;
let hidden: RegExp;
const ids: Record<string, string> = {};
const place = { platform: 'slack', channel: OPS } as const;
const actorOf = (who: Name) => ({ platform: 'slack', id: PEOPLE[who].slack, name: who }) as const;
const COUNTED = /\b(?:\d+|one|two) (?:more |other )?(?:guests?|containers?|VMs?|more)\b[^."]* may not see/i;

const answer = (who: Name, text: string) => answerTo(who, text, () => world[who].says(text));

/** All that the answer holds, with its buttons and details. */
async function answerTo(who: Name, text: string, act: () => Promise<void>): Promise<string> {
  await world.settled();
  const known = new Set(world.slack.messages(OPS, { as: PEOPLE[who].slack }).map(({ ts }) => ts));
  const fresh = () => world.slack.messages(OPS, { as: PEOPLE[who].slack }).filter(({ ts }) => !known.has(ts));
  await act();
  const shown = () => fresh().map((message) => world.slack.visibleText(message));
  await world.slack.waitFor(
    () =>
      shown().some((one) => !/^(Working|Looking|Planning|Still)|Waiting for .*…|Nothing is changed\.$/.test(one))
        ? true
        : undefined,
    `an answer to ${text}`,
  );
  await world.settled();
  return shown().join('\n');
}

async function asks(text: string): Promise<string> {
  await answer('alice', text);
  return (await world.request()).id;
}

async function done(text: string, button: typeof RUN_IT | 'Approve'): Promise<string> {
  const id = await asks(text);
  await (button === 'Approve' ? world.nina : world.alice).clicks(button, id);
  await world.becomes('done');
  return id;
}

async function minutesPass(minutes: number): Promise<void> {
  for (let n = 0; n < minutes; n += 1) {
    world.clock.passes(60_000);
    world.tasks.passes(60_000);
    await world.polls();
  }
  await world.settled();
}

function leaksIn(text: string, typed = ''): readonly string[] {
  const found = [...(text.match(hidden) ?? []), ...(text.match(COUNTED) ?? [])].filter((one) => !typed.includes(one));
  return text.split('\n').filter((line) => found.some((one) => line.includes(one)));
}

beforeAll(async () => {
  world = await openWorld({
    ssh: true,
    simulator: { speed: 1000, past: true, pbs: true },
    config: { policy: { directory: site({ 'site.cedar': POLICY }) } },
    cluster: { house: { proxy: PROXY, rules: ALL_RULES, ct: { replicateTo: ['ovh3', 'ovh1'] } } },
  });
  const others = [...world.simulator.world.state.guests.values()].filter(
    ({ vmid }) => ![110, PROXY.vmid].includes(vmid),
  );
  const names = others.map(({ config }) => String(config['hostname'] ?? config['name']));
  const numbers = others.map(({ vmid }) => vmid).join('|');
  hidden = new RegExp(`\\b(?:${names.join('|')})\\b|(?<![\\w.])(?:${numbers})\\b(?![.]\\d| ?(?:[KMGT]iB|%))`, 'g');
  await world.polls();
  ids['snapshot'] = await done('snapshot create vmid:104 snapshot:secret', RUN_IT);
  ids['site'] = await done('proxy add site.example.org 117 80', 'Approve');
  ids['grant'] = await done('ssh grant person:alice vmid:104', 'Approve');
  ids['silence'] = await done('alert silence vmid:117 for:9h', RUN_IT);
  await answer('alice', 'ct show mongodb');
  ids['stop'] = await asks('ct stop 104');
  ids['drain'] = await asks('node drain ovh2');
  ids['own'] = await asks('backup run 110 storage:backups');
  for (const vmid of [120, 102]) world.guest(vmid)!.running = false;
  await minutesPass(3);
});

afterAll(() => world?.close());

/** Its examples as Oscar would type them here. */
async function linesOf(command: Command): Promise<readonly string[]> {
  const name = shownCommandName(command);
  const { options, examples } = command;
  const takes = (source: string) => Object.keys(options).find((key) => options[key]?.completes === source);
  const [request, incident] = [takes('request'), takes('incident')];
  if (incident) return (await world.store.incidents({})).map(({ id }) => `${name} ${incident}:${id}`);
  if (request) {
    const rest = name === 'person prove' ? ' signature:x' : '';
    // He may end the request about his own guest, which other tests still need.
    const all = Object.entries(ids).filter(([key]) => key !== 'own' || command.risk === 'read');
    return all.map(([, id]) => `${name} ${request}:${id}${rest}`);
  }
  const own = examples.map((line) => line.replaceAll(/\b[12]\d\d\b(?![.\d])/g, '110'));
  const nodes = ['ovh1', 'ovh2', 'ovh3', 'ovh4'];
  return [...own.slice(0, 2), ...(/ovh\d/.test(own[0]!) ? nodes.map((node) => own[0]!.replace(/ovh\d/, node)) : [])];
}

const MORE = [
  'alert list state:all',
  'approval list state:all',
  'audit show',
  'audit show person:alice',
  'audit show vmid:104',
  'ct show mongod',
  'proxy add site.example.org 110 80',
  'proxy remove site.example.org',
  'node shutdown ovh2 down:yes',
  'backup cover',
  'ct create hostname:mongodb node:ovh1',
  'ct create hostname:shop vmid:104',
  'ct restore 110 node:ovh1',
  'ct migrate 110',
  'ssh revoke person:alice',
  'storage space node:ovh2 storage:local-zfs',
  'storage space node:ovh2 storage:backups',
  ...['network', 'shares', 'pools', 'hosts', 'backups', 'storage'].map((system) => `system show ${system}`),
  'rules fix rule:protection',
];

async function leaksOf(lines: readonly string[]): Promise<readonly string[]> {
  const leaks: string[] = [];
  for (const line of new Set(lines)) {
    leaks.push(...leaksIn(await answer('oscar', line), line).map((leak) => `${line} → ${leak}`));
    const [waiting] = await world.store.requests({ states: ['waiting'], requester: 'oscar' });
    if (waiting) await answer('oscar', `run cancel id:${waiting.id}`);
  }
  return leaks;
}

describe('somebody who may see only some guests', () => {
  test('reads of no others in the answer to any command', async () => {
    // Read-only mode would keep the commands after it from being planned.
    const tried = commands.filter((command) => !('switchMode' in command));
    const lines = (await Promise.all(tried.map(linesOf))).flat();
    expect(await leaksOf([...lines, ...MORE])).toEqual([]);
  });

  test('while an admin does, and he still sees what is his', async () => {
    expect(await answer('alice', 'alert list')).toMatch(/120 staging[\s\S]*guest 117/);
    expect(await answer('alice', 'proxy list')).toContain('site.example.org');
    expect(await answer('oscar', 'proxy list')).not.toContain('site.example.org');
    expect(await answer('oscar', 'approval list')).toMatch(/\b1 request waiting[\s\S]*CT 110/);
    expect(await answer('oscar', 'audit show person:alice')).toContain(ids['own']);
  });

  test('is offered no others while he types, nor on his home tab', async () => {
    const { receiver } = world.bot;
    const completed = commands.flatMap(({ name, options }) =>
      Object.entries(options).flatMap(([option, { completes }]) =>
        completes ? [[completes, name, option] as const] : [],
      ),
    );
    const oneOfEach = new Map(completed.map(([source, command, option]) => [source, { command, option }]));
    const offered: unknown[] = [];
    for (const asked of oneOfEach.values())
      offered.push(
        await receiver.complete({ actor: actorOf('oscar'), place, ...asked, typed: '', options: {}, limit: 100 }),
      );
    const home: readonly Card[] = await receiver.home(actorOf('oscar'));
    const texts = [...offered.flat(), ...home].map((one) => JSON.stringify(one)).join('\n');
    expect(texts).toContain(ids['own']);
    expect(leaksIn(texts)).toEqual([]);
  });

  test('decides nothing about their guests, by button or by command', async () => {
    for (const id of [ids['stop']!, ids['drain']!]) {
      const card = world.oscar.screen(id, CAN_APPROVE_UNTIL);
      for (const command of ['deny', 'run cancel'])
        expect(await answer('oscar', `${command} id:${id}`)).toContain(`There is no request ${id}`);
      for (const label of ['Approve', CANCEL_REQUEST]) {
        const refusal = await answerTo('oscar', label, () => world.oscar.clicks(label, card));
        expect([refusal, leaksIn(refusal)]).toEqual([expect.stringContaining(`${label} ${NOT_ALLOWED}`), []]);
      }
      expect(await world.store.request(id)).toMatchObject({ state: 'waiting', votes: [] });
    }
    const [silence] = await world.store.keptRecords('silences');
    expect(await answer('oscar', `alert unsilence id:${silence!.key}`)).toContain('There is no silence');
  });

  test('may empty a node, and its cards name nobody that was on it', async () => {
    await answer('alice', `run cancel id:${ids['drain']}`);
    // An alert in the channel is for everybody, and may be edited meanwhile, so messages are told apart by their ids.
    const messages = () => world.slack.messages(OPS, { as: PEOPLE.oscar.slack });
    const before = new Set(messages().map(({ ts }) => ts));
    expect(world.guest(117)).toMatchObject({ node: 'ovh1', running: true });
    await answer('oscar', 'node drain ovh1');
    await world.nina.clicks('Approve', (await world.request()).id);
    await world.becomes('done');
    await world.settled();
    const shown = messages().flatMap((message) => (before.has(message.ts) ? [] : world.slack.visibleText(message)));
    expect(world.guest(117)!.node).not.toBe('ovh1');
    expect(shown.join('\n')).toContain('101 proxy: now on');
    expect(leaksIn(shown.join('\n'))).toEqual([]);
  });

  test('sees his own part of an alert about several guests, and cannot mute the rest', async () => {
    // Only what has one cause shares a card.
    const locked = (vmid: number, name: string): News =>
      withWording({
        kind: 'guest-locked',
        severity: 'warning',
        cluster: 'off',
        incident: `lock/${vmid}`,
        phase: 'opens',
        cause: 'a snapshot was cut off',
        guest: { vmid, name },
        text: `Guest LOCKED: ${vmid} ${name}`,
      });
    await world.bot.incidents.take('off', [locked(110, 'metabase'), locked(120, 'staging')]);
    const open = await world.store.incidents({ states: ['open'] });
    const { id, news } = open.find((one) => one.key === 'lock/110')!;
    expect(news.map(({ guest }) => guest?.vmid)).toContain(120);
    const shown = await answer('oscar', `alert show id:${id}`);
    expect([shown, leaksIn(shown)]).toEqual([expect.stringContaining('110 metabase'), []]);
    expect(await answer('oscar', `alert ack id:${id}`)).toContain('not only about your guests');
    expect((await world.store.incident(id))?.acknowledged).toBeUndefined();
  });

  test('learns that a node has failed, but not who was on it', async () => {
    world.simulator.unplug('ovh2');
    await minutesPass(6);
    const { id } = (await world.store.incidents({ states: ['open'] })).find(({ key }) => key === 'node/ovh2')!;
    const shown = await answer('oscar', `alert show id:${id}`);
    expect(shown).toContain('ovh2');
    expect(shown).not.toMatch(/\d guests/);
    const lines = ['alert list', 'node show ovh2', 'cluster status', 'quorum', 'ha list', `alert show id:${id}`];
    expect(await leaksOf(lines)).toEqual([]);
  });
});
