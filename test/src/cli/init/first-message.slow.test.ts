import { spawn } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { startSimulator } from '../../../../adapters/simulator/index.ts';
import { slackManifest } from '../../../../adapters/slack/manifest.ts';
import { commandRegistryFor } from '../../../../src/cli/setup/registry.ts';
import { QUORUM_OK } from '../../../../src/core/text/common-words.ts';
import { startSlack } from '../../../support/platforms/slack.ts';

const ROOT = join(import.meta.dirname, '../../../..');

test('one command with all its answers ends with a bot that has said what it sees, and answers', async () => {
  const folder = mkdtempSync(join(tmpdir(), 'bascule-first-'));
  const simulator = await startSimulator({ pve: '9.2', taskMs: 20 });
  const slack = await startSlack();
  slack.install(slackManifest(commandRegistryFor({ clusters: {} }).menu, '/pve', { socket: true }) as never);
  slack.world.listed.set('C00PUBLIC', { name: 'servers' });
  const alice = slack.user('U00ALICE', { name: 'Alice Martin' });
  const file = (name: string, text: string) => {
    writeFileSync(join(folder, name), text, { mode: 0o600 });
    return join(folder, name);
  };
  const config = file('bascule.yaml', `# ours\nslack: { apiUrl: ${slack.apiUrl} }\n`);
  const flags = {
    config,
    'pve-address': simulator.urls[0]!,
    fingerprint: simulator.fingerprint,
    'pve-token-file': file('pve', simulator.token('bascule@pve!operate')),
    chat: 'slack',
    'slack-app-token-file': file('app', slack.appToken),
    'slack-bot-token-file': file('bot', slack.botToken),
    'slack-channel': 'servers',
    'slack-person': 'alice.martin',
  };
  const words = Object.entries(flags).flatMap(([name, value]) => [`--${name}`, value]);
  const bot = spawn(process.execPath, ['bin/bascule.cjs', 'init', ...words], { cwd: ROOT });
  let shown = '';
  for (const stream of [bot.stdout, bot.stderr])
    stream.on('data', (chunk) => {
      shown += chunk;
    });
  const ended = new Promise((resolve) => bot.once('exit', resolve));
  try {
    const first = slack.waitFor(
      () => slack.messages('C00PUBLIC').find((one) => slack.visibleText(one).includes('The bot sees 4 nodes')),
      'the first message',
      90_000,
    );
    await Promise.race([first, ended.then((code) => Promise.reject(new Error(`init ended with ${code}:\n${shown}`)))]);
    alice.says('/pve quorum', { channel: 'C00PUBLIC' });
    await slack.waitFor(
      () => slack.messages('C00PUBLIC', { as: 'U00ALICE' }).find((one) => slack.visibleText(one).includes(QUORUM_OK)),
      'the answer',
      30_000,
    );
    expect(readFileSync(config, 'utf8')).toMatch(/^# ours\n/);
    for (const secret of [slack.botToken, slack.appToken]) expect(shown).not.toContain(secret);
  } finally {
    bot.kill('SIGTERM');
    await ended;
    await Promise.all([simulator.close(), slack.stop()]);
    rmSync(folder, { recursive: true, force: true });
  }
}, 150_000);
