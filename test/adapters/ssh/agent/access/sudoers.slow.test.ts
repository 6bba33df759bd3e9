import { spawnSync } from 'node:child_process';
import { chmodSync, mkdirSync, writeFileSync } from 'node:fs';
import { dirname } from 'node:path';
import { expect, test } from 'vitest';
import { eachTestHasContainer, MARKER, node, result } from '../container.ts';
import { ACCOUNT_FILES, type Allows, SUDOERS_CASES } from './sudoers-cases.ts';

eachTestHasContainer();

function put(path: string, text: string, mode = 0o644): void {
  mkdirSync(dirname(node.inside(path)), { recursive: true });
  writeFileSync(node.inside(path), `${text}\n`);
  chmodSync(node.inside(path), mode);
}

function layOut(sudoers: string, files: Record<string, string> = {}, mode?: number): void {
  put('proc/sys/kernel/hostname', 'web');
  for (const [name, text] of Object.entries({ ...ACCOUNT_FILES, sudoers })) put(`etc/${name}`, text);
  for (const [name, text] of Object.entries(files)) put(`etc/${name}`, text, mode);
}

const readOlga = async () => (await result('ct.users', { vmid: 103 })).users[0];

test.for(SUDOERS_CASES)('sudoers allows %s with %j (case %#)', async ([allows, ...files]) => {
  layOut(...files);
  const sudo = allows === 'all' || allows === 'some';
  expect(await readOlga()).toMatchObject({ name: 'olga', sudo, ourSudo: false, sudoers: { allows } });
});

test('the bot’s own rule is told from that of somebody else', async () => {
  layOut('@includedir /etc/sudoers.d');
  await result('ct.user.ensure', { vmid: 103, user: 'olga', marker: MARKER, sudo: true, adopt: true });
  expect(await readOlga()).toMatchObject({ sudo: true, ourSudo: true, sudoers: { allows: 'none' } });
  put('etc/sudoers.d/ansible', 'olga ALL=ALL');
  expect(await readOlga()).toMatchObject({ ourSudo: true, sudoers: { allows: 'all', file: '/etc/sudoers.d/ansible' } });
});

test('a rule for an account that does not exist yet is seen before the grant', async () => {
  layOut('alice ALL=ALL');
  expect((await result('ct.users', { vmid: 103, login: 'alice' })).login.sudoers.allows).toBe('all');
  expect((await result('ct.users', { vmid: 103, login: 'bob' })).login.sudoers.allows).toBe('none');
});

const ISOLATED = ['--mount', '--uts', '--net'];
const canAskSudo = spawnSync('unshare', [...ISOLATED, 'sudo', '-V']).status === 0;

/** The real sudo sees the container's /etc in namespaces of its own, which needs root. */
function askSudo(): Allows {
  put('etc/hosts', '127.0.0.1 web');
  put('etc/pam.d/sudo', 'account required pam_permit.so');
  const script = `mount --bind "$0" /etc && hostname web || exit
    sudo -l -U olga; sudo -l -U olga /usr/bin/id`;
  const { stdout } = spawnSync('unshare', [...ISOLATED, 'sh', '-c', script, node.inside('etc')], { encoding: 'utf8' });
  expect(stdout).toContain('User olga');
  if (stdout.endsWith('\n/usr/bin/id\n')) return 'all';
  return /is not allowed|!ALL\n$/.test(stdout) ? 'none' : 'some';
}

test.runIf(canAskSudo).for(SUDOERS_CASES.filter(([allows]) => allows !== 'unknown'))(
  'the real sudo also allows %s with %j (case %#)',
  ([allows, ...files]) => {
    layOut(...files);
    expect(askSudo()).toBe(allows);
  },
);
