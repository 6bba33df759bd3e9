import { describe, expect, test } from 'vitest';
import type { CtKey, CtUser } from '../../../src/core/node-program/nodes.ts';
import { granted, key, keyOf, linkEntry, queueEntry, seen, user } from '../../support/commands/fake-access.ts';
import { card } from '../../support/commands/fake-cluster-reader.ts';
import { helloWithoutVms } from '../../support/commands/fake-nodes.ts';
import { among, has, lacks, refused, silent, without } from '../../support/commands/outcomes.ts';
import {
  ALLOWED_VM,
  account,
  expectSshPlan,
  GRANTED_KEY,
  HAS_ACCESS,
  jumpVia,
  type Row,
  type Scenario,
} from './scenario.ts';

const STEPS = ['account', 'keys', 'jump', 'book'];
const NO_JUMP_STEPS = ['account', 'keys', 'book'];
const FOREVER = { typed: { for: 'never' }, config: { longest: Number.POSITIVE_INFINITY } };
const FINGERPRINT = keyOf('alice').fingerprint;
const onGithub = (more: Parameters<typeof seen>[3]): Scenario => ({
  there: { github: { 'alice-hub': seen('Alice-Hub', 7, ['alice'], more) } },
});
const recorded = (value: unknown) => ({ step: { book: { call: { value } } } });
const listening = (address: string, port = 22) => ({ listens: [{ address, port }] });

describe('the terms of a grant', () => {
  const closed = {
    hello: async (node: string) => ({ ...(await helloWithoutVms(node)), privileged: [], vms: ['103'] }),
  };
  test.each<Row>([
    [
      'by default it lasts as the config says, without sudo',
      {},
      {
        title: has('for 8 h'),
        steps: STEPS,
        risks: [],
        observations: [],
        guards: among('running'),
        target: { identity: granted().identity, protected: false },
        intent: { lease: 28_800, sudo: false, account: 'new' },
        reserves: ['grant/off/103/alice-hub'],
        locks: ['guest/off/103', 'link/alice'],
        dryRuns: ['ct.user.ensure sudo=false', 'jump.keys.set'],
        preview: {
          lines: [expect.stringMatching(/using 2 keys .* on GitHub\.$/), has('10.1.0.103:22, and for the same time')],
          details: [has('for 8 h from the approval'), has('is created, without'), has(FINGERPRINT), has('+ SHA256')],
          dangers: undefined,
        },
        result: {
          title: has('access granted'),
          tone: 'good',
          lines: [has('2026-11-15 22:02 CET')],
          details: [has('2 keys')],
        },
      },
    ],
    [
      'no end is a danger, and the result says how to end it',
      FOREVER,
      {
        risks: ['no-expiry'],
        intent: without('lease'),
        ...recorded(without('until')),
        preview: { lines: [has('Alice'), expect.stringMatching(/:22\.$/)], details: among(has('with no end')) },
        result: { lines: [has('ssh revoke person:alice vmid:103')] },
      },
    ],
    [
      'sudo is a danger, and the node is asked about it',
      { typed: { sudo: 'yes' } },
      { risks: ['sudo'], dryRuns: ['ct.user.ensure sudo=true', 'jump.keys.set'] },
    ],
    [
      'the config can forbid sudo',
      { typed: { sudo: 'yes' }, config: { sudo: false } },
      refused('forbidden', 'no sudo'),
    ],
    ['that does not forbid other grants', { config: { sudo: false } }, { steps: STEPS }],
    [
      'a guest without a MAC address cannot be told from the next',
      { guest: { mac: undefined } },
      refused('conflict', 'net0'),
    ],
    ['a locked guest is refused', { guest: { lock: 'rollback' } }, refused('conflict', 'lock')],
    [
      'a privileged container needs the permission of root',
      { guest: { unprivileged: false }, nodes: closed },
      refused('conflict', 'privileged'),
    ],
    ['an unprivileged one does not, and its record has no type', { nodes: closed }, recorded(without('type'))],
    [
      'a VM is never privileged',
      { guest: { type: 'qemu', unprivileged: false }, nodes: closed },
      recorded({ type: 'qemu' }),
    ],
    ['a VM needs the permission of root', { guest: { type: 'qemu' } }, refused('conflict', 'does not allow')],
    [
      'a second grant keeps the id of the first, and shows it',
      HAS_ACCESS,
      {
        ...recorded({ id: 'r-1' }),
        risks: [],
        intent: { account: 'is there' },
        observations: [{ value: has('19:02 CET, 1 key') }],
        dryRuns: among('ct.keys.set'),
        preview: { details: among(has('exists already')) },
      },
    ],
    ['a grant replaces what is queued', { records: [queueEntry('revoke', granted())] }, { steps: [...STEPS, 'queue'] }],
    [
      'an emptied entry of the queue is nothing',
      { records: [{ ...queueEntry('grant', granted()), value: null }] },
      { steps: STEPS },
    ],
    [
      'an entry of a newer version is not overwritten',
      { records: [queueEntry('grant', granted(), { newer: 1 })] },
      refused('internal', 'format'),
    ],
  ])('%s', (_name, ...row) => expectSshPlan('ssh grant', ...row));
});

describe('the person and their keys', () => {
  const rsa = (bits: number | undefined) => onGithub({ keys: [{ ...keyOf('alice'), type: 'ssh-rsa', bits }] });
  const unlinked = (terms: string) => ({
    kind: 'not-found',
    next: expect.stringMatching(`person:bob vmid:103 github:…${terms}$`),
    parameters: { github: has('Bob') },
  });
  test.each<Row>([
    ['an unknown person is refused', { typed: { person: '@zoe' } }, refused('not-found', 'zoe')],
    ['the linked login may be typed in any case', { typed: { github: 'ALICE-hub' } }, { steps: STEPS }],
    [
      'another login is refused',
      { typed: { github: 'bob-hub' } },
      {
        ...refused('conflict', 'not to bob-hub', 'person:alice github:bob-hub'),
        parameters: { github: has('Alice-Hub') },
      },
    ],
    ['somebody without a login gets the line that links them', { typed: { person: '@bob' } }, unlinked('')],
    [
      'that line repeats the terms',
      { typed: { person: '@bob', for: '2d', sudo: 'yes', stopped: 'wait', jump: 'no' } },
      unlinked(' for:2d\\w* sudo:yes stopped:wait jump:no'),
    ],
    [
      'it repeats their opposites too',
      { typed: { person: '@bob', for: 'never', sudo: 'no', stopped: 'refuse', jump: 'yes' } },
      unlinked(' for:never sudo:no stopped:refuse jump:yes'),
    ],
    [
      'a first grant links them, and names a danger of both parts once',
      {
        typed: { person: '@bob', github: 'bob-hub', sudo: 'yes' },
        there: { github: { 'bob-hub': seen('bob-hub', 8, [], { keys: [{ ...keyOf('bob'), type: 'ssh-rsa' }] }) } },
      },
      {
        risks: ['sudo', 'weak-keys'],
        guards: among('running'),
        reserves: among('grant/off/103/bob-hub'),
        locks: among('guest/off/103', 'link/bob'),
        preview: { dangers: [{ says: has('Bob') }] },
        result: { lines: [has('ends'), has('linked to bob-hub')] },
      },
    ],
    [
      'a login that has passed to another account is refused',
      { records: [linkEntry('bob', 'bob-hub', 8), linkEntry('alice', 'ALICE-hub', 6)] },
      refused('conflict', 'another GitHub account'),
    ],
    ['the linked account is accepted', { records: [linkEntry('alice', 'Alice-Hub', 7)] }, { steps: STEPS }],
    ['a link to a former login does not count', { records: [linkEntry('alice', 'former', 6)] }, { steps: STEPS }],
    ['RSA with 3071 bits is weak', rsa(3071), { risks: ['weak-keys'], warns: [has(FINGERPRINT)] }],
    ['RSA with 3072 bits is not', rsa(3072), { risks: [] }],
    ['RSA of unknown length is weak', rsa(undefined), { risks: ['weak-keys'] }],
    [
      'keys that are left out are named',
      onGithub({
        refused: [
          { type: 'ssh-dss', why: 'old' },
          { type: 'ssh-rsa', fingerprint: 'SHA256:x', why: 'short' },
        ],
      }),
      { observations: [{ value: 'ssh-dss: old; SHA256:x: short' }] },
    ],
  ])('%s', (_name, ...row) => expectSshPlan('ssh grant', ...row));
});

describe('the way to the guest', () => {
  const jump = { node: 'ovh4', account: 'hop', host: 'gate', port: 2200 };
  const earlier = { users: [account()], grants: [{ jump: jumpVia('ovh4') }], typed: { jump: 'no' } };
  test.each<Row>([
    [
      'a site without a jump host is not told so',
      { config: { jump: undefined } },
      { steps: NO_JUMP_STEPS, preview: { lines: [has('Alice')] }, result: { code: ['ssh alice-hub@10.1.0.103'] } },
    ],
    [
      'jump:no is said on both cards',
      { typed: { jump: 'no' } },
      {
        steps: NO_JUMP_STEPS,
        intent: { noJump: 'as asked for (jump:no)' },
        preview: { lines: [has('Alice'), has('jump:no')] },
        result: { lines: [has('ends'), has('jump:no')] },
      },
    ],
    [
      'unusual ports are in the record and the commands',
      { config: { jump }, login: listening('::', 2222) },
      {
        ...recorded({ jump: { port: 2222 } }),
        preview: { details: among(has('port 2222')) },
        result: { lines: [has('ends')], code: ['ssh -J hop@gate:2200 -p 2222 alice-hub@10.1.0.103', has('Port 2222')] },
      },
    ],
    [
      'without an address, the result names the port',
      { guest: { networks: [] }, login: listening('::', 2222) },
      {
        intent: without('address'),
        result: { code: [], lines: [has('ends'), has('the container has no address'), has('port 2222')] },
      },
    ],
    [
      'an offline jump host is refused',
      { config: { jump }, offline: 'ovh4' },
      { ...refused('unavailable', 'offline', 'jump:no'), nodes: ['ovh4'] },
    ],
    [
      'a leased address may pass to another machine',
      { guest: { networks: [card('dhcp')] }, leased: '10.1.0.77/24' },
      { risks: ['leased-address'], intent: { address: '10.1.0.77' } },
    ],
    ['another offline node does not matter', { offline: 'ovh4' }, { steps: STEPS }],
    [
      'a jump host without SSH access is refused',
      { config: { jump }, there: { nodes: ['ovh1'] } },
      refused('unavailable', 'no SSH access'),
    ],
    [
      'jump:no ends the earlier way in',
      earlier,
      { steps: ['account', 'keys', 'old jump', 'book'], ...recorded(without('jump')) },
    ],
    [
      'that way stays recorded while its host is offline',
      { ...earlier, offline: 'ovh4' },
      {
        steps: NO_JUMP_STEPS,
        ...recorded({ jump: jumpVia('ovh4') }),
        intent: { noJump: has('via ovh4 keeps its end') },
      },
    ],
    [
      'an earlier grant may have had no jump host',
      { ...earlier, grants: [{ jump: undefined }] },
      { steps: NO_JUMP_STEPS },
    ],
  ])('%s', (_name, ...row) => expectSshPlan('ssh grant', ...row));
});

describe('an account that exists', () => {
  const withAccount = (more: Partial<CtUser>): Scenario => ({ grants: [{}], users: [user('other'), account(more)] });
  const ownerKey = key('alice', 'bascule:r-0');
  const byHand = (...keys: CtKey[]): Scenario => ({ users: [account({ ours: false, keys })] });
  const notOurs = refused('conflict', 'did not make it', 'ssh import vmid:103');
  const adopts = { account: { call: { args: { adopt: true } } } };
  const oldLine = { users: [account({ keys: [ownerKey] })], revoked: [{ id: 'r-0' }] };
  test.each<Row>([
    ['one made by hand is refused', byHand(), { ...notOurs, why: lacks('key line') }],
    ['a marked key does not change that in a container', byHand(ownerKey), refused('conflict', '(1 key line)')],
    [
      'one that was imported stays imported',
      { ...byHand(), grants: [{ adopted: true }] },
      { step: { ...adopts, ...recorded({ adopted: true }).step } },
    ],
    [
      'one of the bot is not imported',
      HAS_ACCESS,
      { step: { account: { call: { args: without('adopt') } }, ...recorded(without('adopted')).step } },
    ],
    [
      'the owner of a VM is known by their marked key',
      { ...ALLOWED_VM, ...byHand(key('bob'), ownerKey) },
      { step: adopts },
    ],
    ['an unmarked key proves no owner', { ...ALLOWED_VM, ...byHand(key('alice')) }, notOurs],
    ['a key with an end proves no owner', { ...ALLOWED_VM, ...byHand(GRANTED_KEY) }, notOurs],
    ['the key of somebody else proves no owner', { ...ALLOWED_VM, ...byHand(key('bob', 'bascule:r-0')) }, notOurs],
    [
      'one granted to somebody else is refused',
      { ...HAS_ACCESS, grants: [{ person: 'bob' }] },
      refused('conflict', 'belongs to bob', 'person:bob vmid:103'),
    ],
    ['an expired one is refused', withAccount({ expired: true }), refused('conflict', 'expired')],
    ...['sudo', 'wheel', 'admin', 'root'].map(
      (group): Row => [
        `the group ${group} gives root`,
        withAccount({ groups: ['users', group] }),
        { risks: ['sudo'], warns: [has(`group ${group}`)] },
      ],
    ),
    [
      'sudo that was not asked for is named on both cards',
      withAccount({ groups: ['sudo'] }),
      { preview: { lines: among(has(', with sudo,')) }, result: { details: [has('with sudo')] } },
    ],
    [
      'with sudo:yes that is not said twice',
      { ...withAccount({ groups: ['sudo'] }), typed: { sudo: 'yes' } },
      { warns: [lacks('group')] },
    ],
    [
      'trouble with its key file makes the result a warning',
      withAccount({ troubles: ['wrong owner'] }),
      {
        risks: ['keys-may-not-work'],
        result: { tone: 'warning', title: has('UNCERTAIN'), lines: [has('wrong owner'), has('ends')] },
      },
    ],
    [
      'other dangers leave the result green',
      withAccount({ keys: [key('bob')] }),
      {
        risks: ['foreign-lines'],
        warns: [has(`stays, with no end: ${keyOf('bob').fingerprint}`)],
        result: { tone: 'good' },
      },
    ],
    [
      'a granted key that was also added by hand outlasts the end',
      withAccount({ keys: [key('alice'), ownerKey] }),
      {
        risks: ['foreign-lines', 'key-without-lease'],
        warns: [has(' stay, '), has(`${FINGERPRINT} was also added by hand`)],
      },
    ],
    [
      'so does one with an unknown marker',
      withAccount({ keys: [ownerKey] }),
      { warns: [has('1 other key'), has('from earlier')] },
    ],
    [
      'lines of their earlier grant are removed first',
      oldLine,
      { steps: ['stray off 103 alice-hub bascule:r-0', ...STEPS], risks: [] },
    ],
    [
      'lines of the earlier grant of somebody else stay',
      { ...oldLine, revoked: [{ id: 'r-0', person: 'bob' }] },
      { steps: STEPS },
    ],
    [
      'earlier lines in another file stay',
      { ...oldLine, users: [account({ keys: [{ ...ownerKey, file: '/etc/keys' }] })] },
      { steps: STEPS },
    ],
    [
      'earlier lines in another account stay',
      { revoked: [{ id: 'r-0', user: 'old' }], users: [account({ name: 'old', keys: [ownerKey] })] },
      { steps: STEPS },
    ],
    ['lines of the present grant are only rewritten', HAS_ACCESS, { steps: STEPS }],
  ])('%s', (_name, ...row) => expectSshPlan('ssh grant', ...row));
});

describe('whether the login would work', () => {
  const sudo = { sudo: 'yes' };
  const obstacles = (certain: boolean) => [{ why: 'AllowUsers', next: 'edit it', certain }];
  const installs = (install: string[], says: string, port = 22) => ({
    steps: ['prepare', ...STEPS],
    step: { prepare: { says, call: { verb: 'ct.ssh.prepare', args: { install, users: ['alice-hub'], port } } } },
  });
  const ipv6 = { networks: [{ name: 'eth0', bridge: 'vmbr0', ip6: 'fd00::103/64' }] };
  const formerHome = { home: { path: '/home/a', former: true } };
  test.each<Row>([
    [
      'a certain obstacle is refused',
      { login: { obstacles: obstacles(true) } },
      refused('conflict', 'AllowUsers', 'edit it'),
    ],
    ['an uncertain one is a danger', { login: { obstacles: obstacles(false) } }, { risks: ['keys-may-not-work'] }],
    [
      'a sudo that would ignore the grant is refused',
      { typed: sudo, login: { sudoIgnores: true } },
      refused('conflict', 'sudoers.d'),
    ],
    [
      'sudo does not matter unless it is asked for',
      { login: { sudoIgnores: true, missing: ['sudo'] } },
      { steps: STEPS },
    ],
    [
      'a missing sudo is installed, and left out of the dry run',
      { typed: sudo, login: { missing: ['sudo'] } },
      {
        ...installs(['sudo'], 'Installing sudo in CT 103'),
        risks: ['sudo', 'installs'],
        dryRuns: ['ct.ssh.prepare', 'ct.user.ensure sudo=false', 'jump.keys.set'],
      },
    ],
    [
      'a new account needs useradd',
      { typed: sudo, users: [user('other')], login: { missing: ['accounts'] } },
      { ...installs(['accounts'], 'Installing useradd in CT 103'), dryRuns: among('ct.user.ensure sudo=true') },
    ],
    [
      'an existing one needs neither useradd nor a home',
      { grants: [{}], users: [user('other'), account()], login: { missing: ['accounts'], ...formerHome } },
      { steps: STEPS, observations: [{ label: 'Access now' }] },
    ],
    [
      'all that is missing is installed in one step',
      { typed: sudo, login: { missing: ['accounts', 'sshd', 'sudo'], listens: [] } },
      installs(
        ['accounts', 'sshd', 'sudo'],
        'Installing useradd, the SSH server (sshd) and sudo, and starting sshd in CT 103',
      ),
    ],
    [
      'a stopped sshd is started on its own port',
      { login: { listens: [], futurePort: 2222 } },
      { ...installs(['sshd'], 'Starting sshd in CT 103', 2222), risks: ['starts-sshd'] },
    ],
    ['starting needs no package manager', { login: { listens: [], manager: undefined } }, { risks: ['starts-sshd'] }],
    ['installing does', { login: { missing: ['sshd'], manager: undefined } }, refused('conflict', 'none of apt')],
    [
      'root must have allowed installing',
      { login: { listens: [] }, nodes: { accessSupport: async () => 'looks' } },
      { kind: 'conflict', next: lacks('node update') },
    ],
    [
      'an old program must be updated for that',
      { login: { listens: [] }, nodes: { accessSupport: async () => 'old' } },
      refused('conflict', 'does not run', 'node update'),
    ],
    ...['0.0.0.0', '10.1.0.103'].map(
      (address): Row => [`sshd on ${address} is reached`, { login: listening(address) }, { intent: without('port') }],
    ),
    [
      'sshd on another address is not',
      { login: listening('10.9.9.9') },
      refused('conflict', 'only on 10.9.9.9, not on 10.1.0.103'),
    ],
    [
      'sshd on 0.0.0.0 is not reached by IPv6',
      { guest: ipv6, login: listening('0.0.0.0') },
      refused('conflict', 'not on fd00::103'),
    ],
    ['sshd on :: is', { guest: ipv6 }, { preview: { lines: [has('Alice'), has('[fd00::103]:22')] } }],
    ...['::1', '127.0.0.1'].map(
      (address): Row => [
        `sshd on ${address} is reached at no address`,
        { guest: { networks: [] }, login: listening(address) },
        refused('conflict', 'its network'),
      ],
    ),
    [
      'a former home is named in the plan only',
      { login: formerHome },
      { observations: [{ label: 'Home', value: has('former account') }], result: { lines: [has('ends')] } },
    ],
    [
      'a home that is taken is named',
      { login: { home: { path: '/home/b', former: false, taken: '/home/a' } } },
      { observations: [{ label: 'Home', value: has('since /home/a') }] },
    ],
    [
      'an old program that sees port 22 raises no doubt',
      { login: 'old program', nodes: { ports: async () => [22] } },
      { risks: [] },
    ],
    [
      'one that does not see it does',
      { login: 'old program', nodes: { ports: async () => [80] } },
      { risks: ['keys-may-not-work'] },
    ],
    [
      'one that cannot look says so in the result',
      { login: 'old program', nodes: { ports: silent } },
      { risks: [], result: { lines: [has('ends'), has('Not checked')] } },
    ],
  ])('%s', (_name, ...row) => expectSshPlan('ssh grant', ...row));
});

describe('a guest that does not run', () => {
  test.each<Row>([
    [
      'the grant is queued, and its time runs',
      {},
      {
        steps: ['queue'],
        risks: ['stopped'],
        guards: among('stopped'),
        preview: {
          lines: [has('for 8 h from the approval'), has('jump host')],
          details: among(has('if there is none')),
        },
        result: { title: has('once it runs'), lines: [has('22:02 CET'), has('Nothing')] },
      },
    ],
    [
      'without stopped:wait it is refused',
      { typed: { stopped: undefined } },
      refused('conflict', 'stopped', 'ct start 103; or ask again with stopped:wait'),
    ],
    [
      'a paused VM cannot be waited for',
      { ...ALLOWED_VM, guest: { type: 'qemu', status: 'paused' } },
      { kind: 'conflict', next: expect.stringMatching(/vm start 103$/) },
    ],
    ['a running guest is not waited for', { guest: {} }, { steps: STEPS }],
    [
      'their own queued grant is replaced',
      { records: [queueEntry('grant', granted())] },
      { step: { queue: { undo: [{ call: { value: { kind: 'grant' } } }] } } },
    ],
    [
      'that of somebody else is not',
      { records: [queueEntry('grant', granted({ person: 'bob' }))] },
      refused('conflict', 'belongs to bob'),
    ],
    [
      'a queued removal comes first',
      { records: [queueEntry('revoke', granted())] },
      refused('conflict', 'Removing access'),
    ],
    [
      'so does a queued removal of keys',
      { records: [queueEntry('revoke', granted(), { kind: 'keys' })] },
      refused('conflict', 'some keys'),
    ],
  ])('%s', (_name, scenario, expected) =>
    expectSshPlan('ssh grant', scenario, expected, { guest: { status: 'stopped' }, typed: { stopped: 'wait' } }),
  );
});
