import { describe, expect, test } from 'vitest';
import { acceptedStates, subjectOfAlert } from '../../../../src/core/alerts/exception-choice.ts';
import { applyExceptions, type Exception } from '../../../../src/core/alerts/exceptions.ts';
import type { News } from '../../../../src/core/alerts/news.ts';
import { HOUR, toMs } from '../../../../src/core/basics/time-units.ts';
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
])('a silence with no end applies when the state comes back, but not to %s', (_, now, worse) => {
  const subject = subjectOfAlert(alertOf(now), []);
  const exceptions = [silence({ ...subject, accepted: acceptedStates(subject, [alertOf(now)]) })];
  expect(applyExceptions(exceptions, alertOf({ ...now, at: 9000 }))?.verdict).toBe('accepted');
  expect(applyExceptions(exceptions, alertOf(worse))).toBeUndefined();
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
