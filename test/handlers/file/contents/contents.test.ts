import { describe, expect, test } from 'vitest';
import { loadedCopyWarnings } from '../../../../handlers/file/restore/copy-beside.ts';
import { decodeIfText, isVzdumpFile, meansBackup, readBackupFile } from '../../../../handlers/file/versions/backups.ts';
import { fileInBindMountLines, mayHoldSecrets } from '../../../../handlers/file/versions/bind-mounts.ts';
import { openVersionOnNode } from '../../../../handlers/file/versions/open-on-node.ts';
import { meansVersionOnOwnNode } from '../../../../handlers/file/versions/pick.ts';
import {
  labelContents,
  notComparedLines,
  oneVersionPerContent,
  type SourcedVersion,
  sortVersions,
  toSourcedVersion,
} from '../../../../handlers/file/versions/version.ts';
import {
  displayPath,
  isSecretPath,
  pathFromBytes,
  readPath,
  typedPath,
} from '../../../../handlers/guest/file-paths.ts';
import type { Card } from '../../../../src/core/chat/card.ts';
import type { FileVersion } from '../../../../src/core/node-program/node-files.ts';
import { NOW } from '../../../support/commands/fake-cluster-reader.ts';
import { among, has, orRefusal, refused } from '../../../support/commands/outcomes.ts';
import { failureOf } from '../../../support/fakes/failures.ts';
import { contextOf, FILE, LIVE, listingOf, old, onServer, pbsName, VZDUMP, VZDUMP_NAME } from '../scenario.ts';

const saved = (name: string, more: Partial<SourcedVersion> = {}): SourcedVersion => ({
  ...toSourcedVersion(old({ from: name }), 'ovh1', false),
  ...more,
});
const inBackup = (more: Partial<SourcedVersion> = {}) =>
  saved('backup', { source: 'backup', sha256: undefined, identity: undefined, ...more });

test.each<[Partial<FileVersion>, object]>([
  [
    { from: 'live', guid: '' },
    { name: 'live', kind: 'now', guid: undefined },
  ],
  [
    { from: 'now', guid: '7' },
    { name: 'ovh1:now', kind: 'snapshot', guid: '7' },
  ],
  [{ hidden: true }, { kind: has('not in the GUI') }],
  [{ from: 'autodaily261114020001', class: 'autosnap' }, { kind: 'daily' }],
  [{ from: 'autodaily261114020001x', class: 'autosnap' }, { kind: 'autosnap' }],
  [{ from: 'xautodaily261114020001', class: 'autosnap' }, { kind: 'autosnap' }],
  [{ from: 'autosnap_2026-11-14_02:00:01_hourly' }, { kind: 'sanoid, hourly' }],
  [{ from: 'autosnap_2026_hourly2' }, { kind: 'snapshot' }],
  [{ from: 'my_autosnap_2026_hourly' }, { kind: 'snapshot' }],
])('the version %j is named by what made it', (listed, expected) => {
  expect(toSourcedVersion(old(listed), 'ovh1', false)).toMatchObject(expected);
});

test.each([
  ['daily', true],
  ['ovh1:daily', true],
  ['ovh3:daily', false],
  ['OVH3:d', false],
  ['autosnap_02:00:01', true],
  ['ovh3:', true],
  [':ovh3:daily', true],
  [VZDUMP_NAME, false],
])('from:%s is looked for on the guest’s own node: %s', async (from, expected) => {
  const context = contextOf({});
  expect(await meansVersionOnOwnNode(await context.reader.findGuest('103'), from, context)).toBe(expected);
});

test('the current version comes first whatever its time, and names decide between equal times', () => {
  const sorted = [saved('live', { taken: 0 }), saved('a'), saved('b')];
  for (const versions of [sorted, sorted.toReversed()]) expect(sortVersions(versions)).toEqual(sorted);
});

test('of versions with one content, the surest stands for all, and of equals the first', () => {
  const bestFirst = [
    saved('live'),
    saved('snapshot'),
    saved('sync', { kind: 'replication' }),
    inBackup(),
    inBackup({ backup: onServer(1, { verified: 'failed' }) }),
  ];
  for (const [index, best] of bestFirst.entries()) {
    const rivals = [...bestFirst.slice(index).reverse(), { ...best, name: 'equal' }];
    expect(
      oneVersionPerContent(
        rivals,
        rivals.map(() => 'same'),
      ),
    ).toEqual([[best, 'same']]);
  }
});

test.each<[string, SourcedVersion[], string[]]>([
  [
    'a link is compared, but not taken for a file in a backup',
    [saved('a', { type: 'symlink' }), inBackup()],
    ['older 1', 'older 2'],
  ],
  ['a hash alone is enough', [saved('a', { identity: undefined })], ['older 1']],
  ['nothing is said without hash and identity', [saved('a', { identity: undefined, sha256: undefined })], ['']],
  [
    'a backup needs a file with size and time',
    [inBackup({ type: 'symlink' }), inBackup({ size: undefined }), inBackup({ mtime: undefined })],
    ['', '', ''],
  ],
  [
    'a backup is matched with a snapshot before the current file',
    [saved('live', { sha256: 'x', identity: 'x' }), saved('a', { taken: 1 }), inBackup()],
    ['current', 'older 1', 'older 1'],
  ],
])('%s', (_sentence, versions, labels) => {
  expect(labelContents(versions)).toEqual(labels);
});

test.each<[string, Partial<SourcedVersion>, unknown[]]>([
  ['has another hash', { sha256: 'x' }, []],
  ['has no hash', {}, [has('not compared: current, older 1')]],
  ['has no hash and another size', { size: 1 }, []],
  ['is a link', { type: 'symlink' }, []],
  ['cannot be labelled', { identity: undefined }, [expect.stringMatching(/not compared: current$/)]],
  ['is a backup', { source: 'backup' }, [has('1 backup matched')]],
  ['is a backup of another size', { source: 'backup', size: 1 }, []],
])('a version with the time of the current one that %s is doubted as far as needed', (_sentence, other, lines) => {
  const versions = [saved('live'), saved('a', { sha256: undefined, identity: 'other', ...other })];
  expect(notComparedLines(versions, oneVersionPerContent(versions, labelContents(versions)))).toEqual(lines);
});

test('a file from a backup is read up to the limit, and must arrive whole', async () => {
  const context = contextOf({ backups: [onServer(1)] });
  const read = (size: number | undefined, limit: number) =>
    readBackupFile(inBackup({ from: onServer(1).volid, size }), FILE, context, limit);
  expect(String(await read(5, 9))).toBe('saved');
  expect(String(await read(5, 3))).toBe('sav');
  expect(await failureOf(read(6, 9))).toMatchObject(refused('unavailable', '5 of 6'));
  expect(await failureOf(read(undefined, 9))).toMatchObject(refused('conflict', 'hard link'));
});

test('half a letter is binary data only at the end of a whole file', () => {
  expect([true, false].map((whole) => decodeIfText(Uint8Array.of(0x61, 0xc3), whole))).toEqual([undefined, 'a']);
});

test.each([
  ['tar', true],
  ['tgz', true],
  ['tar.lzo', true],
  ['tar.zst.notes', false],
])('a file that ends in .%s is a vzdump file: %s', (ending, expected) => {
  expect(isVzdumpFile(VZDUMP.volid.replace('tar.zst', ending))).toBe(expected);
});

test.each([pbsName(1), VZDUMP_NAME])('%s names a backup', (name) => {
  expect(meansBackup(name)).toBe(true);
});

test('a snapshot whose name only contains that of a backup is no backup', () => {
  expect([`x${pbsName(1)}`, `${pbsName(1)}x`].filter(meansBackup)).toEqual([]);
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

test('data is secret if any of its other paths is', () => {
  const bound = (path: string) => ({ bind: { key: 'mp0', dataset: 'tank', path } });
  const sharings = [
    bound('/tank/guest/etc/shadow'),
    bound('/etc/shadow'),
    { sharers: [{ path: '/etc/shadow' }] },
    bound('/tank/shadow'),
  ];
  expect(sharings.map((sharing) => mayHoldSecrets(FILE, sharing))).toEqual([true, true, true, false]);
  expect([{}, bound('/a')].map(fileInBindMountLines)).toEqual([[], [has('snapshots of tank')]]);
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

test('a result repeats only the danger of a copy that a service would load', () => {
  expect(
    loadedCopyWarnings({
      risks: [
        { code: 'overwrites', says: 'a' },
        { code: 'copy-loaded', says: 'b' },
      ],
    }),
  ).toEqual(['b']);
});

describe('a version that is slow to open', () => {
  /** Each answer of the node takes five minutes, and says that a quarter is read. */
  async function openAfter(minutes: number) {
    let now = NOW;
    const cards: Card[] = [];
    const context = contextOf({
      nodes: {
        async openVersion() {
          if (now - NOW >= minutes * 60_000) return listingOf([LIVE]);
          now += 5 * 60_000;
          return listingOf([], { opening: { read: 1, total: 4 } });
        },
      },
    });
    const slow = {
      ...context,
      clock: { ...context.clock, now: () => now },
      showProgress: async (card: Card) => void cards.push(card),
    };
    return {
      outcome: await orRefusal(() => openVersionOnNode({ node: 'ovh1', vmid: 103 }, FILE, VZDUMP.volid, slow)),
      cards,
    };
  }

  test('is not announced if it opens at once', async () => {
    expect((await openAfter(0)).cards).toEqual([]);
  });

  test('is reported ever more rarely', async () => {
    const still = (time: string) => ({ title: expect.stringMatching(`${time} so far, 25.?% read`), tone: 'busy' });
    expect((await openAfter(20)).cards).toMatchObject([
      { title: `Opening ${VZDUMP_NAME}`, tone: 'busy', lines: among(has('whole backup')) },
      ...['20 s', '1 min', '2 min', '5 min', '10 min', '20 min'].map(still),
    ]);
  });

  test('is waited for 35 minutes', async () => {
    expect((await openAfter(35)).outcome).toMatchObject({ versions: [LIVE] });
    expect((await openAfter(40)).outcome).toMatchObject(refused('unavailable', '35 min', 'ct restore vmid:103'));
  });
});
