import fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import {
  displayPath,
  isSecretPath,
  locateOnVolume,
  pathFromBytes,
  pathToBytes,
  readPath,
  splitPath,
  typedPath,
} from '../../../handlers/guest/file-paths.ts';
import { splitCommandWords } from '../../support/commands/command-words.ts';

describe('a path', () => {
  const problem = (text: string): string => (readPath(text) as { problem?: string }).problem ?? '';
  test.each([
    ['begin with /', 'etc/x'],
    ['. or ..', '/etc/../shadow'],
    ['. or ..', '/etc/./x'],
    ['. or ..', '/..'],
    ['//', '/etc//x'],
    ['line break', '/a\nb'],
    ['NUL', '/a\0b'],
    ['longer than 255', `/${'x'.repeat(256)}`],
    ['4004 bytes', `/${'x/'.repeat(2001)}y`],
    ['.zfs', '/.zfs/snapshot/s1/etc'],
    ['not base64', 'base64:!!'],
    ['. or ..', `base64:${Buffer.from('/a/../b').toString('base64')}`],
    ['begin with /', `base64:${Buffer.from('a').toString('base64')}`],
  ])('is refused with %s', (why, text) => {
    expect(problem(text)).toContain(why);
  });

  test('is bytes: what is no UTF-8 travels as base64 and is shown for what it is', () => {
    const bytes = Buffer.from([0x2f, 0x61, 0xff, 0x20, 0x62]);
    const read = readPath(`base64:${bytes.toString('base64')}`) as { value: Parameters<typeof pathToBytes>[0] };
    expect(pathToBytes(read.value).equals(bytes)).toBe(true);
    expect(displayPath(read.value)).toBe('/a\\xff b');
    expect(readPath('base64:L2V0Yw==')).toEqual({ value: { path: '/etc' } });
    expect(readPath('/etc/nginx/')).toEqual({ value: { path: '/etc/nginx' } });
    expect(readPath('/')).toEqual({ value: { path: '/' } });
    expect(displayPath({ path: '/a\u202Eb' })).toBe('/a\\u{202E}b');
  });

  test('typed again is the same path', () => {
    const name = fc
      .string({ minLength: 1, maxLength: 20, unit: 'grapheme' })
      .map((text) => `/${text.replaceAll(/[/\0\r\n]/g, '_')}`);
    fc.assert(
      fc.property(name, (text) => {
        fc.pre(!('problem' in readPath(text)) && text.trim() === text);
        expect(splitCommandWords(`path:${typedPath({ path: text })}`).named.get('path')).toBe(text);
      }),
    );
  });

  test('falls into folder and name', () => {
    expect(splitPath({ path: '/etc/x' })).toEqual({ folder: { path: '/etc' }, name: Buffer.from('x') });
    expect(splitPath({ path: '/etc' })).toEqual({ folder: { path: '/' }, name: Buffer.from('etc') });
    expect(splitPath({ path: '/' })).toBeUndefined();
    expect(splitPath(pathFromBytes(Buffer.from('/é/ü')))).toEqual({ folder: { path: '/é' }, name: Buffer.from('ü') });
  });

  test('lies on the volume with the longest mount point that begins it', () => {
    const volume = (key: string, volid: string, mountpoint: string) => ({ key, volid, mountpoint, replicate: true });
    const volumes = [
      volume('rootfs', 'local-zfs:subvol-103-disk-0', '/'),
      volume('mp0', 'tank:basevol-100-disk-1/subvol-103-disk-1', '/srv/data/'),
      volume('mp1', '/host/dir', '/bind'),
    ];
    const at = (path: string) => {
      const found = locateOnVolume(volumes, { path });
      return found && [found.name, displayPath(found.path)];
    };
    expect(at('/etc/x')).toEqual(['local-zfs:subvol-103-disk-0', '/etc/x']);
    expect(at('/srv/data/db/x')).toEqual(['tank:subvol-103-disk-1', '/db/x']);
    expect(at('/srv/data')).toEqual(['tank:subvol-103-disk-1', '/']);
    expect(at('/srv/database')).toEqual(['local-zfs:subvol-103-disk-0', '/srv/database']);
    expect(at('/bind/x')).toBeUndefined();
  });

  test.each([
    '/etc/shadow',
    '/etc/shadow-',
    '/etc/gshadow',
    '/etc/shadow.restored-20261121T003152Z',
    '/etc/shadow.before-restore-20261121T003152Z',
    '/etc/bascule/bascule.env',
    '/etc/bascule/pager-url',
    '/opt/bascule/prod.env.old-2',
    '/home/ops/bascule.env.part',
    '/home/ops/bascule.init.json',
    '/home/ops/bascule_ed25519-2',
    '/var/lib/bascule/bascule.sqlite',
    '/etc/keys.d/.id_rsa.restored-20261121T003152Z',
    '/etc/shadow.undone-20261121T003152Z.bak',
    '/etc/ssl/private/site.crt',
    '/etc/ssl/private',
    '/etc/letsencrypt/keys/0000_key',
    '/srv/app/tls.pem',
    '/srv/app/tls.key~',
    '/home/bob/.ssh/id_ed25519',
    '/var/backups/bascule/before-upgrade-2027-01-11-101500.gz.keys',
    '/root/bot.gz.keys.bak',
    '/home/bob/.ssh/work',
    '/root/id_rsa.old',
    '/etc/ssh/ssh_host_ed25519_key',
    '/root/.pgpass',
    '/root/.aws/credentials',
    '/etc/wireguard/wg0.conf',
    '/run/secrets/db',
    '/etc/ipsec.secrets',
    '/etc/ppp/chap-secrets',
    '/etc/postfix/sasl_passwd',
    '/etc/postfix/sasl_passwd.db',
    '/etc/pgbouncer/userlist.txt',
    '/etc/redis/users.acl',
    '/var/lib/snmp/snmpd.conf',
  ])('%s says that it holds secrets', (path) => {
    expect(isSecretPath({ path })).toBe(true);
  });

  test.each([
    '/etc/passwd',
    '/etc/nginx/nginx.conf',
    '/home/bob/.ssh/authorized_keys',
    '/home/bob/.ssh/id_ed25519.pub',
    '/home/bob/.ssh/known_hosts',
    '/etc/ssl/certs/ca.crt',
    '/etc/shadow.d/readme',
    '/srv/keyboard.txt',
    '/srv/monkey',
    '/etc/snmp/snmpd.conf',
    '/',
  ])('%s does not', (path) => {
    expect(isSecretPath({ path })).toBe(false);
  });
});

test.each([
  '/etc/wireguard/wg0.conf',
  '/etc/ssl/private',
  '/etc/pki/tls/private/host',
  '/etc/openvpn/key/host',
  '/etc/ssh/ssh_host_rsa_key',
  '/root/.ssh/deploy',
  '/root/.ssh/config2',
  '/a/team.kdb',
  '/a/team.kdbx',
  '/a/.vault-token',
  '/a/.vaultpass',
  '/a/.vault_password',
  '/a/.gnupg/private-keys-v1.d/x',
  '/a/.gnupg/secring.kbx',
  '/a/sasl_passwd',
  '/a/sasl_passwd.db',
  '/run/secrets/db',
  '/var/lib/snmp/snmpd.conf',
  '/var/lib/net-snmp/snmpd.conf',
  '/run/secrets/-',
  ...['.dpkg-old', '.ucf-dist', '.rpmsave', '.12', '.undone-20261115T130211Z~'].map((suffix) => `/etc/shadow${suffix}`),
])('%s holds secrets', (path) => {
  expect(isSecretPath({ path })).toBe(true);
});

test.each([
  '/etc/hosts.bak',
  '/etc/sha-dow',
  '/etc/shadows',
  '/doc/etc/shadow',
  '/doc/etc/ssl/private',
  '/etc/ssl/keyboard',
  '/a/id_rsa.pub',
  '/a/.ssh/authorized_keys',
  '/a/.ssh/authorized_keys2',
  '/a/.ssh/deploy.pub',
  '/a/.ssh/conf.d/host',
  '/a/b.keymap',
  '/a/.netrc.md',
  '/a/.kube/config.md',
  '/a/users.acl.md',
  '/doc/run/secrets/db',
  '/var/lib/snmp/snmpd.conf.md',
])('%s holds none', (path) => {
  expect(isSecretPath({ path })).toBe(false);
});

test.each([
  ['4000 bytes', '/a'.repeat(2000), 'value'],
  ['4001 bytes', `${'/a'.repeat(2000)}a`, 'problem'],
  ['a name of 255 bytes', `/a/${'b'.repeat(255)}`, 'value'],
  ['a name of 256 bytes', `/a/${'b'.repeat(256)}`, 'problem'],
  ['base64: in a name', '/base64:!', 'value'],
])('a path with %s is read as far as the node program would', (_sentence, path, field) => {
  expect(readPath(path)).toHaveProperty(field);
});

test('a path that is not UTF-8 is shown by its bytes, and typed as base64', () => {
  const path = pathFromBytes(Buffer.of(0x2f, 0x01, 0xff));
  expect([displayPath(path), typedPath(path)]).toEqual(['/\\x01\\xff', 'base64:LwH/']);
});
