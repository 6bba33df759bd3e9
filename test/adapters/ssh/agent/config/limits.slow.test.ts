import { hash } from 'node:crypto';
import { mkdirSync } from 'node:fs';
import { beforeEach, expect, test } from 'vitest';
import { nodeSetup } from '../../../../../adapters/ssh/setup.ts';
import { eachTestHasContainer, key, LEASE, MARKER as marker, node, result } from '../container.ts';
import { ALL_VERBS, OPEN_CONFIG } from '../world.ts';

/** What the real program refuses with the config of a new set-up. */

const script = '#!/bin/sh\ntrue\n';
const site = { publicKey: key(), vmids: ['100-199'], verbs: ALL_VERBS, sudo: true, jump: 'bascule-jump' };
const NEW_CONFIG = JSON.parse(nodeSetup({ ...site, scripts: [hash('sha256', script)] }).config);
const PRIVILEGED = 'hostname: web\nrootfs: local-zfs:subvol-103-disk-0,size=8G\n';
const NAME_IT = 'an admin runs: bascule setup node --privileged 103 --node ovh1';

eachTestHasContainer();
beforeEach(() => {
  node.allow(NEW_CONFIG);
  node.write('passwd', 'bascule-jump:x:998:998::/nonexistent:/usr/sbin/nologin\n');
});

type Call = readonly [verb: string, args: object];

async function errorsOf(calls: readonly Call[], mode = 'dry-run') {
  const answers = await node.many(calls.map(([verb, args]) => JSON.stringify({ v: 1, id: 'r', verb, mode, args })));
  return answers.map(({ answer }) => answer.error);
}

const [vmid, run, domain] = [103, 'run-1', 'wiki.example.org'];
const file = { vmid, run, path: '/etc/passwd', from: 'daily', overwrite: true, stamp: '20261121T030000Z' };
const webSite = { vmid, domain, marker, address: '10.1.0.117', port: 80, template: 'server {}', https: false };
const SCRIPT: Call = ['ct.script', { vmid, run, script }];
const WAYS_IN: readonly Call[] = [
  SCRIPT,
  ['script.run', { vmid, run, name: 'tidy', script, values: [], seconds: 5 }],
  ['unit.restart', { vmid, run, unit: 'nginx' }],
  ['ct.ssh.prepare', { vmid, install: ['sshd'], users: ['olga'] }],
  ['ct.user.ensure', { vmid, marker, user: 'alice', sudo: false }],
  ['ct.user.ensure', { vmid, marker, user: 'olga', sudo: true, adopt: true }],
  ['ct.keys.set', { vmid, marker, user: 'root', lines: [`${key()} ${marker}`] }],
  ['file.restore', file],
  ['file.undo', { vmid, run }],
  ['proxy.site', webSite],
  ['proxy.certificate', { vmid, domain }],
];

test('a script or template that is not listed is refused, and a listed script takes no argument', async () => {
  const unlisted = { kind: 'forbidden', next: expect.stringContaining('setup node --allow') };
  const errors = await errorsOf([
    SCRIPT,
    ['ct.script', { vmid, run, script: `${script}id\n` }],
    ['proxy.site', webSite],
    ['ct.script', { vmid, run, script, values: ['id'] }],
    ['ct.script', { vmid, run: '../$(id)', script }],
  ]);
  expect(errors).toMatchObject([undefined, unlisted, unlisted, { kind: 'bad-input' }, { kind: 'bad-input' }]);
});

test('nothing is run, written or granted in a privileged container unless root has named it', async () => {
  node.guest(vmid, PRIVILEGED);
  const all: Call[] = [...WAYS_IN, ['file.unpack', { ...file, bytes: 10_240, sha256: '0'.repeat(64) }]];
  expect(await errorsOf(all)).toMatchObject(all.map(() => ({ next: NAME_IT })));
  expect(await errorsOf(WAYS_IN, 'run')).toMatchObject(WAYS_IN.map(() => ({ next: NAME_IT })));
  for (const config of [{ ...NEW_CONFIG, privileged: [103] }, OPEN_CONFIG]) {
    node.allow(config);
    expect(await errorsOf([SCRIPT])).toEqual([undefined]);
  }
});

test.each([
  ['unprivileged: 0', NAME_IT],
  ['#unprivileged: 1\n[old]\nunprivileged: 1', NAME_IT],
  ['unprivileged: 1\nlxc.idmap: u 0 100000 1000\nlxc.idmap = u 1000 0 1', NAME_IT],
  ['unprivileged: 1\nlxc.idmap: u 0 100000 1000\nlxc.idmap: u 1000 1000 1', undefined],
])('whether a container is privileged is read from its present settings and its id map: %j', async (lines, next) => {
  node.guest(vmid, `${PRIVILEGED}${lines}\n`);
  expect((await errorsOf([SCRIPT]))[0]?.next).toBe(next);
});

test.each(['', 'unprivileged: 1\nlxc.idmap: u 0 0 65536'])(
  'a privileged container gets no nesting or keyctl, even if it is listed: %j',
  async (lines) => {
    node.allow({ ...NEW_CONFIG, privileged: [vmid] });
    node.guest(vmid, `${PRIVILEGED}${lines}\n`);
    const wishes = [{ nesting: true }, { keyctl: true }, { nesting: false }];
    const errors = await errorsOf(wishes.map((wish) => ['ct.features', { vmid, ...wish }]));
    expect(errors).toMatchObject([{ kind: 'refused' }, { kind: 'refused' }, undefined]);
  },
);

test('access to a privileged container can be ended, and not extended', async () => {
  const alice = { vmid, marker, user: 'alice' };
  const [first, second] = [`${key()} ${marker}`, `${key()} ${marker}`];
  await result('ct.user.ensure', { ...alice, sudo: true });
  await result('ct.keys.set', { ...alice, lines: [`${LEASE} ${first}`, `${LEASE} ${second}`] });
  node.guest(vmid, PRIVILEGED);
  const calls: Call[] = [
    ['ct.keys.set', { ...alice, lines: [first] }],
    ['ct.keys.set', { ...alice, lines: [`${LEASE} ${first}`] }],
    ['ct.keys.set', { ...alice, lines: [] }],
    ['ct.user.ensure', { ...alice, sudo: false }],
    ['ct.user.remove', { vmid, user: 'alice', home: 'keep' }],
  ];
  expect(await errorsOf(calls, 'run')).toMatchObject([{ next: NAME_IT }, undefined, undefined, undefined, undefined]);
  expect(node.read('root/home/alice/.ssh/authorized_keys')).toBe('');
  expect(node.read('root/etc/passwd')).not.toMatch(/^alice:/m);
});

test('an account in a privileged container can be locked, and not reopened', async () => {
  const alice = { vmid, marker, user: 'alice' };
  const lines = [`${LEASE} ${key()} ${marker}`];
  await result('ct.user.ensure', { ...alice, sudo: true });
  await result('ct.keys.set', { ...alice, lines });
  node.guest(vmid, PRIVILEGED);
  const calls: Call[] = [
    ['ct.user.ensure', { ...alice, sudo: false, lock: true }],
    ['ct.keys.set', { ...alice, lines }],
  ];
  expect(await errorsOf(calls, 'run')).toMatchObject([undefined, { next: NAME_IT }]);
  expect(node.read('root/etc/passwd')).toContain(':/bascule-locked/bin/sh/nologin\n');
});

const jumpLine = (address: string) =>
  `restrict,port-forwarding,permitopen="10.1.0.103:22",permitopen="${address}:22",${LEASE} ${key()} ${marker}`;
const setJump = (...lines: string[]): Call => ['jump.keys.set', { user: 'bascule-jump', marker, lines }];

test('no jump line leads to a node or to loopback, however the address is written', async () => {
  mkdirSync(`${node.folder}/machine/proc/net`, { recursive: true });
  node.write('machine/proc/net/fib_trie', '  |-- 10.1.0.1\n     /32 host LOCAL\n');
  node.write('machine/proc/net/if_inet6', 'fd000000000000000000000000000001 02 40 00 80 vmbr0\n');
  node.write('machine/etc/pve/.members', '{"ovh2": {"ip": "192.0.2.12"}, "ovh3": {"ip": "2001:db8::13"}}');
  node.write('machine/etc/pve/corosync.conf', 'node {\n  ring1_addr: fd01::2\n}\n');
  const refused =
    `127.0.0.1 127.9.9.9 0.0.0.0 169.254.0.9 224.0.0.1 [127.0.0.1] [127.1] [2130706433] [0177.0.0.1] [cafe]
    [::1] [::] [0:0:0:0:0:0:0:1] [::ffff:127.0.0.1] [::FFFF:7f00:1] [fe80::1] [64:ff9b::a01:1]
    10.1.0.1 012.1.0.1 10.1.0.001 [::ffff:10.1.0.1] 192.0.2.12 [FD00:0::01] [2001:0db8::0.0.0.19] [fd01::2]`.split(
      /\s+/,
    );
  const addresses = [...refused, '10.1.0.104', '[fd00::104]', '[2001:db8::104]'];
  const errors = await errorsOf(
    addresses.map((address) => setJump(jumpLine(address))),
    'run',
  );
  expect(addresses.filter((_, index) => errors[index])).toEqual(refused);
  expect(new Set(errors.map((error) => error?.kind))).toEqual(new Set(['forbidden', undefined]));
});

test('jump lines from before the limit can be removed one by one', async () => {
  const [first, second] = [jumpLine('127.0.0.1'), jumpLine('127.0.0.1')];
  node.allow(OPEN_CONFIG);
  await result(...setJump(first, second));
  node.allow(NEW_CONFIG);
  expect(await errorsOf([setJump(first), setJump()], 'run')).toEqual([undefined, undefined]);
  expect(node.read('jump/bascule-jump')).toBe('');
});
