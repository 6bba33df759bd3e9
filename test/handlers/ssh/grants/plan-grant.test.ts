import { describe, expect, test } from 'vitest';
import { granted, keyOf, linkEntry, queueEntry, seen } from '../../../support/commands/fake-access.ts';
import { helloWithoutVms } from '../../../support/commands/fake-nodes.ts';
import { among, has, refused, without } from '../../../support/commands/outcomes.ts';
import {
  ALLOWED_VM,
  expectSshPlan,
  FINGERPRINT,
  GRANT_STEPS,
  HAS_ACCESS,
  type Row,
  recorded,
  type Scenario,
} from '../scenario.ts';

const FOREVER = { typed: { for: 'never' }, config: { longest: Number.POSITIVE_INFINITY } };

const githubSays = (more: Parameters<typeof seen>[3]): Scenario => ({
  there: { github: { 'alice-hub': seen('Alice-Hub', 7, ['alice'], more) } },
});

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
        steps: GRANT_STEPS,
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
    ['that does not forbid other grants', { config: { sudo: false } }, { steps: GRANT_STEPS }],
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
    [
      'a grant replaces what is queued',
      { records: [queueEntry('revoke', granted())] },
      { steps: [...GRANT_STEPS, 'queue'] },
    ],
    [
      'an emptied entry of the queue is nothing',
      { records: [{ ...queueEntry('grant', granted()), value: null }] },
      { steps: GRANT_STEPS },
    ],
    [
      'an entry of a newer version is not overwritten',
      { records: [queueEntry('grant', granted(), { newer: 1 })] },
      refused('internal', 'format'),
    ],
  ])('%s', (_name, ...row) => expectSshPlan('ssh grant', ...row));
});

describe('the person and their keys', () => {
  const rsa = (bits: number | undefined) => githubSays({ keys: [{ ...keyOf('alice'), type: 'ssh-rsa', bits }] });
  const unlinked = (terms: string) => ({
    kind: 'not-found',
    next: expect.stringMatching(`person:bob vmid:103 github:…${terms}$`),
    parameters: { github: has('Bob') },
  });
  test.each<Row>([
    ['an unknown person is refused', { typed: { person: '@zoe' } }, refused('not-found', 'zoe')],
    ['the linked login may be typed in any case', { typed: { github: 'ALICE-hub' } }, { steps: GRANT_STEPS }],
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
    ['the linked account is accepted', { records: [linkEntry('alice', 'Alice-Hub', 7)] }, { steps: GRANT_STEPS }],
    ['a link to a former login does not count', { records: [linkEntry('alice', 'former', 6)] }, { steps: GRANT_STEPS }],
    ['RSA with 3071 bits is weak', rsa(3071), { risks: ['weak-keys'], warns: [has(FINGERPRINT)] }],
    ['RSA with 3072 bits is not', rsa(3072), { risks: [] }],
    ['RSA of unknown length is weak', rsa(undefined), { risks: ['weak-keys'] }],
    [
      'keys that are left out are named',
      githubSays({
        refused: [
          { type: 'ssh-dss', why: 'old' },
          { type: 'ssh-rsa', fingerprint: 'SHA256:x', why: 'short' },
        ],
      }),
      { observations: [{ value: 'ssh-dss: old; SHA256:x: short' }] },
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
    ['a running guest is not waited for', { guest: {} }, { steps: GRANT_STEPS }],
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
