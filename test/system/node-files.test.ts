import { existsSync, mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { afterAll, beforeAll, beforeEach, describe, expect, test } from 'vitest';
import { IS_FULL_RUN, sweepSize } from '../support/setup/extent.ts';
import { asRoot, describeTree, host, makeNeighbour, NEIGHBOUR, swapping } from './node/file-tree-checks.ts';
import { openManyCalls } from './node/many-calls.ts';
import { openRealNode, type RealNode, ROOTFS, reasonToSkip, STAGE_TIMEOUT, sh, VMID } from './node/real-node.ts';

/**
 * Files back from a snapshot, into a real unprivileged container, running and stopped, also where somebody in it plants
 * links or swaps folders meanwhile. Snapshots are btrfs's own, read-only, below `.zfs/snapshot`, as ZFS shows them.
 */
const SNAP = 'autohourly261121000007';
const snapshot = `${ROOTFS}/.zfs/snapshot/${SNAP}`;

describe.skipIf(reasonToSkip() !== undefined)('files of a container', () => {
  let realNode: RealNode;
  let counter = 0;
  beforeAll(async () => {
    realNode = await openRealNode();
    makeNeighbour();
  }, STAGE_TIMEOUT);
  afterAll(() => realNode?.close());

  const run = (): string => {
    counter += 1;
    return `restore-${counter}`;
  };
  const stamp = (): string => `20261121T${String(100_000 + counter).slice(0, 6)}Z`;
  /** What is planted in the snapshot is planted before the first question: from there on it is read-only. */
  const ask: RealNode['ask'] = (...request) => {
    realNode.seal(SNAP);
    return realNode.ask(...request);
  };
  const restore = async (path: string, extra: object = {}, mode = 'run') => {
    const id = run();
    return ask(
      'file.restore',
      { vmid: VMID, run: id, path, from: SNAP, overwrite: true, stamp: stamp(), ...extra },
      mode,
      id,
    );
  };

  beforeEach(() => {
    rmSync(`${ROOTFS}/etc/app`, { recursive: true, force: true });
    expect(realNode.snapshot(SNAP)).toBe(snapshot);
    mkdirSync(`${snapshot}/etc/app/sub`, { recursive: true });
    asRoot(`
      printf 'old words\\n' > ${snapshot}/etc/app/app.conf
      chmod 640 ${snapshot}/etc/app/app.conf
      cp /usr/bin/true ${snapshot}/etc/app/sub/captrue
      truncate -s 50M ${snapshot}/etc/app/sub/sparse
      echo odd > ${snapshot}/etc/app/sub/"it's \\$(touch bascule-was-here)"
      echo odd > ${snapshot}/etc/app/sub/$'new\\nline'
      echo odd > ${snapshot}/etc/app/sub/-rf
      echo odd > ${snapshot}/etc/app/sub/$'\\xffbytes'
      ln -s /etc/shadow ${snapshot}/etc/app/sub/link
      mkfifo ${snapshot}/etc/app/sub/fifo
      echo hard > ${snapshot}/etc/app/sub/hard1; ln ${snapshot}/etc/app/sub/hard1 ${snapshot}/etc/app/sub/hard2
      setfattr -n user.note -v hello ${snapshot}/etc/app/app.conf
      find ${snapshot} -exec chown -h 100000:100000 {} +
      chown 100033:100033 ${snapshot}/etc/app/app.conf; chmod 4711 ${snapshot}/etc/app/sub/hard1
      lxc-usernsexec -m u:0:100000:65536 -m g:0:100000:65536 -- setcap cap_net_raw=ep ${snapshot}/etc/app/sub/captrue
      setfacl -m u:100034:rw ${snapshot}/etc/app/app.conf
      touch -hd '2020-01-02 03:04:05.678901' ${snapshot}/etc/app/app.conf ${snapshot}/etc/app/sub/*
      cp -a ${snapshot}/etc/app ${ROOTFS}/etc/app
      printf 'new words, longer\\n' > ${ROOTFS}/etc/app/app.conf`);
    rmSync('/bascule-was-here', { force: true });
  });

  test.each(['running', 'stopped'])(
    'come back into a %s container as they were: owner, mode, times, ACL, attributes, capabilities, links, holes, odd names',
    async (state) => {
      realNode.container(state === 'running' ? 'start' : 'stop');
      const before = host();
      const versions = (await ask('file.versions', { vmid: VMID, path: '/etc/app/app.conf' })).result;
      expect(versions.versions.map((version: { from: string; size: number }) => [version.from, version.size])).toEqual([
        ['live', 18],
        [SNAP, 10],
      ]);
      expect(versions.versions[1]).toMatchObject({ type: 'file', mode: '0660', uid: 33, gid: 33 });

      const one = await restore('/etc/app/app.conf');
      expect(one.error).toBeUndefined();
      expect(readFileSync(`${ROOTFS}/etc/app/app.conf`, 'utf8')).toBe('old words\n');
      expect(readFileSync(`${ROOTFS}${one.result.kept}`, 'utf8')).toBe('new words, longer\n');
      expect(one.result.kept).toBe(`/etc/app/app.conf.before-restore-${stamp()}`);

      const tree = await restore('/etc/app');
      expect(tree.error).toBeUndefined();
      expect(describeTree(`${ROOTFS}/etc/app`)).toBe(describeTree(`${snapshot}/etc/app`));
      expect(Number(asRoot(`stat -c %b ${ROOTFS}/etc/app/sub/sparse`))).toBeLessThan(200);
      expect(existsSync('/bascule-was-here')).toBe(false);
      asRoot(`rm -rf ${ROOTFS}/etc/app.before-restore-*`);
      expect(host()).toBe(before);
    },
  );

  test.each(['running', 'stopped'])(
    'are put beside the present one unless told to overwrite, and can be taken back for a day (%s)',
    async (state) => {
      realNode.container(state === 'running' ? 'start' : 'stop');
      const beside = await restore('/etc/app/app.conf', { overwrite: false });
      expect(beside.result).toMatchObject({ kept: null, restored: `/etc/app/app.conf.restored-${stamp()}` });
      expect(readFileSync(`${ROOTFS}${beside.result.restored}`, 'utf8')).toBe('old words\n');

      const access = (path: string): string => asRoot(`stat -c %u:%a ${ROOTFS}${path}`).trim();
      expect(access(beside.result.restored)).toBe('100000:600');
      const folder = await restore('/etc/app/sub', { overwrite: false });
      expect(access(folder.result.restored)).toBe('100000:700');

      const rights = (): string => asRoot(`getfacl -np ${ROOTFS}/etc/app/app.conf`);
      const before = rights();
      const over = await restore('/etc/app/app.conf');
      expect(access(over.result.kept)).toBe('100000:600');
      const id = `restore-${counter}`;
      const again = { vmid: VMID, run: id, path: '/etc/app/app.conf', from: SNAP, overwrite: true, stamp: stamp() };
      expect((await ask('file.restore', again, 'probe')).result).toMatchObject({ state: 'done' });
      expect((await ask('file.restore', again)).result).toMatchObject({
        changed: false,
        restored: over.result.restored,
      });
      const undone = await ask('file.undo', { vmid: VMID, run: id });
      expect(undone.result).toMatchObject({ changed: true, back: '/etc/app/app.conf' });
      expect(readFileSync(`${ROOTFS}/etc/app/app.conf`, 'utf8')).toBe('new words, longer\n');
      expect([rights(), access(undone.result.aside)]).toEqual([before, '100000:600']);
      expect((await ask('file.undo', { vmid: VMID, run: id }, 'probe')).result).toMatchObject({ state: 'done' });
      expect((await ask('file.undo', { vmid: VMID, run: id })).result).toMatchObject({ changed: false });
    },
  );

  test('that were changed since are not undone', async () => {
    realNode.container('start');
    await restore('/etc/app/app.conf');
    realNode.inside('/bin/sh', '-c', 'echo edited >> /etc/app/app.conf');
    const undone = await ask('file.undo', { vmid: VMID, run: `restore-${counter}` });
    expect(undone.error).toMatchObject({ kind: 'changed' });
    expect(readFileSync(`${ROOTFS}/etc/app/app.conf`, 'utf8')).toBe('old words\nedited\n');
  });

  test('a dry run and a probe change nothing', async () => {
    const before = describeTree(`${ROOTFS}/etc/app`);
    const dry = await restore('/etc/app', {}, 'dry-run');
    expect(dry.result.would.map((step: { command: string[] }) => step.command[1])).toEqual([
      'mkdir',
      'cp',
      'mv',
      'mv',
      'rmdir',
    ]);
    expect((await restore('/etc/app', {}, 'probe')).result.state).toBe('absent');
    expect(describeTree(`${ROOTFS}/etc/app`)).toBe(before);
  });

  test.each([
    ['a path with ..', '/etc/app/../../../etc/shadow', 'bad-input'],
    ['a path into .zfs', '/.zfs/snapshot/x/etc', 'bad-input'],
    ['a line break in the path', '/etc/app\n/x', 'bad-input'],
    ['no such file', '/etc/app/none', 'not-found'],
    ['the whole volume', '/', 'refused'],
  ])('%s is refused', async (_, path, kind) => {
    realNode.container('start');
    expect((await restore(path)).error.kind).toBe(kind);
  });

  test('no such snapshot, another one of its name, and a locked container are refused', async () => {
    expect((await restore('/etc/app/app.conf', { from: 'nosuch' })).error.kind).toBe('not-found');
    expect((await restore('/etc/app/app.conf', { guid: '1' })).error.kind).toBe('changed');
    const conf = `/etc/pve/lxc/${VMID}.conf`;
    const old = readFileSync(conf, 'utf8');
    writeFileSync(conf, `${old}lock: backup\n`);
    expect((await restore('/etc/app/app.conf')).error).toMatchObject({ kind: 'conflict' });
    writeFileSync(conf, old);
  });

  describe.each(['running', 'stopped'])('an attack from a %s container leaves the host untouched:', (state) => {
    let before: string;
    beforeEach(() => {
      realNode.container(state === 'running' ? 'start' : 'stop');
      before = host();
    });
    const untouched = (): void => {
      asRoot(`rm -rf ${ROOTFS}/etc/app ${ROOTFS}/etc/*.before-restore-* ${ROOTFS}/etc/*.restored-*`);
      expect(host()).toBe(before);
    };

    test('a symbolic link as the parent is named with where it leads', async () => {
      asRoot(
        `rm -rf ${ROOTFS}/etc/app; ln -s /etc ${ROOTFS}/etc/app; chown -h 100000:100000 ${ROOTFS}/etc/app; echo evil > ${snapshot}/etc/app/passwd`,
      );
      const answer = await restore('/etc/app/passwd');
      expect(answer.error.kind).toBe('refused');
      expect(answer.error.why).toContain('symbolic link');
      expect(answer.error.next).toBe('use the real path: /etc/passwd');
      untouched();
    });

    test('a symbolic link as the last part is replaced, not followed', async () => {
      asRoot(`ln -sf /etc/bascule-victim ${ROOTFS}/etc/app/app.conf`);
      const answer = await restore('/etc/app/app.conf');
      expect(answer.result.restored).toBe('/etc/app/app.conf');
      expect(readFileSync(`${ROOTFS}/etc/app/app.conf`, 'utf8')).toBe('old words\n');
      untouched();
    });

    test('a symbolic link planted in the snapshot brings nothing of the host', async () => {
      asRoot(
        `ln -sfn /etc ${snapshot}/etc/planted; ln -sf /etc/shadow ${snapshot}/etc/app/app.conf; mkdir -p ${ROOTFS}/etc/planted`,
      );
      expect((await restore('/etc/planted/shadow')).error.kind).toBe('refused');
      const link = await restore('/etc/app/app.conf');
      expect(link.error).toBeUndefined();
      expect(asRoot(`readlink ${ROOTFS}/etc/app/app.conf`)).toBe('/etc/shadow\n');
      const shown = await ask('file.show', { vmid: VMID, path: '/etc/app/app.conf', from: SNAP });
      expect(shown.result).toMatchObject({ type: 'symlink', target: '/etc/shadow' });
      expect(shown.result.text).toBeUndefined();
      const through = await ask('file.show', { vmid: VMID, path: '/etc/planted/shadow', from: SNAP });
      expect(through.error.kind).toBe('refused');
      asRoot(`rm -rf ${ROOTFS}/etc/planted`);
      untouched();
    });

    test('a symbolic link into another container of the same ids leads nowhere', async () => {
      asRoot(
        `rm -rf ${ROOTFS}/etc/app; ln -s ${NEIGHBOUR}/etc ${ROOTFS}/etc/app; chown -h 100000:100000 ${ROOTFS}/etc/app; ln -s ${NEIGHBOUR}/etc ${snapshot}/etc/next`,
      );
      expect((await restore('/etc/app/app.conf')).error.kind).toBe('refused');
      const shown = await ask('file.show', { vmid: VMID, path: '/etc/next/app.conf', from: SNAP });
      expect(shown.error.kind).toBe('refused');
      untouched();
    });

    test('a folder swapped for a link while it is read, again and again, shows nothing of the host', async () => {
      asRoot(
        `mkdir ${ROOTFS}/etc/race; echo inside > ${ROOTFS}/etc/race/hostname; echo inside > ${ROOTFS}/etc/hostname; chown -R 100000:100000 ${ROOTFS}/etc/race; ln -sfn /etc ${ROOTFS}/etc/race.link`,
      );
      const secret = readFileSync('/etc/hostname', 'utf8').trim();
      const stop = await swapping(`${ROOTFS}/etc/race`, `${ROOTFS}/etc/race.link`);
      const seen = { text: 0, refused: 0 };
      const look = { vmid: VMID, path: '/etc/race/hostname', from: 'live' };
      const call = openManyCalls();
      for (let tries = 0; tries < (IS_FULL_RUN ? 300 : 60); tries += 1) {
        const text = JSON.stringify({ v: 1, id: 'look', verb: 'file.show', mode: 'run', args: look });
        const answer = JSON.parse(await call(text));
        if (answer.ok) expect([answer.result.text, secret === 'inside']).toEqual(['inside\n', false]);
        else expect(answer.error.kind).toBe('refused');
        seen[answer.ok ? 'text' : 'refused'] += 1;
      }
      await stop();
      console.log(`${state}: ${JSON.stringify(seen)}`);
      expect(Math.min(seen.text, seen.refused)).toBeGreaterThan(0);
      asRoot(`rm -rf ${ROOTFS}/etc/race ${ROOTFS}/etc/race.link ${ROOTFS}/etc/hostname`);
      untouched();
    });

    test('a FIFO and a device node hang nothing and open nothing', async () => {
      asRoot(
        `rm ${snapshot}/etc/app/app.conf; mkfifo ${snapshot}/etc/app/app.conf; mknod ${snapshot}/etc/app/disk b 1 1`,
      );
      expect((await ask('file.show', { vmid: VMID, path: '/etc/app/app.conf', from: SNAP })).result).toMatchObject({
        type: 'fifo',
      });
      expect((await ask('file.show', { vmid: VMID, path: '/etc/app/disk', from: SNAP })).result).toMatchObject({
        type: 'block-device',
      });
      expect((await ask('file.versions', { vmid: VMID, path: '/etc/app/app.conf' })).ok).toBe(true);
      expect((await restore('/etc/app/app.conf')).result.restored).toBe('/etc/app/app.conf');
      expect((await restore('/etc/app/disk')).ok).toBe(false);
      untouched();
    });

    test('a name that a shell would obey is only a name', async () => {
      const names = ["it's $(touch bascule-was-here)", '-rf', '--help', '`touch bascule-was-here`', '* ?', '"; id; "'];
      for (const name of names) writeFileSync(`${snapshot}/etc/app/${name}`, 'odd');
      for (const name of names) {
        expect((await restore(`/etc/app/${name}`)).error).toBeUndefined();
        expect(readFileSync(`${ROOTFS}/etc/app/${name}`, 'utf8')).toMatch(/^odd/);
      }
      const bytes = Buffer.from('/etc/app/sub/\xffbytes', 'latin1').toString('base64');
      expect((await restore('', { path: undefined, pathBase64: bytes })).error).toBeUndefined();
      expect(existsSync('/bascule-was-here')).toBe(false);
      untouched();
    });

    test('a hard link to a file outside the tree is only split', async () => {
      asRoot(`ln ${snapshot}/etc/app/app.conf ${snapshot}/etc/outside`);
      expect((await restore('/etc/app/app.conf')).error).toBeUndefined();
      expect(asRoot(`stat -c %h ${ROOTFS}/etc/app/app.conf`)).toBe('1\n');
      untouched();
    });

    test('a folder swapped for a link again and again while it is restored into', async () => {
      mkdirSync(`${ROOTFS}/etc/race`, { recursive: true });
      mkdirSync(`${snapshot}/etc/race`, { recursive: true });
      writeFileSync(`${snapshot}/etc/race/bascule-victim`, 'evil');
      asRoot(`chown -R 100000:100000 ${ROOTFS}/etc/race ${snapshot}/etc/race; ln -sfn /etc ${ROOTFS}/etc/race.link`);
      const stop = await swapping(`${ROOTFS}/etc/race`, `${ROOTFS}/etc/race.link`);
      const helper = (id: string, tries: number): string =>
        JSON.stringify({
          v: 1,
          id,
          verb: 'file.restore',
          mode: 'run',
          args: {
            vmid: VMID,
            run: id,
            path: '/etc/race/bascule-victim',
            from: SNAP,
            overwrite: true,
            stamp: `20261121T${100_000 + tries}Z`,
          },
        });
      const ends = new Map<string, number>();
      const call = openManyCalls();
      for (let tries = 0; tries < sweepSize(300); tries += 1) {
        const answer = JSON.parse(await call(helper(`race-${state}-${tries}`, tries)));
        const end = answer.ok ? 'restored' : answer.error.kind;
        ends.set(end, (ends.get(end) ?? 0) + 1);
        expect(existsSync('/etc/bascule-victim')).toBe(false);
      }
      await stop();
      console.log(`${state}: ${JSON.stringify(Object.fromEntries(ends))}`);
      expect(existsSync('/etc/bascule-victim')).toBe(false);
      // Nor may who can write in the one folder reach another folder of the same container by it.
      expect(asRoot(`ls -A ${ROOTFS}/etc`)).not.toMatch(/bascule-victim|^[.]restore-/m);
      asRoot(`rm -rf ${ROOTFS}/etc/race ${ROOTFS}/etc/race.link`);
      untouched();
    });
  });

  test('a full volume changes nothing and says so', async () => {
    realNode.container('stop');
    // A small file system stands for a volume with a quota.
    const [image, small] = [`${realNode.folder}/small.img`, ROOTFS.replace(/0$/, '1')];
    const conf = `/etc/pve/lxc/${VMID}.conf`;
    const old = readFileSync(conf, 'utf8');
    writeFileSync(conf, `${old}mp0: local-zfs:subvol-${VMID}-disk-1,mp=/srv\n`);
    asRoot(`truncate -s 8M ${image}; mkfs.ext4 -q ${image}; mkdir ${small}; mount -o loop ${image} ${small}`);
    try {
      asRoot(`
        cd ${small}; mkdir -p .zfs/snapshot/${SNAP}; echo mine > big
        head -c 4M /dev/urandom > .zfs/snapshot/${SNAP}/big; chown -R 100000:100000 .`);
      const answer = await restore('/srv/big');
      expect(answer.error).toMatchObject({ kind: 'conflict', why: expect.stringContaining('the volume is full') });
      expect(readFileSync(`${small}/big`, 'utf8')).toBe('mine\n');
      expect(asRoot(`ls -A ${small}`).split('\n').filter(Boolean).sort()).toEqual(['.zfs', 'big', 'lost+found']);
    } finally {
      writeFileSync(conf, old);
      sh('umount', small);
      sh('rmdir', small);
    }
  });
});
