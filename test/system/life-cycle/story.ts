import { deepEqual, doesNotMatch, equal, match, ok } from 'node:assert/strict';
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { get } from 'node:https';
import { parseEnv } from 'node:util';
import { logInOverSsh } from '../../../adapters/ssh/login.ts';
import { systemClock } from '../../../src/core/clock.ts';
import { runInTerminal } from '../../support/fakes/run-in-terminal.ts';
import { buildEnvironment, HOME, here, PASSWORD, PROGRAM } from './environment.ts';

/** Alice follows the manual. This is a program of its own, because it needs namespaces that vitest cannot enter. */

const folder = process.argv[2]!;
const { simulator, slack, nodes } = await buildEnvironment(folder);
const [pve, pve2] = nodes;
const read = (name: string) => readFileSync(`/etc/bascule/${name}`, 'utf8');
let screen = '';

type Answer = readonly [question: string, typed: string];
const YES: Answer = ['Run it as root', 'yes'];
const SKIP: Answer = ['Run it as root', 'skip'];
const SUDO: Answer = ['sudo password of alice', PASSWORD];

async function type(line: string, answers: readonly Answer[] = [], exitCode = 0): Promise<string> {
  const alice = runInTerminal(
    `setpriv --reuid alice --regid alice --init-groups sudo -k bascule ${line}`.split(' '),
    HOME,
  );
  // A question that nobody expected would otherwise wait unseen.
  const patience = setTimeout(alice.kill, 180_000);
  for (const [question, typed] of [['[sudo] password', PASSWORD] as const, ...answers])
    await alice.answers(question, typed);
  equal(await alice.ended, exitCode, alice.said());
  clearTimeout(patience);
  screen += alice.said();
  return alice.said().replaceAll('\r', '');
}

function copySecrets() {
  const { PVE_TOKEN, SLACK_BOT_TOKEN, SLACK_APP_TOKEN } = parseEnv(read('bascule.env'));
  const [token, key] = [PVE_TOKEN!, read('bascule_ed25519')];
  // The first lines of a key are alike in all keys.
  return { token, key, traces: [token.split('=')[1]!, key.split('\n')[4]!, SLACK_BOT_TOKEN!], app: SLACK_APP_TOKEN! };
}

async function openedBy({ token, key }: { token: string; key: string }): Promise<string[]> {
  const options = { ca: read('pve-root-ca.pem'), headers: { authorization: `PVEAPIToken=${token}` }, agent: false };
  const status = await new Promise((resolve) =>
    get(`${simulator.urls[0]}/api2/json/version`, options, (answer) => resolve(answer.resume().statusCode)),
  );
  const opened = status === 401 ? [] : ['API'];
  const timing = { clock: systemClock, timeoutMs: 60_000, keepaliveMs: 0 };
  for (const { name, address } of nodes)
    try {
      (await logInOverSsh(address, { user: 'bascule', key }, timing)).drop();
      opened.push(name);
    } catch (error) {
      match(String(error), /refuses the SSH key/);
    }
  return opened;
}

/** Searches what the three machines have written, their logs included. */
const filesWith = (texts: readonly string[]) =>
  here(`cd ${folder}; grep -rlFf - . || [ $? = 1 ]`, texts.join('\n')).split('\n').slice(0, -1).sort();

const installed = await type('init', [
  ['Address of any Proxmox node', pve.address.host],
  ['How much may the bot do?', 'everything'],
  YES,
  ['Your SSH login', 'alice'],
  SUDO,
  ['Take these?', ''],
  ['Where do you want to talk', 'Slack'],
  ['App-level token', slack.appToken],
  ['Bot token', slack.botToken],
  ['Which channel', 'ops'],
  ['What is your name', 'alice'],
  ['pager or phone', ''],
  ['Who else may approve', 'nobody'],
  ['Through which node', ''],
  ['Which of these do you allow', 'all'],
  YES,
  YES,
  ['Test the backups at night', ''],
  ['as a systemd service', ''],
]);
match(installed, /Now it is checked:\s+((WARN|\?) .*\n)*OFF .*vm create.*\nok +\d+ checks passed.*\n\n/);
doesNotMatch(installed.split('Now it is checked')[1]!, /snapshot rollback|node log|in VMs/);
doesNotMatch(read('bascule.yaml'), /\bfalse\b/);
const first = copySecrets();
deepEqual(await openedBy(first), ['API', 'pve', 'pve2']);
deepEqual(filesWith(first.traces), ['./bot/etc/upper/bascule/bascule.env', './bot/etc/upper/bascule/bascule_ed25519']);

await type('setup node --vms 105 --node all', [SUDO]);

// One token is replaced while it works, and the other after it was revoked.
await type('init --replace pve-token', [YES, SUDO, YES]);
slack.world.botToken = 'xoxb-1000-2000-second-bot-token';
match(await type('init --replace slack.botToken', [['New Slack bot token', slack.world.botToken]]), /refused by Slack/);

// The key is replaced while a node is down.
pve2.unplug();
const halfDone = await type('init --replace shell.key', [YES, SUDO, SKIP, YES, SKIP], 1);
match(halfDone, /pve2: ssh cannot reach it.*MAY STILL WORK on pve2/s);
for (const script of ['bascule-node.sh', 'bascule-node-installer.sh'])
  ok(!existsSync(`${HOME}/${script}`), 'the first script would let the old key in again');
pve2.plugIn();
deepEqual(await openedBy(first), ['pve2']);
match(await type('uninstall --script'), /CAUTION: the old secret of clusters.lab.shell.key.*userdel.*bascule\.env/s);
doesNotMatch(await type('init', [['What do you want to change?', ''], YES, SUDO]), /Everything is set up/);
deepEqual(await openedBy(first), []);
deepEqual(filesWith(first.traces), []);
doesNotMatch(read('bascule.env'), /BASCULE_REPLACED/);

// Another build arrives, and one node has the program of an earlier release.
writeFileSync(`${PROGRAM}/dist/build-id`, '0123abcd');
match(await type('restart'), /It reports version \S+0123abcd/);
pve2.asRoot(`sed -i "s/^our .VERSION = .*/our \\$VERSION = '1.8.0';/" /usr/local/sbin/bascule-node`);
await type('node update', [SUDO]);
equal(new Set(nodes.map(({ asRoot }) => asRoot('sha256sum /usr/local/sbin/bascule-node'))).size, 1);
for (const { asRoot } of nodes) match(asRoot('cat /etc/bascule-node.json'), /"vms" *: *\[\s*"?105/);
const second = copySecrets();
deepEqual(await openedBy(second), ['API', 'pve', 'pve2']);

match(await type('uninstall', [['Type uninstall', 'uninstall'], SUDO]), /Delete the app at/);
deepEqual(await openedBy(second), []);
deepEqual(simulator.world.state.acl, []);
equal(here(`cd ${folder}; find pve pve2 -name '*bascule*' ! -type c`), '');
for (const asRoot of [here, pve.asRoot, pve2.asRoot]) doesNotMatch(asRoot('cat /etc/passwd'), /bascule/);
await type('audit verify --config /etc/bascule/bascule.yaml');
const secrets = [PASSWORD, first.app, ...first.traces, ...second.traces];
deepEqual(filesWith(secrets), []);
for (const secret of secrets) ok(!screen.includes(secret), `${secret} was on the screen`);
process.exit(0);
