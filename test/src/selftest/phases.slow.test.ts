import { expect, test, vi } from 'vitest';
import { selftestChannelOver } from '../../../adapters/store/selftest-channel.ts';
import type { RequestRecord } from '../../../src/core/plans/request.ts';
import { readSelftestWish } from '../../../src/selftest/progress.ts';
import type { World } from '../../support/fakes/bot-world.ts';
import {
  agrees,
  agreeUntil,
  atTerminal,
  clusterOf,
  nextRequest,
  openSelftestWorld,
  started,
} from './selftest-world.ts';

type Terminal = ReturnType<typeof atTerminal>;

const over = (world: World, { id }: RequestRecord) =>
  world.slack.waitFor(async () => {
    // Long enough for a terminal to count as gone, at whichever moment the bot heard it last.
    world.clock.passes(5000);
    return (await world.store.request(id))?.state !== 'waiting';
  }, `the end of ${id}`);

const WAYS: Readonly<Record<string, (world: World, terminal: Terminal, request: RequestRecord) => Promise<void>>> = {
  'Ctrl-C': async (_, terminal) => terminal.interrupts(),
  'a killed terminal': (_, terminal) => terminal.isKilled(),
  'a denial': (world, _, { id }) => world.oscar.denies(undefined, id),
  'a cancelled request': (world, _, { id }) => world.alice.cancels(id),
  'an expired request': async (world) => world.clock.passes(3_600_000),
  'a restart of the bot without a terminal': async (world, terminal) => {
    await terminal.isKilled();
    await world.restart();
  },
};

// After the last step, removing is what every whole selftest does.
test.each([
  ['ct create', 'Ctrl-C'],
  ['ssh grant', 'a denial'],
  ['ssh revoke', 'a killed terminal'],
  ['snapshot create', 'an expired request'],
  ['file restore', 'a cancelled request'],
  ['replication add', 'Ctrl-C'],
  ['ct migrate', 'a restart of the bot without a terminal'],
  ['backup run', 'Ctrl-C'],
  ['ct restore', 'a denial'],
])('interrupted at %s by %s, a selftest removes all that it made', async (command, way) => {
  // The steps that need SSH have been undone, or go with the container, by the time of the later ones.
  const world = await openSelftestWorld({ ssh: /^(ssh|snapshot|file)/.test(command), watch: true });
  const before = await clusterOf(world);
  const terminal = await started(world);
  const request = (await agreeUntil(world, command))!;
  await WAYS[way]!(world, terminal, request);
  await over(world, request);
  await agreeUntil(world);

  expect(await clusterOf(world)).toEqual(before);
  await world.vera.reads('Selftest NOT finished', 'Nothing');
});

test('after Ctrl-C no step begins, also before the next tick of the bot', async () => {
  const world = await openSelftestWorld({ ssh: false, watch: true });
  const terminal = await started(world);
  world.tasks.hold();
  await agrees(world, (await nextRequest(world))!);
  await world.becomes('running', 'ct create');
  vi.spyOn(world.bot.selftests, 'tick').mockResolvedValue();
  terminal.interrupts();
  const { readRequest } = selftestChannelOver(world.config.store, world.store);
  await world.slack.waitFor(async () => readSelftestWish(await readRequest())?.stop, 'the wish to stop');
  world.tasks.release();
  await agreeUntil(world);
  await terminal.ended;

  const asked = (await world.store.requests({})).map(({ command }) => command);
  expect(asked.toReversed()).toEqual(['ct create', 'ct stop', 'ct destroy']);
});

test('the terminal of a demo names what is left, and nothing to type into a chat that has ended', async () => {
  const world = await openSelftestWorld({ ssh: false, watch: true });
  const terminal = atTerminal(world, {}, true);
  await world.alice.clicks('Start', terminal.id);
  await agreeUntil(world, 'snapshot create');
  terminal.interrupts();
  await world.oscar.denies(undefined, 'stop CT 100');
  await terminal.ended;

  expect(terminal.screen()).toMatch(/STILL THERE: .*\nThe demo ends now/);
  expect(terminal.screen()).not.toContain('Next:');
});

test('a selftest that nobody starts within ten minutes ends without a change', async () => {
  const world = await openSelftestWorld();
  const terminal = atTerminal(world);
  await expect.poll(terminal.screen, { timeout: 30_000 }).toContain('Waiting in chat');
  world.clock.passes(601_000);
  expect(JSON.stringify((await terminal.ended).progress)).toContain('not-started');
  expect(world.writes()).toEqual([]);
});
