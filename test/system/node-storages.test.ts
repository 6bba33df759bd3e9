import { createHash, randomUUID } from 'node:crypto';
import { appendFileSync, existsSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from 'vitest';
import { asRoot, describeTree } from './node/file-tree-checks.ts';
import {
  allowInThisTest,
  openRealNode,
  type RealNode,
  ROOTFS,
  ran,
  reasonToSkip,
  STAGE_TIMEOUT,
  sh,
  VMID,
} from './node/real-node.ts';

/** Files of a real container whose volumes are not on ZFS, from snapshots and vzdump files. storages.sh makes them. */

const script = new URL('node/storages.sh', import.meta.url).pathname;
const storages = (...argv: string[]): string => sh('bash', script, String(VMID), ...argv);
const STORE = '/var/lib/bascule-test/store';
const CONFIG = `/etc/pve/lxc/${VMID}.conf`;
const THIN_SNAPSHOT = `/dev/bascule-test/snap_vm-${VMID}-disk-2_before`;
const STAMP = '20261121T030000Z';

const dumpName = (ending: string, day = 20): string => `vzdump-lxc-${VMID}-2026_11_${day}-02_00_01.${ending}`;
const dump = (ending = 'tar.zst', day = 20): string => `store:backup/${dumpName(ending, day)}`;

/** Runs the installed program with the stand-ins for LVM, after some lines of Perl. */
function call(input: string | Buffer, perl = '') {
  const program = `require '/usr/local/sbin/bascule-node'; $PROGRAM{$_} = "${STORE}/$_" for qw(lvs lvchange);`;
  return ran('perl', ['-T', '-e', `${program} $OPENING_WAIT = 100; ${perl}; exit main()`], input);
}

const request = (verb: string, args: object): string =>
  JSON.stringify({ v: 1, id: 'run-1', verb: `file.${verb}`, args: { vmid: VMID, ...args } });

async function ask(verb: string, args: object, perl?: string) {
  const { stdout, stderr } = await call(request(verb, args), perl);
  expect(stderr).toBe('');
  const { result, error } = JSON.parse(stdout);
  return result ?? error;
}

const restoring = (path: string, from: string) => ({ run: randomUUID(), path, from, overwrite: true, stamp: STAMP });
const refusal = (kind: string, why: string) => ({ kind, why: expect.stringContaining(why) });

/** Perl that does something when the source is open, just before the copy. */
const beforeCopy = (perl: string): string => `my $run = \\&run_between; *run_between = sub { ${perl}; &$run }`;

/** btrfs and ext4 count the links of a folder differently. */
const likeness = (folder: string): string => describeTree(folder).replace(/^(\|d\|.*)\d\|$/m, '$1');

function editConfig(edit: (config: string) => string): void {
  const before = readFileSync(CONFIG, 'utf8');
  writeFileSync(CONFIG, edit(before));
  onTestFinished(() => writeFileSync(CONFIG, before));
}

describe.skipIf(reasonToSkip() !== undefined)('files on other storages than ZFS', () => {
  let realNode: RealNode;
  let root: string;
  let original: string;
  beforeAll(async () => {
    realNode = await openRealNode();
    realNode.container('stop');
    storages('make');
    root = `/proc/${sh('lxc-info', '-n', String(VMID), '-pH').trim()}/root`;
    original = likeness(`${STORE}/original`);
  }, STAGE_TIMEOUT);
  afterAll(async () => {
    if (realNode) storages('remove');
    await realNode?.close();
  });

  /** Leaves a volume with nothing but a site whose settings are wrong. */
  function spoil(volume: string): void {
    realNode.inside('sh', '-ec', `cd ${volume}; rm -rf site*; mkdir site; echo wrong > site/settings`);
  }

  function expectUntouched(volume: string): void {
    expect(readFileSync(`${root}${volume}/site/settings`, 'utf8')).toBe('wrong\n');
    expect(readdirSync(`${root}${volume}`).filter((name) => name.includes('restore'))).toEqual([]);
  }

  test.each([
    ['/image', 'before'],
    ['/subvolume', 'before'],
    ['/thin', 'before'],
    ['/image', dump('tar')],
    ['/subvolume', dump('tar.gz')],
    ['/thin', dump('tar.lzo')],
    ['/zfs', dump('tar.zst')],
  ])('a folder in %s comes back from %s with all that it had, and is undone', async (volume, from) => {
    spoil(volume);
    const args = restoring(`${volume}/site`, from);
    expect(await ask('restore', args)).toMatchObject({ restored: args.path, changed: true });
    expect(likeness(`${root}${volume}/site`)).toBe(original);
    expect(existsSync(THIN_SNAPSHOT)).toBe(false);
    expect(await ask('undo', { run: args.run })).toMatchObject({ back: args.path });
    expectUntouched(volume);
  });

  test('a slow snapshot is listed unopened, and opened when it is chosen', async () => {
    const path = '/thin/site/settings';
    expect(await ask('versions', { path }, '$PROGRAM{lvchange} = "/bin/false"')).toMatchObject({
      storageType: 'lvmthin',
      versions: [{ from: 'live' }],
      unopened: [{ from: 'before', guid: '1795000000', taken: 1795000000 }],
    });
    expect(await ask('versions', { path, from: 'before' })).toMatchObject({
      versions: [{ from: 'live' }, { from: 'before', uid: 33, mode: '0640', size: 7 }],
    });
  });

  test('what a Backup Server sent is saved as a copy in an image', async () => {
    spoil('/image');
    const tar = (await ran('tar', ['-c', '--owner=33', '--group=33', '-C', `${STORE}/original`, './settings'])).bytes;
    const sent = { overwrite: false, bytes: tar.length, sha256: createHash('sha256').update(tar).digest('hex') };
    const text = request('unpack', { ...restoring('/image/site/settings', 'pbs'), ...sent });
    await call(Buffer.concat([Buffer.from(`+${text.length}\n${text}`), tar]));
    expect(realNode.inside('cat', `/image/site/settings.restored-${STAMP}`)).toBe('secret\n');
    expectUntouched('/image');
  });

  test.each([
    ['alone', '$$'],
    ['with its keeper', `map({ /(\\d+)/ } \`pgrep -P $$ perl\`), $$`],
  ])('an open snapshot is in no mount table, and is let go when the call is killed %s', async (how, pids) => {
    const look = `system 'losetup -nO RO ${THIN_SNAPSHOT}; grep -sw $(readlink ${THIN_SNAPSHOT}) /proc/*/mounts'`;
    const asked = request('restore', restoring('/thin/site', 'before'));
    const killed = await call(asked, beforeCopy(`${look}; kill 9, ${pids}`));
    expect(killed.stdout.trim()).toBe('1');
    if (how !== 'alone') {
      expect(existsSync(THIN_SNAPSHOT)).toBe(true);
      await ask('versions', { path: '/image' });
    }
    await expect.poll(() => existsSync(THIN_SNAPSHOT)).toBe(false);
    expect(sh('losetup', '-j', `${STORE}/thin-before.raw`)).toBe('');
    expectUntouched('/thin');
  });

  test('a snapshot that somebody else has activated stays so', async () => {
    sh(`${STORE}/lvchange`, '-ay', '-K', THIN_SNAPSHOT);
    onTestFinished(() => void sh(`${STORE}/lvchange`, '-an', THIN_SNAPSHOT));
    expect(await ask('show', { path: '/thin/site/settings', from: 'before' })).toMatchObject({ text: 'secret\n' });
    expect(existsSync(THIN_SNAPSHOT)).toBe(true);
  });

  test('another file system at the mount point is not taken for the volume', async () => {
    realNode.inside('mount', '--bind', '/thin', '/image');
    onTestFinished(() => void realNode.inside('umount', '/image'));
    expect(await ask('show', { path: '/image', from: 'live' })).toMatchObject(refusal('conflict', 'does not have'));
  });

  test('the other path of a volume that is mounted twice is told, since that may be a hidden one', async () => {
    editConfig((config) => `mp9: thin:vm-${VMID}-disk-2,mp=/root/.ssh\n${config}`);
    expect((await ask('versions', { path: '/thin/site' })).sharers).toEqual([{ vmid: VMID, path: '/root/.ssh/site' }]);
  });

  test('a full thin pool and a full volume are named, also one that fills during the copy', async () => {
    const restore = (perl?: string) => ask('restore', restoring('/thin/site', 'before'), perl);
    writeFileSync(`${STORE}/percent`, '100.00');
    expect(await restore()).toMatchObject(refusal('conflict', 'the thin pool bascule-test/data is full'));
    writeFileSync(`${STORE}/percent`, '10.00');
    onTestFinished(() => void realNode.inside('rm', '/thin/filler'));
    const fill = beforeCopy(`system 'cat /dev/zero > ${root}/thin/filler 2> /dev/null'`);
    expect(await restore(fill)).toMatchObject(refusal('conflict', 'the volume is full'));
    expect(await restore()).toMatchObject(refusal('conflict', 'the volume is full: it takes'));
    expectUntouched('/thin');
  });

  test.each([
    ['/image', `vm-${VMID}-disk-0`],
    ['/subvolume', `subvol-${VMID}-disk-1.subvol`],
  ])('a snapshot of %s that is deleted while it is open is named as the cause', async (volume, name) => {
    editConfig((config) => config);
    const remove = `btrfs -q subvolume delete ${STORE}/images/${VMID}/${name}@before; sed -i /before/,+9d ${CONFIG}`;
    const answer = await ask('restore', restoring(`${volume}/site`, 'before'), beforeCopy(`system '${remove}'`));
    expect(answer).toMatchObject(refusal('changed', 'the snapshot before was deleted meanwhile'));
    expectUntouched(volume);
  });

  test('a backup tells how far it is read, and is read once for all that follows', async () => {
    const args = { path: '/image/site/settings', from: dump() };
    const total = readFileSync(`${STORE}/dump/${dumpName('tar.zst')}`).length;
    expect(await ask('versions', args, '$OPENING_WAIT = 0')).toMatchObject({ opening: { read: 0, total } });
    const withoutSandbox = '$PROGRAM{unshare} = "/bin/false"';
    expect((await ask('versions', args, withoutSandbox)).versions[1]).toMatchObject({ class: 'backup', uid: 33 });
    expect(await ask('show', args, withoutSandbox)).toMatchObject({ text: 'secret\n' });
    expect(readdirSync('/run/bascule-node').filter((name) => name.startsWith('extract-')).length).toBeLessThan(5);
  });

  test.each([
    ['/zfs/z-[link]*\\n', { text: 'linked\n' }],
    ['/zfs/nothing/here', { kind: 'not-found' }],
    ['/etc/vzdump/pct.conf', { kind: 'not-found' }],
    ['/zfs/way/settings', refusal('refused', 'symbolic link')],
    ['/zfs/large', refusal('refused', 'too large')],
  ])('a backup answers for %s with %j', async (path, answer) => {
    expect(await ask('show', { path, from: dump() }, '$EXTRACT_BYTES = 2 ** 21')).toMatchObject(answer);
  });

  test.each(['tar', 'tar.gz', 'tar.lzo', 'tar.zst'])('a %s that is cut short restores nothing', async (ending) => {
    const whole = readFileSync(`${STORE}/dump/${dumpName(ending)}`);
    writeFileSync(`${STORE}/dump/${dumpName(ending, 21)}`, whole.subarray(0, ending === 'tar' ? 1536 : -4));
    const answer = await ask('restore', restoring('/image/site', dump(ending, 21)));
    expect(answer).toMatchObject(refusal('unavailable', 'damaged or cut short'));
    expectUntouched('/image');
  });

  test('only the approved backup of this very container is read', async () => {
    const restore = (from: string, more = {}) => ask('restore', { ...restoring('/image/site', from), ...more });
    asRoot(`ln -s ${dumpName('tar')} ${STORE}/dump/${dumpName('tar', 22)}`);
    expect(await restore(dump('tar', 22))).toMatchObject(refusal('refused', 'not a plain file'));
    expect(await restore(dump('tar', 23))).toMatchObject({ kind: 'not-found' });
    expect(await restore(dump().replace('103', '104'))).toMatchObject({ kind: 'forbidden' });
    expect(await restore(dump().replace('/', '/../'))).toMatchObject({ kind: 'bad-input' });
    const { guid } = (await ask('versions', { path: '/image/site', from: dump('tar') })).versions[1];
    appendFileSync(`${STORE}/dump/${dumpName('tar')}`, Buffer.alloc(512));
    expect(await restore(dump('tar'), { guid })).toMatchObject({ kind: 'changed' });
  });

  test('the backup of a privileged container is unpacked without root, and its owners are still right', async () => {
    editConfig((config) => config.replace('unprivileged: 1\n', ''));
    expect(await ask('restore', restoring('/image/site', dump()))).toMatchObject({ kind: 'forbidden' });
    allowInThisTest({ privileged: [VMID] });
    asRoot(`cd ${root}/image; rm -r site*; chown 0:0 .`);
    const noRoot = `my $run = \\&command; *command = sub { die if "@{$_[1]}" =~ /u:0:0:.*--extract.--file=-.-vv/s; &$run }`;
    expect(await ask('restore', restoring('/image/site', dump()), noRoot)).toMatchObject({ changed: true });
    const facts = asRoot(`cd ${root}/image/site; getfacl -n settings; getcap -n tool`);
    expect(facts).toMatch(/owner: 33\n.*user:34:r--.*tool cap_net_raw=ep\n/s);
  });

  test('a stopped container shows its old versions, and is not written to', async () => {
    realNode.container('stop');
    const path = '/thin/site/settings';
    const answer = await ask('versions', { path, from: 'before' });
    expect(answer).toMatchObject({ stopped: true, versions: [{ from: 'before' }], troubles: [{ from: 'live' }] });
    expect(await ask('restore', restoring(path, 'before'))).toMatchObject(refusal('conflict', 'is stopped'));
    expect(readdirSync(`${ROOTFS}/thin`)).toEqual([]);
  });
});
