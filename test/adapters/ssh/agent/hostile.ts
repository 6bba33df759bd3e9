import { ALL_VERBS } from './world.ts';

const GOOD = `ssh-ed25519 ${Buffer.concat([Buffer.from([0, 0, 0, 11]), Buffer.from('ssh-ed25519'), Buffer.from([0, 0, 0, 32]), Buffer.alloc(32, 7)]).toString('base64')}`;

/** Longer than any field may be. Perl's JSON reader takes as long for it as for 150 other requests. */
const TOO_LONG = 'x'.repeat(70_000);
/** Longer than a path may be. */
const LONG = 'x'.repeat(4100);

/** Requests made to hurt, from a seed: valid ones with one or more parts replaced by something evil. */
const EVIL: readonly unknown[] = [
  '$(touch /tmp/bascule-was-here)',
  '`touch /tmp/bascule-was-here`',
  ';touch /tmp/bascule-was-here;',
  '| touch /tmp/bascule-was-here',
  "' ; touch /tmp/bascule-was-here ; '",
  '-rf',
  '--help',
  '../../../../etc/shadow',
  '/etc/shadow',
  'root',
  'root\n',
  'a\u0000b',
  '',
  ' ',
  '\u202eevil',
  '\ud800',
  TOO_LONG,
  '٣٠١',
  '１０３',
  '103\n',
  '0x67',
  '1e2',
  103.00001,
  -103,
  0,
  1e308,
  Number.MAX_SAFE_INTEGER,
  true,
  false,
  null,
  [],
  {},
  [[[[[[[[[[]]]]]]]]]],
  { __proto__: 1, constructor: 'x' },
  ['ssh-ed25519 AAAA bascule:x'],
  [
    'command="touch /tmp/bascule-was-here" ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIAABAgMEBQYHCAkKCwwNDg8QERITFBUWFxgZGhscHR4f bascule:x',
  ],
  ['ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIAABAgMEBQYHCAkKCwwNDg8QERITFBUWFxgZGhscHR4f bascule:x\nssh-rsa AAAA evil'],
  'bascule:$(touch /tmp/bascule-was-here)',
  'UPID:ovh1:00000001:00000001:5F000000:vzcreate:103:root@pam:;touch /tmp/bascule-was-here',
  '/etc/nginx\n/../../../tmp/bascule-was-here',
  '/.zfs/snapshot/../../etc/shadow',
  'snap; touch /tmp/bascule-was-here',
];

const NORMAL: Record<string, readonly unknown[]> = {
  vmid: [103, 104, 200],
  user: ['alice', 'root', 'olga'],
  marker: ['bascule:run-1'],
  sudo: [true, false],
  adopt: [true],
  newHome: [true],
  homes: [true],
  login: ['alice'],
  users: [['alice']],
  install: [['sudo'], []],
  foreign: ['adopt', 'release'],
  home: ['keep', 'remove'],
  lines: [
    [],
    [`${GOOD} bascule:run-1`],
    [`restrict,permitopen="10.0.0.1:22",expiry-time="20261121000000Z" ${GOOD} bascule:run-1`],
  ],
  disk: ['rootfs'],
  mib: [4096],
  nesting: [true],
  protect: [true],
  keyctl: [true],
  upid: ['UPID:ovh1:00000001:00000001:5F000000:vzcreate:103:root@pam:'],
  run: ['run-1'],
  script: ['#!/bin/sh\ntrue\n'],
  minutes: [1],
  name: ['purge'],
  values: [['all', '7', 'www'], []],
  seconds: [5],
  unit: ['nginx'],
  path: ['/etc/hostname', '/'],
  from: ['before_upgrade', 'live'],
  overwrite: [true, false],
  bytes: [10_240],
  digest: ['cd'.repeat(32)],
  sha256: ['ab'.repeat(32)],
  stamp: ['20261121T000000Z'],
  account: ['bascule'],
  type: ['ct', 'vm'],
  to: ['ovh1'],
  keepOn: ['ovh2'],
  volume: ['local-zfs:subvol-103-disk-0'],
  lock: ['backup', true],
  aside: ['ef'.repeat(20), true],
  state: ['started', 'stopped'],
  failback: [true, false],
  rebalance: [true, false],
  group: ['home', ''],
  rule: ['home-103'],
  guests: [['ct:103'], ['ct:103', 'vm:200'], []],
  nodes: ['ovh1:2,ovh3:1'],
  strict: [true],
  jump: ['bascule-jump'],
  on: [true],
  job: ['nightly'],
  vmids: [[103], [103, 104]],
  wanted: [[22], [22, 443]],
  join: [true, false],
  keep: ['keep-daily=7'],
  was: ['keep-last=3', '02:30'],
  schedule: ['mon..fri 02:30'],
  storage: ['backups'],
  domain: ['wiki.example.org'],
  aliases: [['www.example.org']],
  guest: [117],
  owner: ['BC:24:11:00:01:17'],
  address: ['10.1.0.117'],
  port: [8080],
  template: ['server { server_name {domain}; }\n'],
  ask: [{}],
  https: [true, false],
};

/** A small seeded generator: the same seed gives the same requests everywhere (mulberry32). */
function numbers(seed: number): () => number {
  let state = seed >>> 0;
  return () => {
    state = (state + 0x6d2b79f5) >>> 0;
    let mixed = Math.imul(state ^ (state >>> 15), 1 | state);
    mixed = (mixed + Math.imul(mixed ^ (mixed >>> 7), 61 | mixed)) ^ mixed;
    return ((mixed ^ (mixed >>> 14)) >>> 0) / 4294967296;
  };
}

/** The fields of each verb, so that most requests are wrong in one place only and get past all the others. */
const FIELDS: Record<string, string> = {
  hello: '',
  'zfs.snapshots': 'vmid',
  'ct.users': 'vmid homes login',
  'ct.ssh.prepare': 'vmid users install port',
  'ct.user.ensure': 'vmid user marker sudo adopt lock newHome',
  'ct.user.remove': 'vmid user home adopt',
  'ct.keys.set': 'vmid user marker lines foreign',
  'jump.keys': 'user',
  'jump.keys.set': 'user marker lines',
  'ct.features': 'vmid nesting keyctl',
  'ct.quota': 'vmid disk mib',
  'ct.unlock': 'vmid marker upid',
  'vm.cloudinit.remove': 'vmid storage',
  'vm.discard': 'vmid marker storage',
  'ct.detach': 'vmid marker',
  'ct.mount': 'vmid marker name sha256 protect',
  'ct.ports': 'vmid wanted',
  'ct.script': 'vmid run script minutes',
  'script.run': 'vmid run name script values seconds',
  'unit.restart': 'vmid run unit',
  'unit.log': 'vmid unit lines',
  'quorum.facts': '',
  'file.versions': 'vmid path',
  'file.stat': 'vmid path from',
  'file.show': 'vmid path from',
  'file.restore': 'vmid run path from overwrite stamp',
  'file.undo': 'vmid run',
  'file.pack': 'vmid path from bytes',
  'file.unpack': 'vmid run path from overwrite stamp bytes sha256',
  'setup.facts': 'account jump',
  'node.logins': '',
  'system.facts': 'ask',
  'node.maintenance': 'on',
  'ceph.noout': 'on',
  'update.list': '',
  'update.refresh': '',
  'update.install': 'digest run',
  'update.status': 'run',
  'update.check': '',
  'backup.cover': 'job vmids join',
  'backup.retention': 'job keep was',
  'backup.add': 'job schedule storage keep vmids marker',
  'backup.remove': 'job marker',
  'backup.schedule': 'job schedule was',
  'guest.lost': 'vmid type from aside',
  'guest.adopt': 'vmid type from aside keepOn',
  'guest.free': 'vmid type aside volume',
  'receive.end': 'vmid',
  'guest.rehome': 'vmid type to',
  'guest.unlock': 'vmid type lock',
  'task.stop': 'vmid upid',
  'guest.return': 'vmid type to aside',
  'ha.add': 'vmid type state marker failback group',
  'ha.set': 'vmid type state failback rebalance group',
  'ha.remove': 'vmid type',
  'ha.rule': 'rule guests nodes strict',
  'ha.group': 'group nodes strict failback',
  'proxy.sites': 'vmid',
  'proxy.reach': 'vmid domain address port',
  'proxy.site': 'vmid domain aliases marker guest owner address port template https',
  'proxy.certificate': 'vmid domain aliases',
  'proxy.remove': 'vmid domain marker',
};

/** Arguments of a verb that mean no harm, about guest 103. */
export function normalArgs(verb: string): Record<string, unknown> {
  const names = FIELDS[verb]!.split(' ').filter(Boolean);
  return Object.fromEntries(names.map((name) => [name, NORMAL[name]![0]]));
}

const SHELL = [
  '$(',
  '`',
  ';',
  '|',
  '&',
  '\n',
  '\0',
  "'",
  '"',
  '\\',
  ' ',
  '*',
  '../',
  '-',
  '=',
  ',',
  '\u202e',
  'é',
  '%',
  '#',
];

/**
 * `triedTooLong` collects the places that have had the longest text as the only fault of a request. From then on they get
 * a shorter one instead. Several calls may share it.
 */
export function hostileRequests(count: number, seed: number, triedTooLong = new Set<string>()): Uint8Array[] {
  const random = numbers(seed);
  const one = <T>(list: readonly T[]): T => list[Math.floor(random() * list.length)]!;
  let placeOfTooLong: string | undefined;
  const evilFor = (place: string): unknown => {
    const value = one(EVIL);
    if (value !== TOO_LONG) return value;
    if (triedTooLong.has(place)) return LONG;
    placeOfTooLong = place;
    return value;
  };
  /** A right value with something planted in it: the nearest a hostile one comes to passing. */
  const planted = (value: unknown, place: string): unknown => {
    if (Array.isArray(value)) return value.map((item) => planted(item, `${place} item`));
    if (typeof value !== 'string') return evilFor(place);
    const at = Math.floor(random() * (value.length + 1));
    return value.slice(0, at) + one(SHELL) + (random() < 0.3 ? 'touch /tmp/bascule-was-here' : '') + value.slice(at);
  };
  return Array.from({ length: count }, () => {
    placeOfTooLong = undefined;
    const verb = one(ALL_VERBS);
    const names = FIELDS[verb]!.split(' ').filter(Boolean);
    const args: Record<string, unknown> = {};
    for (const name of names) args[name] = one(NORMAL[name]!);
    if (verb === 'unit.log') args['lines'] = 20;
    const request: Record<string, unknown> = { v: 1, id: 'run-1', verb, mode: one(['run', 'probe', 'dry-run']), args };
    const hits = random() < 0.01 ? 0 : 1 + Math.floor(random() * 2);
    for (let hit = 0; hit < hits; hit++) {
      if (names.length === 0 || random() < 0.15) {
        const name = one(['v', 'id', 'verb', 'mode', 'args', 'extra']);
        request[name] = evilFor(name);
      } else if (random() < 0.1) {
        const name = one([...Object.keys(NORMAL), String(one(EVIL))]);
        args[name] = evilFor(names.includes(name) ? `${verb} ${name}` : 'another field');
      } else {
        const name = one(names);
        args[name] = random() < 0.5 ? planted(args[name], `${verb} ${name}`) : evilFor(`${verb} ${name}`);
      }
    }
    const text = Buffer.from(JSON.stringify(request));
    const isGarbled = random() < 0.05;
    if (isGarbled) text[Math.floor(random() * text.length)] = Math.floor(random() * 256);
    if (random() < 0.02) return text.subarray(0, Math.floor(random() * text.length));
    if (placeOfTooLong !== undefined && hits === 1 && !isGarbled) triedTooLong.add(placeOfTooLong);
    return text;
  });
}
