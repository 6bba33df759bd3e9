import { rmSync } from 'node:fs';
import { beforeEach, expect, test } from 'vitest';
import { eachTestHasContainer, node } from '../container.ts';
import { login, makeGuestWithSshd, put, socket } from './guest-with-sshd.ts';

eachTestHasContainer();
beforeEach(makeGuestWithSshd);

test('the look before a grant finds the port of sshd among others, and believes only sockets of root', async () => {
  put('etc/ssh/sshd_config', 'Port 2222\nPort 2000\n');
  put('proc/net/tcp', socket('00000000:0016') + socket('6700010A:08AE') + socket('00000000:07D0', 1000));
  expect(await login()).toMatchObject({ listens: [{ address: '10.1.0.103', port: 2222 }], obstacles: [] });
});

test('the look before a grant takes the port of systemd’s socket, whatever sshd_config says', async () => {
  put('etc/ssh/sshd_config', 'Port 2222\n');
  node.write('systemctl-show', 'Listen=[::]:22 (Stream)\nId=ssh.socket\nLoadState=loaded\nActiveState=active\n');
  expect((await login()).listens).toMatchObject([{ port: 22 }]);
});

test('the look before a grant does not take another program on port 22 for sshd', async () => {
  rmSync(node.inside('usr/sbin/sshd'));
  expect(await login()).toMatchObject({
    listens: [],
    obstacles: [{ why: expect.stringContaining('another program') }],
  });
});

test.each([
  ['AllowUsers root a?i*\nDenyUsers alic\nAuthorizedKeysFile /etc/keys/%u %h/.ssh/authorized_keys', []],
  [
    'AllowUsers root\nDenyUsers *e\nAllowGroups staff\nPubkeyAuthentication no\nAuthenticationMethods publickey,password\nAuthorizedKeysFile /etc/keys/%u',
    [true, true, true, true, true, true],
  ],
  ['AllowUsers alice@10.*\nForceCommand /bin/menu', [false, false]],
  ['PubkeyAuthentication no\nMatch Address 10.0.0.0/8', [false]],
])('the look before a grant says whether these settings surely keep the account out: %j', async (settings, certain) => {
  put('etc/ssh/sshd_config', `${settings}\n`);
  expect((await login()).obstacles).toMatchObject(certain.map((each) => ({ certain: each })));
});
