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
  progressOf,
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
])('interrupted at %s by %s, it removes all that it made', async (command, way) => {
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

test('what may not be removed is named with its line, and the next selftest removes it; none runs beside another', async () => {
  const world = await openSelftestWorld({ ssh: false, watch: true });
  const before = await clusterOf(world);
  const first = await started(world);
  const snapshot = (await agreeUntil(world, 'snapshot create'))!;
  await expect(atTerminal(world).ended).rejects.toThrow('another selftest is running');

  // The bot goes on where it was, and asks for nothing twice.
  await world.restart();
  await agrees(world, snapshot);
  await agreeUntil(world, 'replication add');
  first.interrupts();
  await world.oscar.denies(undefined, 'stop CT 100');
  const { report, verdict } = await first.ended;
  expect(verdict).toBe('failed');
  expect(report).toContain('Still there: the container');
  expect(world.writes().filter((write) => write.endsWith('/snapshot'))).toHaveLength(1);
  await world.alice.reads('Selftest left something', `/pve ct destroy vmid:selftest-${first.id}`);

  const second = await started(world);
  await agreeUntil(world);
  await second.ended;
  expect(second.screen()).toContain('An earlier selftest has left something');
  expect(await clusterOf(world)).toEqual(before);
});

test('a guest that has got its number since is not touched', async () => {
  const world = await openSelftestWorld({ ssh: false, watch: true });
  const terminal = await started(world);
  await agreeUntil(world, 'snapshot create');
  Object.assign(world.guest(100)!.config, { hostname: 'payroll', description: 'made by hand' });
  terminal.interrupts();
  await terminal.ended;

  expect(await nextRequest(world)).toBeUndefined();
  expect((await progressOf(world)).removals).toEqual([]);
  expect(world.guest(100)?.running).toBe(true);
});

test('a storage that does not list its backups is not taken to have none', async () => {
  const world = await openSelftestWorld({ ssh: false, watch: true });
  const terminal = await started(world);
  await agreeUntil(world, 'snapshot create');
  world.simulator.onRequest(
    { path: /storage\/backups\/content/, times: 1000 },
    { kind: 'answer', status: 500, reason: 'I/O error' },
  );
  terminal.interrupts();
  await expect.poll(async () => (await progressOf(world)).waiting).toContain('Perhaps a backup of CT 100 on backups');
  await terminal.isKilled();
});
