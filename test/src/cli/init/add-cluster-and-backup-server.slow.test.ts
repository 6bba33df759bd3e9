import { execFileSync } from 'node:child_process';
import { appendFileSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, afterEach, beforeAll, beforeEach, expect, onTestFinished, test, vi } from 'vitest';
import { PBS_TOKEN_LINES } from '../../../../adapters/proxmox/pbs.ts';
import { SITE_WORLDS, type Simulator, startSimulator } from '../../../../adapters/simulator/index.ts';
import { slackManifest } from '../../../../adapters/slack/manifest.ts';
import { nodeProgramSha256 } from '../../../../adapters/ssh/agent/program.ts';
import { readArguments } from '../../../../src/cli/arguments.ts';
import { askQuestions, runInit } from '../../../../src/cli/init/index.ts';
import { readPastedToken } from '../../../../src/cli/init/pasted-token.ts';
import { commandRegistryFor } from '../../../../src/cli/setup/registry.ts';
import { readConfig } from '../../../../src/config/read.ts';
import { Failed, plainFailure } from '../../../../src/core/failure.ts';
import { startBackupServer } from '../../../support/fakes/backup-server.ts';
import { openTerminal } from '../../../support/fakes/terminal.ts';
import { type FakeSlack, startSlack } from '../../../support/platforms/slack.ts';
import { standInForOwnLogin } from './own-login.ts';

/** `bascule init` on a set-up that has a cluster already. */

let first: Simulator;
let lyon: Simulator;
let namesake: Simulator;
let slack: FakeSlack;
let folder: string;
beforeAll(async () => {
  const ssh = { programSha256: nodeProgramSha256() };
  const world = { ...SITE_WORLDS.homelab('9.2'), cluster: 'lyon' };
  first = await startSimulator({ pve: '9.2', speed: 0, ownAddresses: true });
  namesake = await startSimulator({ pve: '9.2', speed: 0, ownAddresses: true });
  lyon = await startSimulator({ pve: '9.2', speed: 0, world, ssh });
  slack = await startSlack();
  slack.world.listed.set('C000OPS', { name: 'ops' }).set('C000LYON', { name: 'lyon' });
  slack.user('U000ALICE', { name: 'alice' });
  slack.user('U000OSCAR', { name: 'oscar' });
  slack.install(slackManifest(commandRegistryFor({ clusters: {} }).menu, '/pve', { socket: true }) as never);
});
afterAll(() => Promise.all([slack.stop(), first.close(), lyon.close(), namesake.close()]));
beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), 'bascule-init-'));
  put(
    'bascule.yaml',
    `# ours
slack: { botToken: '\${env:SLACK_BOT_TOKEN}', appToken: '\${env:SLACK_APP_TOKEN}', apiUrl: '${slack.apiUrl}' }
clusters:
  off: # the old one
    urls: [${first.urls[0]}]
    token: \${env:PVE_TOKEN}
    fingerprints: ['${first.fingerprint}']
    readonly: true
    alerts: [{ slack: C000OPS, mentions: [here] }]
    digest: { at: '07:30' }
# who may
people:
  alice: { slack: U000ALICE, roles: [admin] }
`,
  );
  put(
    'bascule.env',
    `SLACK_BOT_TOKEN=${slack.botToken}\nSLACK_APP_TOKEN=${slack.appToken}\nPVE_TOKEN=${watch(first)}\n`,
  );
});
afterEach(() => rmSync(folder, { recursive: true }));

function put(name: string, text: string): string {
  writeFileSync(join(folder, name), text, { mode: 0o600 });
  return join(folder, name);
}

const watch = (simulator: Simulator) => simulator.token('bascule@pve!watch');
const config = () => readConfig(join(folder, 'bascule.yaml'), {});
const files = () =>
  Object.fromEntries(
    readdirSync(folder)
      .filter((name) => /^(bascule\.|pve-root)/.test(name))
      .map((name) => [name, readFileSync(join(folder, name), 'utf8')]),
  );
const address = ({ urls, fingerprint }: Simulator, node = 0) =>
  `--pve-address ${urls[node]} --fingerprint ${fingerprint}`;
const adding = (simulator: Simulator, token = watch(simulator)) =>
  `${address(simulator)} --pve-token-file ${put('token', token)}`;

/** Resolves with what a script sees, and `exit` with the code. The check at the end takes a second. */
async function init(line: string, { env = {}, isChecked = false } = {}): Promise<string> {
  const parsed = readArguments(['init', '--no-start', '--config', join(folder, 'bascule.yaml'), ...line.split(' ')]);
  if ('help' in parsed) throw new Error(parsed.help);
  let said = '';
  const output = vi.spyOn(process.stdout, 'write').mockImplementation((text) => {
    said += String(text);
    return true;
  });
  const before = { ...process.env };
  Object.assign(process.env, env);
  try {
    const code = isChecked ? await runInit(parsed.options) : await askQuestions(parsed.options).then(() => 0);
    return `${said}exit ${code}`;
  } catch (error) {
    if (error instanceof Failed) return `${said}${error.why}\n${plainFailure(error.failure).next}\nexit 1`;
    throw error;
  } finally {
    output.mockRestore();
    for (const name of Object.keys(process.env)) delete process.env[name];
    Object.assign(process.env, before);
  }
}

test('a second cluster gets its own token and CA and the channels of the first, and the same line again changes nothing', async () => {
  const before = files()['bascule.yaml']!;
  const line = `${adding(lyon)} --chat slack --slack-person alice`;
  expect(await init(line)).toMatch(/Connected to cluster lyon[\s\S]*exit 0$/);
  const { off, lyon: added } = config().clusters;
  expect(added).toMatchObject({ token: watch(lyon), alerts: off!.alerts, digest: { at: '07:30' }, readonly: true });
  expect(off!.token).toBe(watch(first));
  const written = files();
  expect(written['bascule.env']).toContain('PVE_TOKEN_LYON=');
  expect(written).toHaveProperty(['pve-root-ca-lyon.pem']);
  expect(written['bascule.yaml']!.replace(/^ {2}lyon:\n( {4}.*\n)+/m, '')).toBe(before);
  expect(await init(`${line} --slack-channel ops`)).toMatch(/not added again[\s\S]*exit 0$/);
  expect(files()).toEqual(written);
});

test('--changes, --ct-… and --ssh on the same line are for the new cluster only, also the second time', async () => {
  put('bascule_ed25519', lyon.sshKey);
  const hostKeys = lyon.nodes.map((node) => {
    const { host, port, hostKey } = lyon.ssh(node);
    return `${node} ${host}:${port} ${hostKey}`;
  });
  const more = `--ssh --ssh-host-keys ${put('keys', hostKeys.join('\n'))} --ct-address 10.9.0.10-10.9.0.99/24 --ct-gateway 10.9.0.1`;
  const line = `${adding(lyon, lyon.token('bascule@pve!operate'))} --changes --approver oscar ${more}`;
  expect(await init(line)).toMatch(/exit 0$/);
  const { off, lyon: added } = config().clusters;
  expect(added).toMatchObject({ readonly: false, shell: { user: 'bascule' } });
  expect(files()['bascule.yaml']).toContain('10.9.0.10-10.9.0.99/24');
  expect([off!.readonly, off!.shell]).toEqual([true, undefined]);
  const written = files();
  expect(await init(line)).toMatch(/exit 0$/);
  expect(files()).toEqual(written);
  expect(await init('--changes --cluster lyon --ct-address dhcp')).toContain('--ct-address was not used');
});

test('--no-changes for a new cluster leaves the others as they are, and so does a script that ran on the only one', async () => {
  put('bascule.env', files()['bascule.env']!.replace(watch(first), first.token('bascule@pve!operate')));
  put('bascule.yaml', files()['bascule.yaml']!.replace('    readonly: true\n', ''));
  put('tidy.sh', '#!/bin/sh\ntrue\n');
  appendFileSync(join(folder, 'bascule.yaml'), 'scripts:\n  tidy: { file: tidy.sh, summary: Tidies up, nodes: all }\n');
  expect(await init(`${adding(lyon)} --no-changes`)).toContain('Script tidy still runs only on off.');
  expect(config()).toMatchObject({ clusters: { off: { readonly: false } }, scripts: { tidy: { clusters: ['off'] } } });
});

test('a cluster is recognised through another node and under another name', async () => {
  const before = files();
  const line = `${address(first, 2)} --pve-token-file ${put('token', watch(first))}`;
  expect(await init(line)).toMatch(/This is cluster off[\s\S]*exit 0$/);
  expect(await init(`${line} --cluster again`)).toContain('--cluster again: this address leads to cluster off');
  expect(files()).toEqual(before);
});

test('a cluster is recognised by its authority and nodes where the config has none of its addresses', async () => {
  await init(adding(lyon));
  put('bascule.yaml', files()['bascule.yaml']!.replace(lyon.urls[0]!, lyon.urls[0]!.replace('127.0.0.1', 'localhost')));
  expect(await init(adding(lyon))).toContain('This is cluster lyon');
});

test('a cluster with the name of another is given one, and a channel of its own is not handed on', async () => {
  expect(await init(adding(namesake))).toMatch(/Another cluster is called off already.*\nadd --cluster off-2/);
  expect(await init(`${adding(namesake)} --cluster off`)).toContain('has another cluster called off');
  expect(await init(`${adding(namesake)} --cluster nice --slack-channel lyon`)).toMatch(/exit 0$/);
  expect(config().clusters['nice']!.alerts).toMatchObject([{ slack: 'C000LYON' }]);
  expect(await init(adding(lyon))).toContain('--slack-channel is missing');
  expect(await init(`${adding(lyon)} --slack-channel ops`)).toMatch(/exit 0$/);
});

test('PVE_TOKEN in the environment serves a new cluster, unless it is the token of the first', async () => {
  expect(await init(address(lyon), { env: { PVE_TOKEN: watch(first) } })).toContain('--pve-token-file is missing');
  expect(await init(address(lyon), { env: { PVE_TOKEN: watch(lyon) }, isChecked: true })).toMatch(/exit 0$/);
  expect(config().clusters).toMatchObject({ off: { token: watch(first) }, lyon: { token: watch(lyon) } });
});

test.each([
  '--cluster lyon',
  '--cluster lyon --changes',
  '--slack-channel lyon',
  '--slack-person oscar',
  '--chat discord',
  '--fingerprint 00:11',
  '--ct-storage tank',
  '--ssh-jump ops@gate',
  '--ssh-vms 200-299',
  '--pager-room 1',
  '--role admin',
  '--role viewer --colleague alice',
  '--alone',
])('an option that did nothing is an error: %s', async (line) => {
  const before = files();
  const said = await init(line);
  expect(said).toContain(`${line.split(' ')[0]} was not used.`);
  expect(said).not.toContain('Everything is set up');
  expect(files()).toEqual(before);
});

test('a script with an option that did nothing leaves no half of its work', async () => {
  const before = files();
  expect(await init(`${adding(lyon)} --ct-storage tank`)).toContain(
    '--ct-storage was not used. It counts with --changes',
  );
  expect(files()).toEqual(before);
});

test('a Backup Server is added once, with a token that it accepts', async () => {
  const server = await startBackupServer();
  const { url } = server;
  onTestFinished(() => server.close());
  const line = (token: string) =>
    `--pbs-address ${url} --pbs-fingerprint ${server.fingerprint} --pbs-token-file ${put('token', token)}`;
  expect(await init(line(server.token.replace(/5$/, '6')))).toContain('does not accept this token');
  expect(await init(line(server.token), { isChecked: true })).toMatch(
    /Connected to Backup Server pbs[\s\S]*checks passed[\s\S]*exit 0$/,
  );
  expect(config().pbs).toMatchObject({ pbs: { cluster: 'off', url, token: server.token } });
  const written = files();
  expect(await init(line(server.token))).toMatch(/not added again[\s\S]*exit 0$/);
  expect(files()).toEqual(written);
});

test('the token of a Backup Server is made through a login of its own, which is remembered', async () => {
  const server = await startBackupServer();
  onTestFinished(() => server.close());
  const login = standInForOwnLogin(join(folder, 'login'), lyon, server.fingerprint);
  const manager = `#!/bin/sh\necho '{"value":"${server.token.split(':')[1]}"}'\n`;
  writeFileSync(join(folder, 'login/node/proxmox-backup-manager'), manager, { mode: 0o755 });
  const words = ['init', '--no-start', '--pbs-address', server.url];
  const person = openTerminal(words, folder, { PATH: `${login.bin}:${process.env['PATH']}` });
  onTestFinished(() => void person.kill());
  await person.answers('Run it as root on', 'yes');
  await person.answers('Your SSH login', 'bob via bob@gate.invalid');
  await person.sees('Connected to Backup Server');
  expect(config().pbs['pbs']).toMatchObject({ token: server.token, admin: { login: 'bob', via: 'bob@gate.invalid' } });
  expect(config().clusters['off']?.admin).toBeUndefined();
});

test('a login alone is remembered for the cluster', async () => {
  expect(await init('--login alice')).toMatch(/exit 0$/);
  expect(config().clusters['off']?.admin).toEqual({ login: 'alice' });
});

test('the lines for a Backup Server give user and token the role Audit, and leave an earlier token alone', () => {
  const secret = 'd63e505a-0000-449a-9bc7-1da610d4ccde';
  const standIn = `proxmox-backup-manager() { case "$2" in
  list) echo '[{"userid":"bascule@pbs"}]' ;;
  list-tokens) echo '[{"tokenid":"bascule@pbs!watch"}]' ;;
  generate-token) printf 'Result: {\\n  "tokenid": "%s!%s",\\n  "value": "${secret}"\\n}\\n' "$3" "$4" ;;
  *) echo "$*" ;;
esac; }; export -f proxmox-backup-manager`;
  const printed = execFileSync('bash', ['-c', `${standIn}\n${PBS_TOKEN_LINES}`], { encoding: 'utf8' });
  expect(printed).toMatch(
    /^acl update \/ Audit --auth-id bascule@pbs\nacl update \/ Audit --auth-id bascule@pbs!watch-2\n/,
  );
  expect(readPastedToken(printed, 'pbs')).toEqual({ token: `bascule@pbs!watch-2:${secret}` });
});

test('the menu adds a cluster, and goes on to its containers and an approver', async () => {
  const person = openTerminal(['init', '--no-start'], folder);
  onTestFinished(() => void person.kill());
  await person.sees('add a Proxmox Backup Server');
  await person.answers('What do you want to change?', 'cluster');
  await person.answers('Address of any Proxmox node', namesake.urls[0]!);
  await person.answers('How much may the bot do?', 'change');
  await person.answers('Run it as root on', 'no');
  await person.answers('Does the node print the same?', 'yes');
  await person.answers('Paste the last line', namesake.token('bascule@pve!operate'));
  await person.answers('Name for this one', 'nice');
  await person.answers('Take these?', '');
  await person.answers('Who else may approve changes?', 'nobody');
  expect(await person.ended, person.said()).toBe(0);
  expect(config().clusters['nice']).toMatchObject({ readonly: false, alerts: [{ slack: 'C000OPS' }] });
});
