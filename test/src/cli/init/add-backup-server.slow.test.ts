import { execFileSync } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { PBS_TOKEN_LINES } from '../../../../adapters/proxmox/pbs.ts';
import { readPastedToken } from '../../../../src/cli/init/pasted-token.ts';
import { isServerOf } from '../../../../src/core/backups/pbs.ts';
import { pbsAddressOf } from '../../../../src/core/backups/pbs-address.ts';
import { startBackupServer } from '../../../support/fakes/backup-server.ts';
import { openTerminal } from '../../../support/fakes/terminal.ts';
import { openLaterInit } from './later-init.ts';
import { standInForOwnLogin } from './own-login.ts';
import { openPublicCertificate } from './public-certificates.ts';

test('init adds a Backup Server once, with a token that it accepts', async () => {
  const { put, config, files, init } = await openLaterInit();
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
  const { lyon, folder, config } = await openLaterInit();
  const server = await startBackupServer();
  onTestFinished(() => server.close());
  const login = standInForOwnLogin(join(folder, 'login'), lyon, server.fingerprint);
  const manager = `#!/bin/sh\necho '{"value":"${server.token.split(':')[1]}"}'\n`;
  writeFileSync(join(folder, 'login/node/proxmox-backup-manager'), manager, { mode: 0o755 });
  const words = ['init', '--no-start', '--pbs-address', server.url];
  const person = openTerminal(words, folder, { PATH: `${login.bin}:${process.env['PATH']}` });
  await person.answers('Run it as root on', 'yes');
  await person.answers('Your SSH login', 'bob via bob@gate.invalid');
  await person.sees('Connected to Backup Server');
  expect(config().pbs['pbs']).toMatchObject({ token: server.token, admin: { login: 'bob', via: 'bob@gate.invalid' } });
  expect(config().clusters['off']?.admin).toBeUndefined();
});

test('the lines for a Backup Server give user and token the read-only role Audit, and leave an earlier token alone', () => {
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

test.each([
  ['pbs.example.org', false],
  ['127.0.0.1', false],
  ['backup.lan', true],
])('a Backup Server with a public certificate needs no DNS, and keeps its storage at %s', async (host, isPinned) => {
  const { first, put, config, init } = await openLaterInit();
  const server = await startBackupServer();
  onTestFinished(() => server.close());
  const acme = openPublicCertificate(['www.example.org', 'pbs.example.org'], {});
  const url = await acme.serve(server.url);
  const pin: Record<string, string> = isPinned ? { fingerprint: acme.fingerprint() } : {};
  const place = { server: host, port: new URL(url).port, datastore: 'main', ...pin };
  Object.assign(first.world.state.storages.get('local')!, { type: 'pbs', content: ['backup'], place });
  const line = `--pbs-address ${url} --pbs-fingerprint ${acme.fingerprint()} --pbs-token-file ${put('token', server.token)}`;
  expect(await init(line)).toContain('These have a storage on it: off');
  const saved = config().pbs['pbs']!;
  expect([saved.url, saved.fingerprints !== undefined, saved.certificateNames === undefined]).toEqual([
    url,
    isPinned,
    isPinned,
  ]);
  expect(isServerOf({ settings: place }, pbsAddressOf(saved))).toBe(true);
  expect(await init(line)).toContain('not added again');
});
