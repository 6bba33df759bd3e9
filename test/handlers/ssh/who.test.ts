import { expect, test } from 'vitest';
import { dequeueAccessStep } from '../../../handlers/ssh/grants/queue.ts';
import { sample } from '../../src/requests/samples.ts';
import { answerOf } from '../../support/commands/call-command.ts';
import {
  accessGranted,
  around,
  type FakeAccess,
  grantEntry,
  granted,
  key,
  keyOf,
  queueEntry,
  user,
} from '../../support/commands/fake-access.ts';
import { fourNodes } from '../../support/commands/fake-cluster-reader.ts';

const who = async (there: FakeAccess, world = fourNodes()) => {
  const card = await answerOf('ssh who', { vmid: '103' }, world, around(there));
  return { ...card, text: [card.title, ...(card.lines ?? []), ...(card.code ?? [])].join('\n') };
};

test('ssh who tells an account as it was granted, without a mark', async () => {
  const { tone, text } = await who(accessGranted());
  expect(tone).toBe('plain');
  expect(text).toContain(
    'alice-hub: Alice (github Alice-Hub)\n  since Sun 2026-11-15 11:02 CET, until Sun 2026-11-15 19:02 CET',
  );
  expect(text).toContain(`  ${keyOf('alice').fingerprint} ed25519`);
  expect(text).not.toContain('!');
});

test('ssh who marks keys that were added by hand, and all else that is not as it was granted', async () => {
  const there = accessGranted({ until: '20261115T120000Z' });
  there.kept.push(
    queueEntry('revoke', granted()),
    grantEntry(granted({ user: 'ghost', identity: 'BC:24:11:FF:FF:FF' })),
  );
  there.users[103] = [
    user('alice-hub', {
      locked: false,
      expired: true,
      troubles: ['/home/alice-hub/.ssh/authorized_keys2: Permission denied'],
      keys: [key('alice', 'bascule:r-1', '20261116T120000Z'), key('stranger'), key('old', 'bascule:r-0')],
    }),
    user('root', { uid: 0, home: '/root', ours: false, sudo: true, keys: [key('admin')] }),
    user('nobody-here', { ours: false }),
  ];
  const { tone, text } = await who(there);
  expect(tone).toBe('warning');
  for (const mark of [
    '! since Sun 2026-11-15 11:02 CET, ended Sun 2026-11-15 13:00 CET',
    '! granted for another guest that had this number',
    '! removing it is approved, and waits',
    '! the account has expired',
    '! it has a password',
    'Permission denied',
    `! ${keyOf('alice').fingerprint} ed25519: until Mon 2026-11-16 13:00 CET, but something else was granted`,
    `! ${keyOf('stranger').fingerprint} ed25519 (stranger@laptop): added by hand, no end`,
    `! ${keyOf('old').fingerprint} ed25519: marked as ours (bascule:r-0), but not in our records; no end`,
    `! ${keyOf('admin').fingerprint} ed25519 (admin@laptop): added by hand, no end`,
    'ghost: Alice',
    '! the account is missing: somebody removed it',
  ])
    expect(text).toContain(mark);
  expect(text).not.toContain('nobody-here');
});

test('ssh who tells whom the jump node lets through to it that nobody granted, and nobody else', async () => {
  const there = accessGranted();
  const line = (seed: string, options: string, marker?: string) => ({ ...key(seed, marker), options });
  const opens = (address: string) => `restrict,port-forwarding,permitopen="${address}:22"`;
  there.jumpKeys = [
    line('alice', opens('10.1.0.103'), 'bascule:r-1:103:alice-hub'),
    line('lost', `${opens('10.1.0.103')},expiry-time="20261116120000Z"`, 'bascule:r-0:103:bob'),
    line('other', opens('10.1.0.104')),
    line('master', ''),
  ];
  const { text, tone } = await who(there);
  expect(tone).toBe('warning');
  expect(text).toContain(
    `! bascule-jump of ovh1: ${keyOf('lost').fingerprint} ed25519 (bascule:r-0:103:bob) opens 10.1.0.103:22, until Mon 2026-11-16 13:00 CET`,
  );
  expect(text).toContain(`${keyOf('master').fingerprint} ed25519 (master@laptop) opens every address, no end`);
  expect(text).not.toContain(keyOf('other').fingerprint);
  expect(text.split(keyOf('alice').fingerprint)).toHaveLength(2);
});

test('ssh who without node access, or stopped, tells what the book says and what is missing', async () => {
  const there = accessGranted();
  there.nodes = [];
  expect((await who(there)).text).toMatch(
    /1 account may log in, as far as the bot knows[\s\S]*could not be checked: ovh1 has no node account[\s\S]*alice-hub: Alice/,
  );
  const world = fourNodes();
  world.guests[0] = { ...world.guests[0]!, status: 'stopped' };
  expect((await who(accessGranted(), world)).text).toContain('it is stopped');
  world.guests[0] = { ...world.guests[0]!, status: 'unknown' };
  expect((await who(accessGranted(), world)).text).toContain('ovh1 does not report whether it runs');
});

test('ssh who of a container that does not run tells who is let in once it runs', async () => {
  const there = accessGranted();
  const world = fourNodes();
  world.guests[0] = { ...world.guests[0]!, status: 'stopped' };
  there.kept = [queueEntry('grant', granted())];
  const card = await answerOf('ssh who', { vmid: '103' }, world, around(there));
  expect(card.title).toMatch(/^SSH logins not checked: /);
  expect(card.lines).toContainEqual(
    expect.stringMatching(/^alice-hub \(alice\) gets access once it runs, until Sun 2026-11-15/),
  );
});

test('ssh who names the removal that holds a queued grant back', async () => {
  const there = { ...accessGranted(), kept: [queueEntry('grant', granted())] };
  const steps = [dequeueAccessStep(granted(), { kind: 'grant', grant: granted() }, 'queue')];
  const records = { requests: async () => [sample({ action: 'ssh.revoke' }, { steps })] } as never;
  const card = await answerOf('ssh who', { vmid: '103' }, fourNodes(), around(there, { records }));
  expect(card.lines).toContainEqual(
    expect.stringMatching(/once it runs.*; removal waits for approval \(request r1\)$/),
  );
});

test.each([
  ['is gone', [], 'No SSH login found'],
  ['has no key left', [user('alice-hub', { keys: [] })], 'No SSH login found'],
  ['has expired', [user('alice-hub', { keys: [key('alice')], expired: true })], 'No SSH login found'],
  ['has only a password', [user('alice-hub', { keys: [], locked: false })], '1 account may log in'],
])(
  'ssh who counts by what it saw of a granted account that %s, and says what it did not see',
  async (_, users, title) => {
    const there = accessGranted();
    there.users[103] = users;
    expect((await who(there)).text).toMatch(new RegExp(`^${title}: .*Not checked: root’s password.*alice-hub`, 's'));
  },
);
