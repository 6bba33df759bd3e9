import { isDeepStrictEqual } from 'node:util';
import { describe, expect, test } from 'vitest';
import { fileAccessCheck } from '../../../../handlers/checks/file-access.ts';
import { fileCopiesCheck } from '../../../../handlers/checks/file-copies.ts';
import { fileSharersCheck } from '../../../../handlers/checks/file-sharers.ts';
import { isAboveAccessFiles, isAccessFile } from '../../../../handlers/checks/files/access-files.ts';
import { autoloadedFolderOf } from '../../../../handlers/checks/files/autoloaded-folders.ts';
import type { ArchiveSource, BackupSource } from '../../../../src/core/backups/archive-source.ts';
import { fail } from '../../../../src/core/failure.ts';
import type { FileVersion, FileVersions, NodeReader } from '../../../../src/core/node-program/nodes.ts';
import { nodeProgramStep } from '../../../../src/core/operations/node-verb.ts';
import { noRecords } from '../../../support/commands/call-command.ts';
import { fileVersion } from '../../../support/commands/fake-files.ts';
import { restoreFile, stop, undoFile } from '../sample-changes.ts';
import { action, expectFindings, NOTHING, type Row, refused, risk } from '../findings.ts';
import { all, answering, around, failure, type Given, guest, hidden, planWith, ssh } from '../../../support/commands/scenario.ts';

interface Files extends Pick<FileVersions, 'bind' | 'sharers'> {
  /** The version that is restored, and the one that is there now. */
  readonly old?: Partial<FileVersion>;
  readonly live?: Partial<FileVersion> | 'missing';
  /** What a restore at the epoch has set aside. */
  readonly kept?: Partial<FileVersion>;
  readonly below?: readonly string[] | 'unread';
  /** The links below /etc, and the texts and links of other paths. */
  readonly linksInEtc?: Readonly<Record<string, string>>;
  readonly shown?: Readonly<Record<string, object>>;
  readonly isOldProgram?: boolean;
  /** No path can be shown. */
  readonly isSilent?: boolean;
  /** The node answers that it cannot show any. */
  readonly isUnopenable?: boolean;
}

function files(parts: Files = {}) {
  const { old, live, kept, below = [], linksInEtc = {}, shown = {}, isOldProgram, isSilent, bind, sharers } = parts;
  const versions = [
    fileVersion('v1', 1, 'old', old),
    ...(live === 'missing' ? [] : [fileVersion('live', 0, 'new', live)]),
  ];
  const answers = {
    async versions(_node: string, _vmid: number, { path }: { path: string }) {
      const isKept = path === '/srv/a.before-restore-19700101T000000Z';
      return { versions: isKept ? [fileVersion('live', 0, 'kept', kept)] : versions, bind, sharers };
    },
    async folderContents(_node: string, _vmid: number, { path }: { path: string }, from: string) {
      if (path === '/etc')
        return from === 'live' ? Object.entries(linksInEtc).map(([path, target]) => ({ path, target })) : [];
      return below === 'unread' ? failure() : below.map((path) => ({ path }));
    },
    show: async (_node: string, _vmid: number, { path }: { path: string }, from: string) => {
      if (parts.isUnopenable) fail('unavailable', { what: 'Not read', why: 'its storage', next: '', sent: 'refused' });
      return (from === 'live' ? shown[path] : undefined) ?? failure(isSilent ? 'unavailable' : 'not-found');
    },
    restrictsCopiesToRoot: async () => !isOldProgram,
  };
  return ssh(answers as unknown as NodeReader);
}

const at = (path: string, inPlace = true) => restoreFile({ path: { path }, inPlace });
const gives = (words: string | RegExp, vmid = 103) => [
  risk('gives-access', vmid, words),
  action('ssh.grant', 'disruptive', vmid),
];
const folder = (below: Files['below']) => files({ old: { type: 'directory' }, below });
const mode = (mode: string, uid = 0, gid = 0) => files({ old: { mode, uid, gid } });
const sshd = (text: string) => files({ shown: { '/etc/ssh/sshd_config': { text } } });
const account = (shell: string) =>
  files({
    shown: {
      '/etc/passwd': { text: `root:x:0:0::/root:/bin/sh\nbob:x:5:5::/home/bob:${shell}` },
      '/home/bob/.ssh/authorized_keys': { target: '../../../srv/a' },
    },
  });
const afterHomes = (count: number) =>
  files({
    shown: {
      '/etc/passwd': { text: Array.from({ length: count + 1 }, (_, n) => `u:x:5:5::/home/${n}:/bin/sh`).join('\n') },
      [`/home/${count}/.ssh/authorized_keys`]: { target: '/srv/a' },
    },
  });
const setuidOnlyAt =
  (...place: Parameters<NodeReader['versions']>): Given =>
  (scenario) => {
    const versions = async (...asked: unknown[]) => ({
      versions: [fileVersion('v1', 1, 'old', isDeepStrictEqual(asked, place) ? { mode: '4755' } : {})],
    });
    scenario.around = { nodes: { ...scenario.around.nodes!, versions: versions as never } };
  };
const INDIRECT = gives('under another name');
const sharedAs = (path: string, more: Files = {}) => files({ sharers: [{ vmid: 117, path }], ...more });
function restoredBefore(inPlace: boolean, path = '/srv/a') {
  const args = { vmid: 103, path, from: 'v1', overwrite: inPlace };
  const step = nodeProgramStep({ cluster: 'off', node: 'ovh1', verb: 'file.restore', args } as never, {
    name: '',
    says: '',
  });
  const request = async () => ({ plan: planWith({ steps: [step] }), approvedAt: 0 }) as never;
  return around({ records: { ...noRecords, request } });
}

const fromBackup = (file?: BackupSource['file']) =>
  restoreFile({ from: { kind: 'backup', node: 'ovh1', storage: 'backups', volid: 'a', pathBase64: '', file } });
const archive = (below: string[]) =>
  answering({ summarizeBackupArchive: async () => ({ owner: { uid: 0, gid: 0, mode: 0o755 }, below }) as never });
const notOpened: Given = (scenario) => {
  const nodes = scenario.around.nodes!;
  const versions = async () => ({ versions: [], unopened: [{ from: 'v1' }] }) as never;
  scenario.around = { nodes: { ...nodes, versions, openVersion: nodes.versions } };
};

// biome-ignore format: this is a table
test.each<Row>([
  ['says nothing of a plain file', restoreFile(), NOTHING],
  ['counts a file of keys as a grant', at('/root/.ssh/authorized_keys'), gives('it: /root/.ssh/authorized_keys decides')],
  ['adds that the container is privileged', at('/etc/sudoers'), gives('decides').toSpliced(1, 0, risk('privileged-root', 103)), guest(103, { unprivileged: false })],
  ['does not count a copy beside it, which nobody reads', at('/root/.ssh/authorized_keys', false), NOTHING],
  ['counts a copy where every file is read', at('/etc/sudoers.d/a', false), gives('every file in /etc/sudoers.d')],
  ['does not where that folder decides nothing', at('/etc/nginx/conf.d/a', false), NOTHING],
  ['counts a link in the place of a home', at('/home/bob'), gives('the link /home/bob'), files({ old: { type: 'symlink' } })],
  ['does not count another link', restoreFile(), NOTHING, files({ old: { type: 'symlink', mode: '4777' } })],
  ['does not count a home without keys', at('/home/bob'), NOTHING, folder(['notes'])],
  ['counts a program that is setuid root', restoreFile(), gives('mode 4755'), mode('4755', 0, 5)],
  ['counts one that is setgid root', restoreFile(), gives('mode 2755'), mode('2755', 5, 0)],
  ['does not count one of another account', restoreFile(), NOTHING, mode('6755', 5, 5)],
  ['does not count the sticky bit', restoreFile(), NOTHING, mode('1777')],
  ['names the key file in a folder, and not the folder that it lies in', restoreFile(), gives(/holds \/srv\/a\/\.ssh\/authorized_keys\.$/), folder(['.ssh', '.ssh/authorized_keys', 'x'])],
  ['names three such files', restoreFile(), gives(/c\.acl\.$/), folder(['a.acl', 'b.acl', 'c.acl'])],
  ['counts the fourth', restoreFile(), gives('c.acl and 1 more'), folder(['a.acl', 'b.acl', 'c.acl', 'd.acl'])],
  ['does not take a folder that cannot be listed for harmless', restoreFile(), gives('cannot list'), folder('unread')],
  ['follows a link from a rule of sudo', restoreFile(), INDIRECT, files({ linksInEtc: { 'sudoers.d/a': '../../srv/a' } })],
  ['follows one to a folder above the file', restoreFile(), INDIRECT, files({ linksInEtc: { 'cron.d': '/srv' } })],
  ['does not follow a link that decides nothing', restoreFile(), NOTHING, files({ linksInEtc: { motd: '/srv/a' } })],
  ['does not take a longer name for the target', at('/srv/ab'), NOTHING, files({ linksInEtc: { sudoers: '/srv/a' } })],
  ['follows a link from the keys of an account', restoreFile(), INDIRECT, account('/bin/bash')],
  ['does not for an account without a shell', restoreFile(), NOTHING, account('/usr/sbin/nologin')],
  ['reads where sshd looks for keys', at('/srv/keys/bob'), INDIRECT, sshd('Port 22\n  authorizedkeysfile=.ssh/a "/srv/keys/%u"')],
  ['takes a relative path there for one in a home', at('/home/bob/keys'), INDIRECT, sshd('TrustedUserCAKeys keys')],
  ['does not read a comment there', restoreFile(), NOTHING, sshd('# AuthorizedKeysFile /srv/a')],
  ['follows links in a VM too, where some files are missing', restoreFile({ vmid: 200 }), gives('under another name', 200), sshd('AuthorizedKeysFile /srv/a')],
  ['refuses where the node falls silent about a container', restoreFile(), refused('unavailable', 'timeout'), files({ isSilent: true })],
  ['refuses where the agent of a VM falls silent', restoreFile({ vmid: 200 }), refused('unavailable', 'timeout'), files({ isSilent: true })],
  ['judges the path that the data has on the node', restoreFile(), gives('/etc/shadow'), files({ bind: { path: '/etc/shadow' } as Files['bind'] })],
  ['judges the path that it has in another guest', restoreFile(), gives('in CT 117 wiki, /etc/shadow', 117), sharedAs('/etc/shadow')],
  ['shows no path of a hidden guest', restoreFile(), gives('may not see, it decides', 117), sharedAs('/etc/shadow'), hidden(117)],
  ['judges an undo by what was set aside', undoFile(), gives('mode 4755'), files({ kept: { mode: '4755' } }), restoredBefore(true)],
  ['does not judge it by what it sets aside', undoFile(), NOTHING, files({ live: { mode: '4755' } }), restoredBefore(true)],
  ['brings nothing back with the undo of a copy', undoFile(), NOTHING, files({ kept: { mode: '4755' } }), restoredBefore(false)],
  ['takes the mode of a file from its backup', fromBackup({ size: 1, mode: 0o4755, uid: 0, gid: 0, mtime: 0 }), gives('mode 4755'), archive([])],
  ['looks into a folder of a backup', fromBackup(), gives('holds /srv/a/.htpasswd'), archive(['.htpasswd'])],
  ['judges a version that another node has', restoreFile({ from: { kind: 'node', node: 'ovh3', args: { path: '/srv/a', from: 'v1' } } as ArchiveSource }), gives('mode 4755'), mode('4755')],
  ['opens a version that is not open yet', restoreFile(), gives('mode 4755'), all(files({ old: { mode: '4755' } }), notOpened)],
  ['judges the file beside other changes', [stop(), restoreFile()], gives('mode 4755'), mode('4755')],
  ['says nothing of the undo of a copy where every file is read', undoFile(), NOTHING, restoredBefore(false, '/etc/sudoers.d/a')],
  ['does not look into a file', restoreFile(), NOTHING, files({ below: 'unread' })],
  ['goes on without the links of a container whose root disk the node cannot open', restoreFile(), NOTHING, files({ isUnopenable: true })],
  ['says nothing of a guest that is not listed', restoreFile({ vmid: 999 }), NOTHING, mode('4755')],
  ['does not take two blanks in such a line for a home', at('/srv/a/'), NOTHING, sshd('AuthorizedKeysFile /srv/b  /srv/c')],
  ['takes a relative path with a folder for one in a home', restoreFile(), INDIRECT, sshd('AuthorizedKeysFile srv/a')],
  ['follows the keys of an account with git-shell', restoreFile(), INDIRECT, account('/usr/bin/git-shell')],
  ['does not take /sbin/shutdown for a shell', restoreFile(), NOTHING, account('/sbin/shutdown')],
  ['follows the keys of the fiftieth home', restoreFile(), INDIRECT, afterHomes(49)],
  ['does not take a file below /etc for a link', restoreFile(), NOTHING, files({ linksInEtc: { sudoers: undefined as never } })],
  ['reads the version of a snapshot on the node of the guest', restoreFile(), gives('mode 4755'), setuidOnlyAt('ovh1', 103, { path: '/srv/a' }, undefined)],
])('the check file-access %s', (_name, changes, finds, ...given) =>
  expectFindings(fileAccessCheck, changes, finds, files(), ...given),
);

test('the check file-access reads the files that sshd includes', () =>
  expectFindings(
    fileAccessCheck,
    restoreFile(),
    INDIRECT,
    files(),
    files({
      shown: {
        '/etc/ssh/sshd_config.d': { names: [{ name: 'a' }] },
        '/etc/ssh/sshd_config.d/a': { text: 'AuthorizedPrincipalsCommand /srv/a' },
      },
    }),
  ));

test.each<Row>(
  [
    'TrustedUserCAKeys  =  /srv/a ',
    'AuthorizedKeysFile /srv/b \t /srv/a',
    'AuthorizedKeysFile %h/a',
    'AuthorizedKeysFile /srv/%U',
  ].map((line): Row => [`reads the line ${line} of sshd`, restoreFile(), INDIRECT, sshd(line)]),
)('the check file-access %s', (_name, changes, finds, ...given) =>
  expectFindings(fileAccessCheck, changes, finds, files(), ...given),
);

test.each<Row>(
  [
    'AuthorizedKeysFile /srv/b  /srv/c ',
    'AuthorizedKeysFile /srv/.',
    'AuthorizedKeysFile /a',
    'AuthorizedKeysFile /%u/b',
    'AuthorizedKeysFile',
  ].map((line): Row => [`does not take the file for one of the line ${line}`, restoreFile(), NOTHING, sshd(line)]),
)('the check file-access %s', (_name, changes, finds, ...given) =>
  expectFindings(fileAccessCheck, changes, finds, files(), ...given),
);

test('the check file-access reads the version of the other node there', () =>
  expectFindings(
    fileAccessCheck,
    restoreFile({
      from: { kind: 'node', node: 'ovh3', args: { path: '/b', from: 'v1', volume: 'disk' } } as ArchiveSource,
    }),
    gives('mode 4755'),
    files(),
    setuidOnlyAt('ovh3', 103, { path: '/b' }, 'disk'),
  ));

const readable = (words: string) => [risk('copy-readable', 103, words)];
const setAside = (live: Partial<FileVersion>) => files({ live, isOldProgram: true });

// biome-ignore format: this is a table
test.each<Row>([
  ['says nothing where only root can read the copy', restoreFile(), NOTHING],
  ['warns where an old node program leaves it open to all', restoreFile(), readable('every account (mode 0604)'), setAside({ mode: '0604' })],
  ['names a group that can read it', restoreFile(), readable('by gid 33 (mode'), setAside({ mode: '0640', gid: 33 })],
  ['names an owner and a group', restoreFile(), readable('by uid 5 and gid 33'), setAside({ mode: '0640', uid: 5, gid: 33 })],
  ['says nothing of a file that others can only write or run', restoreFile(), NOTHING, setAside({ mode: '0733' })],
  ['counts a folder that others can only enter', restoreFile(), readable('every account'), setAside({ type: 'directory', mode: '0701' })],
  ['warns of a link', restoreFile(), readable('what it leads to'), files({ live: { type: 'symlink' } })],
  ['warns of a file with another name, whose mode must stay', restoreFile(), readable('other names'), files({ live: { links: 2 } })],
  ['knows that a new copy has one name', at('/srv/a', false), NOTHING, files({ old: { links: 2 } })],
  ['warns where a program loads the copy too', at('/etc/nginx/conf.d/a'), [risk('copy-loaded', 103, 'in /etc/nginx/conf.d, including')]],
  ['says nothing where no file was there', at('/etc/nginx/conf.d/a'), NOTHING, files({ live: 'missing' })],
  ['names the other guest that loads it', restoreFile(), [risk('copy-loaded', 117, '/etc/cron.d of CT 117')], sharedAs('/etc/cron.d/a')],
  ['shows no folder of a hidden one', restoreFile(), [risk('copy-loaded', 117, 'in a folder of a guest')], sharedAs('/etc/cron.d/a'), hidden(117)],
  ['refuses where the versions cannot be read', restoreFile(), refused('unavailable', /^Not done/), ssh({ versions: async () => failure() })],
  ['judges what an undo sets aside', undoFile(), readable('what it leads to'), files({ live: { type: 'symlink' } }), restoredBefore(true)],
])('the check file-copies %s', (_name, changes, finds, ...given) =>
  expectFindings(fileCopiesCheck, changes, finds, files(), ...given),
);

const PERMIT = action('file.restore', 'routine', 117, { needsPermit: true });
const ALSO = risk('shared-data', 117, 'CT 117 wiki', 'as /mnt/a');
const NO_DETAILS = /^This also changes a guest that you may not see: it has the same data\.$/;

// biome-ignore format: this is a table
test.each<Row>([
  ['says nothing where no other guest has the data', restoreFile(), NOTHING, files({ sharers: [{ path: '/mnt/a' }] })],
  ['asks for a permit on a guest that has it too', restoreFile(), [ALSO, PERMIT], guest(117, { tags: [] })],
  ['says that it is production', restoreFile(), [ALSO, risk('prod-tag', 117, 'tagged'), PERMIT]],
  ['does not speak of production for a copy beside the file', at('/srv/a', false), [ALSO, PERMIT]],
  ['does not where no file was there', restoreFile(), [ALSO, PERMIT], sharedAs('/mnt/a', { live: 'missing' })],
  ['tells policies all of a hidden guest, and people nothing', restoreFile(), [risk('shared-data', 117, NO_DETAILS), risk('prod-tag', 117, NO_DETAILS), PERMIT], hidden(117)],
  ['counts a template', restoreFile(), [ALSO, PERMIT], guest(117, { tags: [], template: true })],
  ['refuses where the token does not see that guest', restoreFile(), refused('no-privilege', 'VM.Audit'), files({ sharers: [{ vmid: 999, path: '/mnt/a' }] })],
  ['asks for the permit to undo', undoFile(), [ALSO, action('file.undo', 'routine', 117, { needsPermit: true })], restoredBefore(false)],
])('the check file-sharers %s', (_name, changes, finds, ...given) =>
  expectFindings(fileSharersCheck, changes, finds, sharedAs('/mnt/a'), ...given),
);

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

  test.each([
    ['/etc/nginx/sites-enabled/a', '/etc/nginx/sites-enabled'],
    ['/etc/a.d/b.wants/c/d', '/etc/a.d/b.wants'],
    ['/etc/cron.daily/a', '/etc/cron.daily'],
    ['/usr/local/etc/nginx/servers/a', '/usr/local/etc/nginx/servers'],
    ['/etc/periodic/daily/a', '/etc/periodic'],
    ['/www/mu-plugins/a.php', '/www/mu-plugins'],
    ['/www/plugins/a.php', '/www/plugins'],
    ['/etc/a/mods_enabled/b', '/etc/a/mods_enabled'],
    ['/etc/a.requires/b', '/etc/a.requires'],
    ['/www/vhost/a', '/www/vhost'],
    ['/www/vhosts/a', '/www/vhosts'],
    ['/etc/caddy/include/a', '/etc/caddy/include'],
    ['/etc/httpd/includes/a', '/etc/httpd/includes'],
    ['/var/spool/cron/root', '/var/spool/cron'],
    ['/www/vhosts-old/a', undefined],
    ['/etc/nginx/sites-available/a', undefined],
    ['/srv/etc/periodic/a', undefined],
    ['/var/spool/cronjobs/a', undefined],
    ['/a', undefined],
    ['/www/plugins/a/b.php', undefined],
    ['/etc/nginx/conf.d', undefined],
    ['/etc/a.dist/b', undefined],
    ['/srv/etc/nginx/sites/a', undefined],
  ])('%s is loaded with all of %s', (path, loaded) => expect(autoloadedFolderOf(path)).toBe(loaded));
});
