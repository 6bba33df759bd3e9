import { existsSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { MONITORING_STARTED, QUORUM_OK } from '../../../../src/core/text/common-words.ts';
import { openSimulator, openSlackWithApp } from '../../../support/fakes/local-servers.ts';
import { openTempFolder } from '../../../support/temp-folder.ts';
import { run } from '../../../system/clean-install.ts';
import { openFirstInit } from './first-init.ts';
import { openLaterInit } from './later-init.ts';

test('init writes bascule.yaml and a private bascule.env, saves bascule.yaml.old, and starts the bot', async () => {
  const { simulator, slack, folder, config, start, address, plain } = await openFirstInit();
  rmSync(join(folder, 'bascule.env'));
  // Only where the local Slack is.
  writeFileSync(join(folder, 'bascule.yaml'), `# written by hand\nslack: { apiUrl: '${slack.apiUrl}' } # ours\n`);
  const person = start();
  const typed: string[] = [];
  const answers = (question: string, text: string) => {
    typed.push(text);
    return person.answers(question, text);
  };
  await answers('Address of any Proxmox node', address());
  await answers('How much may the bot do?', '');
  await answers('Run it as root on', 'no');
  await person.sees(simulator.fingerprint);
  await answers('Does the node print the same?', 'yes');
  await answers('Paste the last line', ` "${simulator.token('bascule@pve!watch')}"`);
  await person.sees('Connected to cluster off through 4 nodes.');
  await answers('Where do you want to talk to the bot?', 'Slack');
  await answers('App-level token', `"${slack.appToken}"`);
  await answers('Bot token', `'${slack.botToken}'`);
  await answers('Which channel should get the alerts?', '#ops');
  await answers('What is your name in Slack?', 'Alice Martin');
  await answers('Chat wakes nobody at night.', '');
  await person.sees('bascule is ready');
  await person.sees('Type there: /pve quorum');
  await person.sees(`Posted in #ops on Slack: ${MONITORING_STARTED}`);
  await person.sees('\n');
  const screen = person.said();
  expect(screen).not.toContain('{"level"');
  for (const secret of [simulator.token('bascule@pve!watch').split('=')[1], slack.appToken, slack.botToken])
    expect(screen).not.toContain(secret);
  slack.user('U000ALICE').says('/pve quorum', { channel: 'C000OPS' });
  const answer = slack.visibleText(await slack.shows('C000OPS', QUORUM_OK, { as: 'U000ALICE' }));
  const empty = typed.filter((text) => text === '').length;
  // An empty folder has no config to keep; this one names the local Slack.
  const copied = 'Your config as it was is kept as bascule.yaml.old.\n';
  expect(plain(screen)).toContain(copied);
  await expect(`$ npm run --silent bascule -- init
${plain(screen).replace(copied, '').replace(MONITORING_STARTED, '<started>')}
In #ops on Slack:

/pve quorum

${plain(answer).replace(QUORUM_OK, '<quorum>')}

Typed: the command, ${typed.length} answers (${empty} of them only Enter), and /pve quorum.
`).toMatchFileSnapshot('../../../fixtures/golden/cli/init.txt');
  person.press('\u0003');
  expect(await person.ended).toBe(0);
  expect(config()).toMatch(/^# written by hand\nslack: \{ apiUrl: .*\} # ours\nclusters:\n/);
  expect(readFileSync(join(folder, 'bascule.yaml.old'), 'utf8')).not.toContain('clusters');
  expect(statSync(join(folder, 'bascule.env')).mode & 0o777).toBe(0o600);
  expect(existsSync(join(folder, 'bascule.init.json'))).toBe(false);
});

const ROOT = join(import.meta.dirname, '../../../..');

test('with all answers as options, init asks no questions and starts a bot that posts its first message', async () => {
  const { put: file } = openTempFolder();
  const simulator = await openSimulator({ taskMs: 20 });
  const slack = await openSlackWithApp();
  slack.world.listed.set('C00PUBLIC', { name: 'servers' });
  const alice = slack.user('U00ALICE', { name: 'Alice Martin' });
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
  const env = process.env as Record<string, string>;
  const bot = run([process.execPath, 'bin/bascule.cjs', 'init', ...words], { cwd: ROOT, env });
  onTestFinished(async () => void (bot.child.kill() && (await bot.ended)));
  const channel = (as?: string) => slack.messages('C00PUBLIC', { as }).map(slack.visibleText).join();
  const first = slack.waitFor(() => channel().includes('have no backup job'), 'the first message', 90_000);
  await Promise.race([first, bot.ended.then((code) => expect.fail(`init ended with ${code}:\n${bot.out()}`))]);
  alice.says('/pve quorum', { channel: 'C00PUBLIC' });
  await slack.waitFor(() => channel('U00ALICE').includes(QUORUM_OK), 'the answer', 30_000);
  expect(readFileSync(config, 'utf8')).toMatch(/^# ours\n/);
  for (const secret of [slack.botToken, slack.appToken]) expect(bot.out()).not.toContain(secret);
});

test('a script can run the same init twice, and is told a missing answer for --changes, --ssh or --wake', async () => {
  const { lyon, adding, init } = await openLaterInit();
  await init(adding(lyon));
  expect(await init(adding(lyon))).toMatch(/not added again.*exit 0$/s);
  expect(await init('--changes')).toMatch(/--cluster is missing.*exit 1$/s);
  expect(await init('--ssh')).toMatch(/--cluster is missing.*exit 1$/s);
  expect(await init('--wake')).toMatch(/--pager-file is missing.*exit 1$/s);
});
