import { expect, test } from 'vitest';
import { afterwards, expectFacts, told, until } from './asking.ts';
import { machine } from './machine.ts';

/** The node itself: its units, its clock, its kernel, and who can log in to it. */

test('a failed unit is named until it is reset', async () => {
  await machine.sh('systemctl reset-failed; ! systemd-run --wait --unit pvestatd false');
  await expectFacts('units/failed', 'units', {}, { failed: ['pvestatd.service'] });
  await machine.sh('systemctl reset-failed');
  await expectFacts('units/none-failed', 'units', {}, { failed: [] });
});

test('the clock is stopped without chrony, unsynchronised without a source, and synchronised with one', async () => {
  afterwards('systemctl stop clock');
  await expectFacts('clock/stopped', 'clock', {}, { state: 'stopped' });
  // With -x it leaves the clock alone, and it is given no server to ask.
  await machine.sh(`systemd-run --collect --unit clock chronyd -n -x 'port 0'; ${until('chronyc -n tracking')}`);
  await expectFacts('clock/unsynchronised', 'clock', {}, { state: 'unsynchronised' });
  await machine.sh('chronyc local');
  await expectFacts('clock/synchronised', 'clock', {}, { state: 'synchronised', offset: expect.closeTo(0) });
});

test('a pinned kernel is told', async () => {
  await expectFacts('kernelpin/none', 'kernelpin', {}, { pinned: null });
  afterwards('rm /etc/kernel/proxmox-boot-pin');
  await machine.sh('mkdir -p /etc/kernel; echo 6.8.12-4-pve > /etc/kernel/proxmox-boot-pin');
  await expectFacts('kernelpin/pinned', 'kernelpin', {}, { pinned: '6.8.12-4-pve' });
});

test('the size of the cache of ZFS is read', async () => {
  await expectFacts('arc/size', 'arc', {}, { bytes: expect.any(Number) });
});

test('the set-up is as `setup node` left it, and a file that others can write is told', async () => {
  const accounts = { account: 'bascule', jump: 'bascule-jump' };
  const facts = await told('setup/sound', 'setup.facts', accounts);
  expect(facts.files).toEqual(Array(5).fill(expect.objectContaining({ there: true, sound: true })));
  expect(facts).toMatchObject({
    sudo: ['(root) NOPASSWD: /usr/local/sbin/bascule-node ""'],
    sshd: { permittty: 'no', authorizedkeysfile: '/etc/ssh/bascule-keys/%u' },
    jump: { forcecommand: '/usr/sbin/nologin', allowtcpforwarding: 'local' },
  });

  afterwards('chmod 644 /etc/ssh/sshd_config.d/50-bascule.conf');
  await machine.sh('chmod 666 /etc/ssh/sshd_config.d/50-bascule.conf');
  const { files } = await told('setup/writable', 'setup.facts', accounts);
  expect(files).toContainEqual(expect.objectContaining({ name: 'sshd', sound: false, mode: '0666' }));
});

test('root logs in by key only, until it has a password that sshd takes; so does an account with sudo', async () => {
  expect(await told('logins/keys-only', 'node.logins', {})).toMatchObject({ outside: 'key', sudo: [] });

  afterwards("rm /etc/ssh/sshd_config.d/00-open.conf; usermod --password '*' root; userdel olga");
  // No password has this hash, and the running sshd does not read the file.
  await machine.sh(`printf '%s yes\\n' PermitRootLogin PasswordAuthentication > /etc/ssh/sshd_config.d/00-open.conf
    usermod --password x root
    useradd --password x --groups sudo olga`);
  expect(await told('logins/passwords', 'node.logins', {})).toMatchObject({ outside: 'password', sudo: ['olga'] });
});
