import { expect, test } from 'vitest';
import { type GuestFacts, judgeGuest } from '../../../../handlers/schedules/access/judge.ts';
import type { GrantPeriod } from '../../../../handlers/ssh/grants/history.ts';
import type { CtKey, CtUser } from '../../../../src/core/node-program/nodes.ts';
import { formatStamp } from '../../../../src/core/plans/plan.ts';
import type { Grant } from '../../../../src/core/store/kept-records.ts';

const HOUR = 3_600_000;
const NOW = Date.parse('2027-03-01T12:00Z');
const ago = (hours: number) => NOW - hours * HOUR;

/** Dana's grant for guest 104 ends so many hours ago. Unless it is `recorded`, its record went at that time. */
function period(
  endsAgo: number,
  { recorded = false, fromMs = ago(50), ...more }: Partial<Grant> & { recorded?: boolean; fromMs?: number } = {},
): GrantPeriod {
  const who = { person: 'dana', login: 'dana', githubId: 1, user: 'dana', sudo: true };
  const keys = { lines: ['ssh-ed25519 DESK'], fingerprints: ['SHA256:desk'] };
  const times = { from: formatStamp(fromMs), until: formatStamp(ago(endsAgo)) };
  const grant = {
    id: 'g1',
    cluster: 'off',
    vmid: 104,
    identity: 'MAC',
    guest: 'wiki',
    ...who,
    ...keys,
    ...times,
    ...more,
  };
  return { grant, fromMs, untilMs: recorded ? Number.POSITIVE_INFINITY : ago(endsAgo) };
}

const FILE = '/home/dana/.ssh/authorized_keys';
const LAPTOP: CtKey = { line: 1, file: FILE, ours: false, fingerprint: 'SHA256:laptop' };
const line = (endsAgo: number, more: Partial<CtKey> = {}): CtKey => ({
  ...{ ...LAPTOP, ours: true, marker: 'bascule:g1', fingerprint: 'SHA256:desk' },
  options: `expiry-time="${formatStamp(ago(endsAgo)).replace('T', '')}"`,
  ...more,
});
const LOCK = { shell: '/bascule-locked/bin/bash/nologin' };
const SUDO = { sudo: true, ourSudo: true };
const NAMED = { ours: false, note: 'Dana Smith' };

function judge(account: Partial<CtUser> | undefined, history: GrantPeriod[], facts: Partial<GuestFacts> = {}) {
  const user: CtUser = {
    ...{ name: 'dana', uid: 1000, shell: '/bin/bash', home: '/home/dana', locked: true, expired: false, groups: [] },
    ...{ sudo: false, ourSudo: false, sudoers: { allows: 'none' }, ours: true, note: 'bascule=g1', troubles: [] },
    keys: [LAPTOP],
    ...account,
  };
  const { closings, findings } = judgeGuest({
    ...{ place: { cluster: 'off', vmid: 104, mac: 'MAC' }, users: account ? [user] : [], history, now: NOW },
    ...{ isClockInDoubt: false, since: ago(20), seenUntil: ago(2), owners: {}, hasStarted: false },
    ...{ queued: new Map(), isAwaited: () => false, ...facts },
  });
  const closers = closings.map(({ by, locks }) => `${by.replace('access-', '')}${locks ? ' locks' : ''}`);
  return `${closers.join(', ') || 'nobody'}: ${[...new Set(findings.map(({ kind }) => kind))].join(', ') || 'no alert'}`;
}

const RECORDED = { recorded: true };
const STARTED = { hasStarted: true };
const COPY = { place: { cluster: 'off', vmid: 150, mac: 'OTHER' } };
const NEW_MAC = { place: { cluster: 'off', vmid: 104, mac: 'OTHER' } };
const OLDER_STORE = { storeDoubt: { from: 0, until: NOW, isProven: true, provenUntil: NOW } };
const WITHDRAWN = [
  period(-9, { lines: ['ssh-ed25519 DESK', 'ssh-ed25519 OLD'], fingerprints: ['SHA256:desk', 'SHA256:old'] }),
  period(-9, { ...RECORDED, fromMs: ago(1) }),
];
const TWO_LINES = { ...SUDO, keys: [line(-9), line(-9, { fingerprint: 'SHA256:old' })] };

// biome-ignore format: this is a table
test.each<[string, Parameters<typeof judge>, string]>([
  ['a current grant', [{ ...SUDO, keys: [line(-9), LAPTOP] }, [period(-9, RECORDED)]], 'nobody: no alert'],
  ['a current grant whose account is missing', [undefined, [period(-9, RECORDED)]], 'nobody: lost'],
  ['a grant that has just run out', [{ ...SUDO, keys: [line(1), LAPTOP] }, [period(1, RECORDED)]], 'ended locks, reconcile: open'],
  ['the same by a clock in doubt', [{ ...SUDO, keys: [line(1), LAPTOP] }, [period(1, RECORDED)], { isClockInDoubt: true }], 'nobody: no alert'],
  ['revoked keys that are back, by a clock in doubt', [{ keys: [line(3)] }, [period(3)], { ...STARTED, isClockInDoubt: true }], 'nobody: unknown'],
  ['an end while an extension waits', [{ ...SUDO, keys: [line(1)] }, [period(1, RECORDED)], { isAwaited: () => true }], 'ended locks: open'],
  ['an end whose removal is queued', [SUDO, [period(1, RECORDED)], { queued: new Map([['dana', 'revoke']]) }], 'nobody: no alert'],
  ['the record of a closed account', [LOCK, [period(1, RECORDED)]], 'ended, reconcile: no alert'],
  ['the record of an account that is gone', [undefined, [period(1, RECORDED)]], 'ended, reconcile: no alert'],
  ['a current grant after a new MAC address', [{ ...SUDO, keys: [line(-9)] }, [period(-9, RECORDED)], { ...NEW_MAC, ...STARTED }], 'nobody: no alert'],
  ['a new guest with the number of a granted one', [undefined, [period(-9, RECORDED)], NEW_MAC], 'nobody: no alert'],
  ['an end after a new MAC address', [SUDO, [period(1, RECORDED)], NEW_MAC], 'ended locks, reconcile: open'],
  ['a rollback to the MAC address from before an extension', [{ ...SUDO, keys: [line(-9)] }, [{ ...period(-9), untilMs: ago(1) }, period(-9, { ...RECORDED, identity: 'OTHER', fromMs: ago(1) })], STARTED], 'nobody: no alert'],
  ['an account of a forgotten grant with an added key', [{}, []], 'nobody: unknown'],
  ['the same with only its sudo', [{ ...NAMED, ...SUDO, keys: [] }, []], 'nobody: unknown'],
  ['the same with nothing in it', [{ keys: [] }, []], 'nobody: no alert'],
  ['the same once it is locked', [LOCK, []], 'nobody: no alert'],
  ['an account that the bot never had to do with', [NAMED, []], 'nobody: no alert'],
  ['a revoke whose lock has failed', [{}, [period(1)]], 'ended locks: open'],
  ['the same without key, password or sudo', [{ keys: [] }, [period(1)]], 'ended locks: no alert'],
  ['the same with only a password', [{ keys: [], locked: false }, [period(1)]], 'ended locks: open'],
  ['the same with a key file that could not be read', [{ keys: [], troubles: ['a link'] }, [period(1)]], 'ended locks: open'],
  ['an account that was never seen closed, after a reboot', [{}, [period(3)], { ...STARTED, owners: { dana: 'access-ended' } }], 'ended locks: open'],
  ['a locked account', [LOCK, [period(3)], STARTED], 'nobody: no alert'],
  ['an account that is back after a start', [SUDO, [period(3)], STARTED], 'after-start locks: unknown'],
  ['the same at a later try', [SUDO, [period(3)], { owners: { dana: 'access-after-start' } }], 'after-start locks: unknown'],
  ['the same with a line that the history does not know', [{ keys: [line(-9, { marker: 'bascule:forgotten' })] }, [period(3)], STARTED], 'nobody: unknown'],
  ['the same from an older store', [SUDO, [period(3)], { ...STARTED, ...OLDER_STORE }], 'nobody: unknown'],
  ['an end by an older store, where the line lasts longer', [{ keys: [line(-9)] }, [period(1, RECORDED)], OLDER_STORE], 'nobody: unknown, open'],
  ['an end by an older store, where the line has ended too', [{ keys: [line(1)] }, [period(1, RECORDED)], OLDER_STORE], 'ended locks, reconcile: no alert'],
  ['an account that was reopened without a start', [{}, [period(3)]], 'nobody: open'],
  ['the same after a reboot', [{}, [period(3)], { ...STARTED, owners: { dana: 'person' } }], 'nobody: open'],
  ['the same after a rollback', [{ keys: [line(3), LAPTOP] }, [period(3)], { ...STARTED, owners: { dana: 'person' } }], 'after-start locks: unknown'],
  ['an account from before the upgrade', [{}, [period(30)], { seenUntil: 0, ...STARTED }], 'nobody: open'],
  ['its sudo', [SUDO, [period(30)], { seenUntil: 0 }], 'ended, reconcile: open'],
  ['the same, once closed and back after a start', [{}, [period(30)], STARTED], 'after-start locks: unknown'],
  ['the same in a copy', [{}, [period(30)], { ...COPY, ...STARTED }], 'nobody: unknown'],
  ['a current grant in a copy', [{ keys: [line(-9)] }, [period(-9, RECORDED)], { ...COPY, ...STARTED }], 'nobody: unknown'],
  ['its end', [{}, [period(1, RECORDED)], COPY], 'after-start locks: unknown'],
  ['a key that was deleted on GitHub, in a copy', [TWO_LINES, WITHDRAWN, COPY], 'after-start: unknown'],
  ['the same where somebody has locked the copy', [{ ...TWO_LINES, ...LOCK }, WITHDRAWN, COPY], 'nobody: no alert'],
  ['the same, back in the original after a start', [TWO_LINES, WITHDRAWN, STARTED], 'after-start: wrong'],
  ['an account that was given a full name', [NAMED, [period(1)]], 'nobody: open'],
  ['an imported account', [NAMED, [period(1, { adopted: true })]], 'nobody: no alert'],
  ['the first account of a VM', [NAMED, [period(1)], { cloudInitUser: 'dana' }], 'nobody: no alert'],
  ['an account that was made by hand after the bot’s was gone', [NAMED, [period(3)], STARTED], 'nobody: no alert'],
  ['keys under a ChrootDirectory at an end', [{ ...LOCK, keysBypassLock: true }, [period(1)]], 'ended locks: open'],
  ['the same under an earlier lock', [{ ...LOCK, keysBypassLock: true }, [period(3)]], 'nobody: open'],
])('who closes %s, and what the alert shows meanwhile', (_, given, expected) => {
  expect(judge(...given)).toBe(expected);
});
