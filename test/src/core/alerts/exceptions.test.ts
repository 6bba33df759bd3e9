import { expect, test } from 'vitest';
import { acceptedStates, subjectOfAlert } from '../../../../src/core/alerts/exception-choice.ts';
import { applyExceptions, type Exception } from '../../../../src/core/alerts/exceptions.ts';
import { SILENCE_RECORDS } from '../../../../src/core/alerts/incident.ts';
import type { News } from '../../../../src/core/alerts/news.ts';
import { HOUR, toMs } from '../../../../src/core/basics/time-units.ts';
import { openMultiClusterAlerting } from '../../incidents/several-clusters.ts';

type Said = Partial<News>;
const alertOf = (...all: Said[]) => ({
  news: all.map((one) => ({ severity: 'warning', phase: 'opens', at: 100, ...one }) as News),
});
const silence = (more: Partial<Exception>): Exception => ({ source: 'silence', reason: '', since: 0, ...more });

const FULL: Said = { kind: 'storage-full', incident: 'storage/nas', text: 'Full', facts: { storage: 'nas' } };
const BRIMFUL: Said = { ...FULL, severity: 'critical', parts: ['full'], text: 'Brimful' };
const FAILED: Said = {
  kind: 'backup-failed',
  incident: 'backup/j',
  node: 'b',
  text: 'Failed',
  facts: { storage: 'pbs' },
};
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
  ['lost quorum, unless HA resets a node', [NODE_OFF], quorum('no', 'b'), quorum('will', 'b')],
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
])('the exception that fits an alert covers its return, but not %s', (_, now, worse) => {
  const subject = subjectOfAlert(alertOf(now), []);
  const exceptions = [silence({ ...subject, accepted: acceptedStates(subject, [alertOf(now)]) })];
  expect(applyExceptions(exceptions, alertOf({ ...now, at: 9000 }))?.verdict).toBe('accepted');
  expect(applyExceptions(exceptions, alertOf(worse))).toBeUndefined();
});

test('a node that may be off is no longer expected once it has lost changes', () => {
  const off: Said = { kind: 'node-shutdown', incident: 'node/b', node: 'b' };
  const note = { ...off, phase: 'note', severity: 'info', facts: { oldCopies: [{ vmid: 1 } as never] } } as const;
  expect(applyExceptions([silence(NODE_OFF)], alertOf(off))?.verdict).toBe('accepted');
  expect(applyExceptions([silence(NODE_OFF)], alertOf(off, note))).toBeUndefined();
});

test('a silence for some hours only puts a problem off', () => {
  expect(applyExceptions([silence({ storage: 'nas', until: toMs(HOUR) })], alertOf(FULL))?.verdict).toBe('put-off');
});

async function declare(site: Awaited<ReturnType<typeof openMultiClusterAlerting>>, subject: object | null) {
  const value = subject && { id: 's', cluster: 'a', reason: 'known', by: 'oscar', ...subject };
  await site.store.writeRecord({ shelf: SILENCE_RECORDS, key: 's', value, run: 'r', at: toMs(site.seconds()) }, []);
  site.notified.length = 0;
  await site.pass(1);
}

test('a storage with the silence of an earlier release pages when it is full', async () => {
  const site = await openMultiClusterAlerting();
  await site.report(['a'], () => ({ ...FULL, severity: 'warning' }));
  await declare(site, { storage: 'nas' });
  await site.report(['a'], () => ({ ...BRIMFUL, phase: 'goes-on' }));
  expect(site.notified.map(({ by }) => by)).toEqual(['chat', 'pager']);
});

test('a silence resolves the page of a posted alert and stops its reminders, until it is undone', async () => {
  const site = await openMultiClusterAlerting();
  await site.report(['a'], () => BRIMFUL);
  await declare(site, { storage: 'nas' });
  await site.pass(60);
  expect(site.pages).toEqual(['phone alerting: Brimful', 'phone ok: Expected: Brimful']);
  expect(site.notified).toEqual([]);
  await declare(site, null);
  expect(site.notified.map(({ by }) => by)).toEqual(['chat', 'pager']);
});

test('a failed backup can be closed by hand, and the next failure is posted', async () => {
  const site = await openMultiClusterAlerting();
  await site.report(['a'], () => FAILED);
  const [alert] = await site.store.incidents({});
  await declare(site, { alerts: [FAILED.incident], closes: alert!.id });
  expect(site.titles()[0]).toBe('Closed: Failed');
  await site.pass(1);
  await site.report(['a'], () => ({ ...FAILED, phase: 'goes-on', text: 'Failed again' }));
  await site.pass(20);
  expect(site.notified).toHaveLength(1);
  expect(await site.store.incidents({ states: ['open'] })).toHaveLength(1);
  expect(await site.store.keptRecords(SILENCE_RECORDS)).toEqual([]);
});
