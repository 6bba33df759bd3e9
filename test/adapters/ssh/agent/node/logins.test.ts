import { chmodSync } from 'node:fs';
import { join } from 'node:path';
import { beforeEach, expect, test } from 'vitest';
import { openTestNode } from '../test-node.ts';
import type { NodeWorld } from '../world.ts';

/** The real program, with an sshd and a sudo that say what the real ones print (OpenSSH 9.2, sudo 1.9). */
let node: NodeWorld;
beforeEach(() => {
  node = openTestNode();
  node.write(
    'shadow',
    'root:$y$a:1::::::\nalice:$y$b:1::::::\nbob:!$y$c:1::::::\ncarol:$y$d:1::::::\nbascule:*:1::::::\n',
  );
  const member = (id: number, ip: string) => ({ id, online: 1, ip });
  const nodelist = { ovh1: member(1, '192.0.2.11'), ovh2: member(2, '192.0.2.12') };
  node.write('members', JSON.stringify({ nodename: 'ovh1', cluster: { quorate: 1 }, nodelist }));
  program(
    'sudo',
    `case "$4" in alice|bob) echo "    (ALL : ALL) ALL";; *) echo "User $4 is not allowed to run sudo on ovh1.";; esac`,
  );
});

function program(name: string, lines: string): void {
  node.write(name, `#!/bin/sh\n${lines}\n`);
  chmodSync(join(node.folder, name), 0o755);
}

const sshd = (outside: string, inside: string, more = '') =>
  program(
    'sshd',
    `case "$3" in *addr=192.0.2.12) echo "permitrootlogin ${inside}";; *) echo "permitrootlogin ${outside}";; esac
printf 'kbdinteractiveauthentication no\\n${more}'`,
  );

const logins = async () => (await node.ask('node.logins', {})).answer.result;

test('root from outside and from another node, and people with sudo who need no key', async () => {
  sshd('no', 'without-password', 'passwordauthentication yes\\nauthenticationmethods any\\n');
  expect(await logins()).toEqual({
    outside: 'no',
    nodes: [{ node: 'ovh2', address: '192.0.2.12', login: 'key' }],
    sudo: ['alice'],
  });
});

test.each([
  ['passwordauthentication yes\\n', 'password', ['alice']],
  ['passwordauthentication no\\n', 'key', []],
  ['passwordauthentication yes\\nauthenticationmethods publickey,password\\n', 'key', []],
  ['passwordauthentication yes\\nallowusers alice\\nallowusers carol@10.*\\n', 'no', ['alice']],
  ['passwordauthentication yes\\ndenyusers root\\ndenyusers alice\\n', 'no', []],
])('with %s root needs: %s', async (more, outside, sudo) => {
  sshd('yes', 'yes', more);
  expect(await logins()).toMatchObject({ outside, sudo });
});

test('an account about which sudo does not tell is not checked, rather than without sudo', async () => {
  sshd('no', 'no', 'passwordauthentication yes\\n');
  program('sudo', 'echo "Sorry, user root may not run sudo on ovh1." >&2; exit 1');
  expect(await logins()).toMatchObject({ sudo: [], sudoUnchecked: ['alice', 'carol'] });
});

test('an sshd that cannot read its configuration is no clean bill', async () => {
  program('sshd', 'echo "/etc/ssh/sshd_config: line 3: Bad configuration option: Permit" >&2; exit 255');
  const { code, answer } = await node.ask('node.logins', {});
  expect(code).toBe(6);
  expect(answer.error.why).toContain('line 3: Bad configuration option');
});

test('names in mixed case, as OpenSSH 10.5 prints them, are read too', async () => {
  const lines = 'PermitRootLogin yes\\nPasswordAuthentication yes\\nDenyUsers eve\\nDenyUsers alice\\n';
  program('sshd', `printf '${lines}'`);
  expect(await logins()).toMatchObject({ outside: 'password', sudo: [] });
});
