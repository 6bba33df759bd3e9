import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { BUNDLED_MAIN } from '../../../support/bundled-main.ts';
import { openLoadBalancer } from '../../../support/fakes/load-balancer.ts';
import { openSimulator } from '../../../support/fakes/local-servers.ts';
import { useRealTime } from '../../../support/setup/time.ts';
import { run } from '../../../system/clean-install.ts';
import { openOfflineSite } from '../setup/offline-site.ts';
import { openSite } from './examined-site.ts';

// A certificate is good for two years from the real time too.
useRealTime();

test('doctor checks the config, policies, store, certificates, token and chat, and changes nothing', async () => {
  const { simulator, slack, hooks, site, examined } = await openSite();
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
  const { slack, discord, site, examined } = await openSite();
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

test('what keeps the bot from starting is never called fine', async () => {
  const { folder, file, site, examined } = await openSite();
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

test('a backup server whose certificate nobody vouches for is not told to lack rights', async () => {
  const { simulator, site, examined } = await openSite();
  const { clusters, people } = site();
  const pbs = { safe: { cluster: 'off', url: simulator.urls[0], token: 'a@pbs!bot:c' } };
  const { complaints } = await examined({ clusters, people, pbs });
  expect(complaints.join('\n')).toMatch(
    /FAIL {2}PBS safe: .*UNABLE_TO_VERIFY_LEAF_SIGNATURE.* → check its url: and, .* fingerprints: or ca:/,
  );
});

test('certificate authorities and a store that are out of reach are lines among the others, which are looked at all the same', async () => {
  const { simulator, site, examined } = await openSite();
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

test('a config that is refused is one line for each fault, with what to do', async () => {
  const { examined } = await openSite();
  const { sound, lines } = await examined({ clusters: { off: { urls: ['http://x'], tokn: 'a' } } });
  expect(sound).toBe(false);
  expect(lines.length).toBeGreaterThan(1);
  for (const line of lines) expect(line).toMatch(/^FAIL {2}config: .+ → /);
  expect(lines.join('\n')).toContain('did you mean token');
});

test.each([
  ['7.4-17', /^(?!WARN).*needs Proxmox VE 8 or newer/],
  ['9.0.3', /^WARN.*9.0.3 is untried/],
  ['9.4.1', /^WARN.*9.4.1 is untried: Bascule was tried with 8.4, 9.2, 9.3/],
])('the release of Proxmox %s is not called OK', async (version, line) => {
  const { simulator, site, examined } = await openSite();
  simulator.failNext({ path: '/version', times: 99 }, { status: 200, reason: 'OK', body: { data: { version } } });
  expect((await examined(site())).complaints).toContainEqual(expect.stringMatching(line));
});

test('doctor says that a role requester of the site is not the built-in one', async () => {
  const { site, examined } = await openSite();
  const { complaints } = await examined({ ...site(), roles: { requester: { includes: ['viewer'] } } });
  expect(complaints).toContainEqual(expect.stringContaining('its own role requester'));
});

test('doctor looks on after a failure, gives a remedy for each, and ends with 1', async () => {
  const { bascule, written } = await openOfflineSite();
  written();
  const { stdout, status } = bascule('doctor');
  expect(status).toBe(1);
  expect(stdout).toMatch(/^(FAIL .*\n)+(WARN .*\n)+(\? .*\n)*(OFF .*\n)*ok +\d+ checks passed: .*--all.*\n$/);
  expect(bascule('doctor', '--all').stdout).toContain('ok    policies: the policies are valid, preset team');
  expect(stdout).toMatch(/^FAIL {2}off: API: .+ → .+$/m);
  expect(stdout).toMatch(/^FAIL {2}node ovh1: login: .+ → .+$/m);
});

test('doctor passes a healthy cluster, fails without a chat, and marks unavailable commands OFF', async () => {
  const { folder, config } = await openOfflineSite();
  const simulator = await openSimulator({ taskMs: 20 });
  const token = simulator.token('bascule@pve!operate');
  writeFileSync(
    config,
    `clusters:\n  off: { urls: ['${simulator.urls[0]}'], token: '${token}', fingerprints: ['${simulator.fingerprint}'] }\n`,
  );
  const env = process.env as Record<string, string>;
  // The simulator lives in this process, so this one must not stand still meanwhile.
  const doctor = run([process.execPath, BUNDLED_MAIN, 'doctor', '--all', '--config', config], { cwd: folder, env });
  const [code, said] = [await doctor.ended, doctor.out()];
  expect(said).toContain('ok    off: quorum: 4 of 4 votes, 3 needed');
  expect([code, said.match(/^FAIL.*$/gm)]).toEqual([1, [expect.stringContaining('no chat platform')]]);
  expect(said).toMatch(/^OFF {3}off: .*ssh grant.* → .*bascule init --ssh$/m);
});

test.each([
  ['a read-only bot has one line', true, /^OFF {3}commands: .* → bascule doctor --all [^\n]*$/],
  ['a bot that makes changes has the remedies', false, /^OFF {3}off: .*ssh grant.* → .*bascule init --ssh$/m],
])('about commands that are off, the doctor of %s', async (_, readonly, expected) => {
  const { folder, config } = await openOfflineSite();
  const simulator = await openSimulator({ taskMs: 20 });
  const token = simulator.token('bascule@pve!operate');
  const off = { urls: [simulator.urls[0]], token, fingerprints: [simulator.fingerprint] };
  writeFileSync(config, JSON.stringify({ readonly, clusters: { off } }));
  const env = process.env as Record<string, string>;
  const doctor = run([process.execPath, BUNDLED_MAIN, 'doctor', '--config', config], { cwd: folder, env });
  await doctor.ended;
  const offLines = doctor.out().match(/^OFF.*$/gm) ?? [];
  expect(offLines.join('\n')).toMatch(expected);
});

test('doctor warns of an address that several nodes answer at once', async () => {
  const { simulator, site, examined } = await openSite();
  const { url, fingerprint } = await openLoadBalancer(simulator, ['ovh1', 'ovh2']);
  const config = site();
  config.clusters.off.urls.push(url);
  config.clusters.off.fingerprints.push(fingerprint);
  expect((await examined(config)).complaints.join('\n')).toContain(`${url} leads to several nodes at once`);
});
