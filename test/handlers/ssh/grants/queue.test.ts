import { describe, test } from 'vitest';
import type { Grant } from '../../../../src/core/store/kept-records.ts';
import { granted, keyOf, queueEntry } from '../../../support/commands/fake-access.ts';
import { among, has, refused, without } from '../../../support/commands/outcomes.ts';
import {
  ALLOWED_VM,
  account,
  expectSshPlan,
  HAS_ACCESS,
  jumpVia,
  NO_LIMIT,
  onGithub,
  type Row,
  type Scenario,
  stampIn,
} from '../scenario.ts';

const queued = (more: Partial<Grant> = {}): Scenario => ({
  records: [queueEntry('grant', granted({ id: 'r-5', ...more }))],
});

describe('a queued grant', () => {
  const done = { steps: ['account', 'keys', 'jump', 'book', 'queue'] };
  const nothingWaits = refused('not-found', 'Nothing of alice');
  const dropped = (why: string) => ({
    steps: ['queue'],
    target: { kind: 'person', id: 'alice' },
    guards: [],
    observations: [],
    preview: { lines: [has(why)] },
    result: { title: has('NOT granted'), lines: [has(why)] },
  });
  const earlier = { ...queued({ jump: undefined }), users: [account()], grants: [{ jump: jumpVia('ovh4') }] };
  test.each<Row>([
    [
      'is carried out for the time that is left',
      {},
      {
        ...done,
        risks: ['queued'],
        observations: [{ value: '300 min' }],
        target: { identity: granted().identity },
        reserves: ['grant/off/103/alice-hub'],
        locks: ['guest/off/103', 'link/alice'],
        dryRuns: ['ct.user.ensure sudo=false', 'jump.keys.set'],
        intent: { node: 'ovh1', account: 'new', jump: 'ovh1', keys: [`${keyOf('alice').fingerprint} ed25519`] },
        preview: { lines: [has('until Sun 2026-11-15 19:02 CET'), has('for the same time')] },
        result: { lines: [has('19:02 CET')] },
      },
    ],
    [
      'may have no end',
      { ...queued({ until: undefined }), config: NO_LIMIT },
      { ...done, observations: [], intent: without('until') },
    ],
    ['is dropped if the config has come to demand an end', queued({ until: undefined }), dropped('no end')],
    ['is carried out in its last second', queued({ until: stampIn(1) }), done],
    ['is dropped at its end', queued({ until: stampIn(0) }), dropped('ran out')],
    ['is dropped with its guest', { guest: 'gone' }, dropped('container is gone')],
    ['is dropped if a VM has the number', ALLOWED_VM, dropped('container is gone')],
    ['is dropped if another container has the number', queued({ identity: 'other' }), dropped('has its number')],
    ['is kept for a guest that the bot cannot see', { guest: 'hidden' }, refused('unavailable', 'cannot see')],
    ['is kept while the guest is stopped', { guest: { status: 'stopped' } }, refused('conflict', 'stopped')],
    ['is dropped if the person has left', { there: { people: [] } }, dropped('no longer linked')],
    [
      'is dropped if they have no login',
      { there: { people: [{ id: 'alice', name: 'Alice' }] } },
      dropped('no longer linked'),
    ],
    ['is dropped without any of its keys', onGithub(7, 'new'), dropped('of the keys')],
    [
      'keeps only the keys that are still on GitHub',
      queued({
        lines: [keyOf('bob').line, keyOf('alice').line],
        fingerprints: [keyOf('bob').fingerprint, keyOf('alice').fingerprint],
      }),
      { intent: { keys: [has(keyOf('alice').fingerprint)] } },
    ],
    ['without sudo does not mind that sudo is forbidden', { config: { sudo: false } }, done],
    ['of another cluster is left alone', queued({ cluster: 'other' }), nothingWaits],
    ['of another guest is left alone', queued({ vmid: 117 }), nothingWaits],
    ['of another person is left alone', queued({ person: 'bob' }), nothingWaits],
    ['is not a queued removal', { records: [queueEntry('revoke', granted())] }, nothingWaits],
    [
      'keeps the id of an earlier grant',
      HAS_ACCESS,
      {
        risks: ['queued'],
        dryRuns: among('ct.keys.set'),
        step: { account: { call: { args: without('adopt') } }, book: { call: { value: { id: 'r-1' } } } },
      },
    ],
    [
      'does not take the id of a grant for an earlier guest',
      { grants: [{ identity: 'other' }] },
      { step: { book: { call: { value: { id: 'r-5' } } } } },
    ],
    [
      'may use an imported account',
      { grants: [{ adopted: true }], users: [account({ ours: false })] },
      { step: { account: { call: { args: { adopt: true } } } } },
    ],
    [
      'without a jump host ends the earlier way in',
      earlier,
      { steps: ['account', 'keys', 'old jump', 'book', 'queue'], intent: { noJump: has('none') } },
    ],
    [
      'leaves that way while its host is offline',
      { ...earlier, offline: 'ovh4' },
      { steps: ['account', 'keys', 'book', 'queue'] },
    ],
    [
      'starts no sshd, which nobody has approved',
      { login: { listens: [] } },
      { kind: 'conflict', next: '{root}ssh grant person:alice vmid:103' },
    ],
    [
      'installs no sudo either',
      { ...queued({ sudo: true }), login: { missing: ['sudo'] } },
      refused('conflict', 'nobody has approved', 'sudo:yes'),
    ],
  ])('%s', (_name, scenario, expected) =>
    expectSshPlan('ssh grant', scenario, expected, { schedule: 'queued-grants', ...queued() }),
  );
});
