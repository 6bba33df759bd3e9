import { once } from 'node:events';
import { existsSync, mkdtempSync, readdirSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { hostname, tmpdir } from 'node:os';
import { join } from 'node:path';
import { stripVTControlCharacters } from 'node:util';
import { TOTP } from 'otpauth';
import { afterAll, afterEach, beforeAll, beforeEach, expect, onTestFinished, test } from 'vitest';
import { homeLabWorld } from '../../../../adapters/simulator/cluster/site-worlds.ts';
import { type Simulator, startSimulator } from '../../../../adapters/simulator/index.ts';
import { slackManifest } from '../../../../adapters/slack/manifest.ts';
import { nodeProgramSha256 } from '../../../../adapters/ssh/agent/program.ts';
import { openStore } from '../../../../adapters/store/index.ts';
import { commands } from '../../../../handlers/index.ts';
import { sharedOptions } from '../../../../handlers/options/index.ts';
import { makeRegistry } from '../../../../src/commands/registry.ts';
import { MONITORING_STARTED, QUORUM_OK } from '../../../../src/core/text/common-words.ts';
import { openTerminal } from '../../../support/fakes/terminal.ts';
import { type FakeSlack, startSlack } from '../../../support/platforms/slack.ts';
import { standInForSystemd } from '../systemd/systemd-stand-ins.ts';

/** `bascule init` at a real terminal, against a simulated cluster and a local Slack. */

let simulator: Simulator;
let slack: FakeSlack;
let folder: string;
let open: ReturnType<typeof openTerminal> | undefined;
beforeAll(async () => {
  simulator = await startSimulator({
    pve: '9.2',
    taskMs: 20,
    ownAddresses: true,
    ssh: { programSha256: nodeProgramSha256() },
  });
  slack = await startSlack();
  slack.world.listed.set('C000OPS', { name: 'ops' });
  slack.user('U000ALICE', { name: 'Alice Martin' });
  slack.user('U000OSCAR', { name: 'Oscar' });
  slack.install(slackManifest(makeRegistry(commands, ['off'], sharedOptions).menu, '/pve', { socket: true }) as never);
});
afterAll(async () => {
  await slack?.stop();
  await simulator?.close();
});
beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), 'bascule-init-'));
  writeFileSync(
    join(folder, 'bascule.yaml'),
    `# written by hand
slack: { botToken: '\${env:SLACK_BOT_TOKEN}', appToken: '\${env:SLACK_APP_TOKEN}', apiUrl: '${slack.apiUrl}' } # ours
people:
  alice: { slack: U000ALICE, roles: [admin] }
`,
  );
  writeFileSync(join(folder, 'bascule.env'), `SLACK_BOT_TOKEN=${slack.botToken}\nSLACK_APP_TOKEN=${slack.appToken}\n`, {
    mode: 0o600,
  });
});
afterEach(() => {
  open?.kill();
  open = undefined;
  rmSync(folder, { recursive: true });
});

const config = () => readFileSync(join(folder, 'bascule.yaml'), 'utf8');
const start = (...args: string[]) => {
  open = openTerminal(['init', ...args], folder);
  return open;
};
/** With the chat settled. */
const init = (...args: string[]) =>
  start('--no-start', '--slack-channel', '#ops', '--slack-person', 'Alice Martin', ...args);
const address = () => simulator.urls[0]!.replace('https://', '');

/** What is on the screen, without what differs from run to run. */
const plain = (screen: string) =>
  stripVTControlCharacters(screen)
    .replaceAll('\r', '')
    .replaceAll(simulator.fingerprint, '00:11:22:…:FF')
    .replaceAll(/127\.0\.0\.(1\d):\d+/g, '192.0.2.$1')
    .replaceAll(`${folder}/`, '')
    .replaceAll(/(?<=^|at )\d\d:\d\d:\d\d/gm, '08:00:00')
    .replaceAll(/all \d+ read-only/g, 'all read-only')
    .replaceAll(/(manifest_json=).*/g, '$1…');

test('eleven answers and one pasted script lead from nothing to a bot that says how many nodes may fail', async () => {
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

test('who stops in the middle goes on there, and is warned when the certificate is another one since', async () => {
  const first = init();
  await first.answers('Address of any Proxmox node', address());
  await first.sees('How much may the bot do?');
  first.press('\u0003');
  expect(await first.ended).toBe(130);
  expect(first.said()).toContain('To go on: npm run --silent bascule -- init');

  const second = init();
  await second.sees(`Address of any Proxmox node  ${address()}`);
  await second.answers('Keep these answers?', '');
  await second.sees(`Address of any Proxmox node: ${address()}, as before`);
  await second.answers('How much may the bot do?', 'watch');
  await second.answers('Run it as root on', 'no');
  await second.answers('Does the node print the same?', 'yes');
  await second.sees('Paste the last line');
  second.press('\u0003');
  expect(await second.ended).toBe(130);

  const kept = join(folder, 'bascule.init.json');
  const other = simulator.fingerprint.replace(/^../, (pair) => (pair === '00' ? '01' : '00'));
  writeFileSync(kept, readFileSync(kept, 'utf8').replace(simulator.fingerprint, other));
  const third = init();
  await third.answers('Keep these answers?', '');
  await third.sees(`You answered ${other} before. This is not the certificate of`);
  await third.sees('Does the node print the same?');
});

test('every answer can be taken back: within a step, into the step before, and after a stop', async () => {
  const first = init('--fingerprint', simulator.fingerprint);
  await first.answers('Address of any Proxmox node', address());
  await first.answers('How much may the bot do?', 'change');
  await first.answers('Run it as root on', 'back');
  await first.answers('How much may the bot do?', 'watch');
  await first.answers('Run it as root on', 'no');
  await first.answers('Paste the last line', simulator.token('bascule@pve!watch'));
  await first.sees('Connected to cluster off');
  await first.answers('Chat wakes nobody at night.', 'back');
  await first.sees('Paste the last line that it prints (Enter for your answer before): ');
  expect(config()).not.toContain('clusters');
  expect(readFileSync(join(folder, 'bascule.env'), 'utf8')).not.toContain('PVE_TOKEN');
  first.press('\r');
  await first.answers('Chat wakes nobody at night.', 'y');
  await first.sees('(Enter to leave it)');
  first.press('\u0003');
  expect(await first.ended).toBe(130);

  const machine = standInForSystemd(join(folder, 'machine'));
  open = openTerminal(['init', '--slack-channel', '#ops', '--fingerprint', simulator.fingerprint], folder, machine);
  const second = open;
  await second.sees('a pager or phone service?  yes');
  await second.answers('Keep these answers?', 'n');
  await second.answers(`Address of any Proxmox node (Enter for ${address()})`, '');
  await second.answers('How much may the bot do?', '');
  await second.answers('Run it as root on', 'no');
  await second.answers('Paste the last line', simulator.token('bascule@pve!watch'));
  await second.answers('a pager or phone service? (Y/n)', 'n');
  await second.answers('Install the bot as a systemd service', 'n');
  await second.sees('bascule is ready');
  expect(config().match(/^ {2}off.*:$/gm)).toEqual(['  off:']);
  expect(config()).not.toContain('pagers');
});

test('an address that is corrected with its option stays corrected', async () => {
  const [wrong, right] = simulator.urls as [string, string];
  const stops = async (question: string, ...args: string[]) => {
    const isResumed = existsSync(join(folder, 'bascule.init.json'));
    const person = init(...args);
    if (isResumed) await person.answers('Keep these answers?', '');
    await person.sees(question);
    person.press('\u0003');
    expect(await person.ended).toBe(130);
  };
  await stops('How much may the bot do?', '--pve-address', wrong);
  await stops('How much may the bot do?', '--pve-address', right);
  await stops(`Address of any Proxmox node: ${right}, as before`);
});

test('a wrong answer is asked again, with a sentence that says what to do', async () => {
  const person = init();
  await person.answers('Address of any Proxmox node', slack.apiUrl.replace(/^http:\/\/([^/]+).*/, '$1'));
  await person.sees('does not speak https');
  await person.answers('Address of any Proxmox node', `'${simulator.urls[0]}/#v1:0'`);
  await person.answers('How much may the bot do?', 'change');
  await person.answers('Run it as root on', 'maybe');
  await person.sees('Type yes to run it');
  await person.answers('Run it as root on', 'no');
  await person.answers('Does the node print the same?', 'no');
  await person.sees('Type back, and then the right one.');
  await person.answers('Does the node print the same?', `sha256 Fingerprint=${simulator.fingerprint}`);
  await person.answers('Paste the last line', `bascule@pve!watch=${'0'.repeat(8)}-0000-0000-0000-000000000000`);
  await person.sees('Proxmox does not accept the token bascule@pve!watch');
  await person.answers('Paste the last line', simulator.token('nobody@pve!none'));
  await person.sees('This token has no rights');
  await person.answers('Paste the last line', simulator.token('bascule@pve!watch'));
  await person.sees('This token can only read');
  await person.answers('Paste the last line', simulator.token('bascule@pve!operate'));
  await person.answers('Take these?', '');
  await person.answers('Chat wakes nobody at night.', '');
  await person.answers('Who else may approve changes?', 'nobody');
  await person.sees('All is well. To start the bot: npm run --silent bascule -- start');
  expect(await person.ended).toBe(0);
  expect(config()).not.toContain('readonly');
});

test('later, one answer each lets the bot change things and log in to the nodes', async () => {
  const first = init('--pve-address', address(), '--fingerprint', simulator.fingerprint);
  await first.answers('How much may the bot do?', '');
  await first.answers('Run it as root on', 'no');
  await first.answers('Paste the last line', simulator.token('bascule@pve!watch'));
  await first.answers('Chat wakes nobody at night.', '');
  expect(await first.ended).toBe(0);
  expect(config()).toContain('readonly: true');

  const changes = init('--changes');
  await changes.answers('Take these?', '');
  await changes.answers('Run it as root on', 'no');
  await changes.answers('Paste the last line', simulator.token('bascule@pve!operate'));
  await changes.sees('People may now ask for changes on off.');
  await changes.answers('Who else may approve changes?', 'Oscar');
  await changes.answers('Set up a second factor for alice now?', '');
  await changes.answers('Code that the app shows now', 'abc');
  await changes.sees('Wrong code.');
  const secret = /(?:[A-Z2-7]{4} ){7}[A-Z2-7]{4}/.exec(changes.said())![0].replaceAll(' ', '');
  await changes.answers('Code that the app shows now', new TOTP({ secret }).generate());
  await changes.sees('Done: alice has a second factor.');
  await changes.sees('pveum user token remove bascule@pve watch');
  await changes.answers('Run it as root on', 'no');
  await changes.sees('it STILL WORKS');
  expect(await changes.ended).toBe(0);
  expect(changes.said()).not.toContain('nobody who may use the emergency override');
  for (const file of readdirSync(folder, { recursive: true, withFileTypes: true }).filter((one) => one.isFile()))
    expect(readFileSync(join(file.parentPath, file.name), 'latin1')).not.toContain(secret);
  expect(config()).toContain('readonly: false');
  expect(readFileSync(join(folder, 'bascule.env'), 'utf8')).toContain(simulator.token('bascule@pve!operate'));

  writeFileSync(join(folder, 'bascule_ed25519'), simulator.sshKey, { mode: 0o600 });
  const ssh = init('--ssh');
  await ssh.answers('Through which node do people log in to containers?', '');
  await ssh.answers('Run it as root on', 'no');
  const lines = simulator.nodes.map((node) => {
    const { host, port, hostKey } = simulator.ssh(node);
    return `${node} ${host}:${port} ${hostKey}`;
  });
  await ssh.answers('Paste the lines with SHA256', lines.slice(1).join('\n'));
  await ssh.sees('ovh1: no line yet');
  await ssh.answers('Paste the lines with SHA256', lines[0]!);
  await ssh.sees('The bot can log in to ovh1, ovh2, ovh3, ovh4.');
  await ssh.answers('Run it as root on', 'no');
  expect(await ssh.ended, ssh.said()).toBe(0);
  expect(readFileSync(join(folder, 'bascule-node.sh'), 'utf8')).toMatch(/"scripts": \[\s+"[0-9a-f]{64}"/);
  expect(readdirSync(folder).filter((name) => name.includes('.old'))).toEqual(['bascule.yaml.old']);

  const running = await openStore({ file: join(folder, 'var/bascule.sqlite') });
  try {
    const beside = start();
    await beside.answers('What do you want to change?', 'colleague');
    await beside.answers('Name of the colleague', 'oscar');
    await beside.sees('Oscar is listed already.');
    await beside.answers('Run it as root on', 'no');
    await beside.sees('The bot runs already, with the config as it was');
    expect(await beside.ended).toBe(1);
  } finally {
    await running.close();
  }
});

test('on the only host it offers the heartbeat, and goes on when the second factor is left unfinished', async () => {
  const lab = homeLabWorld('9.2');
  const host = await startSimulator({
    pve: '9.2',
    world: {
      ...lab,
      guests: lab.guests!.map((guest, index) => (index === 0 ? { ...guest, name: hostname() } : guest)),
    },
  });
  onTestFinished(() => host.close());
  const service = createServer(({ url }, response) => response.writeHead(url === '/ping/abc' ? 200 : 404).end());
  onTestFinished(() => void service.close());
  await once(service.listen(0, '127.0.0.1'), 'listening');
  const url = `http://127.0.0.1:${(service.address() as AddressInfo).port}/ping/abc`;

  const person = init(
    '--pve-address',
    host.urls[0]!,
    '--fingerprint',
    host.fingerprint,
    '--no-wake',
    '--approver',
    'Oscar',
  );
  await person.answers('How much may the bot do?', 'change');
  await person.answers('Run it as root on', 'no');
  await person.answers('Paste the last line', host.token('bascule@pve!operate'));
  await person.answers('Take these?', '');
  await person.sees('Bascule seems to run on pve, the only host');
  await person.answers('Address of the heartbeat', `${url}d`);
  await person.answers('Address of the heartbeat', url);
  await person.answers('Set up a second factor', 'y');
  await person.answers('Code that the app shows now', '');
  await person.sees('bascule enrol alice');
  expect(await person.ended, person.said()).toBe(0);
  expect(readFileSync(join(folder, 'bascule.env'), 'utf8')).toContain(`HEARTBEAT_URL=${url}\n`);
  expect(config()).toMatch(/deadMan:.*env:HEARTBEAT_URL/s);
  expect(person.said()).not.toContain('/ping/abc');
});
