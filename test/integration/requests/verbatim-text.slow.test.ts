import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { wantedAllowances } from '../../../src/config/wanted-allowances.ts';
import { openWorld, type World } from '../../support/fakes/bot-world.ts';
import { type FakeDiscord, startDiscord } from '../../support/platforms/discord.ts';

const SHORT = `#!/bin/sh\n${'sync\n'.repeat(20)}chmod 104 a\nPGPASSWORD=$(cat /root/.pgpw) dropdb ${'-e '.repeat(50)}production`;
const LONG = `#!/bin/sh\nTOKEN=hunter2 deploy\n${'echo one more line\n'.repeat(900)}echo ${'a'.repeat(1500)}; reboot`;

const folder = mkdtempSync(join(tmpdir(), 'bascule-shown-'));
let world: World;
let discord: FakeDiscord;

function declareScript(name: string, text: string) {
  const file = join(folder, name);
  writeFileSync(file, text);
  return { summary: name, file, guests: [103], options: { note: { pattern: '.+', default: 'none' } } };
}

beforeAll(async () => {
  const rule = 'forbid (principal == Person::"vera", action, resource is Guest) when { resource.vmid == 104 };';
  writeFileSync(join(folder, 'site.cedar'), `@id("site.vera") ${rule}`);
  const scripts = { short: declareScript('short', SHORT), long: declareScript('long', LONG) };
  discord = await startDiscord();
  const config = { scripts, policy: { directory: folder } };
  world = await openWorld({ ssh: true, discord, automations: [], config, simulator: { speed: 300 } });
  world.simulator.allowOnNodes(wantedAllowances(world.config, 'off'));
});
afterAll(async () => {
  await world.close();
  await discord.stop();
  rmSync(folder, { recursive: true });
});

/** Resolves the id of the new request, and what Slack and Discord show of it. */
async function ask(command: string) {
  const newestId = async () => (await world.store.requests({ limit: 1 }))[0]?.id ?? '';
  const before = await newestId();
  await world.oscar.says(command);
  await expect.poll(newestId).not.toBe(before);
  const id = await newestId();
  const shown = () =>
    [world.oscar.sees(), discord.messages().map(discord.visibleText)].map((chat) =>
      chat.filter((text) => text.includes(id)).join('\n'),
    );
  await expect.poll(() => shown().every(Boolean)).toBe(true);
  await world.settled();
  return { id, chats: shown() };
}

test('a script and its arguments are shown letter for letter, also where a number is that of a hidden guest', async () => {
  const { id, chats } = await ask('script short 103 note:"slack:U000OSCAR token=abc"');
  for (const text of chats) {
    expect(text).toContain(SHORT);
    expect(text).toContain("note ($1): 'slack:U000OSCAR token=abc'");
    expect(text).not.toContain('shortened');
  }
  await world.vera.says(`approval show ${id}`);
  await world.vera.reads(...SHORT.split('\n').map((line) => `| ${line}`), '- slack:U000OSCAR token=abc');
});

test('a long script comes whole as a file, less its literal secret', async () => {
  for (const text of (await ask('script long 103')).chats) {
    expect(text.match(/shortened. Read the whole plan in plan-/g)).toHaveLength(1);
    expect(text).toContain(LONG.replace('hunter2', '***secret-1***'));
    expect(text).not.toContain('hunter2');
  }
});

test('a card does not send people to a file that the chat has refused', async () => {
  world.slack.failNext('files.getUploadURLExternal', { kind: 'error', error: 'missing_scope' });
  discord.deny('ops', 'AttachFiles');
  for (const text of (await ask('script long 103 note:again')).chats) {
    expect(text).toMatch(/shortened. Read the whole plan with \/.*approval show/);
    expect(text).toMatch(/missing/i);
    expect(text).toContain('[Approve]');
  }
});

test('a plan names the backup job in its time by the clock of the nodes, and time alone asks nobody again', async () => {
  const passUntil = (time: string) => {
    for (const clock of [world.clock, world.tasks]) clock.passes(Date.parse(time) - clock.now());
  };
  // The job runs at 02:30 on nodes that keep UTC, and the bot shows the time of Paris.
  Object.assign(world.simulator.world, { zone: 'UTC' });
  passUntil('2027-01-14T01:50Z');
  const drain = await ask('node drain ovh2');
  expect(drain.chats.join()).not.toContain('May run into');
  for (const text of (await ask('node update all reboot:yes down:yes')).chats)
    expect(text).toContain('May run into a backup job: backup-nightly starts at 03:30 CET');

  passUntil('2027-01-14T02:20Z');
  await world.nina.clicks('Approve', drain.id);
  expect((await world.becomes('done', 'node drain')).id).toBe(drain.id);
  await world.oscar.says('node return ovh2');
  await world.oscar.reads('return node ovh2', 'backup-nightly starts at 03:30 CET');
});
