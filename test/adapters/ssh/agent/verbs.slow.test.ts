import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { describe, expect, test, vi } from 'vitest';
import { awaitedLater } from '../../../support/awaited-later.ts';
import { eachTestHasContainer, expectKind, MARKER, node, openInstead, result } from './container.ts';
import { OPEN_CONFIG } from './world.ts';

/** Each verb of the node's program, apart from accounts and files. */
eachTestHasContainer();

describe('commands', () => {
  test('see none of the caller’s environment', async () => {
    await result('ct.users', { vmid: 103 });
    for (const { env } of node.calls()) expect(Object.keys(env).sort()).toEqual(['LANG', 'LC_ALL', 'PATH']);
  });

  test('run inside with a time limit of their own and without the node’s environment', async () => {
    await result('ct.users', { vmid: 103 });
    for (const { argv } of node.calls())
      expect(argv.slice(0, 7)).toEqual(['-n', '103', '--clear-env', '--', 'timeout', '-k', '5']);
  });

  test('that say too much are ended', async () => {
    openInstead({ output: 1000 });
    node.guest(103, 'hostname: web\n');
    node.write('root/etc/passwd', 'x'.repeat(100_000));
    node.write('root/etc/shadow', '');
    node.write('root/etc/group', '');
    expect(expectKind(await node.ask('ct.users', { vmid: 103 }), 'refused')).toContain('printed too much');
  });

  test('that hang are ended with everything they started', async () => {
    openInstead({ wait: -9 });
    node.guest(103, 'hostname: web\n');
    writeFileSync(join(node.folder, 'lxc-attach'), '#!/bin/sh\nsleep 300 & echo $! > "$(dirname "$0")/pid"; wait\n', {
      mode: 0o755,
    });
    expect(expectKind(await node.ask('ct.users', { vmid: 103 }), 'refused')).toContain('took too long');
    const pid = Number(node.read('pid'));
    const state = (): string => {
      try {
        return readFileSync(`/proc/${pid}/stat`, 'utf8').split(') ')[1]![0]!;
      } catch {
        return 'gone';
      }
    };
    // An orphan that init has not collected yet is as dead as one that is gone.
    await expect.poll(state, { timeout: 5000 }).toMatch(/^(Z|X|gone)$/);
  });

  test('answer with escaped control characters only', async () => {
    node.write('root/etc/passwd', 'olga:x:1000:1000:\u001b[31mred\u202e\u0007:/home/olga:/bin/bash\n');
    const { users } = await result('ct.users', { vmid: 103 });
    expect(users[0].note).toBe('\\x1b[31mred\u202e\\x07');
  });
});

describe('zfs.snapshots', () => {
  test('tells every snapshot by class, and which of them the GUI hides', async () => {
    node.guest(
      103,
      'rootfs: local-zfs:subvol-103-disk-0,size=8G\nmp0: tank:subvol-103-disk-1,mp=/srv\n\n[before_upgrade]\nrootfs: x\n',
    );
    node.write(
      'datasets',
      [
        'rpool/data\tfilesystem\t1\t2\tyes\t/rpool/data',
        'rpool/data/subvol-103-disk-0\tfilesystem\t11\t22\tyes\t/rpool/data/subvol-103-disk-0',
        'tank/subvol-103-disk-1\tfilesystem\t33\t44\tyes\t/tank/subvol-103-disk-1',
        'rpool/data/subvol-1031-disk-0\tfilesystem\t1\t1\tyes\t/x',
      ].join('\n'),
    );
    const row = (name: string, guid: string) =>
      `rpool/data/subvol-103-disk-0@${name}\t1654128007\t65536\t3121152\t${guid}\t0`;
    node.write(
      'snapshots',
      [
        row('autohourly220602000007', '18296906787995312180'),
        row('before_upgrade', '2'),
        row('__replicate_103-0_1654177504__', '3'),
        row('vzdump', '4'),
        row('autofoo220602000007', '5'),
        'rpool/data/subvol-999-disk-0@foreign\t1\t1\t1\t6\t0',
        'rpool/data/subvol-103-disk-0@a name\t1\t1\t1\t7\t0',
      ].join('\n'),
    );
    const told = await result('zfs.snapshots', { vmid: 103 });
    expect(told.volumes.map((volume: { role: string; volume: string }) => [volume.volume, volume.role])).toEqual([
      ['subvol-103-disk-0', 'rootfs'],
      ['subvol-103-disk-1', 'mp0'],
    ]);
    expect(
      told.snapshots.map((one: { name: string; class: string; hidden: boolean }) => [one.name, one.class, one.hidden]),
    ).toEqual([
      ['autohourly220602000007', 'autosnap', true],
      ['before_upgrade', 'manual', false],
      ['__replicate_103-0_1654177504__', 'replication', true],
      ['vzdump', 'vzdump', true],
      ['autofoo220602000007', 'manual', true],
      ['a name', 'manual', true],
    ]);
    expect(told.snapshots[0].guid).toBe('18296906787995312180');
  });

  test('finds a replica whose guest lives on another node, and none where there is none', async () => {
    node.write('datasets', 'rpool/data/subvol-107-disk-0\tfilesystem\t1\t2\tyes\t/rpool/data/subvol-107-disk-0\n');
    node.write('snapshots', 'rpool/data/subvol-107-disk-0@__replicate_107-0_1__\t1\t1\t1\t6\t0\n');
    const told = await result('zfs.snapshots', { vmid: 107 });
    expect([told.here, told.snapshots.length, told.snapshots[0].hidden]).toEqual([false, 1, true]);
    node.write('datasets', `${node.read('datasets')}tank\tfilesystem\t1\t2\tyes\t/tank\n`);
    expect(await result('zfs.snapshots', { vmid: 108 })).toMatchObject({ volumes: [], snapshots: [] });
  });

  test('is unavailable where zfs answers nothing', async () => {
    expect(expectKind(await node.ask('zfs.snapshots', { vmid: 103 }), 'unavailable')).toContain(
      'dataset does not exist',
    );
  });
});

describe('ct.features', () => {
  const docker = { vmid: 103, nesting: true, keyctl: true };
  test('sets what no token may, keeps the rest, and probes', async () => {
    node.guest(103, 'features: fuse=1,mount=nfs;cifs\nunprivileged: 1\n');
    expect(await result('ct.features', docker, 'probe')).toMatchObject({ state: 'absent' });
    expect(await result('ct.features', docker)).toMatchObject({
      changed: true,
      restart: true,
      features: 'fuse=1,keyctl=1,mount=nfs;cifs,nesting=1',
    });
    expect(await result('ct.features', docker, 'probe')).toMatchObject({ state: 'already' });
    expect(await result('ct.features', docker)).toMatchObject({ changed: false });
    expect(await result('ct.features', { vmid: 103, nesting: true, keyctl: false }, 'probe')).toMatchObject({
      state: 'partial',
    });
    expect(node.calls()).toHaveLength(1);
  });

  test('refuses privileged and locked containers, and a request for nothing', async () => {
    node.guest(103, 'hostname: x\n');
    expect(expectKind(await node.ask('ct.features', docker), 'refused')).toContain('privileged');
    node.guest(103, 'unprivileged: 1\nlock: backup\n');
    expect(expectKind(await node.ask('ct.features', docker), 'conflict')).toContain('locked (backup)');
    expectKind(await node.ask('ct.features', { vmid: 103 }), 'bad-input');
    expect(node.calls()).toEqual([]);
  });
});

describe('ct.unlock', () => {
  const upid = 'UPID:ovh1:00FFFFFF:00000001:5F00000A:vzcreate:103:bot@pve!chatops:';
  const unlock = (extra: object = {}, mode = 'run') =>
    node.ask('ct.unlock', { vmid: 103, marker: MARKER, ...extra }, mode);
  const lockedWith = (text: string) => node.guest(103, text);
  const ended = (id = upid) => {
    mkdirSync(join(node.folder, 'tasks/A'), { recursive: true });
    writeFileSync(join(node.folder, 'tasks/A', id), 'TASK ERROR: received interrupt\n');
  };

  test('takes the lock of a create that carries our marker', async () => {
    lockedWith('#bascule%3Arun-1 made for olga\nhostname: x\nlock: create\n');
    expect((await unlock({}, 'probe')).answer.result.state).toBe('absent');
    expect((await unlock()).answer.result).toMatchObject({
      changed: true,
      evidence: `its description carries ${MARKER}`,
    });
    expect(node.read('guests/103.conf')).not.toContain('lock');
    expect((await unlock({}, 'probe')).answer.result.state).toBe('already');
    expect((await unlock()).answer.result).toMatchObject({ changed: false });
  });

  test('takes a bare lock only with the ended task that left it', async () => {
    lockedWith('lock: create\n');
    expect(expectKind(await unlock(), 'forbidden')).toContain('only the task');
    expect(expectKind(await unlock({ upid }), 'forbidden')).toContain('unknown on this node');
    expect(expectKind(await unlock({ upid: upid.replace(':103:', ':104:') }), 'forbidden')).toContain(
      'did not create this guest',
    );
    ended();
    expect((await unlock({ upid })).answer.result).toMatchObject({ changed: true });
  });

  test('leaves a create alone that still runs', async () => {
    lockedWith('#bascule%3Arun-1\nlock: create\n');
    const start = readFileSync('/proc/self/stat', 'utf8').split(') ')[1]!.split(' ')[19]!;
    const hex = (value: number): string => value.toString(16).toUpperCase().padStart(8, '0');
    const live = `UPID:ovh1:${hex(process.pid)}:${hex(Number(start))}:5F00000A:vzcreate:103:bot@pve!chatops:`;
    writeFileSync(join(node.folder, 'tasks/active'), `${live} 0\n`);
    expect(expectKind(await unlock(), 'conflict')).toContain('still running');
    writeFileSync(join(node.folder, 'tasks/active'), `${live.replace(hex(Number(start)), '00000001')} 0\n`);
    expect((await unlock()).answer.result).toMatchObject({ changed: true });
  });

  test.each([
    ['another marker', '#bascule%3Arun-2\nhostname: x\nlock: create\n'],
    ['our marker as the beginning of another', '#bascule%3Arun-12\nhostname: x\nlock: create\n'],
    ['no marker and a finished config', 'hostname: x\nlock: create\n'],
    ['another lock', '#bascule%3Arun-1\nlock: backup\n'],
  ])('refuses a guest with %s', async (_, config) => {
    lockedWith(config);
    ended();
    expectKind(await unlock({ upid }), 'forbidden');
    expect(node.calls()).toEqual([]);
  });
});

describe('ct.script', () => {
  const script = { vmid: 103, run: 'run-1', script: '#!/bin/sh\necho done; echo oops >&2; exit 3\n' };

  test('runs at most once per run, keeps its end, and hands back its output', async () => {
    expect(await result('ct.script', script, 'probe')).toMatchObject({ state: 'absent' });
    const ran = await result('ct.script', script);
    expect(ran).toMatchObject({ exit: 3, stdout: { text: 'done\n', cut: false } });
    expect(await result('ct.script', script, 'probe')).toMatchObject({ state: 'partial' });
    expect(expectKind(await node.ask('ct.script', script), 'conflict')).toContain('already started');
  });

  describe('in a container that was just started', () => {
    const route = 'Iface\tDestination\tGateway\neth0\t0001000A\t00000000\n';
    const put = (path: string, text: string): void => {
      mkdirSync(dirname(node.inside(path)), { recursive: true });
      writeFileSync(node.inside(path), text);
    };
    const given = (net0: string): void => node.guest(103, `rootfs: local-zfs:subvol-103-disk-0\nnet0: ${net0}\n`);
    const asked = (what: string): number => node.calls().filter(({ argv }) => argv.includes(what)).length;

    test('waits until there is a way out, and the host of its packages has an address', async () => {
      given('name=eth0,bridge=vmbr0,ip=10.1.0.103/16,gw=10.1.0.1');
      put('proc/net/route', route);
      put('etc/apt/sources.list', '# http://old.invalid\ndeb http://packages.invalid/debian trixie main\n');
      put('etc/hosts', '10.1.0.5 packages.invalid\n');
      const ran = awaitedLater(result('ct.script', script));
      await vi.waitFor(() => expect(asked('/proc/net/route')).toBeGreaterThan(1), 100_000);
      const chmodOnly = 1;
      expect(asked('/var/lib/bascule/scripts/run-1/script')).toBe(chmodOnly);
      put('proc/net/route', `${route}eth0\t00000000\t0100000A\n`);
      expect(await ran).toMatchObject({ exit: 3, unready: null });
      expect(asked('packages.invalid')).toBe(1);
    });

    test('begins all the same after a while, and tells what was missing', async () => {
      openInstead({ readyWait: 0 });
      given('name=eth0,bridge=vmbr0,ip=dhcp');
      put('proc/net/route', route);
      expect(await result('ct.script', script)).toMatchObject({ exit: 3, unready: 'it had no default route' });
      put('proc/net/route', `${route}eth0\t00000000\t0100000A\n`);
      put('etc/apt/sources.list.d/debian.sources', 'Types: deb\nURIs: https://me:pw@mirror.invalid:8443/debian\n');
      expect(await result('ct.script', { ...script, run: 'run-2' })).toMatchObject({
        unready: 'it did not know the address of mirror.invalid, where its packages come from',
      });
    });

    test('looks up no host of packages that is given by its address', async () => {
      openInstead({ readyWait: 0 });
      given('name=eth0,bridge=vmbr0,ip=dhcp');
      put('proc/net/route', `${route}eth0\t00000000\t0100000A\n`);
      const addresses = 'deb http://192.0.2.5:3142/debian trixie main\ndeb http://[2001:db8::5]/debian trixie main\n';
      put('etc/apt/sources.list', addresses);
      expect(await result('ct.script', script)).toMatchObject({ exit: 3, unready: null });
      put('etc/apt/sources.list', `${addresses}deb https://mirror.invalid/debian trixie main\n`);
      expect(await result('ct.script', { ...script, run: 'run-2' })).toMatchObject({
        unready: expect.stringContaining('mirror.invalid'),
      });
    });

    test('waits for no network where it is given none', async () => {
      given('name=eth0,bridge=vmbr9,ip=192.168.9.3/24');
      expect(await result('ct.script', script)).toMatchObject({ exit: 3, unready: null });
    });
  });

  test('that was begun and has no end is unknown, for a person to look at', async () => {
    mkdirSync(node.inside('var/lib/bascule/scripts/run-1'), { recursive: true });
    expect(await result('ct.script', script, 'probe')).toMatchObject({ state: 'unknown' });
    expectKind(await node.ask('ct.script', script), 'conflict');
  });

  test('gives the end of a long output', async () => {
    const long = await result('ct.script', { ...script, script: '#!/bin/sh\nseq 1 20000\n' });
    expect(long.exit).toBe(0);
    expect(long.stdout.cut).toBe(true);
    expect(long.stdout.text.endsWith('19999\n20000\n')).toBe(true);
    expect(await result('ct.script', script, 'probe')).toMatchObject({ state: 'done' });
  });

  test('is limited to known scripts where the node says so', async () => {
    node.allow({ ...OPEN_CONFIG, scripts: ['0'.repeat(64)] });
    expectKind(await node.ask('ct.script', script), 'forbidden');
    expect(node.calls()).toEqual([]);
  });
});
