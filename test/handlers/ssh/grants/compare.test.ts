import { describe, expect, test } from 'vitest';
import { type AccessFindingKind, compareAccountsWithGrants } from '../../../../handlers/ssh/grants/compare.ts';
import type { CtKey, CtUser } from '../../../../src/core/node-program/nodes.ts';
import type { Grant } from '../../../../src/core/store/kept-records.ts';
import { granted, key } from '../../../support/commands/fake-access.ts';
import { NOW } from '../../../support/commands/fake-cluster-reader.ts';
import { has } from '../../../support/commands/outcomes.ts';
import { fingerprint } from '../../../support/platforms/github-keys.ts';
import { foreign, grant, LEASE, NEW, OLD, ours, SEEN_AT, user } from '../sample-keys.ts';
import { account, FINGERPRINT, GRANTED_KEY, stampIn } from '../scenario.ts';

describe('an account is compared with its grant', () => {
  const found = (kind: AccessFindingKind, says: string, more: object = { grant: { id: 'r-1' } }) => ({
    kind,
    says: expect.stringMatching(`${RegExp.escape(says)}$`),
    id: has(`103/${kind}/103 alice-hub`),
    ...more,
  });
  const also = (other: CtKey) => ({ keys: [GRANTED_KEY, other] });
  const options = (options: string) => ({ keys: [{ ...GRANTED_KEY, options }] });
  const earlier = (kind: AccessFindingKind) => [found(kind, 'earlier grant to bob (bascule:r-0)', { holder: 'bob' })];
  const history = [{ grant: granted({ id: 'r-0', person: 'bob' }), fromMs: 0, untilMs: 1 }];
  const end = `granted was ${GRANTED_KEY.options}`;
  const lostKey = found('lost', `${FINGERPRINT} of alice is missing`);
  test.each<[string, Partial<CtUser>, Partial<Grant>, object[]]>([
    ['all is as granted', {}, {}, []],
    ['sudo and no end are as granted', { ...options(''), sudo: true }, { sudo: true, until: undefined }, []],
    [
      'a key was added by hand',
      also({ ...key('alice'), options: 'pty' }),
      {},
      [found('foreign', `${FINGERPRINT} ed25519 (alice@laptop) was added by hand`, { id: has('pty') })],
    ],
    ['a line that only looks marked is foreign', also({ ...GRANTED_KEY, ours: false }), {}, [{ kind: 'foreign' }]],
    [
      'a line is no key',
      also({ file: '/keys', line: 2, unreadable: 'junk', ours: false }),
      {},
      [found('foreign', '"junk" was added by hand', {})],
    ],
    [
      'a marker is unknown',
      also(key('bob', 'bascule:r-9')),
      {},
      [found('unknown', 'does not know', { holder: 'alice-hub' })],
    ],
    ['a line of an earlier grant ends now', also(key('bob', 'bascule:r-0', stampIn(0))), {}, earlier('ended')],
    ['such a line works for another second', also(key('bob', 'bascule:r-0', stampIn(1))), {}, earlier('unknown')],
    ['such a line has no end', also(key('bob', 'bascule:r-0')), {}, earlier('unknown')],
    [
      'another key has the marker',
      also(key('bob', 'bascule:r-1')),
      {},
      [found('wrong', 'not granted, but has the mark bascule:r-1')],
    ],
    ['the end was removed', options(''), {}, [found('wrong', `has no end, ${end}`)]],
    ['the end was changed', options('expiry-time="2030"'), {}, [found('wrong', `has expiry-time="2030", ${end}`)]],
    ['an option was added', options('pty'), { until: undefined }, [found('wrong', 'has pty, granted was no end')]],
    [
      'the grant has ended, and its key is left',
      also(key('bob')),
      { until: stampIn(0) },
      [{ kind: 'foreign' }, found('ended', '1 key still there')],
    ],
    [
      'the grant has ended, and the account is gone',
      { name: 'other', keys: [] },
      { until: stampIn(0) },
      [found('ended', `ended ${stampIn(0)}`)],
    ],
    [
      'the key is in another account',
      { name: 'other' },
      {},
      [{ kind: 'unknown' }, found('lost', 'account of alice is missing')],
    ],
    ['the key was swapped', { keys: [key('bob', 'bascule:r-1')] }, {}, [{ kind: 'wrong' }, lostKey]],
    ['an unread key is not lost', { keys: [], troubles: ['a link'] }, {}, [found('unseen', 'a link')]],
    [
      'a file that sshd refuses was read',
      { keys: [], troubles: ['open'], reason: 'strict-modes' },
      {},
      [found('unseen', 'open'), lostKey],
    ],
    ['sudo is missing', {}, { sudo: true }, [found('lost', 'sudo of alice is missing')]],
    [
      'the sudo of an imported account cannot be read',
      { sudoers: { allows: 'unknown', why: 'LDAP' } },
      { sudo: true, adopted: true },
      [found('unseen', 'LDAP')],
    ],
    ['that does not matter without sudo', { sudoers: { allows: 'unknown', why: 'LDAP' } }, { adopted: true }, []],
    [
      'nor does it hide that the rule of the bot is gone',
      { sudoers: { allows: 'unknown', why: 'LDAP' } },
      { sudo: true },
      [{ kind: 'lost' }],
    ],
    ['an imported account has lost its sudo', {}, { sudo: true, adopted: true }, [{ kind: 'lost' }]],
    ['sudo was not granted', { sudo: true }, {}, [found('wrong', 'which was not granted')]],
    ['sudo by a group is not that of the bot', { sudo: true, groups: ['sudo'] }, {}, []],
    ['nor is that of uid 0', { sudo: true, uid: 0 }, {}, []],
  ])('%s', (_sentence, inGuest, grant, findings) => {
    expect(compareAccountsWithGrants(103, [account(inGuest)], [granted(grant)], NOW, history)).toMatchObject(findings);
  });
});

describe('what stands in a container', () => {
  const says = (users: readonly CtUser[], grants: readonly Grant[] = [grant()]) =>
    compareAccountsWithGrants(103, users, grants, SEEN_AT).map(({ kind, says: text }) => `${kind}: ${text}`);

  test('as granted is no finding', () => {
    expect(says([user([ours(OLD)])])).toEqual([]);
    const { until: _, ...adopted } = grant({ adopted: true });
    expect(says([user([ours(OLD, { options: '', comment: 'bascule:r1 olga@laptop' })])], [adopted])).toEqual([]);
  });

  test('a missing line, and an account that is gone', () => {
    expect(says([user([])])).toEqual([`lost: 103 alice-hub: ${fingerprint(OLD)} of alice is missing`]);
    expect(says([])).toEqual(['lost: 103 alice-hub: the account of alice is missing']);
  });

  test('a lease that somebody made longer, or took away, or a line with more rights', () => {
    const later = 'expiry-time="20991122080000Z"';
    expect(says([user([ours(OLD, { options: later })])])[0]).toContain(
      `wrong: 103 alice-hub: ${fingerprint(OLD)} ed25519 has ${later}, granted was ${LEASE}`,
    );
    expect(says([user([ours(OLD, { options: '' })])])[0]).toContain('has no end');
    expect(says([user([ours(OLD, { options: `${LEASE},agent-forwarding` })])])[0]).toContain('wrong:');
  });

  test('our mark on a key that was not granted, and a mark that no book knows', () => {
    expect(says([user([ours(OLD), ours(NEW)])])[0]).toContain(`${fingerprint(NEW)} ed25519 was not granted`);
    expect(says([user([ours(OLD), ours(NEW, { marker: 'bascule:r9' })])])[0]).toContain('unknown: ');
    // The mark of a grant counts for its own account alone.
    expect(says([user([ours(OLD)]), user([ours(NEW)], { name: 'olga' })])[0]).toContain('unknown: 103 olga');
  });

  test('foreign lines are told as such, and the same line has the same name every night', () => {
    const [first] = compareAccountsWithGrants(103, [user([ours(OLD), foreign(NEW)])], [grant()], SEEN_AT);
    const [again] = compareAccountsWithGrants(103, [user([foreign(NEW, { line: 9 }), ours(OLD)])], [grant()], SEEN_AT);
    expect(first).toMatchObject({ kind: 'foreign', says: expect.stringContaining('(by hand) was added by hand') });
    expect(again?.id).toBe(first?.id);
  });

  test('an ended lease is one finding, however many lines are left', () => {
    const ended = grant({ until: '20261121T070000Z' }, [OLD, NEW]);
    expect(says([user([ours(OLD), ours(NEW)])], [ended])).toEqual([
      'ended: 103 alice-hub: access of alice ended 20261121T070000Z, 2 keys still there',
    ]);
  });

  test('a key file that cannot be read hides nothing behind "missing"', () => {
    expect(says([user([], { troubles: ['it is larger than 262144 bytes'] })])).toEqual([
      'unseen: 103 alice-hub: it is larger than 262144 bytes',
    ]);
  });

  test('a folder sshd would not trust is told, and hides no missing key', () => {
    const open = '/home/alice-hub can be written by others (mode 0777), so sshd takes no key';
    const told = says([user([], { troubles: [open], reason: 'strict-modes' })]);
    expect(told).toEqual([`unseen: 103 alice-hub: ${open}`, expect.stringContaining('is missing')]);
  });
});
