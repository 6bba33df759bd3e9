import { execFileSync } from 'node:child_process';
import { chmodSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { stringify } from 'yaml';
import { startSimulator } from '../../adapters/simulator/index.ts';
import { slackManifest } from '../../adapters/slack/manifest.ts';
import { logInOverSsh } from '../../adapters/ssh/login.ts';
import { generateBotKey } from '../../adapters/ssh/replace-key.ts';
import { nodeSetup } from '../../adapters/ssh/setup.ts';
import { publicKeyOf } from '../../adapters/ssh/setup-text.ts';
import { revokeOldSecretsStep } from '../../src/cli/init/replace/old-secrets.ts';
import { replaceSecretStep } from '../../src/cli/init/replace/steps.ts';
import { commandRegistryFor } from '../../src/cli/setup/registry.ts';
import { WRITTEN_BY_INIT } from '../../src/cli/systemd/installed.ts';
import { systemClock } from '../../src/core/clock.ts';
import { root as repository } from '../integration/manual/pages.ts';
import { openConversation } from '../src/cli/init/conversation.ts';
import { CAN_INSTALL_SERVICE, SERVICE_ID, standInForSystemd } from '../src/cli/systemd/systemd-stand-ins.ts';
import { startPostgres } from '../support/fakes/postgres.ts';
import { openTerminal } from '../support/fakes/terminal.ts';
import { startSlack } from '../support/platforms/slack.ts';
import { useRealTime } from '../support/setup/time.ts';
import { startAdminNode } from './admin-node.ts';
import { reasonToSkip, sh } from './node/real-node.ts';

useRealTime();

test.skipIf(reasonToSkip() || !CAN_INSTALL_SERVICE)(
  'the menu replaces the SSH key of a service through real sshd and sudo',
  async () => {
    const folder = mkdtempSync(join(tmpdir(), 'bascule-replace-'));
    const at = (path: string) => join(folder, path);
    chmodSync(folder, 0o755);
    const env = standInForSystemd(folder);
    sh('ssh-keygen', '-qt', 'ed25519', '-N', '', '-f', at('admin'));
    const [node, simulator, slack] = await Promise.all([
      startAdminNode(at('ovh1'), at('admin')),
      startSimulator(),
      startSlack(),
    ]);
    onTestFinished(async () => {
      await Promise.all([node.stop(), simulator.close(), slack.stop()]);
      execFileSync(at('bin/systemctl'), ['stop']);
      rmSync(folder, { recursive: true });
    });
    slack.install(slackManifest(commandRegistryFor({ clusters: {} }).menu, '/pve', { socket: true }) as never);
    const old = generateBotKey();
    node.asRoot('sh', nodeSetup({ publicKey: publicKeyOf(old), vmids: ['100'], verbs: ['hello'] }).script);
    node.setPassword('open sesame');
    node.setSudoers('Defaults secure_path=/usr/local/sbin:/usr/sbin:/usr/bin\nadmin ALL=(ALL) ALL');
    // The nodes of other tests have the same user ids, and their connections must stay.
    node.install('pkill', '#!/bin/sh\nexit 1\n');
    const sshOptions = `-F /dev/null -i ${at('admin')} -o IdentityAgent=none -o UserKnownHostsFile=/dev/null -o StrictHostKeyChecking=no`;
    writeFileSync(at('bin/ssh'), `#!/bin/sh\nexec /usr/bin/ssh ${sshOptions} "$@"\n`, { mode: 0o755 });
    const off = {
      urls: simulator.urls.slice(0, 1),
      fingerprints: [simulator.fingerprint],
      token: simulator.token('bascule@pve!watch'),
      readonly: true,
      alerts: [{ slack: 'C000OPS' }],
      admin: { login: 'admin' },
      // Only one node is real. Otherwise init would first offer to set up the other three.
      systems: { ignore: ['setup/addresses', 'setup/ssh'] },
      shell: { key: '${file:bascule_ed25519}', nodes: { ovh1: node.address } },
    };
    const config = {
      slack: { botToken: slack.botToken, appToken: slack.appToken, apiUrl: slack.apiUrl },
      people: { alice: { slack: 'U000ALICE', roles: ['admin'] } },
      clusters: { off },
      store: { file: at('var/lib/bascule/bascule.sqlite') },
      keys: at('var/lib/bascule/keys'),
    };
    mkdirSync(at('etc/bascule'));
    sh('install', '-d', '-m', '700', '-o', String(SERVICE_ID), at('var/lib/bascule'));
    writeFileSync(at('etc/bascule/bascule.yaml'), stringify(config), { mode: 0o600 });
    writeFileSync(at('etc/bascule/bascule_ed25519'), old, { mode: 0o600 });
    const start = `${process.execPath} ${join(repository, 'bin/bascule.cjs')} start --config ${at('etc/bascule/bascule.yaml')}`;
    writeFileSync(at('etc/systemd/system/bascule.service'), `${WRITTEN_BY_INIT}\nExecStart=${start}\n`);
    const logIn = async (key: string) =>
      (
        await logInOverSsh(
          node.address,
          { user: 'bascule', key },
          { clock: systemClock, timeoutMs: 60_000, keepaliveMs: 0 },
        )
      ).drop();

    const admin = openTerminal(['init'], folder, env);
    await admin.answers('What do you want to change?', 'secret');
    await admin.answers('Which secret?', 'clusters.off.shell.key');
    await admin.answers('Run it as root on ovh1?', 'yes');
    await admin.answers('sudo password', 'open sesame');
    await admin.sees('The service runs');
    await logIn(old);
    await admin.answers('Run it as root on ovh1?', 'yes');
    await admin.sees('tried, and refused by ovh1');
    await admin.ended;
    await expect(logIn(old)).rejects.toThrow('refuses the SSH key');
    await logIn(readFileSync(at('etc/bascule/bascule_ed25519'), 'utf8'));
    expect(readFileSync(at('etc/bascule/bascule.env'), 'utf8')).toBe('');
  },
  240_000,
);

test('a new password of PostgreSQL is tried, and so is the old one', async ({ skip }) => {
  const postgres = (await startPostgres()) ?? skip();
  const terminal = openConversation();
  onTestFinished(() => postgres.stop());
  const withPassword = (password: string) => Object.assign(new URL(postgres.url), { password }).href;
  const draft = terminal.draft();
  draft.set(['clusters', 'off'], { urls: ['https://pve.invalid:8006'], token: draft.secret('PVE_TOKEN', 'unused') });
  draft.set(['store', 'url'], draft.secret('DATABASE_URL', withPassword('former')));
  draft.save();
  const run = {
    file: terminal.file,
    flags: { replace: 'database' },
    canAsk: true,
    usedFlags: new Set<string>(),
    meant: {},
  };
  const said = await terminal.runs(replaceSecretStep(run), { secret: [withPassword('mistyped'), postgres.url] });
  expect(said).toContain('PostgreSQL does not accept it');
  expect(await terminal.runs(revokeOldSecretsStep(run), {})).toContain('tried, and refused by PostgreSQL');
  expect(terminal.secrets()).toContain(postgres.url);
});
