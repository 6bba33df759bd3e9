import { rmSync } from 'node:fs';
import { Readable } from 'node:stream';
import { afterEach, describe, expect, onTestFinished, test } from 'vitest';
import { dumpStore, loadStore } from '../../../adapters/store/backup.ts';
import type { RequestRecord } from '../../../src/core/plans/request.ts';
import { setTimeAsTyped } from '../../../src/core/plans/set-time.ts';
import { formatIsoDateTimeWithZone } from '../../../src/core/text/format.ts';
import { OPS, openWorld, PEOPLE, type World, type WorldOptions } from '../../support/fakes/bot-world.ts';
import { atDiscord } from '../../support/fakes/discord-people.ts';
import { startPostgres } from '../../support/fakes/postgres.ts';
import { startDiscord } from '../../support/platforms/discord.ts';
import type { Fault } from '../../support/platforms/faults.ts';

const REFUSAL: Fault = { kind: 'error', error: 'not_in_channel' };
const MINUTE = 60_000;
const HOUR = 60 * MINUTE;
const SHUTDOWN = ['POST /nodes/ovh4/lxc/120/status/shutdown'];
let world: World;
let request: RequestRecord;
afterEach(async () => {
  await world.close();
  expect(world.logged.filter((line) => line.startsWith('BROKEN'))).toEqual([]);
});

function passes(ms: number): void {
  world.tasks.passes(ms);
  world.clock.passes(ms);
}
const timeComes = (lateMs = 0) => passes(request.plan.at!.epochMs + lateMs - world.clock.now());
const timeIn = (ms: number) => setTimeAsTyped({ epochMs: world.clock.now() + ms, zone: 'Europe/Paris' });
const state = async () => (await world.store.request(request.id))?.state;
/** The news of the approval comes before all that happens here. */
const mentions = () =>
  world.slack
    .messages(OPS)
    .filter(
      ({ blocks, text }) => JSON.stringify(blocks).includes(PEOPLE.oscar.slack) && !text.startsWith('Approved for'),
    );
const chatFails = (method: string, fault: Fault = { kind: 'http', status: 503, stored: false }) =>
  world.slack.world.faults.next(method, ...Array(5000).fill(fault));

async function approve(options: WorldOptions = {}, line = 'ct shutdown 120', inMs = 50 * HOUR): Promise<void> {
  world = await openWorld({ automations: [], ...options });
  world.slack.group('S0000OPS', [PEOPLE.oscar.slack, PEOPLE.nina.slack]);
  await world.oscar.says(`${line} at:${timeIn(inMs)}`);
  await world.nina.clicks('Approve');
  await world.oscar.reads('Approved for');
  request = await world.request();
  await world.settled();
}

async function expectToWait(): Promise<void> {
  await world.bot.requests.expire();
  await world.bot.runner.wake();
  await world.settled();
  expect(await state()).toBe('approved');
  expect(world.writes()).toEqual([]);
}

async function expectToRun(): Promise<void> {
  await expect.poll(state).toBe('done');
  expect(world.writes()).toEqual(SHUTDOWN);
}

async function expectNotice(...parts: string[]): Promise<void> {
  await world.oscar.reads('NOT run', 'Ask again', ...parts);
  await expect.poll(mentions).toHaveLength(1);
  expect((await world.store.requests({})).map((one) => one.state)).toEqual(['expired']);
  expect(world.writes()).toEqual([]);
}

describe('until its time, an approved request', () => {
  test('is listed and outlasts restarts, and its result is then a new message that wakes nobody', async () => {
    await approve();
    await world.restart(() => passes(24 * HOUR));
    await world.vera.says('approval list');
    await world.vera.reads('approved, not started yet, set for', request.id);
    timeComes(-2 * MINUTE);
    await expectToWait();
    await world.restart(() => timeComes(12 * MINUTE));
    await expectToRun();
    await expect.poll(() => world.oscar.sees().at(-1)).toMatch(/CT 120 staging is/);
    expect(mentions()).toEqual([]);
  });

  test('can be cancelled on the seventh day', async () => {
    await approve({}, 'ct shutdown 120', 167 * HOUR);
    timeComes(-2 * MINUTE);
    await world.alice.cancels();
    await expect.poll(mentions).toHaveLength(1);
    expect(await state()).toBe('withdrawn');
  });

  test('keeps nobody from the same access meanwhile, and its own counts from the set time', async () => {
    await approve({ ssh: true }, 'ssh grant person:@alice vmid:103 for:2h');
    await world.oscar.says('ssh grant person:@alice vmid:103 for:1h');
    await world.nina.denies();
    await world.becomes('denied');
    timeComes();
    await expect.poll(state).toBe('done');
    const end = formatIsoDateTimeWithZone(request.plan.at!.epochMs + 2 * HOUR, 'Europe/Paris');
    await world.oscar.reads('SSH access granted', end);
  });

  test('lets other runs change its guest, also with PostgreSQL and spread', async ({ skip }) => {
    const postgres = await startPostgres();
    if (!postgres) return skip();
    onTestFinished(() => postgres.stop());
    await approve({ store: { url: await postgres.fresh() }, polls: 'always', config: { spread: true } });
    await world.restart();
    await expectToWait();
    await world.oscar.says('snapshot create 120 before');
    await world.oscar.runsIt();
    await world.becomes('done');
    timeComes();
    await expect.poll(state).toBe('done');
    expect((await world.store.requests({ endedSince: 0, limit: 1 }))[0]?.id).toBe(request.id);
  });
});

describe('at its time', () => {
  test('a request that nobody has approved expires', async () => {
    world = await openWorld({ automations: [] });
    await world.oscar.says(`ct shutdown 120 at:${timeIn(4 * MINUTE)}`);
    request = await world.becomes('waiting');
    // Without a card in the channel, the notice goes to his direct messages.
    await expect.poll(async () => (await world.store.request(request.id))?.posted).toBeDefined();
    timeComes();
    await expectNotice('Nobody decided in time');
  });

  const byGroup = {
    roles: { operator: { slackGroups: ['S0000OPS'] } },
    people: { oscar: { slack: PEOPLE.oscar.slack }, nina: { slack: PEOPLE.nina.slack } },
  };
  test.each<[string, () => unknown, string]>([
    ['the guest has moved', () => Object.assign(world.guest(120)!, { node: 'ovh1' }), 'plan has changed'],
    [
      'the approver has lost her role',
      () => world.slack.group('S0000OPS', [PEOPLE.oscar.slack]),
      'may no longer approve',
    ],
    [
      'the requester has lost his role',
      () => world.slack.group('S0000OPS', [PEOPLE.nina.slack]),
      'no longer allowed for oscar',
    ],
    [
      'read-only mode is on',
      () => world.nina.says('readonly on reason:work').then(() => world.nina.reads('mode ON')),
      'ead-only',
    ],
  ])('nothing runs if %s', async (_, change, why) => {
    await approve({ config: byGroup });
    await change();
    timeComes();
    await expectNotice(why);
  });

  test('a bot that is 16 minutes late says so once, and its buttons work the next morning', async () => {
    await approve();
    await world.restart(() => timeComes(16 * MINUTE));
    await expectNotice('within 15 min');
    await world.restart(() => passes(8 * HOUR));
    await world.settled();
    expect(mentions()).toHaveLength(1);
    await world.oscar.clicks('Ask again for now');
    expect((await world.becomes('waiting')).plan.at).toBeUndefined();
    await world.oscar.fills('Ask for another time', { at: timeIn(HOUR) });
    await expect.poll(async () => (await world.request()).plan.at?.epochMs).toBeGreaterThan(world.clock.now());
  });

  test('a container and a VM are asked for again together, and then run', async () => {
    await approve({}, 'reboot 120,200');
    timeComes(HOUR);
    await expectNotice();
    await world.oscar.fills('Ask for another time', { at: timeIn(HOUR) });
    await world.nina.clicks('Approve');
    request = await world.becomes('approved');
    timeComes();
    await expect.poll(state).toBe('done');
    expect(world.writes().join()).toMatch(/lxc\/120.*qemu\/200/);
  });

  test('a name that another request has reserved meanwhile is awaited', async () => {
    await approve({ ssh: true }, 'ssh grant person:@alice vmid:103');
    timeComes(-2 * MINUTE);
    await world.oscar.says('ssh grant person:@alice vmid:103');
    await world.becomes('waiting');
    timeComes();
    await world.oscar.reads('Approved, not started yet', 'another open request');
  });

  test('an end that a crash kept from being posted is posted days later', async () => {
    await approve();
    await world.store.changeRequestState(request.id, ['approved'], 'expired', { endedAt: world.clock.now() }, []);
    await world.restart(() => passes(72 * HOUR));
    await expectNotice();
  });

  test('it waits for a backup to end, without a lock of its own', async () => {
    await approve();
    world.guest(120)!.config['lock'] = 'backup';
    timeComes();
    await world.oscar.reads('Approved, not started yet', 'backup');
    await expect.poll(() => world.store.lockHolder(request.plan.locks, '')).toBeUndefined();
    delete world.guest(120)!.config['lock'];
    passes(10 * MINUTE);
    await expectToRun();
  });

  test('it waits 15 minutes for the quorum, and no longer', async () => {
    await approve();
    timeComes(-20_000);
    world.simulator.partition(['ovh1', 'ovh2'], ['ovh3', 'ovh4']);
    timeComes();
    await world.oscar.reads('Approved, not started yet');
    passes(16 * MINUTE);
    await expectNotice('within 15 min', 'quorum');
  });

  test('it waits while the nodes contradict the clock', async () => {
    await approve();
    const check = { isInDoubt: () => true, settled: async () => undefined, agreesWithNodes: async () => false };
    Object.assign(world.clock, { check });
    timeComes();
    await world.oscar.reads('clocks of the bot and the nodes');
    await expectToWait();
  });

  test('a notice that its own channel refuses is posted where alerts go', async () => {
    await approve({ cluster: { alerts: [{ slack: 'C000DEV' }] } });
    for (const channel of [OPS, PEOPLE.oscar.slack])
      world.slack.world.rules.set(channel, { refuses: 'not_in_channel' });
    timeComes(HOUR);
    await expect.poll(() => world.logged.join()).toContain('could not be delivered');
    passes(11 * MINUTE);
    await expect.poll(() => JSON.stringify(world.slack.messages('C000DEV'))).toContain('NOT run');
  });

  test('on Discord, the requester is mentioned long after the token of the command has expired', async () => {
    const discord = await startDiscord();
    onTestFinished(() => discord.stop());
    discord.clock.freeze();
    world = await openWorld({ automations: [], discord });
    const at = atDiscord(discord, world);
    at('oscar').uses('ct shutdown', { vmid: '120', at: timeIn(5 * HOUR) });
    await at('nina').clicks('Approve');
    request = await world.becomes('approved');
    await world.settled();
    await world.restart();
    await expectToWait();
    discord.clock.advance(6 * HOUR);
    passes(6 * HOUR);
    const newest = () => JSON.stringify(discord.messages(discord.channel('ops')).at(-1));
    await expect.poll(newest).toMatch(new RegExp(`<@${discord.user('oscar').id}>.*NOT run`));
  });
});

describe('a copy of the store', () => {
  /** Resolves a function that starts the bot from the copy. One from a running bot looks like a crash. */
  async function copyStore(bot: 'running' | 'stopped' = 'running') {
    const store = world.config.store as { file: string };
    const lines: string[] = [];
    const dump = async () => void (await dumpStore(store, async (line) => void lines.push(line)));
    await (bot === 'running' ? dump() : world.restart(dump));
    return (between?: () => void) =>
      world.restart(async () => {
        for (const end of ['', '-wal', '-shm']) rmSync(`${store.file}${end}`, { force: true });
        await loadStore(store, Readable.from(lines));
        world.slack.world.faults.clear();
        between?.();
      });
  }

  test.each([
    ['on its card', ['chat.postMessage'], () => world.oscar.cancels()],
    ['in a new message', ['chat.update'], () => world.oscar.cancels()],
    [
      'in the answer to the command',
      ['chat.update', 'chat.postMessage'],
      () => world.oscar.says(`cancel ${request.id}`),
    ],
  ])('from a clean stop seconds ago does not undo a cancellation that shows only %s', async (_, lost, cancel) => {
    await approve();
    const startFromCopy = await copyStore('stopped');
    for (const method of lost) chatFails(method, REFUSAL);
    await cancel();
    await world.oscar.reads('Cancelled');
    await startFromCopy();
    await expectNotice('older copy', 'forgotten a cancellation');
  });

  test('does not repeat a run, or say that nothing was changed', async () => {
    await approve();
    const startFromCopy = await copyStore('stopped');
    timeComes();
    await expectToRun();
    await world.settled();
    await startFromCopy();
    await world.oscar.reads('Closed, result unknown', 'It may have run');
    expect(world.writes()).toEqual(SHUTDOWN);
  });

  test('that looks like a short crash runs the request, but only once the chat has answered', async () => {
    await approve();
    await (await copyStore())(() => chatFails('conversations.history'));
    timeComes();
    await expectToWait();
    world.slack.world.faults.clear();
    await expectToRun();
  });

  test('that is an hour old ends it days ahead, also if a clean restart comes first', async () => {
    await approve();
    await (await copyStore())(() => {
      passes(HOUR);
      chatFails('conversations.history');
    });
    await world.restart(() => world.slack.world.faults.clear());
    await expectNotice('may be an older copy');
    await world.oscar.clicks('Ask again');
    expect((await world.becomes('waiting')).plan.at).toEqual(request.plan.at);
  });

  test('cannot be ruled out once the card is deleted', async () => {
    await approve();
    for (const message of world.slack.world.messages) message.deleted = true;
    await world.restart();
    await expectNotice('cannot read its earlier card');
  });

  test('that came back without a start is noticed by the card', async () => {
    await approve();
    const card = world.slack.world.messages.find(({ ts }) => ts === request.posted?.message)!;
    Object.assign(card.metadata!.event_payload, { stage: 'ended' });
    timeComes();
    await world.oscar.reads('Closed, result unknown', 'older than the chat');
    expect(world.writes()).toEqual([]);
  });
});
