import { generateKeyPairSync } from 'node:crypto';
import { mkdirSync, readFileSync, rmSync, symlinkSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { nodeVerbs } from '../../../../adapters/ssh/agent/program.ts';
import {
  all,
  allow,
  alone,
  both,
  conf,
  eachTestHasBoth,
  ids,
  key,
  locked,
  marker,
  modes,
  put,
  real,
  request,
  roots,
  simulator,
  stopped,
} from '../../ssh/agent/both.ts';

/** The simulator's bascule-node against the real one: what it tells, accounts, keys and settings of containers. */
eachTestHasBoth();

describe('both tell the same', () => {
  test('of themselves', async () => {
    const said = await both('hello', {});
    expect(said.known).toEqual(nodeVerbs());
  });

  test('of what the node does not allow', async () => {
    allow({ verbs: ['hello'], sudo: false, jump: [] });
    await both('hello', {});
    expect(await both('ct.users', ids)).toMatchObject({ kind: 'forbidden' });
    allow({ sudo: false, scripts: ['0'.repeat(64)] });
    expect(await both('ct.user.ensure', { ...ids, user: 'alice', marker, sudo: true })).toMatchObject({
      kind: 'forbidden',
    });
    expect(await both('ct.script', { ...ids, run: 'r', script: '#!/bin/sh\n' })).toMatchObject({ kind: 'forbidden' });
  });

  test('of a guest that is not there, and one that is stopped', async () => {
    const args = { user: 'alice', marker, lines: [] };
    const about = (vmid: number) => [
      request('ct.users', { vmid }),
      request('ct.keys.set', { vmid, ...args }, 'probe'),
      request('ct.script', { vmid, run: 'r', script: '#!/bin/sh\n' }),
    ];
    const elsewhere = await all([...about(102), request('file.versions', { vmid: 102, path: '/x' })]);
    for (const { kind } of elsewhere) expect(kind).toBe('not-found');
    stopped();
    for (const { kind } of await all(about(103))) expect(kind).toBe('conflict');
  });
});

describe('the Perl refuses', () => {
  test('requests that are none, or not allowed', async () => {
    const said = await real.many([
      '',
      'rm -rf /',
      '[]',
      `{"v":1,"id":"a","verb":"hello","args":{"a":${'['.repeat(8)}${']'.repeat(8)}}}`,
      '{"v":2}',
      '{"v":"1"}',
      '{"v":1,"id":"../x"}',
      '{"v":1,"id":"a"}',
      '{"v":1,"id":"a","verb":"ct.destroy"}',
      '{"v":1,"id":"a","verb":"hello","mode":"force"}',
      '{"v":1,"id":"a","verb":"hello"}',
      '{"v":1,"id":"a","verb":"hello","args":[]}',
      '{"v":1,"id":"a","verb":"hello","args":{},"sudo":true}',
      '{"v":1,"id":"a","verb":"hello","args":{"vmid":103}}',
      '{"v":1,"id":"a","verb":"ct.users","args":{"vmid":"103"}}',
      '{"v":1,"id":"a","verb":"ct.users","args":{"vmid":103.5}}',
      '{"v":1,"id":"a","verb":"ct.users","args":{"vmid":1}}',
      '{"v":1,"id":"a","verb":"ct.users","args":{}}',
      '{"v":1,"id":"a","verb":"ct.users","args":{"vmid":104}}',
      '{"v":1,"id":"a","verb":"hello","mode":"probe","args":{}}',
      Buffer.from([0x7b, 0x22, 0xff, 0x22, 0x3a, 0x31, 0x7d]),
      '{"v":1,"id":"a","verb":"\\ud800"}',
    ]);
    for (const { answer } of said) expect(answer.error.kind).toMatch(/^(bad-input|forbidden)$/);
  });

  test('a request that is too large', async () => {
    const large = `{"v":1,"id":"${'x'.repeat(270_000)}"}`;
    const { code, answer } = await real.call(large);
    expect([code, answer.error.why]).toEqual([2, 'the request is larger than 262144 bytes']);
  });
});

describe('both agree on accounts', () => {
  const alice = { ...ids, user: 'alice', marker, sudo: true };

  test('from the first look to the last', async () => {
    put(
      'home/olga/.ssh/authorized_keys',
      `# mine\n${key()} olga@laptop\nfrom="10.0.0.0/8" ${key()} x y\n${key()} ${marker} note\nno key\n`,
    );
    const { users } = await both('ct.users', ids);
    expect(users.map(({ name }: { name: string }) => name)).toEqual(['olga', 'odd']);
    await modes('ct.user.ensure', alice, 'probe', 'dry-run', 'run', 'probe', 'run');
    await modes('ct.user.ensure', { ...alice, sudo: false }, 'probe', 'dry-run', 'run', 'probe');
    await both('ct.user.ensure', { ...alice, marker: 'bascule:run-2', sudo: false }, 'probe');
    await modes('ct.user.remove', { ...ids, user: 'alice', home: 'remove' }, 'probe', 'dry-run', 'run', 'probe', 'run');
    await both('ct.users', ids);
  });

  test('that are locked, and reopened by new keys', async () => {
    const lock = { ...alice, sudo: false, lock: true };
    await modes('ct.user.ensure', lock, 'probe', 'run');
    await both('ct.user.ensure', alice);
    put('home/alice/.ssh/authorized_keys', `${key()} by-hand\n`);
    await modes('ct.user.ensure', lock, 'probe', 'dry-run', 'run', 'probe', 'run');
    await both('ct.users', ids);
    const keys = { ...ids, user: 'alice', marker, lines: [`${key()} ${marker}`] };
    await modes('ct.keys.set', keys, 'probe', 'dry-run', 'run', 'probe');
    expect((await both('ct.users', ids)).users.at(-1)).toMatchObject({ shell: '/bin/bash', keys: [{ marker }] });
    expect(await both('ct.user.ensure', { ...lock, user: 'olga', adopt: true })).toMatchObject({ kind: 'conflict' });
  });

  test('that are not ours, or of the system, or have no sudo to get', async () => {
    const olga = { ...ids, user: 'olga', marker, sudo: false };
    expect(await both('ct.user.ensure', olga)).toMatchObject({ kind: 'conflict' });
    expect(await both('ct.user.ensure', { ...olga, adopt: true })).toMatchObject({ made: false });
    expect(await both('ct.user.remove', { ...ids, user: 'olga', home: 'keep' })).toMatchObject({ kind: 'conflict' });
    for (const user of ['root', 'www-data'])
      expect(await both('ct.user.ensure', { ...olga, user, adopt: true })).toMatchObject({ kind: 'forbidden' });
    for (const root of roots('live')) rmSync(join(root, 'etc/sudoers.d'), { recursive: true });
    expect(await both('ct.user.ensure', alice)).toMatchObject({ kind: 'conflict' });
    await both('ct.user.ensure', { ...alice, user: 'Alice' });
  });

  test('in a container without its files', async () => {
    for (const root of roots('live')) rmSync(join(root, 'etc/shadow'));
    expect((await both('ct.users', ids)).kind).toBe('refused');
  });
});

describe('both agree on keys', () => {
  const olga = { ...ids, user: 'olga', marker };
  const file = 'home/olga/.ssh/authorized_keys';
  const same = () => {
    const [text, mine] = roots('live').map((root) => readFileSync(join(root, file), 'latin1'));
    expect(mine).toBe(text);
    return text;
  };

  test('and accounts only in the container that is meant: the number may be another’s by now', async () => {
    const [mac, other] = ['BC:24:11:00:01:03', 'BC:24:11:99:99:99'];
    const account = { ...ids, user: 'alice' };
    const calls = (of: string) =>
      [
        ['ct.user.ensure', { ...account, marker, sudo: false, mac: of }],
        ['ct.keys.set', { ...account, marker, lines: [], mac: of }],
        ['ct.user.remove', { ...account, home: 'keep', mac: of }],
      ] as const;
    delete simulator.world.guest(103)!.config['net0'];
    for (const [verb, args] of calls(mac)) expect(await both(verb, args)).toMatchObject({ kind: 'changed' });
    const net0 = `name=eth0,bridge=vmbr0,hwaddr=${mac.toLowerCase()},ip=dhcp`;
    simulator.world.guest(103)!.config['net0'] = net0;
    real.guest(103, conf(`net0: ${net0}\n`));
    for (const mode of ['run', 'probe', 'dry-run'])
      for (const [verb, args] of calls(other))
        expect(await both(verb, args, mode)).toMatchObject({
          kind: 'changed',
          why: `its network card net0 is ${mac}, not ${other}: it is another container`,
        });
    for (const [verb, args] of calls(mac)) expect((await both(verb, args, 'probe')).kind).not.toBe('changed');
    expect(await both('ct.user.remove', { ...account, home: 'keep', mac: mac.toLowerCase() })).toMatchObject({
      kind: 'bad-input',
    });
  });

  test('and leave foreign lines byte for byte', async () => {
    put(file, `# mine\n  ${key()} bascule:run-1x \n\tbroken line\r\n${key()} olga, no newline`);
    const lines = [`restrict,pty,expiry-time="20991231Z" ${key()} ${marker}`, `${key()} ${marker}`];
    await modes('ct.keys.set', { ...olga, lines }, 'probe', 'dry-run', 'run', 'probe', 'run');
    expect(same()).toContain('broken line\r\n');
    await modes('ct.keys.set', { ...olga, lines: lines.slice(1) }, 'probe', 'run', 'probe');
    await modes('ct.keys.set', { ...olga, lines: [] }, 'probe', 'run', 'probe');
    same();
  });

  test('and write the end in local time where sshd is too old to know UTC', async () => {
    put('usr/sbin/sshd', 'unknown option -- V\nOpenSSH_8.4p1 Debian-5+deb11u3, OpenSSL 1.1.1w  11 Sep 2023\n');
    put('etc/timezone', 'Europe/Berlin\n');
    const [summer, winter] = [key(), key()];
    const lines = [
      `restrict,expiry-time="20990701Z" ${summer} ${marker}`,
      `expiry-time="20991231235959Z" ${winter} ${marker}`,
    ];
    await modes('ct.keys.set', { ...olga, lines }, 'probe', 'dry-run', 'run', 'probe', 'run');
    expect(same()).toBe(
      `restrict,expiry-time="20990701020000" ${summer} ${marker}\nexpiry-time="21000101005959" ${winter} ${marker}\n`,
    );
    const { users } = await both('ct.users', ids);
    expect(users[0].keys.map(({ options }: { options: string }) => options)).toEqual([
      'restrict,expiry-time="20990701000000Z"',
      'expiry-time="20991231235959Z"',
    ]);
    put('usr/sbin/sshd', 'OpenSSH_9.2, OpenSSL 3.0.19 27 Jan 2026\n');
    await modes('ct.keys.set', { ...olga, lines }, 'probe', 'run', 'probe');
    expect(same()).toContain('20991231235959Z');
    put('usr/sbin/sshd', 'OpenSSH_7.6p1 Ubuntu-4ubuntu0.7, OpenSSL 1.0.2n  7 Dec 2017\n');
    const alice = { ...ids, user: 'alice', marker, sudo: false };
    for (const refused of [
      await both('ct.keys.set', { ...olga, lines }),
      await both('ct.user.ensure', alice, 'dry-run'),
    ])
      expect(refused).toMatchObject({ kind: 'conflict', next: 'update openssh-server in the container' });
    await both('ct.keys.set', { ...olga, lines: [] });
  });

  test('that are taken over and given back', async () => {
    const [first, second, third] = [key(), key(), key()];
    put(file, `${first} olga@old\n  ${second}\nfrom="10.0.0.1" ${third} x\n`);
    const lines = [`${first} ${marker}`, `${second} ${marker}`];
    for (const foreign of ['adopt', 'release'])
      await modes('ct.keys.set', { ...olga, lines, foreign }, 'probe', 'dry-run', 'run', 'probe', 'run');
    same();
    expect(await both('ct.keys.set', { ...olga, lines: [`${third} ${marker}`], foreign: 'adopt' })).toMatchObject({
      kind: 'changed',
    });
    await both('ct.keys.set', { ...olga, lines: [`restrict ${first} ${marker}`], foreign: 'adopt' });
    await both('ct.keys.set', { ...olga, lines, foreign: 'steal' });
  });

  test('of nobody, of an odd home, and behind a symbolic link', async () => {
    expect(await both('ct.keys.set', { ...olga, user: 'nobody1', lines: [] })).toMatchObject({ kind: 'not-found' });
    expect(await both('ct.keys.set', { ...olga, user: 'odd', lines: [] })).toMatchObject({ kind: 'refused' });
    for (const root of roots('live')) symlinkSync('/etc/passwd', join(root, file));
    expect(await both('ct.keys.set', { ...olga, lines: [] })).toMatchObject({ kind: 'refused' });
  });

  const rsa = (bits: number): string => {
    const jwk = generateKeyPairSync('rsa', { modulusLength: bits }).publicKey.export({ format: 'jwk' });
    const str = (bytes: Buffer): Buffer => {
      const length = Buffer.alloc(4);
      length.writeUInt32BE(bytes.length);
      return Buffer.concat([length, bytes]);
    };
    const number = (text: string) => str(Buffer.concat([Buffer.from([0]), Buffer.from(text, 'base64url')]));
    const exponent = str(Buffer.from(jwk.e!, 'base64url'));
    return `ssh-rsa ${Buffer.concat([str(Buffer.from('ssh-rsa')), exponent, number(jwk.n!)]).toString('base64')}`;
  };
  test('and take sound ones, once each', async () => {
    const line = `restrict,from="10.0.0.0/8,!10.1.1.1",permitopen="10.1.0.103:22" ${rsa(2048)} ${marker}`;
    await both('ct.keys.set', { ...olga, lines: [line] });
    expect(await both('ct.keys.set', { ...olga, lines: [line, line] })).toMatchObject({ kind: 'bad-input' });
    same();
  });

  test('of jump accounts', async () => {
    const jump = { user: 'bascule-jump', marker };
    const open = (end: string, port: number) =>
      `restrict,port-forwarding,permitopen="10.1.0.103:${port}",expiry-time="${end}Z"`;
    const mine = key();
    const lines = [`${open('20991231', 22)} ${mine} ${marker}`];
    await modes('jump.keys.set', { ...jump, lines }, 'probe', 'dry-run', 'run', 'probe', 'run');
    const other = { user: 'bascule-jump', marker: 'bascule:run-2' };
    const soon = [`${open('20980101', 23)} ${mine} bascule:run-2`, `${open('20970101', 23)} ${key()} bascule:run-2`];
    await modes('jump.keys.set', { ...other, lines: soon }, 'run', 'probe', 'run');
    expect(simulator.nodeProgram('ovh1').jumpKeys.get('bascule-jump')).toBe(real.read('jump/bascule-jump'));
    await both('jump.keys.set', { ...jump, lines }, 'probe');
    expect((await both('jump.keys', { user: 'bascule-jump' })).keys).toHaveLength(3);
    expect(await both('jump.keys', { user: 'root' })).toMatchObject({ kind: 'forbidden' });
    const wrong = [
      `pty,${lines[0]}`,
      lines[0]!.replace('restrict,', ''),
      lines[0]!.replace(/,permitopen="[^"]*"/, ''),
      lines[0]!.replace('restrict', 'restrict,port-forwarding'),
    ];
    const refused = await all(wrong.map((line) => request('jump.keys.set', { ...jump, lines: [line] })));
    for (const { kind } of refused) expect(kind).toBe('bad-input');
    expect(await both('jump.keys.set', { ...jump, user: 'root', lines: [] })).toMatchObject({ kind: 'forbidden' });
    await both('jump.keys.set', { ...jump, lines: [] });
    expect(simulator.nodeProgram('ovh1').jumpKeys.get('bascule-jump')).toBe(real.read('jump/bascule-jump'));
  });
});

describe('both agree on a container’s config', () => {
  const docker = { ...ids, nesting: true, keyctl: true };

  test('and its features', async () => {
    simulator.world.guest(103)!.config.features = 'fuse=1,mount=nfs;cifs';
    real.guest(103, `features: fuse=1,mount=nfs;cifs\n${conf()}`);
    // The stand-in for pct knows no pending changes.
    stopped();
    await modes('ct.features', docker, 'probe', 'dry-run', 'run', 'probe', 'run');
    await both('ct.features', { ...docker, keyctl: false }, 'probe');
    await both('ct.features', { ...docker, keyctl: false });
    await both('ct.features', ids);
    locked('backup');
    expect(await both('ct.features', docker)).toMatchObject({ kind: 'conflict' });
  });

  test('of a privileged one', async () => {
    delete simulator.world.guest(103)!.config.unprivileged;
    real.guest(103, 'hostname: x\n');
    expect(await both('ct.features', docker)).toMatchObject({ kind: 'refused' });
  });

  const upid = 'UPID:ovh1:00FFFFFF:00000001:5F00000A:vzcreate:103:bot@pve!chatops:';
  test('and who may take the lock of a create', async () => {
    await modes('ct.unlock', { ...ids, marker }, 'probe', 'run');
    locked('backup', `made by ${marker}`);
    expect(await both('ct.unlock', { ...ids, marker })).toMatchObject({ kind: 'forbidden' });
    locked('create', `made by ${marker}2`);
    expect(await both('ct.unlock', { ...ids, marker })).toMatchObject({ kind: 'forbidden' });
    locked('create', `made by ${marker} for olga`);
    await modes('ct.unlock', { ...ids, marker }, 'probe', 'dry-run', 'run', 'probe', 'run');
    await both('ct.unlock', { vmid: 102, marker }, 'probe');
  });

  test('and a bare lock, which needs the task that left it', async () => {
    locked('create', '', true);
    await both('ct.unlock', { ...ids, marker });
    await both('ct.unlock', { ...ids, marker, upid });
    await both('ct.unlock', { ...ids, marker, upid: upid.replace(':103:', ':104:') });
    await both('ct.unlock', { ...ids, marker, upid: 'UPID:x' });
  });

  test('and scripts, which run once', async () => {
    const args = { ...ids, run: 'run-1', script: '#!/bin/sh\necho done; echo oops >&2; exit 3\n' };
    await modes('ct.script', args, 'probe', 'dry-run', 'run', 'probe', 'run', 'dry-run');
    await both('ct.script', { ...args, run: 'run-2', script: 'echo x' });
    await both('ct.script', { ...args, run: 'run-2', minutes: 61 });
    await both('ct.script', { ...args, run: 'run-2', script: '#!/bin/sh\necho ü\n', minutes: 1 });
    for (const root of roots('live')) mkdirSync(join(root, 'var/lib/bascule/scripts/run-3'));
    expect((await alone('ct.script', { ...args, run: 'run-3' }, 'probe')).state).toBe('unknown');
    expect(await both('ct.script', { ...args, run: 'run-3' })).toMatchObject({ kind: 'conflict' });
  });
});
