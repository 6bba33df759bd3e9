import { describe, expect, test } from 'vitest';
import { acceptedStates, subjectOfAlert } from '../../../../src/core/alerts/exception-choice.ts';
import type { Absence, AcceptedState } from '../../../../src/core/alerts/exception-record.ts';
import { applyExceptions, type Exception } from '../../../../src/core/alerts/exceptions.ts';
import type { News } from '../../../../src/core/alerts/news.ts';
import { DAY, HOUR, MINUTE, toMs } from '../../../../src/core/basics/time-units.ts';
import { expectedReason } from '../../../../src/incidents/muting/stages.ts';
import { backup, lived, node } from '../../incidents/grouping/sample-news.ts';
import { openMultiClusterAlerting } from '../../incidents/several-clusters.ts';
import { BRIMFUL, declare, FAILED, FULL, type Said } from './silenced-site.ts';

const alertOf = (...all: Said[]) => ({
  news: all.map((one) => ({ severity: 'warning', phase: 'opens', at: 100, ...one }) as News),
});
const silence = (more: Partial<Exception>): Exception => ({ source: 'silence', reason: '', since: 0, ...more });
const BLIND: Said = { kind: 'cluster-blind', incident: 'blind', severity: 'critical' };
const REPLICA: Said = { kind: 'replication-failed', incident: 'replication/1-0', from: 'a', to: 'b' };
const SERVER: Said = { kind: 'storage-offline', incident: 'storage/pbs:main', facts: { server: 'main' } };
const quorum = (haReset: 'no' | 'will', ...missingNodes: string[]): Said => ({
  kind: 'quorum-lost',
  incident: 'quorum',
  facts: { haReset, missingNodes },
});
const noJob = (...vmids: number[]): Said => ({
  kind: 'backup-not-covered',
  incident: 'jobs',
  guests: vmids.map((vmid) => ({ vmid })),
});
const notBack = (...parts: string[]): Said => ({ kind: 'host-trouble', incident: 'nodes/a/reboot', node: 'a', parts });
const old = (storage: string, isSwappedOut?: true): Said => ({
  kind: 'backup-too-old',
  incident: 'age',
  guests: [{ vmid: 1 }],
  facts: { oldBackups: [{ vmid: 1, storage, isSwappedOut }] },
});
const NODE_OFF = { node: 'b', allNodes: ['a', 'b'], nodeBackFor: 0 };
const ASLEEP = { storage: 'pbs', awayWith: [{ storage: 'pbs:main' }] };

const cephOn = (node?: string): Said => ({ kind: 'ceph-health', incident: 'ceph', node });
// biome-ignore format: one case on each line
test.each<[string, Partial<Exception>, Said, boolean]>([
  ['is about that node, which is on', { until: toMs(4 * HOUR) }, cephOn('b'), true],
  ['is about another node', { until: toMs(4 * HOUR) }, cephOn('a'), false],
  ['is about several nodes', { until: toMs(4 * HOUR) }, cephOn(), false],
  ['is about a node that may be off for days, and is on', { until: toMs(7 * DAY) }, cephOn('b'), false],
  ['is about a node that may be off for days, and is off', { until: toMs(7 * DAY), nodeBackFor: 0 }, cephOn('b'), true],
  ['is about a node that is back from a shutdown', { source: 'shutdown', until: toMs(HOUR) }, cephOn('b'), false],
])('the silence of a drain, and an alert of Ceph that %s', (_, more, alert, isCovered) => {
  const drained = silence({ ...NODE_OFF, kind: 'node-lost', nodeBackFor: HOUR, ...more });
  expect(applyExceptions([drained], alertOf(alert)) !== undefined).toBe(isCovered);
});

test.each<[string, Partial<Exception>[], Said, Said]>([
  ['quorum lost with a standby, unless HA resets a node', [NODE_OFF], quorum('no', 'b'), quorum('will', 'b')],
  ['lost quorum, unless another node is missing', [NODE_OFF], quorum('no', 'b'), quorum('no', 'b', 'c')],
  ['replication to an absent node, but no failed backup on it', [NODE_OFF], REPLICA, FAILED],
  ['no replication to a node that is up', [{ ...NODE_OFF, nodeBackFor: HOUR }], quorum('no', 'b'), REPLICA],
  ['no silent cluster that has another node', [NODE_OFF], REPLICA, BLIND],
  [
    'a silent single host, but no refused token',
    [{ ...NODE_OFF, allNodes: ['b'] }],
    BLIND,
    { ...BLIND, advice: { id: 'renew-token', says: '', needs: [] } },
  ],
  ['the server of a storage, but no failed backup', [ASLEEP], SERVER, FAILED],
  [
    'a storage that is missed after a reboot, but no guests',
    [ASLEEP],
    notBack('storage/a/pbs'),
    notBack('storage/a/pbs', 'guests'),
  ],
  [
    'the datastore of a full storage, but no other',
    [{ storage: 'pbs', awayWith: [{ storage: 'pbs:main' }, { storage: 'pbs:main', datastore: 'one' }] }],
    { ...FULL, facts: { storage: 'pbs:main/one' } },
    { ...FULL, facts: { storage: 'pbs:main/two' } },
  ],
  ['two guests together, but no third', [{ vmid: 1 }, { vmid: 2 }], noJob(1, 2), noJob(1, 2, 3)],
  [
    'a guest that needs no backup job, but not its old backup',
    [{ vmid: 1, kind: 'backup-not-covered' }],
    noJob(1),
    old('nas'),
  ],
  ['a storage that fills later, but not one that is full at once', [{ storage: 'nas' }], FULL, BRIMFUL],
])('silences cover %s', (_, subjects, covered, posted) => {
  expect(applyExceptions(subjects.map(silence), alertOf(covered))?.verdict).toBe('accepted');
  expect(applyExceptions(subjects.map(silence), alertOf(posted))).toBeUndefined();
});

test.each<[string, Said, Said]>([
  ['a fuller storage', FULL, { ...FULL, severity: 'error' }],
  ['another guest', noJob(1, 2), noJob(1, 3)],
  ['another storage', old('usb'), old('pbs')],
  ['a job that stops writing to rotated disks', old('usb', true), old('usb')],
])('a regular silence applies when the state comes back, but not to %s', (_, now, worse) => {
  const subject = subjectOfAlert(alertOf(now), []);
  const exceptions = [silence({ ...subject, accepted: acceptedStates(subject, [alertOf(now)], 'regular') })];
  expect(applyExceptions(exceptions, alertOf({ ...now, at: 9000 }))?.verdict).toBe('accepted');
  expect(applyExceptions(exceptions, alertOf(worse))).toBeUndefined();
});

test('a guest that HA may not start and a move that fails share no silence', () => {
  const move: Said = { kind: 'ha-move-failing', incident: 'ha/ct:1/move', guest: { vmid: 1 } };
  const weak: Said = { kind: 'ha-may-not-start', incident: 'guest/1/failover', guest: { vmid: 1 } };
  const coveredBy = (subject: Partial<Exception>) =>
    [move, weak].filter((said) => applyExceptions([silence(subject)], alertOf(said)));
  const buttonOn = (said: Said) => {
    const subject = subjectOfAlert(alertOf(said), []);
    return { ...subject, accepted: acceptedStates(subject, [alertOf(said)], 'once') };
  };
  expect(coveredBy({ kind: 'ha-move-failing' })).toEqual([move]);
  expect(coveredBy({ kind: 'ha-move-failing', vmid: 1 })).toEqual([move]);
  expect(coveredBy(buttonOn(move))).toEqual([move]);
  expect(coveredBy(buttonOn(weak))).toEqual([weak]);
  expect(coveredBy({ vmid: 1 })).toEqual([move, weak]);
});

test('the silence of an earlier release for a ZFS that does not answer still applies, but none for slow disks', () => {
  const stalled: Said = { kind: 'drive-trouble', incident: 'storage/stalls/a', node: 'a', severity: 'error' };
  const verdictAfter = (then: Said, now: string) => {
    const subject = subjectOfAlert(alertOf(then), []);
    const stored = silence({ ...subject, accepted: acceptedStates(subject, [alertOf(then)]) });
    return applyExceptions([stored], alertOf({ ...stalled, incident: `storage/stalls/a/${now}` }))?.verdict;
  };
  expect(verdictAfter(stalled, 'zfs')).toBe('accepted');
  expect(verdictAfter(stalled, 'lvm')).toBeUndefined();
  expect(verdictAfter({ ...stalled, severity: 'warning' }, 'zfs')).toBeUndefined();
});

const WEEK_MS = toMs(7 * DAY);
const LOST: Said = { kind: 'node-lost', incident: 'node/b', node: 'b', severity: 'critical' };
const POOL: Said = { kind: 'zfs-degraded', incident: 'zfs/b/tank', node: 'b', severity: 'error', parts: ['sda'] };
const failover = (vmid: number): Said => ({ ...LOST, kind: 'ha-failover', from: 'b', guest: { vmid } });
const damage = (dataErrors: number): Said => ({
  ...POOL,
  incident: 'zfs/b/tank/data',
  facts: { isDamaged: true, dataErrors },
});
const sync = (reason: string): Said => ({ kind: 'backup-sync-failed', incident: 'pbs/usb/sync', facts: { reason } });
const gone = (isOrderly: boolean, ...vmids: number[]): Absence[] => [
  { node: 'b', isOrderly, guests: vmids.map((vmid) => ({ vmid })) },
];

/** Presses the button on an alert. With `lasted`, its problem has ended since. */
function press(said: Said[], declared: AcceptedState['declared'], more: Partial<Exception> & { lasted?: number } = {}) {
  const { lasted, ...scene } = { allNodes: ['b'], ...more };
  const alert = { ...alertOf(...said), id: 'first', absences: more.absences };
  const subject = subjectOfAlert(alert, scene.allNodes);
  const accepted = acceptedStates(subject, [alert], declared, scene.allNodes).map((state) => ({ ...state, lasted }));
  return silence({ ...subject, ...scene, accepted });
}
const isHeld = (exception: Exception, ...said: Said[]) => applyExceptions([exception], alertOf(...said)) !== undefined;

test.each<[string, Said[]]>([
  ['a failover', [LOST, failover(1)]],
  ['a failover that later news of its node follow', [failover(1), LOST]],
  ['a node that must soon stay off', [{ ...LOST, facts: { soonOff: true } }]],
  ['an unfinished receive', [{ kind: 'unfinished-receive', incident: 'receive/b/1', node: 'b' }]],
  ['a guest that runs twice', [{ kind: 'guest-runs-twice', incident: 'guest/1/twice', node: 'b' }]],
  ['a disk in doubt', [{ kind: 'disk-in-doubt', incident: 'guest/1/disk-in-doubt', node: 'b' }]],
  ['a split', [{ kind: 'cluster-split', incident: 'quorum/split' }]],
  ['damaged data', [damage(3)]],
  ['a loss of quorum that resets a node', [quorum('will', 'b')]],
])('%s is told during a maintenance window, a run and a shutdown', (_, said) => {
  const effects = [{ node: 'b' }, { node: 'b', kind: said.at(-1)?.kind }];
  expect(isHeld(silence({ ...NODE_OFF, until: WEEK_MS }), ...said)).toBe(false);
  expect(isHeld(silence({ ...NODE_OFF, kind: 'node-lost', until: WEEK_MS }), ...said)).toBe(false);
  expect(isHeld({ source: 'run', reason: '', effects }, ...said)).toBe(false);
  expect(isHeld({ source: 'shutdown', reason: '', ...NODE_OFF }, ...said)).toBe(false);
});

test('an unfinished receive is told even under a silence of its kind', () => {
  const kind = 'unfinished-receive';
  expect(isHeld(silence({ kind, until: WEEK_MS }), { kind, incident: 'receive/b/1', node: 'b' })).toBe(false);
});

test('whoever types that very kind is not told of it', () => {
  expect(isHeld(silence({ kind: 'ha-failover' }), LOST, failover(1))).toBe(true);
  expect(isHeld(silence({ kind: 'quorum-lost', until: WEEK_MS }), quorum('will', 'b'))).toBe(true);
});

describe.each([undefined, WEEK_MS])('with the end %s', (until) => {
  test.each<[string, Said[], Said[]]>([
    ['a pool that stops', [POOL], [{ ...POOL, severity: 'critical' }]],
    ['a second disk', [POOL], [{ ...POOL, parts: ['sda', 'sdb'] }]],
    ['a full storage that goes away', [FULL], [{ ...FULL, kind: 'storage-offline' }]],
    ['a sync that fails for another reason', [sync('usb is not mounted')], [sync('owner check failed')]],
    [
      'a refused token',
      [{ ...BLIND, incident: 'blind/ha' }],
      [{ ...BLIND, incident: 'blind/ha', advice: { id: 'renew-token', says: '', needs: [] } }],
    ],
    ['more damaged data', [damage(3)], [damage(6)]],
    ['the failover of one more guest', [failover(1)], [failover(1), failover(2)]],
  ])('the button accepts what was seen, but not %s', (_, seen, worse) => {
    expect(isHeld(press(seen, 'once', { until }), ...seen)).toBe(true);
    expect(isHeld(press(seen, 'once', { until }), ...worse)).toBe(false);
    expect(isHeld(press(seen, 'once', { until, lasted: HOUR }), ...seen)).toBe(false);
  });
});

test.each<[string, Absence[], Absence[], number, boolean]>([
  ['the same shutdown', gone(true, 1), gone(true, 1), 15 * HOUR, true],
  ['a much longer one', gone(true, 1), gone(true, 1), 19 * HOUR, false],
  ['one with more guests', gone(true, 1), gone(true, 1, 2), MINUTE, false],
  ['a power cut in place of a shutdown', gone(true), gone(false), MINUTE, false],
  ['a shutdown in place of a power cut', gone(false), gone(true), MINUTE, true],
])('after a regular absence of nine hours, %s is judged by what was seen', (_, seen, absences, away, held) => {
  for (const said of [LOST, BLIND, quorum('no', 'b')]) {
    const exception = press([said], 'regular', { absences: seen, lasted: 9 * HOUR });
    expect(isHeld({ ...exception, absences, readAt: toMs(away) }, { ...said, startedAt: 0 })).toBe(held);
  }
});

const holdsFor = (exception: Exception, absences: Absence[], away: number) =>
  isHeld({ ...exception, absences, readAt: toMs(away) }, { ...BLIND, startedAt: 0 });

test('a nightly shutdown does not lend its length to a line that drops', () => {
  const night = press([BLIND], 'regular', { absences: gone(true, 1), lasted: 9 * HOUR });
  const drop = press([BLIND], 'regular', { absences: gone(false, 1), lasted: 4 * MINUTE });
  const both = { ...night, accepted: [...night.accepted!, ...drop.accepted!] };
  expect(holdsFor(both, gone(true, 1), HOUR)).toBe(true);
  expect(holdsFor(both, gone(false, 1), 5 * MINUTE)).toBe(true);
  expect(holdsFor(both, gone(false, 1), HOUR)).toBe(false);
  expect(isHeld(drop, { ...LOST, kind: 'node-shutdown' })).toBe(false);
});

const SAW: AcceptedState = { key: 'blind', kind: 'cluster-blind', severity: 'error', parts: [], guests: [{ vmid: 1 }] };
const declaredLater = (lasted: number): AcceptedState[] => [{ ...SAW, declared: 'regular', alert: 'first', lasted }];

test.each<[string, AcceptedState[] | undefined, string[]]>([
  ['0.5.0', undefined, []],
  ['0.6.0 without a state', [], ['night', 'week']],
  ['0.6.0', [SAW], ['night', 'week']],
  ['0.7.0 after a drop', declaredLater(4 * MINUTE), ['drop']],
  ['0.7.0 after a night', declaredLater(9 * HOUR), ['night']],
])('the silence of %s for a single host covers what it promised, and no power cut', (_, accepted, covered) => {
  const stored = silence({ node: 'b', kind: 'node-lost', allNodes: ['b'], accepted });
  const held = {
    drop: holdsFor(stored, gone(false, 1), 6 * MINUTE),
    cut: holdsFor(stored, gone(false, 1), HOUR),
    night: holdsFor(stored, gone(true, 1), 9 * HOUR),
    week: holdsFor(stored, gone(true, 1), 7 * DAY),
  };
  expect(Object.entries(held).flatMap(([name, isCovered]) => (isCovered ? name : []))).toEqual(covered);
});

test('a silence that is typed for a full storage lets it go away for some hours of work, but not for a week', () => {
  const subject = { storage: FULL.facts?.storage };
  const accepted = acceptedStates(subject, [alertOf(FULL)]);
  const away: Said = { ...FULL, kind: 'storage-offline', severity: 'critical' };
  expect(isHeld(silence({ ...subject, accepted, since: 0, until: toMs(4 * HOUR) }), away)).toBe(true);
  expect(isHeld(silence({ ...subject, accepted, since: 0, until: WEEK_MS }), away)).toBe(false);
});

test('a silence without a stored state hides no alert that was open then and has changed since', () => {
  const stored = silence({ storage: FULL.facts?.storage, since: toMs(HOUR), until: WEEK_MS });
  const judged = (at: number) => applyExceptions([stored], { ...alertOf({ ...FULL, at }), openedAt: 0 })?.verdict;
  expect(judged(0)).toBe('accepted');
  expect(judged(2 * HOUR)).toBeUndefined();
});

test('a node that dies with running guests is covered by a maintenance window, without a tick, and by no endless silence', () => {
  for (const said of [LOST, BLIND, quorum('no', 'b')]) {
    const judged = (more: Partial<Exception>) =>
      applyExceptions([silence({ ...NODE_OFF, allNodes: ['b'], absences: gone(false, 1), ...more })], alertOf(said))
        ?.verdict;
    expect(judged({ until: WEEK_MS })).toBe('put-off');
    expect(judged({})).toBeUndefined();
    expect(judged({ kind: 'node-lost', accepted: [] })).toBeUndefined();
    expect(judged({ absences: gone(false) })).toBe('accepted');
  }
});

test('a node that may be off is no longer expected once it has lost changes', () => {
  const off: Said = { kind: 'node-shutdown', incident: 'node/b', node: 'b' };
  const note = { ...off, phase: 'note', severity: 'info', facts: { oldCopies: [{ vmid: 1 } as never] } } as const;
  expect(applyExceptions([silence(NODE_OFF)], alertOf(off))?.verdict).toBe('accepted');
  expect(applyExceptions([silence(NODE_OFF)], alertOf(off, note))).toBeUndefined();
});

test('a silence for some hours only puts a problem off, which allows no green tick', () => {
  expect(applyExceptions([silence({ storage: 'nas', until: toMs(HOUR) })], alertOf(FULL))?.verdict).toBe('put-off');
});

test('a storage with the silence of an earlier release pages when it is full', async () => {
  const site = await openMultiClusterAlerting();
  await site.report(['a'], () => ({ ...FULL, severity: 'warning' }));
  await declare(site, { storage: 'nas' });
  await site.report(['a'], () => ({ ...BRIMFUL, phase: 'goes-on' }));
  expect(site.notified.map(({ by }) => by)).toEqual(['chat', 'pager']);
});

describe('silences', () => {
  const silence = { id: 's1', source: 'silence', reason: 'new RAM', by: 'oscar' } as const;
  const of = (...news: News[]) => lived([0, ...news]).all[0]!;

  test('a silence can name a node, a guest or a kind, or combine them', () => {
    expect(expectedReason(of(node()), [{ ...silence, node: 'ovh2' }])).toBe('silenced: node ovh2, “new RAM”');
    expect(expectedReason(of(node()), [{ ...silence, node: 'ovh3' }])).toBeUndefined();
    expect(expectedReason(of(backup(103)), [{ ...silence, vmid: 103, kind: 'backup-failed' }])).toBeDefined();
    expect(expectedReason(of(backup(103)), [{ ...silence, vmid: 103, kind: 'backup-too-old' }])).toBeUndefined();
  });

  test('a silence covers a storage that is off, but not the backups that fail because of it', () => {
    const away = (incident: string) =>
      of(backup(0, { kind: 'storage-offline', incident, facts: { storage: incident.split('/').at(-1) }, guests: [] }));
    const nas = [{ ...silence, storage: 'nas' }];
    expect(expectedReason(away('storage/nas'), nas)).toBe('silenced: storage nas, “new RAM”');
    expect(expectedReason(away('storage/ovh1/nas'), nas)).toBeDefined();
    expect(expectedReason(away('storage/nas2'), nas)).toBeUndefined();
    expect(expectedReason(of(backup(103, { facts: { storage: 'nas' } })), nas)).toBeUndefined();
  });

  test('a group is silent only when all of it is', () => {
    const both = of(backup(103), backup(117));
    expect(expectedReason(both, [{ ...silence, vmid: 103 }])).toBeUndefined();
    const ofEach = [103, 117].map((vmid) => ({ ...silence, vmid }));
    expect(expectedReason(both, ofEach)).toBeDefined();
    const run = backup(0, {
      guests: [
        { vmid: 103, result: 'failed' },
        { vmid: 117, result: 'ok' },
      ],
    });
    expect(expectedReason(of(run), [{ ...silence, vmid: 103 }])).toBeDefined();
  });
});
