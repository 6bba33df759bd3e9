import { describe, expect, test } from 'vitest';
import {
  findIndirectAccessFiles,
  isAboveAccessFiles,
  isAccessFile,
} from '../../../../handlers/checks/files/access-files.ts';
import type { Guest } from '../../../../src/core/cluster/cluster.ts';
import type { NodeReader } from '../../../../src/core/node-program/nodes.ts';
import { failure } from '../../../support/commands/scenario.ts';

const paths = (text: string) => text.trim().split(/\s+/);

describe('a path', () => {
  test('decides on access if it holds keys, accounts or passwords, or if root runs it', () => {
    const deciding = paths(`
      /home/a/.ssh /home/a/.ssh/rc /srv/Authorized-Keys2/a /a/.rhosts /etc/hosts.allow /a/.k5login
      /etc/passwd /etc/shadow /etc/gshadow /etc/group /etc/subuid /var/lib/extrausers/group /etc/nsswitch.conf
      /etc/sudoers /usr/local/etc/sudoers.d/a /etc/doas.conf /etc/polkit-1/rules.d/a
      /etc/ssh /etc/ssh/sshd_config /etc/pam.d/su /etc/wireguard/wg0.conf /etc/default/ssh /etc/sysconfig/sshd
      /lib64/security/a.so /usr/lib/x86_64-linux-gnu/security/a.so
      /etc/crontab /etc/anacrontab /etc/cron.d/a /etc/rc.local /etc/rc2.d/a /etc/ld.so.preload /etc/profile.d/a
      /etc/apt/apt.conf.d/a /var/spool/cron/root /etc/systemd/system/a /usr/local/lib/systemd/user/a /lib/tmpfiles.d/a
      /root/.bashrc /www/.htaccess /www/site.htpasswd /db/pg_hba.conf /etc/redis/redis.conf /etc/mongodb.conf
      /var/lib/mysql/mysql/user.MYD /etc/exports /etc/samba/smb.conf /etc/mosquitto/acl /etc/freeradius/3.0/users
      /srv/authorizedkeys /srv/.authorized_principals /a/.shosts /etc/shosts.equiv /a/.google_authenticator
      /etc/subgid /etc/login.defs /etc/securetty /etc/shells /etc/sudoers-rs /etc/sudo.conf /etc/doas.d/a
      /etc/dropbear/a /etc/krb5.keytab /etc/conf.d/dropbear /lib/security /usr/lib/pam.d/su /etc/cron /etc/inittab
      /etc/profile /etc/bash.bashrc /var/spool/at /run/systemd/system.control/a /usr/lib/sysusers.d /root/.zshenv
      /www/.htgroup /www/.htgroups.old /www/HTDIGEST /a/my_passwd /db/pg_ident.conf /etc/ppp/pap-secrets
      /etc/mongod.conf /srv/mongo-key /srv/mongokeyfile /srv/my.acl /var/lib/mysql/mysql/global_priv.MAI
      /etc/exports.d/a /etc/clickhouse-server/users.d/a /etc/elasticsearch/users /etc/elasticsearch/users_roles`);
    expect(deciding.filter((path) => !isAccessFile(path))).toEqual([]);
  });

  test('decides nothing if it only looks like such a one', () => {
    const harmless = paths(`
      /home/a/.ssh/known_hosts /etc/hosts /srv/etc/shadow /etc/shadow.txt /etc/groups /etc/sshuttle /srv/sudoers.md
      /etc/default/sshguard /srv/etc/cron.d/a /srv/var/spool/cron /etc/systemd/journald.conf /home/a/.bashrc
      /root/.bashrc.old /srv/passwd.txt /db/pg_hba.conf.sample /srv/etc/exports /srv/lib/security
      /a/.rhosts.old /etc/hosts.allowed /srv/authorized /lib/securityx /lib/a/b/security /etc/init.data /etc/profiles
      /srv/etc/default/ssh /srv/etc/profile /var/spool/attic /srv/lib/systemd/system /lib/tmpfiles.docs
      /srv/root/.bashrc /www/htaccess/a /srv/mypasswd /etc/redis.conf.sample /srv/mongo/key /srv/.acl
      /var/lib/mysql/mysql/user.MYD.old /etc/exports.bak /srv/etc/mosquitto/acl /etc/mosquitto/acl.example`);
    expect(harmless.filter(isAccessFile)).toEqual([]);
  });

  test('lies above such files if it is a home or a folder of the system', () => {
    const above = paths('/etc /etc/systemd /root /home /home/a /lib /usr /usr/lib /usr/local /var /var/spool');
    expect(
      [...above, ...paths('/srv /srv/etc /etc/a /home/a/b /var/www /usr/share')].filter(isAboveAccessFiles),
    ).toEqual(above);
  });
});

const guest = { node: 'ovh1', vmid: 103 } as Guest;

describe('the search for keys under other names', () => {
  async function search(shown: Record<string, object>) {
    const asked: string[] = [];
    const show = async (_node: string, _vmid: number, { path }: { path: string }) => {
      asked.push(path);
      return shown[path] ?? failure('not-found');
    };
    const nodes = { show, folderContents: async () => failure('not-found') } as unknown as NodeReader;
    const patterns = await findIndirectAccessFiles(guest, nodes);
    return { asked: asked.toSorted(), patterns, finds: (path: string) => patterns.some((one) => one.test(path)) };
  }
  const sshd = (text: string) => search({ '/etc/ssh/sshd_config': { text } });

  test('asks once for each home of an account with a shell, and finds nothing without a link', async () => {
    const text = 'a:x:5:5::/a:/bin/sh\nb:x:6:6::/a:/bin/sh\nc:x:7:7:::/bin/sh\nd:x:8:8::/d\n';
    const { asked, patterns } = await search({ '/etc/passwd': { text }, '/a/.ssh/authorized_keys': {} });
    expect(asked).toEqual(['/a/.ssh/authorized_keys', '/etc/passwd', '/etc/ssh/sshd_config', '/etc/ssh/sshd_config.d']);
    expect(patterns).toEqual([]);
  });

  test('finds the linked keys of the last of many accounts', async () => {
    const text = Array.from({ length: 30 }, (_, n) => `u${n}:x:5:5::/u${n}:/bin/sh`).join('\n');
    const { finds } = await search({ '/etc/passwd': { text }, '/u29/.ssh/authorized_keys': { target: '/srv/keys' } });
    expect(finds('/srv/keys')).toBe(true);
  });

  test('takes neither blanks nor the equals sign for a path', async () => {
    expect((await sshd('AuthorizedKeysFile  =  /srv/a  /srv/b ')).patterns).toHaveLength(2);
  });

  test('keeps the last line of one file apart from the first of the next', async () => {
    const { finds } = await search({
      '/etc/ssh/sshd_config': { text: 'Port 22' },
      '/etc/ssh/sshd_config.d': { names: [{ name: 'a' }] },
      '/etc/ssh/sshd_config.d/a': { text: 'AuthorizedKeysFile /srv/a' },
    });
    expect(finds('/srv/a')).toBe(true);
  });

  test.each([
    ['/srv/keys%h/a', '/srv/keys/home/bob/a', '/srv/other/home/bob/a'],
    ['/srv/keys/%h/a', '/srv/keys/home/bob/a', '/srv/keys/home/bob/b'],
    ['%h/a', '/home/bob/a', '/home/bob/b'],
    ['/srv/%u/a', '/srv/bob/a', '/srv/b/ob/a'],
    ['/srv/a+(b)', '/srv/a+(b)/c', '/srv/aab'],
  ])('knows that sshd means by %s the file %s, and not %s', async (setting, meant, other) => {
    const { finds } = await sshd(`AuthorizedKeysFile ${setting}`);
    expect([meant, other].map(finds)).toEqual([true, false]);
  });
});
