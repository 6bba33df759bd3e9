import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, onTestFinished, test, vi } from 'vitest';
import { type Simulator, startSimulator } from '../../../../adapters/simulator/index.ts';
import { slackManifest } from '../../../../adapters/slack/manifest.ts';
import { openStore } from '../../../../adapters/store/index.ts';
import { commands } from '../../../../handlers/index.ts';
import { sharedOptions } from '../../../../handlers/options/index.ts';
import { auditSealer } from '../../../../src/app.ts';
import { runDoctor } from '../../../../src/cli/doctor/index.ts';
import { makeRegistry } from '../../../../src/commands/registry.ts';
import { parseConfig } from '../../../../src/config/read.ts';
import { configSchema } from '../../../../src/config/schema.ts';
import { systemClock } from '../../../../src/core/clock.ts';
import { makeLog } from '../../../../src/core/log.ts';
import { serveWebhooks } from '../../../../src/monitoring/webhooks.ts';
import { enrolled } from '../../../support/fakes/authenticator.ts';
import { type FakeDiscord, startDiscord } from '../../../support/platforms/discord.ts';
import { type FakeSlack, startSlack } from '../../../support/platforms/slack.ts';
import { useRealTime } from '../../../support/setup/time.ts';
import { runWithPveum } from '../init/token-programs.ts';

// A certificate is good for two years from the real time too.
useRealTime();

/** `bascule doctor` with a whole site: a cluster, both chats and webhooks, first sound and then not. */
const folder = mkdtempSync(join(tmpdir(), 'bascule-doctor-'));
const file = join(folder, 'bascule.yaml');
const secret = 'a-secret-of-hooks-0123';
let simulator: Simulator;
let slack: FakeSlack;
let discord: FakeDiscord;
let hooks: Awaited<ReturnType<typeof serveWebhooks>>;

beforeAll(async () => {
  simulator = await startSimulator({ pve: '9.2', taskMs: 20 });
  slack = await startSlack();
  slack.install(slackManifest(makeRegistry(commands, ['off'], sharedOptions).menu, '/pve', { socket: true }) as never);
  slack.channel('C000OPS');
  discord = await startDiscord();
  hooks = await serveWebhooks({
    config: configSchema.parse({
      clusters: { off: { urls: simulator.urls, token: 'x', watch: { hookSecret: secret } } },
    }),
    where: { host: '127.0.0.1', port: 0 },
    hear: async () => undefined,
    store: {
      queueWebhook: async () => 'kept',
      nextWebhook: async () => undefined,
      forgetWebhook: async () => undefined,
    },
    leading: () => true,
    clock: systemClock,
    log: makeLog('silent'),
  });
});
afterAll(async () => {
  await Promise.all([simulator.close(), slack.stop(), discord.stop(), hooks.stop()]);
  rmSync(folder, { recursive: true, force: true });
});

const site = () => ({
  slack: { botToken: slack.botToken, appToken: slack.appToken, apiUrl: slack.apiUrl },
  discord: { botToken: discord.token, guild: discord.guildId, apiUrl: discord.apiUrl },
  clusters: {
    off: {
      urls: simulator.urls.slice(0, 2),
      token: simulator.token('bascule@pve!operate'),
      fingerprints: [simulator.fingerprint],
      channels: ['C000OPS'],
      watch: { hookSecret: secret },
    },
  },
  hooks: { port: Number(new URL(hooks.url).port) },
  people: { alice: { slack: 'U000ALICE', roles: ['admin'] } },
});

/** Lines by what they are about; `sound` is what the exit code says. */
async function examined(config: object) {
  writeFileSync(file, JSON.stringify(config));
  const lines: string[] = [];
  const sound = await runDoctor(file, (line) => lines.push(line));
  return { sound, lines, complaints: lines.filter((line) => !/^(ok|OFF) /.test(line)) };
}

test('a site that is as it should be gets a line for each thing, and no complaint but what is still to be done', async () => {
  const { lines, complaints } = await examined(site());
  expect(complaints).toEqual([
    expect.stringMatching(/^WARN {2}second factors: .* → bascule enrol PERSON$/),
    expect.stringMatching(/^WARN {2}off: other tokens: .* pveum user token remove bascule@pve watch$/),
    expect.stringMatching(/^WARN {2}approvals: alice is the only person/),
    expect.stringMatching(/^WARN {2}Discord: commands: \d+ missing.* → the bot registers them at its next start$/),
  ]);
  const about = (what: string) => lines.filter((line) => line.includes(`${what}: `)).length;
  for (const what of ['config', 'policies', 'store', 'off: quorum', 'off: token', 'off: clocks'])
    expect([what, about(what)]).toEqual([what, 1]);
  expect(about(simulator.urls[0]!) + about(simulator.urls[1]!)).toBe(2);
  expect(lines.join('\n')).toContain('Slack: scopes: all');
  expect(lines.join('\n')).toContain('Slack: channel C000OPS: the bot is in it');
  expect(lines.join('\n')).toContain('webhook /hooks/pve/off: ');
  expect(hooks.counts.taken).toBe(0);
  expect(simulator.effects.all).toEqual([]);
  expect(slack.messages('C000OPS')).toEqual([]);
});

test('what is wrong is named, each with a remedy, and no secret with it', async () => {
  const whole = site();
  const off = {
    ...whole.clusters.off,
    // The second address shows a certificate that was never pinned.
    fingerprints: ['AA'.repeat(32)],
    channels: ['C0NOWHERE'],
    watch: { hookSecret: 'another-secret-0123456' },
  };
  const { sound, complaints } = await examined({
    ...whole,
    slack: { ...whole.slack, appToken: 'xapp-wrong' },
    clusters: { off },
    people: {},
  });
  const said = complaints.join('\n');
  expect(sound).toBe(false);
  for (const line of complaints) expect(line).toContain(' → ');
  expect(said).toMatch(/FAIL {2}off: https:.*certificate/);
  expect(said).toContain('WARN  people: nobody is listed, so nobody may use the bot');
  expect(said).toMatch(/FAIL {2}Slack: app token/);
  expect(said).toMatch(/FAIL {2}Slack: channel C0NOWHERE/);
  expect(said).toMatch(/FAIL {2}webhook \/hooks\/pve\/off: .* answered 403/);
  for (const hidden of [slack.botToken, discord.token, 'another-secret', off.token]) expect(said).not.toContain(hidden);
});

test('rights that a deleted token has left are named, until a replication runs without the warning', async () => {
  const own = await startSimulator({ pve: '9.2', speed: 0 });
  onTestFinished(() => own.close());
  const off = { urls: own.urls, token: own.token('bascule@pve!operate'), fingerprints: [own.fingerprint] };
  async function afterReplication() {
    const runs = () => [...own.world.nodes.values()].flatMap(({ replication }) => [...replication.values()]);
    for (const node of own.world.nodes.values()) node.replication.clear();
    own.replicationRound();
    await vi.waitFor(() => expect(runs().some(({ log }) => log.length > 0)).toBe(true), 10_000);
    return (await examined({ clusters: { off } })).lines.filter((line) => line.includes('old rights'));
  }
  own.withdrawToken('bascule@pve!watch');
  expect(await afterReplication()).toEqual([
    expect.stringMatching(/^WARN .*deleted tokens: bascule@pve!watch → .*pveum user modify root@pam$/),
  ]);
  runWithPveum('pveum user modify root@pam', own, folder);
  expect(await afterReplication()).toEqual([]);
});

test('a vnet in use that the token may not use is named, with the line that grants it', async ({ onTestFinished }) => {
  const { config } = simulator.world.guest(200)!;
  const before = config.net0!;
  for (const id of ['vnet1', 'unused']) simulator.world.state.vnets.set(id, { id, zone: 'z1' });
  config.net0 = String(before).replace('vmbr0', 'vnet1');
  onTestFinished(() => {
    simulator.world.state.vnets.clear();
    config.net0 = before;
  });
  const { clusters, people } = site();
  const { complaints } = await examined({ clusters, people });
  expect(complaints.filter((line) => line.includes('off: token: '))).toEqual([
    expect.stringMatching(/^WARN .*1 guest on the vnet vnet1 .* pveum acl modify \/sdn\/zones\/z1\/vnet1 /),
  ]);
});

test('addresses for new containers that fit no bridge or vnet in sight are named', async () => {
  const { clusters, people } = site();
  const off = { ...clusters.off, house: { ct: { address: '192.168.7.{vmid}/24', gateway: '192.168.7.1' } } };
  const { lines } = await examined({ clusters: { off }, people });
  expect(lines).toContainEqual(
    expect.stringMatching(/^WARN .*new containers: .*fits no known network .* has 10.1.0.0\/24/),
  );
});

test('a token that may not ask guest agents is told what it misses', async ({ onTestFinished }) => {
  const role = simulator.world.state.roles.get('BasculeOperate')!;
  const before = role.privs;
  role.privs = before.filter((privilege) => privilege !== 'VM.GuestAgent.Audit');
  onTestFinished(() => {
    role.privs = before;
  });
  const { clusters, people } = site();
  const { lines } = await examined({ clusters, people });
  expect(lines).toContainEqual(expect.stringMatching(/^WARN .*a disk in a VM fills.*'VM.Audit,VM.GuestAgent.Audit'/));
});

test('second factors that a policy asks for and nobody has are told before the night they are needed', async () => {
  const { clusters, people } = site();
  const strict = await examined({ clusters, people, policy: { preset: 'strict' } });
  expect(strict.complaints.join('\n')).toMatch(
    /WARN {2}second factors: backup delete, backup retention, .* need one; 0 people have one → bascule enrol PERSON/,
  );
  const told = async (more: object) =>
    (await examined({ clusters, people, ...more })).lines.filter((line) => line.includes('second factors: '));
  expect(await told({ policy: { preset: 'solo' } })).toEqual(['ok    second factors: no command needs one']);
  expect(await told({ readonly: true })).toEqual(['ok    second factors: no command needs one']);
});

test('an emergency in which nobody could do more than start and stop guests is told before it comes', async () => {
  const { clusters, people: listed } = site();
  const people = { ...listed, oscar: { slack: 'U000OSCAR', roles: ['operator'] } };
  const kept = { store: { file: join(folder, 'glass.sqlite') }, keys: join(folder, 'glass') };
  const told = async (more = {}) =>
    (await examined({ clusters, people, ...kept, ...more })).lines.filter((line) => line.includes('second factors: '));
  const nobody = [
    expect.stringMatching(
      /^WARN {2}second factors: nobody who may use the emergency override has one\. .* → bascule enrol PERSON$/,
    ),
  ];
  expect(await told()).toEqual(nobody);
  await enrolled(kept, 'oscar', systemClock);
  expect(await told()).toEqual(nobody);
  // Whoever is in a group may be an admin; only the platform knows.
  expect(await told({ roles: { admin: { slackGroups: ['S000SRE'] } } })).toEqual([expect.stringMatching(/^ok /)]);
  await enrolled(kept, 'alice', systemClock);
  expect(await told()).toEqual([expect.stringMatching(/^ok /)]);
});

test('a key that is missing though the audit was sealed with it is told: the bot would not start', async () => {
  const { clusters, people } = site();
  const config = { clusters, people, store: { file: join(folder, 'sealed.sqlite') }, keys: join(folder, 'keys') };
  const store = await openStore(config.store, auditSealer(config.keys));
  await store.beginSealing(1);
  await store.close();
  expect((await examined(config)).lines.join('\n')).toMatch(/ok {4}key audit: in /);
  rmSync(join(config.keys, 'audit.key'));
  expect((await examined(config)).complaints.join('\n')).toMatch(/FAIL {2}key audit: it is missing.*audit rotate/);
});

test('what keeps the bot from starting is never called fine', async () => {
  const { clusters, people } = site();
  const said = async (config: object) => (await examined(config)).complaints.join('\n');
  expect(await said({ clusters: {} })).toMatch(
    /FAIL {2}config: the config has no chat platform .*\nFAIL {2}config: the config has no cluster /,
  );
  const typo = { clusters, people, automations: { snapshot: { enabled: false } } };
  expect(await said(typo)).toMatch(/FAIL {2}config: .*no schedule snapshot, did you mean snapshots\?/);
  // Below a file there is no folder, not even for root.
  const kept = { store: { file: join(file, 'x.sqlite') }, keys: join(file, 'keys') };
  const nowhere = await said({ clusters, people, ...kept });
  for (const about of ['store', 'key audit', 'key factor']) expect(nowhere).toMatch(`FAIL  ${about}: ${file}`);
  const junk = join(folder, 'junk.sqlite');
  writeFileSync(junk, 'no database '.repeat(100), { mode: 0o600 });
  expect(await said({ clusters, people, store: { file: junk } })).toMatch(
    /FAIL {2}store: .*junk\.sqlite is not a store/,
  );
});

test('a fingerprint that the next renewal makes wrong is named while the bot still sees the node', async () => {
  vi.spyOn(systemClock, 'now').mockReturnValue(Date.now() + 700 * 24 * 3_600_000);
  try {
    const { complaints } = await examined(site());
    expect(complaints.join('\n')).toMatch(
      /WARN {2}off: https:.*: its certificate ends on .* write ca: pve-root-ca\.pem/,
    );
  } finally {
    vi.restoreAllMocks();
  }
});

test('a backup server whose certificate nobody vouches for is not told to lack rights', async () => {
  const { clusters, people } = site();
  const pbs = { safe: { cluster: 'off', url: simulator.urls[0], token: 'a@pbs!bot:c' } };
  const { complaints } = await examined({ clusters, people, pbs });
  expect(complaints.join('\n')).toMatch(
    /FAIL {2}PBS safe: .*UNABLE_TO_VERIFY_LEAF_SIGNATURE.* → check its url: and, .* fingerprints: or ca:/,
  );
});

test('tokens of Slack in each other’s place are told as what they are', async () => {
  const { slack: chat, ...rest } = site();
  const { complaints } = await examined({ ...rest, slack: { ...chat, botToken: slack.appToken } });
  expect(complaints.join('\n')).toMatch(
    /FAIL {2}Slack: bot token: .* → botToken begins with xoxb-, appToken with xapp-/,
  );
});

test('a token that may only look is fine for a bot that only looks, and otherwise told what it will be refused', async () => {
  const { off } = site().clusters;
  const watching = { ...off, token: simulator.token('bascule@pve!watch') };
  const only = { clusters: { off: watching }, people: site().people };
  const changing = (await examined(only)).complaints.filter((line) => line.includes('off: token'));
  expect(changing.join('\n')).toMatch(
    /WARN {2}off: token: no VM\.PowerMgmt on \/vms: backup test, ct create, .*ct start.* → pveum role add/,
  );
  const readonly = (await examined({ ...only, readonly: true })).complaints.filter((line) =>
    line.includes('off: token'),
  );
  expect(readonly.join('\n')).not.toContain('VM.PowerMgmt');
});

test('certificate authorities and a store that are out of reach are lines among the others, which are looked at all the same', async () => {
  const { clusters, people, slack: chat } = site();
  const { sound, lines, complaints } = await examined({
    clusters: { off: { ...clusters.off, ca: 'missing.pem' } },
    pbs: { safe: { cluster: 'off', url: simulator.urls[0], token: 'a@b!c:d', ca: 'bascule.yaml' } },
    store: { url: 'postgres://bascule:a-marked-password@nowhere.invalid/bascule?sslmode=verify-full' },
    people,
    slack: chat,
  });
  const said = complaints.join('\n');
  expect(sound).toBe(false);
  expect(said).toMatch(/FAIL {2}off: API: .*missing\.pem does not exist → /);
  expect(said).toMatch(/FAIL {2}PBS safe: .*bascule\.yaml holds no certificate → /);
  expect(said).toMatch(/FAIL {2}store: PostgreSQL does not answer/);
  expect(said).toMatch(/\? {5}key factor: .* → /);
  expect(said).not.toContain('a-marked-password');
  for (const line of complaints) expect(line).toMatch(/^\S+ +[^\n]+ → [^\n]+$/);
  expect(lines.join('\n')).toContain('Slack: channel C000OPS: the bot is in it');
});

test('every place and group of the config is asked for, and so is the file where the audit is anchored', async () => {
  slack.group('S000SRE', ['U000ALICE']);
  slack.group('S000EMPTY', []);
  const whole = site();
  const { complaints, lines } = await examined({
    ...whole,
    clusters: {
      off: {
        ...whole.clusters.off,
        alerts: [{ slack: 'C000OPS', mentions: ['S000EMPTY'] }],
        approvals: { shownIn: [{ slack: 'C0SHOWN' }], escalateTo: ['S0CALLED', `role:${'9'.repeat(18)}`] },
      },
    },
    roles: { operator: { slackGroups: ['S000SRE', 'S0GONE'], discordRoles: [discord.role('sre'), '8'.repeat(18)] } },
    audit: { anchor: { chat: { slack: 'C0ANCHOR' }, file: 'no-folder/anchors.log' } },
  });
  const said = complaints.join('\n');
  for (const channel of ['C0SHOWN', 'C0ANCHOR'])
    expect(said).toMatch(new RegExp(`FAIL {2}Slack: channel ${channel}: `));
  for (const group of ['S0GONE', 'S0CALLED'])
    expect(said).toMatch(new RegExp(`FAIL {2}Slack: group ${group}: .*no_such_subteam → check the user group id`));
  expect(said).toMatch(/WARN {2}Slack: group S000EMPTY: nobody is in it → /);
  expect(lines.join('\n')).toContain('Slack: group S000SRE: 1 in it');
  for (const role of ['8', '9']) expect(said).toMatch(new RegExp(`FAIL {2}Discord: role ${role.repeat(18)}: .* → `));
  expect(lines.join('\n')).toContain(`Discord: role ${discord.role('sre')}: sre`);
  expect(said).toMatch(/FAIL {2}audit anchor: .*no-folder.* → /);
});

test('a site where nobody would be called for an approval or an emergency override is told so before the night it matters', async () => {
  const { clusters, slack: chat } = site();
  const calls = async (off: object, more: object = {}) => {
    const config = { slack: chat, people: { vera: { slack: 'U000VERA', roles: ['viewer'] } }, ...more };
    const { lines } = await examined({ ...config, clusters: { off: { ...clusters.off, ...off } } });
    return lines.filter((line) => line.includes('off: calls'));
  };
  const nobody = /^WARN {2}off: calls: nobody on slack .* → .*escalateTo/;
  expect(await calls({})).toEqual([expect.stringMatching(nobody)]);
  // Oscar could answer, but hears nothing in Slack.
  const oscar = { people: { oscar: { discord: '2'.repeat(18), roles: ['operator'] } } };
  expect(await calls({}, oscar)).toEqual([expect.stringMatching(nobody)]);
  expect(await calls({ approvals: { escalateTo: ['S000SRE'] } })).toEqual([expect.stringMatching(/^ok /)]);
  expect(await calls({}, { roles: { sre: { includes: ['admin'], slackGroups: ['S000SRE'] } } })).toEqual([
    expect.stringMatching(/^ok /),
  ]);
  expect(await calls({ readonly: true })).toEqual([]);
});

test('who sets up changes alone learns that nobody can approve them, and what to write', async () => {
  const { clusters, people, slack: chat } = site();
  const approvals = async (more: object = {}) => {
    const { lines } = await examined({ slack: chat, clusters, people, ...more });
    return lines.filter((line) => line.includes(' approvals: '));
  };
  expect(await approvals()).toEqual([
    'WARN  approvals: alice is the only person in the config, so nobody can approve what alice asks for → add a colleague with roles: ' +
      '[operator] under people:. If you work alone, write policy: { preset: solo }',
  ]);
  expect(await approvals({ policy: { preset: 'solo' } })).toEqual([]);
  expect(await approvals({ readonly: true })).toEqual([]);
  expect(await approvals({ people: { ...people, nina: { slack: 'U000NINA', roles: ['operator'] } } })).toEqual([]);
});

test('a cluster without a channel for alerts is told the line to add, also when it is only monitored', async () => {
  const { clusters, slack: chat } = site();
  const alerts = async (off: object) => {
    const { lines } = await examined({ slack: chat, clusters: { off: { ...clusters.off, ...off } } });
    return lines.filter((line) => line.includes('off: alerts') || line.includes('off: calls'));
  };
  expect(await alerts({ channels: [], readonly: true })).toEqual([
    'WARN  off: alerts: it has no channel for alerts, so the bot posts nothing when a node fails or a backup is missing → run bascule init, ' +
      'or add this line under clusters.off with the id of your channel: alerts: [{ slack: C0123456789 }]',
  ]);
  expect(await alerts({ channels: [], alerts: [{ slack: 'C000OPS' }], readonly: true })).toEqual([]);
});

test('a config that is refused is one line for each fault, with what to do', async () => {
  const { sound, lines } = await examined({ clusters: { off: { urls: ['http://x'], tokn: 'a' } } });
  expect(sound).toBe(false);
  expect(lines.length).toBeGreaterThan(1);
  for (const line of lines) expect(line).toMatch(/^FAIL {2}config: .+ → /);
  expect(lines.join('\n')).toContain('did you mean token');
  expect(() => parseConfig('clusters: {}', file, { NODE_TLS_REJECT_UNAUTHORIZED: '0' })).toThrow('turns off the check');
});

test.each([
  ['7.4-17', /^(?!WARN).*needs Proxmox VE 8 or newer/],
  ['9.0.3', /^WARN.*9.0.3 is untried/],
  ['9.3.1', /^WARN.*knows 9.3 from its source, and has not been run/],
])('the release of Proxmox %s is not called OK', async (version, line) => {
  simulator.failNext({ path: '/version', times: 99 }, { status: 200, reason: 'OK', body: { data: { version } } });
  onTestFinished(() => simulator.faults.clear());
  expect((await examined(site())).complaints).toContainEqual(expect.stringMatching(line));
});
