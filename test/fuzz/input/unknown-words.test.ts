import fc from 'fast-check';
import { afterAll, afterEach, beforeAll, expect, test } from 'vitest';
import { realClock } from '../../../adapters/simulator/cluster/clock.ts';
import { demoWorld, type Simulator, startSimulator } from '../../../adapters/simulator/index.ts';
import { openStore, type SqlStore } from '../../../adapters/store/index.ts';
import { commands } from '../../../handlers/index.ts';
import type { Bot } from '../../../src/bot.ts';
import { configSchema } from '../../../src/config/schema.ts';
import type { Card } from '../../../src/core/chat/card.ts';
import type { Chat } from '../../../src/core/chat/chat.ts';
import { fastClock } from '../../support/fakes/bot-world.ts';
import { UNLIMITED } from '../../support/fakes/no-rate-limits.ts';
import { assembleTestBot } from '../../support/fakes/test-bot.ts';
import { everyNth, IS_FULL_RUN, SEED } from '../../support/setup/extent.ts';
import { type MutatingProxy, startMutatingProxy } from '../../system/mutating-proxy.ts';

/** A later Proxmox answers the whole bot with words and fields that no version has today. */

type Row = Record<string, unknown>;

const madeUpWords = fc.sample(fc.stringMatching(/^[a-z]{6,9}([-_][a-z]{3,6})?$/), { seed: SEED, numRuns: 3 });
/** A plain object that is used as a table has an entry for `constructor`. */
const WORDS = [...madeUpWords, 'constructor'];

let simulator: Simulator;
let proxy: MutatingProxy;
let store: SqlStore;
let bot: Bot;
let deliveries = 0;
/** Time stands still, so that neither HA's reports nor the replicas grow old on a slow machine. */
let now: number;
const logged: string[] = [];

const posted = () => ({ platform: 'web' as const, channel: 'ops', message: `m${++deliveries}` });

beforeAll(async () => {
  now = Date.now();
  // HA could not start the demo's VM elsewhere, and `ha list` would always warn of that.
  const world = { ...demoWorld(), ha: [{ sid: 'ct:103', state: 'started' as const }] };
  simulator = await startSimulator({
    world,
    clock: { ...realClock, now: () => now },
    taskMs: 20,
    speed: 0,
    github: true,
    pbs: true,
    systems: true,
  });
  proxy = await startMutatingProxy();
  proxy.target = simulator.url('ovh1');
  const [urls, token, fingerprints] = [[proxy.url], simulator.token('bascule@pve!operate'), [proxy.fingerprint]];
  const config = configSchema.parse({
    clusters: { off: { urls, token, fingerprints } },
    github: { apiUrl: simulator.github.apiUrl },
    people: { alice: { web: 'alice', roles: ['admin'] }, oscar: { web: 'oscar', roles: ['admin'] } },
    store: { file: ':memory:' },
    limits: UNLIMITED,
  });
  const chat: Chat = {
    platform: 'web',
    start: async () => undefined,
    stop: async () => undefined,
    groupsOf: async () => [],
    lastKnownGroupsOf: () => [],
    post: async () => posted(),
    update: async () => undefined,
  };
  const clock = { ...fastClock, now: () => now };
  store = await openStore({ file: ':memory:' });
  bot = assembleTestBot(logged, {
    config,
    chats: [chat],
    store,
    clock,
  });
  await bot.start();
});

afterAll(async () => {
  await bot?.stop();
  await proxy?.close();
  await simulator?.close();
});

afterEach(() => {
  expect(
    logged.splice(0).filter((line) => /an error in Bascule|BROKEN|could not be made|TypeError/.test(line)),
  ).toEqual([]);
});

/** From now on, every object in every answer passes through `change`. */
function answersWith(change: (row: Row) => Row | undefined): void {
  const replace = (_key: string, value: unknown) =>
    typeof value === 'object' && value !== null && !Array.isArray(value)
      ? { ...value, ...change(value as Row) }
      : value;
  // A failure keeps its status.
  proxy.instead.set('', ({ data }) => (data ? `{"data":${JSON.stringify(data, replace)}}` : undefined));
}

/** The verdict is `planned` if the line led to a request, and otherwise the tone of the answer. */
async function ask(text: string): Promise<{ verdict: string; text: string }> {
  const cards: Card[] = [];
  await bot.receiver.command({
    actor: { platform: 'web', id: 'alice', name: 'Alice' },
    place: { platform: 'web', channel: 'ops' },
    input: { text },
    delivery: `d${++deliveries}`,
    reply: async (card) => {
      cards.push(card);
      return card.private ? undefined : posted();
    },
  });
  await bot.outbox.settled();
  const waiting = await store.requests({ states: ['waiting'], limit: 10 });
  for (const { id } of waiting) await bot.requests.cancel(id, 'alice');
  expect(cards, text).not.toEqual([]);
  return { verdict: waiting.length > 0 ? 'planned' : String(cards.at(-1)?.tone), text: JSON.stringify(cards) };
}

interface Case {
  /** Returns the fields that get the word, if this object is the affected thing. */
  readonly change: (row: Row, word: string) => Row | false;
  /** These answers warn, and these lines are refused. */
  readonly warns?: readonly string[];
  readonly refuses?: readonly string[];
  readonly shows?: Readonly<Record<string, RegExp>>;
  /** These lines are about something else, and are answered as ever. */
  readonly spares: readonly string[];
}

const isGuest = (row: Row, vmid: number) => Number(row['vmid']) === vmid && 'status' in row;
const isService = (row: Row) => row['sid'] === 'ct:103' && 'crm_state' in row;

const CASES: Readonly<Record<string, Case>> = {
  'the state of a container': {
    change: (row, status) => isGuest(row, 120) && { status },
    warns: ['ct show 120', 'ct list'],
    shows: { 'ct shutdown 120': /does not know the guest’s state/ },
    refuses: ['ct shutdown 120', 'ct migrate 120 target:ovh2'],
    spares: ['ct show 117'],
  },
  'the state of a VM': {
    change: (row, word) => isGuest(row, 200) && ('qmpstatus' in row ? { qmpstatus: word } : { status: word }),
    warns: ['vm show 200', 'vm list'],
    refuses: ['vm start 200', 'vm reboot 200'],
    spares: ['vm show 201'],
  },
  'a lock': {
    change: (row, lock) => (isGuest(row, 120) || row['hostname'] === 'staging') && { lock },
    warns: ['ct show 120'],
    refuses: ['ct shutdown 120', 'ct unlock 120'],
    spares: ['ct shutdown 117'],
  },
  'the type of a guest': {
    change: (row, type) => row['id'] === 'lxc/120' && { type },
    warns: ['cluster status', 'node list', 'node show ovh4'],
    shows: { 'ct show 120': /ovh4 has guests of a type that Bascule does not know/ },
    refuses: ['ct shutdown 120', 'node reboot ovh4 down:yes'],
    spares: ['ct shutdown 117', 'node show ovh1'],
  },
  'the state of a node': {
    change: (row, status) => row['id'] === 'node/ovh4' && 'status' in row && { status },
    warns: ['cluster status', 'node list', 'node show ovh4'],
    shows: { 'node show ovh4': /is in the state/, 'cluster status': /^(?!.*pvestatd).*ovh4 is in the state/ },
    refuses: ['ct migrate 117 target:ovh4', 'ct create hostname:later node:ovh4'],
    spares: ['node show ovh1'],
  },
  'the state of a storage': {
    change: (row, status) => row['id'] === 'storage/ovh1/local-zfs' && { status },
    refuses: ['ct create hostname:later node:ovh1 storage:local-zfs'],
    spares: ['ct shutdown 120'],
  },
  'the state of a guest in HA': {
    change: (row, word) =>
      isService(row) ? { crm_state: word, state: word } : row['id'] === 'lxc/103' && { hastate: word },
    warns: ['ha list', 'cluster status', 'ct show 103'],
    refuses: ['ct shutdown 103'],
    spares: ['ct shutdown 117'],
  },
  'the state that is requested of HA': {
    change: (row, word) => isService(row) && { request_state: word },
    warns: ['ha list', 'cluster status', 'ct show 103'],
    refuses: ['ct shutdown 103'],
    spares: ['vm show 201'],
  },
  'the state of HA on a node': {
    change: (row, word) => row['id'] === 'lrm:ovh2' && { status: `ovh2 (${word}, watchdog active, Wed Jan 13)` },
    warns: ['ha list'],
    spares: ['ct shutdown 120'],
  },
  'the type of a row of HA': {
    change: (row, type) => isService(row) && { type },
    shows: { 'ct shutdown 103': /HA keeps the guest off/ },
    spares: ['ha list'],
  },
  'whether HA is armed': {
    change: (row, word) => 'armed-state' in row && { 'armed-state': word },
    warns: ['ha list'],
    spares: ['ct shutdown 120'],
  },
  'the state of a placement group': {
    change: (row, word) => 'state_name' in row && { state_name: `active+clean+${word}` },
    refuses: ['node reboot ovh4 down:yes'],
    spares: ['ct show 117'],
  },
  'the health of Ceph': {
    change: (row, word) => row['status'] === 'HEALTH_OK' && { status: word },
    refuses: ['node reboot ovh4 down:yes'],
    spares: ['ct show 117'],
  },
  'the verification of a backup': {
    change: (row, state) => 'volid' in row && row['content'] === 'backup' && { verification: { state, upid: '' } },
    shows: { 'backup list 103': /may be damaged/ },
    spares: ['ct shutdown 120'],
  },
};

const usual = new Map<string, string>();

test('additional fields and kinds of resources change no answer', async () => {
  const lines = Object.values(CASES).flatMap(({ warns = [], refuses = [], spares }) => [
    ...warns,
    ...refuses,
    ...spares,
  ]);
  for (const line of new Set(lines)) usual.set(line, (await ask(line)).verdict);
  // Without this, the cases below could pass for another reason.
  for (const { warns = [], refuses = [] } of Object.values(CASES)) {
    for (const line of warns) expect.soft(usual.get(line), line).toMatch(/good|plain/);
    for (const line of refuses.filter((one) => !/unlock|vm start/.test(one)))
      expect.soft(usual.get(line), line).toBe('planned');
  }
  answersWith((row) => {
    if (row['type'] === 'pool') return { type: WORDS[0] };
    if (row['type'] === 'lrm') return { 'maintenance-requested': 0, 'maintenance-request-queued': 0 };
    // In the configuration of HA, an unknown field may reverse a known one, and makes that rule unknown.
    return 'status' in row || 'volid' in row ? { [`x-${WORDS[1]}`]: [{ level: 1 }, WORDS[2]] } : undefined;
  });
  for (const line of everyNth(4, [...usual.keys()])) expect.soft((await ask(line)).verdict, line).toBe(usual.get(line));
});

test.each(Object.entries(CASES))(
  'an unknown word for %s is not taken for good, and spares the rest',
  async (name, one) => {
    for (const word of IS_FULL_RUN ? WORDS : [WORDS[(SEED + name.length) % WORDS.length] ?? '']) {
      answersWith((row) => one.change(row, word) || undefined);
      for (const line of [...(one.warns ?? []), ...(one.refuses ?? [])]) {
        const { verdict, text } = await ask(line);
        expect.soft(verdict, `${line} with ${word}: ${text.slice(0, 400)}`).toMatch(/warning|bad/);
      }
      for (const [line, words] of Object.entries(one.shows ?? {})) expect.soft((await ask(line)).text).toMatch(words);
      for (const line of one.spares)
        expect.soft((await ask(line)).verdict, `${line} with ${word}`).toBe(usual.get(line));
    }
  },
);

const CHOICES = /^(type|status|qmpstatus|exitstatus|lock|health|severity|mode|plugintype|format|level|\w*state)$/;

test('no command and no detector crashes, wherever the unknown words are', async () => {
  const lines = everyNth(7, commands).flatMap(({ examples }) => examples.slice(0, IS_FULL_RUN ? undefined : 1));
  const random = fc.sample(fc.nat(WORDS.length * 5), { seed: SEED, numRuns: 997 });
  let draws = 0;
  answersWith((row) => {
    const words = Object.keys(row).map((key) => [
      key,
      CHOICES.test(key) && WORDS[random[draws++ % random.length] ?? 0],
    ]);
    return Object.fromEntries(words.filter(([, word]) => word));
  });
  for (const [index, line] of lines.entries()) {
    expect((await ask(line)).text, line).not.toMatch(/\[object Object\]|native code|\bundefined\b/);
    if (index % 15 > 0) continue;
    now += 60_000;
    await bot.poller.poll('off');
  }
  expect(draws).toBeGreaterThan(300);
});
