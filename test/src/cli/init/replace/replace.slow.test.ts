import { execFileSync } from 'node:child_process';
import { existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { afterEach, beforeEach, describe, expect, onTestFinished, test, vi } from 'vitest';
import { stringify } from 'yaml';
import { removeTokenLine, successorTokenScript } from '../../../../../adapters/proxmox/replace-token.ts';
import { userConfigWarnings } from '../../../../../adapters/simulator/cluster/user-config.ts';
import { type Simulator, startSimulator } from '../../../../../adapters/simulator/index.ts';
import { slackManifest } from '../../../../../adapters/slack/manifest.ts';
import { BOT_KEYS_FOLDER } from '../../../../../adapters/ssh/node-paths.ts';
import { generateBotKey } from '../../../../../adapters/ssh/replace-key.ts';
import { publicKeyOf } from '../../../../../adapters/ssh/setup-text.ts';
import { otherTokenFindings, replacedSecretsCheck } from '../../../../../src/cli/doctor/old-secrets.ts';
import { findingLine } from '../../../../../src/cli/doctor/run-and-print.ts';
import type { InitValues } from '../../../../../src/cli/init/flags.ts';
import { createPrompter } from '../../../../../src/cli/init/prompter.ts';
import { revokeOldSecretsStep } from '../../../../../src/cli/init/replace/old-secrets.ts';
import { replaceSecretStep, tokenFileSteps } from '../../../../../src/cli/init/replace/steps.ts';
import type { InitRun, RootScriptOffer, RootScripts } from '../../../../../src/cli/init/types.ts';
import { openConfigDraft } from '../../../../../src/cli/init/write-config.ts';
import type { OptionValues } from '../../../../../src/cli/option-values.ts';
import { commandRegistryFor } from '../../../../../src/cli/setup/registry.ts';
import { runUninstall } from '../../../../../src/cli/uninstall/index.ts';
import { listSecretFilesOfInit } from '../../../../../src/cli/uninstall/this-machine.ts';
import { readConfig } from '../../../../../src/config/read.ts';
import { DAY } from '../../../../../src/core/basics/time-units.ts';
import { Failed, plainFailure } from '../../../../../src/core/failure.ts';
import { hasReadingTokenName, isSameTokenSeries } from '../../../../../src/core/pve/token-series.ts';
import { startBackupServer } from '../../../../support/fakes/backup-server.ts';
import { startSshServer } from '../../../../support/fakes/ssh-server.ts';
import { startDiscord } from '../../../../support/platforms/discord.ts';
import { githubPlatform } from '../../../../support/platforms/github.ts';
import { startSlack } from '../../../../support/platforms/slack.ts';
import { runWithProgram, runWithPveum } from '../token-programs.ts';

let folder: string;
beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), 'bascule-replace-'));
});
afterEach(() => rmSync(folder, { recursive: true }));

const at = (name: string) => join(folder, name);
const read = (name: string) => readFileSync(at(name), 'utf8');
const config = () => readConfig(at('bascule.yaml'), {});
const doctor = async () => (await replacedSecretsCheck(at('bascule.yaml')).look()).map(findingLine).join('\n');
const SECRET = '${env:THE_SECRET}';
const UNUSED_CLUSTER = { urls: ['https://pve.invalid:8006'], token: 'bascule@pve!watch=unused' };

function put(name: string, text: string): string {
  mkdirSync(dirname(at(name)), { recursive: true });
  writeFileSync(at(name), text, { mode: 0o600 });
  return at(name);
}

function setUp(settings: object, secret = 'unused'): void {
  put('bascule.yaml', stringify({ clusters: { off: UNUSED_CLUSTER }, ...settings }, { aliasDuplicateObjects: false }));
  put('bascule.env', `THE_SECRET=${secret}\n`);
}

interface Circumstances {
  /** The admin agrees to every script, which this runs. */
  readonly asRoot?: (offer: RootScriptOffer) => string;
  readonly stopsEarly?: boolean;
  /** The restart has failed, and this is the admin's answer to the question that follows. */
  readonly afterFailedRestart?: 'Enter' | 'yes';
  readonly env?: NodeJS.ProcessEnv;
}

async function init(
  flags: InitValues,
  { asRoot, stopsEarly, afterFailedRestart, env = {} }: Circumstances = {},
): Promise<string> {
  const said: string[] = [];
  const say = (text: string) => void said.push(text);
  const offer: RootScripts['offer'] = async (_, offered) => ({ answer: 'yes', printed: asRoot!(offered) });
  const rootScripts = asRoot && ({ offer } as RootScripts);
  const run: InitRun = {
    file: at('bascule.yaml'),
    flags,
    canAsk: afterFailedRestart !== undefined,
    usedFlags: new Set(),
    meant: {},
    rootScripts,
  };
  const answers = { get: () => undefined, keep: () => undefined, forget: () => undefined };
  const scripted = createPrompter({ flags, usedFlags: run.usedFlags, env, say, answers });
  const prompter = afterFailedRestart === 'yes' ? { ...scripted, confirm: async () => true } : scripted;
  const draft = openConfigDraft(run.file, env, say);
  try {
    for (const step of [
      replaceSecretStep(run),
      ...tokenFileSteps(run),
      ...(stopsEarly ? [] : [revokeOldSecretsStep(run, afterFailedRestart && 'failed')]),
    ])
      if (!step.isDone(draft)) await step.run(prompter, draft);
  } catch (error) {
    if (!(error instanceof Failed)) throw error;
    say(`FAILED: ${error.why} → ${plainFailure(error.failure).next}`);
  }
  return said.join('\n');
}

const replace = (setting: string, secret: string, more?: Circumstances) =>
  init({ replace: setting, 'secret-file': put('new', secret) }, more);

describe('a Proxmox token', () => {
  const OLD = 'bascule@pve!operate';
  let simulator: Simulator;
  beforeEach(async () => {
    simulator = await startSimulator({ pve: '9.2', speed: 0 });
    const off = { urls: [simulator.urls[0]], fingerprints: [simulator.fingerprint], token: SECRET };
    setUp({ clusters: { off } }, simulator.token(OLD));
  });
  afterEach(() => simulator.close());
  const asRoot = ({ script }: { script: string }) => runWithPveum(script, simulator, folder);
  const ids = () => [...simulator.world.state.tokens.keys()].filter((id) => id.startsWith(OLD));
  const rightsOf = (id: string) =>
    simulator.world.state.acl.filter(({ ugid }) => ugid === id).map(({ ugid: _, ...right }) => right);

  test('keeps the rights and the end that the site gave it, and the next run finishes one that was stopped', async () => {
    const { state } = simulator.world;
    state.acl.push({ path: '/vms/101', role: 'NoAccess', ugid: OLD, propagate: false });
    state.tokens.get(OLD)!.expire = 4_000_000_000;
    const rights = rightsOf(OLD);
    const said = await init({ replace: 'pve-token' }, { asRoot, stopsEarly: true });
    expect(rightsOf(`${OLD}-gen2`)).toEqual(rights);
    expect(state.tokens.get(`${OLD}-gen2`)).toMatchObject({ expire: 4_000_000_000, privsep: true });
    expect(said).not.toContain(state.tokens.get(`${OLD}-gen2`)!.secret);
    expect(await doctor()).toMatch(/^WARN .*STILL WORKS.* pveum user token remove bascule@pve operate$/);
    expect(await init({}, { asRoot })).toMatch(/^ok .*refused by https:/);
    expect(ids()).toEqual([`${OLD}-gen2`]);
    expect(read('bascule.env')).toBe(`THE_SECRET=${simulator.token(`${OLD}-gen2`)}\n`);
  });

  test('leaves no rights that Proxmox would warn of', async () => {
    await init({ replace: 'pve-token' }, { asRoot });
    expect(ids()).toEqual([`${OLD}-gen2`]);
    expect(userConfigWarnings(simulator.world.state)).toEqual([]);
  });

  test.each([
    [{ 'max-lifetime': 30 * DAY }, 400, 30],
    [{ 'max-lifetime': 30 * DAY }, -1, 30],
    [{ 'require-expiry': 1 }, -1, 365],
    [undefined, 3, 365],
  ])('under the policy %j, with %i days left, gets %i days', (policy, left, days) => {
    const now = Number(execFileSync('date', ['+%s']));
    const { tokens } = simulator.world.state;
    tokens.get(OLD)!.expire = now + left * DAY;
    runWithPveum(successorTokenScript('pve', OLD), simulator, folder, policy);
    expect((tokens.get(`${OLD}-gen2`)!.expire - now) / DAY).toBeCloseTo(days, 1);
  });

  test('stays valid after a failed restart, unless the admin insists', async () => {
    expect(await init({ replace: 'pve-token' }, { asRoot, afterFailedRestart: 'Enter' })).toContain('NOT finished');
    expect(ids()).toEqual([OLD, `${OLD}-gen2`]);
    await init({}, { asRoot, afterFailedRestart: 'yes' });
    expect(ids()).toEqual([`${OLD}-gen2`]);
  });

  test('that has expired is deleted too, since a new date would revive it', async () => {
    simulator.expireToken(OLD);
    await init({ replace: 'pve-token' }, { asRoot, stopsEarly: true });
    expect(await doctor()).toMatch(/^WARN .*NOT deleted.* pveum user token remove bascule@pve operate$/);
    expect(await init({}, { asRoot })).toMatch(/^ok /);
    expect(ids()).toEqual([`${OLD}-gen2`]);
  });

  test('whose name somebody has given to a new token leaves that one alone', async () => {
    await init({ replace: 'pve-token' }, { asRoot, stopsEarly: true });
    asRoot({ script: `${removeTokenLine('pve', OLD)}\npveum user token add bascule@pve operate` });
    expect(await init({}, { asRoot })).toMatch(/^ok /);
    expect(ids()).toContain(OLD);
  });

  test('that was deleted is made again under its name, which is then not revoked', async () => {
    const rights = rightsOf(OLD);
    asRoot({ script: removeTokenLine('pve', OLD) });
    expect(await init({ replace: 'clusters.off.token' }, { asRoot })).toMatch(/^ok .*refused by/m);
    expect(config().clusters['off']!.token).toBe(simulator.token(OLD));
    expect(rightsOf(OLD)).toEqual(expect.arrayContaining(rights));
  });

  test('from a file is taken once, and only if it works as the old one did', async () => {
    const bring = (token: string) => init({ 'pve-token-file': put('new', token) });
    const old = simulator.token(OLD);
    expect(await bring(old.replace('operate', 'gone'))).toContain('does not accept it');
    expect(await bring(simulator.token('bascule@pve!watch'))).toContain('can only read');
    expect(read('bascule.env')).toBe(`THE_SECRET=${old}\n`);
    const printed = asRoot({ script: successorTokenScript('pve', OLD) });
    expect(await bring(printed)).toMatch(/is saved[\s\S]*NOT finished/);
    expect(await bring(printed)).toMatch(/^NOT finished/);
    expect(await bring(old)).toContain('was replaced before');
  });
});

test('a reading token that was deleted does not get the rights of its user', () => {
  const script = successorTokenScript('pve', 'bascule@pve!watch', {
    takesUsersRights: false,
    setupScript: "sh <<'BASCULE_END'\necho usual\nBASCULE_END",
  });
  const acl = '[{"ugid":"bascule@pve","path":"/","roleid":"PVEAdmin"}]';
  const lists = { 'user list': '[{"userid":"bascule@pve"}]', 'user token list': '[]', 'acl list': acl };
  expect(runWithProgram(script, folder, 'pveum', lists).printed).toBe('usual\n');
  expect(() => runWithProgram(script, folder, 'pveum', { ...lists, 'acl list': 'broken' })).toThrow();
});

test.each(['watch-2', 'watch-gen2', 'watch-2-gen3'])('%s is known as the name of a reading token', (name) => {
  expect(hasReadingTokenName(`bascule@pve!${name}`)).toBe(true);
});

test('a token of a Backup Server keeps its rights', () => {
  const { printed, calls } = runWithProgram(
    successorTokenScript('pbs', 'bot@pbs!look'),
    folder,
    'proxmox-backup-manager',
    {
      'user list-tokens': '[{"tokenid":"bot@pbs!look","expire":5}]',
      'user list': '[{"userid":"bot@pbs"}]',
      'acl list': '[{"ugid":"bot@pbs!look","path":"/datastore/a","roleid":"DatastoreAudit","propagate":false}]',
      'user generate-token': 'Result: {\n "value": "abc"\n}',
    },
  );
  expect(printed).toContain('\nbot@pbs!look-gen2:abc\n');
  expect(calls.slice(-2)).toEqual([
    'user generate-token bot@pbs look-gen2',
    'acl update /datastore/a DatastoreAudit --auth-id bot@pbs!look-gen2 --propagate 0',
  ]);
});

test('a token of a Backup Server loses its own rights before it is deleted', () => {
  const acl = ['look', 'look-gen2'].map((name) => ({ ugid: `bot@pbs!${name}`, path: '/', roleid: 'Audit' }));
  const script = removeTokenLine('pbs', 'bot@pbs!look');
  const { calls } = runWithProgram(script, folder, 'proxmox-backup-manager', { 'acl list': JSON.stringify(acl) });
  expect(calls.slice(1)).toEqual([
    'acl update / Audit --auth-id bot@pbs!look --delete true',
    'user delete-token bot@pbs look',
  ]);
});

test('uninstall names the webhook of a Backup Server, and a user that the site has made', async () => {
  const vault = { cluster: 'off', url: 'https://pbs.invalid:8007', token: 'bot@pbs!look:x', hookSecret: SECRET };
  setUp({ pbs: { vault }, hooks: { port: 0 } }, 'a-secret-of-hooks-0123');
  const write = vi.spyOn(process.stdout, 'write').mockReturnValue(true);
  await runUninstall({ config: at('bascule.yaml'), script: true } as OptionValues);
  const [, left] = write.mock.calls.join('').split('Left for you');
  write.mockRestore();
  expect(left).toMatch(/webhook on the Backup Server vault.*matcher delete all-to-bascule.*webhook delete bascule/);
  expect(left?.match(/Delete the user \S+/g)).toEqual(['Delete the user bot@pbs']);
  expect(left).toContain('Snapshots, backups, kept disks');
});

test.each(['a@pve!x;id', "a'@pve!x", '-a@pve!x', 'a@pve!x)'])('the id %s gets into no script', (id) => {
  expect(() => removeTokenLine('pve', id)).toThrow(Failed);
  expect(() => successorTokenScript('pve', id)).toThrow(Failed);
});

test.each([
  ['bascule@pve!operate', true],
  ['bascule@pve!operate-gen3', true],
  ['bascule@pve!operate-2', false],
  ['bascule@pve!operate-2-gen2', false],
  ['bascule@pve!watch-gen2', false],
  ['root@pam!operate-gen2', false],
])('a task of %s counts as one of the bot with operate-gen2: %s', (who, isOurs) => {
  expect(isSameTokenSeries(who, 'bascule@pve!operate-gen2')).toBe(isOurs);
});

test.each([
  ['bascule@pve', { tokenid: 'watch' }, ['warning']],
  ['bascule@pve', { tokenid: 'watch', expire: 99 }, []],
  ['bascule@pve', { tokenid: 'operate-gen2' }, []],
  ['root@pam', { tokenid: 'terraform' }, []],
  ['root@pam', { tokenid: 'operate-2' }, []],
  ['root@pam', { tokenid: 'operate' }, ['warning']],
  ['bascule@pve', undefined, ['unknown']],
])('doctor judges another token of %s, %j', (userid, token, states) => {
  const users = { at: 100, data: [{ userid, tokens: token && [token] }] };
  expect(otherTokenFindings('', 'pve', `${userid}!operate-gen2=x`, users).map(({ state }) => state)).toEqual(states);
});

describe('the SSH key, which two clusters share', () => {
  const old = generateBotKey();
  const colleague = publicKeyOf(generateBotKey());
  const OPTIONS = 'restrict,command="sudo -n x",from="10.0.0.5"';
  const GATE_FILE = '.ssh/authorized_keys';
  const startHost = async (file: string, port?: number, hostKey = old) => {
    const authorized = () => read(file).match(/ssh-ed25519 \S+/g) ?? [];
    const server = await startSshServer({ authorized, forwards: true, port, hostKey });
    onTestFinished(() => server.close());
    return { server, entry: { host: '127.0.0.1', port: server.port, hostKeys: [server.hostKey] } };
  };
  async function setUpHosts() {
    for (const file of ['one/bascule', 'two/bascule']) put(file, `${OPTIONS} ${publicKeyOf(old)}\n`);
    put(GATE_FILE, `${colleague}\nrestrict,port-forwarding ${publicKeyOf(old)}\n`);
    put('bascule_ed25519', old);
    const [one, two, gate] = await Promise.all([
      startHost('one/bascule'),
      startHost('two/bascule'),
      startHost(GATE_FILE),
    ]);
    const cluster = (shell: object) => ({ ...UNUSED_CLUSTER, shell: { key: '${file:bascule_ed25519}', ...shell } });
    const off = cluster({ nodes: { one: one.entry }, jump: { ...gate.entry, user: 'bascule' } });
    setUp({
      clusters: { off, lyon: { ...cluster({ nodes: { two: two.entry } }), urls: ['https://lyon.invalid:8006'] } },
    });
    return two.server;
  }
  const runsExceptOn =
    (down?: string) =>
    ({ script, hosts }: RootScriptOffer) => {
      for (const host of hosts.keys())
        if (host !== down) runWithProgram(script.replaceAll(BOT_KEYS_FOLDER, at(host)), folder, 'pkill');
      return '';
    };
  const current = () => publicKeyOf(read('bascule_ed25519'));

  test('is replaced everywhere, and on a node that was down once it is back', async () => {
    const two = await setUpHosts();
    await two.close();
    const said = await init({ replace: 'ssh' }, { asRoot: runsExceptOn('two') });
    expect(said).toMatch(/refused by the jump host, one\nNOT finished: clusters.lyon/);
    expect(read('one/bascule')).toBe(`${OPTIONS} ${current()}\n`);
    expect(read(GATE_FILE)).toBe(`${colleague}\nrestrict,port-forwarding ${current()}\n`);
    expect(await doctor()).toContain('MAY STILL WORK on two');
    await startHost('two/bascule', two.port);
    expect(await doctor()).toContain('it STILL WORKS on two');
    expect(await init({}, { asRoot: runsExceptOn() })).toContain('refused by two');
    expect(read('two/bascule')).toBe(`${OPTIONS} ${current()}\n`);
    expect(read('calls')).toBe('-u bascule ^sshd\n');
    expect(await doctor()).toBe('');
  });

  test('stays until a node takes the new one, and the printed script stays right', async () => {
    await setUpHosts();
    const [printed] = /ssh-ed25519 \S+ bascule/.exec(await init({ replace: 'shell.key' })) ?? [];
    expect(read('bascule_ed25519')).toBe(old);
    await init({ replace: 'shell.key' }, { asRoot: runsExceptOn(), stopsEarly: true });
    expect(read('one/bascule')).toBe(`${OPTIONS} ${publicKeyOf(old)}\n${OPTIONS} ${printed}\n`);
    expect(existsSync(at('bascule_ed25519.new'))).toBe(false);
  });

  test('is neither overwritten nor uninstalled while another config in the folder reads its file', async () => {
    await setUpHosts();
    put('lab.yaml', stringify({ clusters: { lab: { shell: { key: '${file:bascule_ed25519}' } } } }));
    expect(await init({ replace: 'shell.key' }, { asRoot: runsExceptOn() })).toContain('refused by two');
    expect(read('bascule_ed25519')).toBe(old);
    expect(read('one/bascule')).toBe(`${OPTIONS} ${publicKeyOf(read('bascule_ed25519-2'))}\n`);
    const deleted = listSecretFilesOfInit(at('bascule.yaml'));
    expect(deleted.filter((path) => path.includes('ed25519'))).toEqual([at('bascule_ed25519-2')]);
  });

  test('is locked out of the nodes although its file is gone', async () => {
    await setUpHosts();
    rmSync(at('bascule_ed25519'));
    expect(await init({ replace: 'shell.key' }, { asRoot: runsExceptOn() })).toMatch(
      /jump host was NOT removed[\s\S]*removed from two/,
    );
    expect(read('one/bascule')).toBe(`${OPTIONS} ${current()}\n`);
  });
});

test('revoked tokens of other services are replaced only by ones that work', async () => {
  const [slack, discord, github, pbs] = await Promise.all([
    startSlack(),
    startDiscord(),
    githubPlatform(Date.now),
    startBackupServer(),
  ]);
  onTestFinished(async () => void (await Promise.all([slack.stop(), discord.stop(), github.close(), pbs.close()])));
  slack.install(slackManifest(commandRegistryFor({ clusters: {} }).menu, '/pve', { socket: true }) as never);
  const { botToken, appToken, apiUrl } = slack;
  const server = { cluster: 'off', url: pbs.url, fingerprints: [pbs.fingerprint], token: SECRET };
  const rows = [
    ['slack-bot-token', botToken, { slack: { botToken: SECRET, appToken, apiUrl } }],
    ['slack-app-token', appToken, { slack: { botToken, appToken: SECRET, apiUrl } }],
    [
      'discord-bot-token',
      discord.token,
      { discord: { botToken: SECRET, guild: discord.guildId, apiUrl: discord.apiUrl } },
    ],
    ['pbs-token', pbs.token, { pbs: { main: server } }],
    ['secret', github.token, { github: { token: SECRET, apiUrl: github.apiUrl } }],
  ] as const;
  for (const [name, token, settings] of rows) {
    const bring = (text: string) =>
      init({ [`${name}-file`]: put('new', text), replace: name === 'secret' ? 'github' : undefined });
    setUp(settings, `${token.slice(0, -2)}aa`);
    expect(await bring(`${token.slice(0, -2)}bb`)).toContain(`FAILED: --${name}-file`);
    expect(await bring(token), name).toMatch(/^ok .*tried, and refused/m);
    expect(read('bascule.env')).toBe(`THE_SECRET=${token}\n`);
  }
});

test('a pager gets a test alert with its new login, and is not rung with the old one', async () => {
  const logins = new Set<string | undefined>();
  const server = createServer(({ headers }, response) => {
    logins.add(headers.authorization);
    response.writeHead(headers.authorization === 'Bearer right' ? 200 : 401, { connection: 'close' }).end();
  });
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  onTestFinished(() => void server.close());
  const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
  setUp({ pagers: { phone: { url, headers: { Authorization: `Bearer ${SECRET}` } } } }, 'old');
  expect(await replace('pager', 'wrong')).toContain('did not arrive');
  expect(await replace('pager', 'right')).toMatch(/^\? .*it was not tried → delete the old token/m);
  expect(read('bascule.env')).toBe('THE_SECRET=right\n');
  expect([...logins]).toEqual(['Bearer wrong', 'Bearer right']);
});

const OLD_HOOK = 'the-old-webhook-secret';
test.each([
  ['the config', OLD_HOOK, {}],
  ['a file', '${file:hook}', {}],
  ['a variable that the environment sets', '${env:HOOK}', { HOOK: OLD_HOOK }],
])('the bot reads the new secret where the old one was in %s', async (_, hookSecret, env) => {
  put('hook', OLD_HOOK);
  setUp({ clusters: { off: { ...UNUSED_CLUSTER, watch: { hookSecret } } } });
  expect(await replace('webhook', 'short', { env: { ...env } })).toContain('16');
  await replace('webhook', '"the-new-webhook-secret"', { env: { ...env } });
  expect(readConfig(at('bascule.yaml'), env).clusters['off']!.watch.hookSecret).toBe('the-new-webhook-secret');
  expect(read('bascule.yaml')).not.toContain('webhook-secret');
});

test.each([
  ['xoxb-123', /^FAILED: --replace names no secret of the config → name one of these: clusters.off.token, keys.audit/],
  ['key', /several secrets could be meant/],
  ['audit', /stop the bot, type .*audit rotate/],
  ['keys.factor', /enrol PERSON --remove .*factor\.key/],
])('--replace %s says what to type instead', async (typed, advice) => {
  setUp({});
  expect(await init({ replace: typed })).toMatch(advice);
});
