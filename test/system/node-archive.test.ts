import { spawn } from 'node:child_process';
import { createHash } from 'node:crypto';
import { existsSync, mkdirSync, readFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { buffer } from 'node:stream/consumers';
import { afterAll, beforeAll, beforeEach, describe, expect, test } from 'vitest';
import { openSsh } from '../../adapters/ssh/index.ts';
import { nodeReader } from '../../adapters/ssh/reader.ts';
import { nodeWriter } from '../../adapters/ssh/writer.ts';
import { systemClock } from '../../src/core/clock.ts';
import { Failed, failure } from '../../src/core/failure.ts';
import { fingerprint } from '../bench/openssh.ts';
import { asRoot, describeTree, host, makeNeighbour, NEIGHBOUR, snatching, swapping } from './node/file-tree-checks.ts';
import { openManyCalls } from './node/many-calls.ts';
import { openRealNode, type RealNode, ROOTFS, reasonToSkip, STAGE_TIMEOUT, VMID } from './node/real-node.ts';

/**
 * Files that come from elsewhere: packed out of a snapshot by the helper of one node, unpacked by that of another, with
 * archives that somebody made to reach further than their target.
 */
const SNAP = 'autohourly261121000007';
const snapshot = `${ROOTFS}/.zfs/snapshot/${SNAP}`;

describe.skipIf(reasonToSkip() !== undefined)('an archive from elsewhere', () => {
  let realNode: RealNode;
  let counter = 0;
  beforeAll(async () => {
    realNode = await openRealNode();
    makeNeighbour();
  }, STAGE_TIMEOUT);
  afterAll(() => realNode?.close());

  const sha256 = (bytes: Uint8Array): string => createHash('sha256').update(bytes).digest('hex');
  /** The request and what follows it, as the bot sends them. */
  const framed = (request: object, archive: Uint8Array): Buffer => {
    const text = Buffer.from(JSON.stringify(request));
    return Buffer.concat([Buffer.from(`+${text.length}\n`), text, archive]);
  };
  const argsOf = (path: string, archive: Uint8Array, extra: object = {}) => {
    counter += 1;
    const stamp = `20261121T${100_000 + counter}Z`;
    const sum = { bytes: archive.length, sha256: sha256(archive) };
    return { vmid: VMID, run: `unpack-${counter}`, path, from: 'ovh3:x', overwrite: true, stamp, ...sum, ...extra };
  };
  const send = async (args: object, archive: Uint8Array) => {
    const request = { v: 1, id: 'run-1', verb: 'file.unpack', mode: 'run', args };
    const { stdout, stderr } = await realNode.ssh(['bascule@127.0.0.1'], framed(request, archive));
    if (stdout === '') throw new Error(`no answer: ${stderr}`);
    return JSON.parse(stdout);
  };
  const unpack = (path: string, archive: Uint8Array, extra: object = {}) => send(argsOf(path, archive, extra), archive);
  const pack = async (path: string): Promise<{ archive: Buffer; told: Record<string, unknown> }> => {
    const args = { vmid: VMID, path, from: SNAP, volume: `subvol-${VMID}-disk-0` };
    const { result, error } = await realNode.ask('file.pack', args);
    expect(error).toBeUndefined();
    const request = { v: 1, id: 'run-1', verb: 'file.pack', mode: 'run', args: { ...args, bytes: result.bytes } };
    const { bytes, code } = await realNode.ssh(['bascule@127.0.0.1'], JSON.stringify(request));
    expect(code).toBe(0);
    const archive = bytes.subarray(bytes.indexOf('\n') + 1);
    expect([archive.length, sha256(archive)]).toEqual([result.bytes, result.sha256]);
    return { archive, told: result };
  };
  /** Made by hand in a folder of its own, as hostile as tar lets it be. */
  const crafted = (script: string): Buffer => {
    const folder = join(realNode.folder, `crafted-${counter}`);
    rmSync(folder, { recursive: true, force: true });
    mkdirSync(folder);
    asRoot(`cd ${folder}; ${script}`);
    return readFileSync(join(folder, 'a.tar'));
  };
  /** Everything of the container but what a restore is about. */
  const container = (): string =>
    asRoot(
      `cd ${ROOTFS}; find . -xdev \\( -path ./etc/app -o -path ./.zfs -o -path ./proc -o -path ./sys -o -path ./dev \\) -prune -o -type f -printf '%p %m %U %G %s %T@\\n' | sort`,
    );

  const state = (): string => asRoot(`ls -A ${ROOTFS}/etc`) + describeTree(`${ROOTFS}/etc/app`);

  beforeEach(() => {
    asRoot(`rm -rf ${ROOTFS}/etc/app*`);
    expect(realNode.snapshot(SNAP)).toBe(snapshot);
    mkdirSync(`${snapshot}/etc/app/sub`, { recursive: true });
    asRoot(`
      printf 'old words\\n' > ${snapshot}/etc/app/app.conf
      cp /usr/bin/true ${snapshot}/etc/app/sub/captrue
      truncate -s 50M ${snapshot}/etc/app/sub/sparse; echo end >> ${snapshot}/etc/app/sub/sparse
      echo odd > ${snapshot}/etc/app/sub/"it's \\$(touch bascule-was-here)"
      echo odd > ${snapshot}/etc/app/sub/$'new\\nline'
      echo odd > ${snapshot}/etc/app/sub/-rf
      echo odd > ${snapshot}/etc/app/sub/$'\\xffbytes'
      ln -s /etc/shadow ${snapshot}/etc/app/sub/link
      mkfifo ${snapshot}/etc/app/sub/fifo
      echo hard > ${snapshot}/etc/app/sub/hard1; ln ${snapshot}/etc/app/sub/hard1 ${snapshot}/etc/app/sub/hard2
      setfattr -n user.note -v hello ${snapshot}/etc/app/app.conf
      find ${snapshot}/etc/app -exec chown -h 100000:100000 {} +
      chown 100033:100033 ${snapshot}/etc/app/app.conf; chmod 4711 ${snapshot}/etc/app/sub/hard1
      lxc-usernsexec -m u:0:100000:65536 -m g:0:100000:65536 -- setcap cap_net_raw=ep ${snapshot}/etc/app/sub/captrue
      setfacl -m u:100034:rw ${snapshot}/etc/app/app.conf
      touch -hd '2020-01-02 03:04:05.678901' ${snapshot}/etc/app/app.conf ${snapshot}/etc/app/sub/*
      cp -a ${snapshot}/etc/app ${ROOTFS}/etc/app
      printf 'new words, longer\\n' > ${ROOTFS}/etc/app/app.conf`);
    realNode.seal(SNAP);
  });

  test.each(['running', 'stopped'])(
    'comes into a %s container as it was: owner, mode, times, ACL, attributes, capabilities, links, holes, odd names',
    async (state) => {
      realNode.container(state === 'running' ? 'start' : 'stop');
      const [before, others] = [host(), container()];
      const { archive, told } = await pack('/etc/app');
      expect(told).toMatchObject({ sockets: 0 });
      expect(archive.length).toBeLessThan(1_000_000);
      const tree = await unpack('/etc/app', archive);
      expect(tree.error).toBeUndefined();
      expect(describeTree(`${ROOTFS}/etc/app`)).toBe(describeTree(`${snapshot}/etc/app`));
      expect(Number(asRoot(`stat -c %b ${ROOTFS}/etc/app/sub/sparse`))).toBeLessThan(200);
      expect(readFileSync(`${ROOTFS}${tree.result.kept}/app.conf`, 'utf8')).toBe('new words, longer\n');
      expect(existsSync('/bascule-was-here')).toBe(false);

      const undone = await realNode.ask('file.undo', { vmid: VMID, run: `unpack-${counter}` });
      expect(undone.result).toMatchObject({ changed: true, back: '/etc/app' });
      expect(readFileSync(`${ROOTFS}/etc/app/app.conf`, 'utf8')).toBe('new words, longer\n');

      const one = await pack('/etc/app/app.conf');
      const args = argsOf('/etc/app/app.conf', one.archive, { overwrite: false });
      const beside = await send(args, one.archive);
      expect(beside.result).toMatchObject({ kept: null, changed: true });
      expect(readFileSync(`${ROOTFS}${beside.result.restored}`, 'utf8')).toBe('old words\n');
      expect((await realNode.ask('file.unpack', args, 'probe')).result).toMatchObject({ state: 'done' });
      expect((await send(args, one.archive)).result).toMatchObject({ changed: false });
      asRoot(`rm -rf ${ROOTFS}/etc/app.*`);
      expect([host(), container()]).toEqual([before, others]);
    },
  );

  test('goes from one helper to the other through the bot, which tells how far it has come', async () => {
    realNode.container('start');
    asRoot(
      `btrfs -q property set -ts ${snapshot} ro false; head -c 200M /dev/urandom > ${snapshot}/etc/app/big; chown 100000:100000 ${snapshot}/etc/app/big`,
    );
    realNode.seal(SNAP);
    const quiet = () => undefined;
    const shell = openSsh({
      nodes: {
        node: { host: '127.0.0.1', port: realNode.port, hostKeys: [fingerprint(join(realNode.folder, 'host.pub'))] },
      },
      user: 'bascule',
      key: readFileSync(join(realNode.folder, 'bot'), 'utf8'),
      clock: systemClock,
      log: { info: quiet, warn: quiet, error: quiet },
    });
    try {
      const view = nodeReader(shell, 'off', systemClock);
      const of = { vmid: VMID, path: '/etc/app/big', from: SNAP, volume: `subvol-${VMID}-disk-0` };
      const { guid } = (await view.versions('node', VMID, { path: of.path })).versions.find(
        ({ from }) => from === SNAP,
      )!;
      const { bytes, sha256: sum } = await view.measureArchive('node', { ...of, guid });
      const args = { ...argsOf('/etc/app/big', Buffer.alloc(0)), bytes, sha256: sum };
      const call = { cluster: 'off', node: 'node', verb: 'file.unpack', args, seconds: 600 } as const;
      const log: string[] = [];
      // Ten times the hours, so that there is something to tell.
      const clock = { ...systemClock, now: () => systemClock.now() * 10 };
      const writer = nodeWriter(shell, 'off', clock);
      const answer = await writer.send(
        call,
        args.run,
        (line) => log.push(line),
        view.streamArchive('node', { ...of, guid, bytes }),
      );
      expect(answer.says).toBe('restored as /etc/app/big');
      expect(log.join()).toMatch(/\d+ of 201 MiB sent/);
      expect(asRoot(`cmp ${ROOTFS}/etc/app/big ${snapshot}/etc/app/big`)).toBe('');
      expect(await writer.probe(call, args.run)).toMatchObject({ state: 'done' });

      const next = { ...call, args: { ...args, run: 'broken', stamp: '20261122T000000Z' } };
      const broken = async function* () {
        yield new Uint8Array(70_000);
        throw new Failed(failure('unavailable', { what: 'w', why: 'the source is gone', next: 'n' }));
      };
      await expect(writer.send(next, 'broken', undefined, broken())).rejects.toMatchObject({
        failure: { why: 'what was to be sent broke off: the source is gone', sent: 'refused' },
      });
      expect(await writer.probe(next, 'broken')).toMatchObject({ state: 'absent' });
      await expect(buffer(view.streamArchive('node', { ...of, guid: '1', bytes }))).rejects.toMatchObject({
        failure: { kind: 'changed' },
      });
    } finally {
      await shell.close();
    }
  });

  test('is packed out of the replica of a privileged container, whose files are of the node’s own root', async () => {
    const elsewhere = '/etc/pve/nodes/other/lxc';
    const there = `${NEIGHBOUR}/.zfs/snapshot/s1`;
    asRoot(`
      mkdir -p ${elsewhere} ${there}/etc; printf 'hostname: x\nrootfs: local-zfs:subvol-990104-disk-0\n' > ${elsewhere}/990104.conf
      echo mine > ${there}/etc/secret; chmod 600 ${there}/etc/secret`);
    try {
      const of = { vmid: 990_104, volume: 'subvol-990104-disk-0', path: '/etc/secret', from: 's1' };
      expect((await realNode.ask('file.pack', of)).result).toMatchObject({ bytes: 10_240, sockets: 0 });
      // What a node that failed still has is in no snapshot.
      asRoot(`mkdir -p ${NEIGHBOUR}/etc; echo newer > ${NEIGHBOUR}/etc/secret; chmod 600 ${NEIGHBOUR}/etc/secret`);
      expect((await realNode.ask('file.pack', { ...of, from: 'live' })).result).toMatchObject({ bytes: 10_240 });
      rmSync(`${elsewhere}/990104.conf`);
      expect((await realNode.ask('file.pack', of)).error).toMatchObject({ kind: 'refused' });
    } finally {
      asRoot(`rm -rf /etc/pve/nodes ${NEIGHBOUR}/.zfs ${NEIGHBOUR}/etc/secret`);
    }
  });

  describe('that is hostile touches nothing but its target:', () => {
    let before: readonly string[];
    beforeEach(() => {
      before = [host(), container()];
    });
    const refused = async (archive: Buffer, why?: string) => {
      const was = describeTree(`${ROOTFS}/etc/app`);
      const { error } = await unpack('/etc/app', archive);
      expect(error).toMatchObject({ kind: 'refused' });
      if (why !== undefined) expect(error.why).toContain(why);
      expect(describeTree(`${ROOTFS}/etc/app`)).toBe(was);
      expect([host(), container()]).toEqual(before);
      expect(asRoot(`ls -A ${ROOTFS}/etc`)).not.toContain('.restore-');
    };
    const tar = 'tar --numeric-owner --owner=0 --group=0 -P -cf a.tar';

    test.each([
      ['an absolute name', `echo x > x; ${tar} --transform='s|^x$|/etc/passwd|' x`],
      ['a name with ..', `mkdir app; echo x > x; ${tar} --transform='s|^x$|app/../../shadow|' app x`],
      ['another name beside its own', `mkdir app; echo x > shadow; ${tar} app shadow`],
      ['nothing', `${tar} -T /dev/null`],
      [
        'a link in place of its folder, and a file in it',
        `ln -s ../../etc app; echo x > x; ${tar} --transform='flags=r;s|^x$|app/shadow|' app x`,
      ],
      [
        'a link upwards, and a file behind it',
        `mkdir app; ln -s ../.. app/up; echo x > x; ${tar} --transform='flags=r;s|^x$|app/up/etc/evil|' app x`,
      ],
      [
        'a link to the process, and a file behind it',
        `mkdir app; ln -s /proc/1/root/dst/etc app/up; echo x > x; ${tar} --transform='flags=r;s|^x$|app/up/evil|' app x`,
      ],
      [
        'a hard link to a file outside',
        `mkdir app; echo x > x; ln x app/h; ${tar} --transform='flags=h;s|^x$|/etc/shadow|' --transform='flags=r;s|^x$|app/x|' x app`,
      ],
      ['a device', `mkdir app; mknod app/disk b 7 0; ${tar} app`],
      ['one name twice', `mkdir app; echo 1 > app/a; echo 2 > b; ${tar} --transform='s|^b$|app/a|' app/a b`],
    ])('%s', async (_, script) => {
      await refused(crafted(script));
    });

    test('bytes that are no archive, or a packed one', async () => {
      await refused(Buffer.alloc(70_000, 'x'));
      await refused(crafted('mkdir app; head -c 300000 /dev/zero > app/zero; tar -czf a.tar app'));
    });

    test('what is set-uid belongs to the container, and a hole of 1 TiB takes no room', async () => {
      const archive = crafted(
        `mkdir app; cp /usr/bin/true app/root; chmod 4755 app/root; truncate -s 1T app/huge; ${tar} --sparse --format=posix app`,
      );
      expect((await unpack('/etc/app', archive)).error).toBeUndefined();
      expect(asRoot(`stat -c '%u %a' ${ROOTFS}/etc/app/root`)).toBe('100000 4755\n');
      expect(asRoot(`stat -c '%s %b' ${ROOTFS}/etc/app/huge`)).toBe('1099511627776 0\n');
      asRoot(`rm -rf ${ROOTFS}/etc/app.*`);
      expect([host(), container()]).toEqual(before);
    });
  });

  test.each(['running', 'stopped'])(
    'unpacked 100 times while the root of a %s container swaps folders for links, reaches nothing else',
    async (state) => {
      realNode.container(state === 'running' ? 'start' : 'stop');
      const race = `${ROOTFS}/etc/race`;
      asRoot(`mkdir ${race}; chown 100000:100000 ${race}; ln -sfn /etc ${race}.link`);
      const before = host();
      const archive = crafted(
        'mkdir evil; echo x > evil/bascule-victim; tar --numeric-owner --owner=0 --group=0 -cf a.tar evil',
      );
      const ends = new Map<string, number>();
      const call = openManyCalls();
      for (const attack of [() => swapping(race, `${race}.link`), () => snatching(race, '/etc')]) {
        const stop = await attack();
        for (let tries = 0; tries < 50; tries += 1) {
          const request = {
            v: 1,
            id: 'race',
            verb: 'file.unpack',
            mode: 'run',
            args: argsOf('/etc/race/evil', archive),
          };
          const { ok, error } = JSON.parse(await call(framed(request, archive)));
          const end = ok ? 'restored' : error.kind;
          ends.set(end, (ends.get(end) ?? 0) + 1);
        }
        await stop();
      }
      console.log(`${state}: ${JSON.stringify(Object.fromEntries(ends))}`);
      expect(ends.size).toBeGreaterThan(1);
      expect(ends.has('internal')).toBe(false);
      expect(asRoot(`ls -A ${ROOTFS}/etc`)).not.toMatch(/^(evil|bascule-victim|[.]restore-)/m);
      asRoot(`rm -rf ${race} ${race}.link`);
      expect(host()).toBe(before);
    },
  );

  test('that is not the approved one, or ends early, or is too large, changes nothing', async () => {
    const { archive } = await pack('/etc/app');
    const was = state();
    const changed = await send(
      argsOf('/etc/app', archive),
      Buffer.concat([archive.subarray(0, -9), Buffer.alloc(9, 1)]),
    );
    expect(changed.error).toMatchObject({ kind: 'changed' });
    const short = await send(argsOf('/etc/app', archive), archive.subarray(0, 9000));
    expect(short.error).toMatchObject({
      kind: 'refused',
      why: `only 9000 of ${archive.length} bytes of the archive arrived`,
    });
    expect((await unpack('/etc/app', archive, { bytes: 2 ** 31 })).error).toMatchObject({ kind: 'bad-input' });
    expect(state()).toBe(was);
  });

  test('whose sender or whose helper is killed half way is as if it never came, and the next try is whole', async () => {
    const { archive } = await pack('/etc/app');
    const was = state();
    const args = argsOf('/etc/app', archive);
    const request = { v: 1, id: 'run-1', verb: 'file.unpack', mode: 'run', args };
    const probe = async () => (await realNode.ask('file.unpack', args, 'probe')).result;
    const until = async (state: string, evidence: string) => {
      for (;;) {
        const seen = await probe();
        if (seen.state === state && seen.evidence.includes(evidence)) return;
        await new Promise((resolve) => setTimeout(resolve, 50));
      }
    };
    const half = framed(request, archive.subarray(0, archive.length / 2));
    for (const end of ['sender', 'helper']) {
      const child = spawn('/usr/local/sbin/bascule-node', [], { stdio: ['pipe', 'ignore', 'ignore'] });
      child.stdin.on('error', () => undefined);
      child.stdin.write(half);
      await until('unknown', 'under way');
      if (end === 'sender') child.stdin.end();
      else child.kill('SIGKILL');
      await until('absent', 'nothing of it is left');
      expect(state()).toBe(was);
    }
    // The node lost its power: nobody could tidy up.
    const token = createHash('sha256').update(`${args.run} ${args.stamp}`).digest('hex').slice(0, 8);
    asRoot(
      `cd ${ROOTFS}/etc; mkdir -p .restore-${args.stamp}-${token}/app/half; chown -R 100000:100000 .restore-*; chmod 700 .restore-*`,
    );
    expect(await probe()).toMatchObject({ state: 'absent', evidence: expect.stringContaining('clears it away') });
    expect((await send(args, archive)).result).toMatchObject({ changed: true, restored: '/etc/app' });
    expect(describeTree(`${ROOTFS}/etc/app`)).toBe(describeTree(`${snapshot}/etc/app`));
    expect(asRoot(`ls -A ${ROOTFS}/etc`)).not.toContain('.restore-');
  });
});
