import { describe, expect, test } from 'vitest';
import type { DetectorWorld } from '../../../../src/core/alerts/news.ts';
import type { PbsAlert, PbsRun } from '../../../../src/monitoring/detectors/backup-server/memory.ts';
import {
  damageClearedNews,
  pbsNoLongerSeenNews,
  pbsSuccessNews,
} from '../../../../src/monitoring/detectors/backup-server/news.ts';
import {
  giveUpOnRemovedGuests,
  giveUpOnRemovedJobs,
} from '../../../../src/monitoring/detectors/backups/awaited-backups.ts';
import {
  assignBackupNewsToAlerts,
  givenUpBackupNews,
} from '../../../../src/monitoring/detectors/backups/open-and-end.ts';
import { alertStateOf, NOW } from '../alert-state.ts';

/** How the alerts about failed backups and about the jobs of a backup server end. */

describe('a job of a backup server', () => {
  const run = { server: 'pbs', datastore: 'main', work: 'verify', id: 'v1', at: NOW, facts: {} } as PbsRun;

  test('that ends well resolves its alert', () => {
    const news = pbsSuccessNews(run, 'alert');
    expect([alertStateOf(news), news.incident, news.severity, news.lines ?? []]).toEqual([
      'resolved',
      'alert',
      'info',
      [],
    ]);
    expect(news).toMatchObject({ kind: 'backup-verify-finished', jobId: 'v1', facts: { datastore: 'main' } });
    expect(news.text).toMatch(/^Verification OK/);
  });

  test('that ends no alert is a note in a thread of its own, with what is doubtful', () => {
    const news = pbsSuccessNews({ ...run, doubtful: true, facts: { stillBadChunks: 3 } });
    expect(news).toMatchObject({ phase: 'note', severity: 'warning', incident: expect.stringMatching(/v1\/ran$/) });
    expect(news.text).toContain('3 chunks');
  });

  test.each<[object | undefined, RegExp]>([
    [{ passed: ['vm/1'] }, /^Verification OK.*\nPassed.*vm\/1\S*$/],
    [{ passed: ['vm/1'], gone: ['vm/2'] }, /^1 damaged backup .*\nNo longer listed.*vm\/2.*\nPassed.*vm\/1/],
    [{ gone: ['ns/a/vm/2', 'vm/2'] }, /^1 damaged backup .*\nNo longer listed.*ns\/a\/vm\/2\S*$/],
    [undefined, /lists no backup as damaged any more$/],
  ])('whose damage ends as %j names each backup once', (damage, text) => {
    expect(damageClearedNews({ incident: 'alert', run, damage } as PbsAlert, NOW).text).toMatch(text);
  });

  test('that is gone is no longer seen', () => {
    const news = pbsNoLongerSeenNews({ incident: 'alert', run } as PbsAlert, NOW, 'It was removed.');
    expect([alertStateOf(news), news.incident]).toEqual(['no longer seen', 'alert']);
    expect(news.text).toMatch(/failed verification of datastore main.*It was removed/s);
  });
});

test.each([
  [[], /backup nightly.*No later backup has succeeded/s],
  [[103, 999], /backup of 103.*No later backup has succeeded/s],
  [[999], /backup of .*999.*no longer has/s],
])('the backups of %j are given up, of which only guest 103 is left', (vmids, text) => {
  const world = { guests: { 103: { vmid: 103, name: 'web' } } } as unknown as DetectorWorld;
  const news = givenUpBackupNews('backup/nightly', vmids, NOW, world, []);
  expect([alertStateOf(news), news.kind, news.incident]).toEqual(['no longer seen', 'backup-recent', 'backup/nightly']);
  expect(news.text).toMatch(text);
});

describe('a backup run ends', () => {
  const world = {
    guests: { 103: { vmid: 103, node: 'ovh1' }, 110: { vmid: 110, node: 'ovh1' } },
  } as unknown as DetectorWorld;
  const waitsFor = (...vmids: number[]) =>
    vmids.map((vmid) => ({ node: 'ovh1', vmid, storage: 'nas', since: NOW - 60 }));
  const [NIGHTLY, OF_103] = ['backup/nightly', 'backup/103'];

  const twoAlerts = { [OF_103]: waitsFor(103), 'backup/110': waitsFor(110) };

  /** `jobId` is undefined for a run by hand. Each outcome names an alert, what becomes of it, and words of the news. */
  // biome-ignore format: this is a table
  test.each<[string, object, string | undefined, Record<number, string>, RegExp[]]>([
    ['and fails for the first time', {}, 'nightly', { 103: 'failed' }, [/^backup\/nightly opens/]],
    ['and fails again', { [NIGHTLY]: waitsFor(103) }, 'nightly', { 103: 'failed' }, [/^backup\/nightly goes-on/]],
    ['well, without an alert', {}, 'nightly', { 103: 'ok' }, [/^backup\/nightly note/]],
    ['well, for the guest that had failed', { [NIGHTLY]: waitsFor(103) }, 'nightly', { 103: 'ok', 110: 'ok' }, [/^backup\/nightly resolved 103\S* is backed up again/]],
    ['well, without the guest that had failed', { [NIGHTLY]: waitsFor(103) }, 'nightly', { 110: 'ok' }, [/^backup\/nightly note/, /^backup\/nightly no longer seen .*103/]],
    ['well by hand, for the only guest that a job had missed', { [NIGHTLY]: waitsFor(103) }, undefined, { 103: 'ok' }, [/^backup\/nightly resolved/]],
    ['well by hand, for one of two', { [NIGHTLY]: waitsFor(103, 110) }, undefined, { 103: 'ok' }, [/^backup\/nightly note/]],
    ['well, for two alerts', { [NIGHTLY]: waitsFor(110), [OF_103]: waitsFor(103) }, 'nightly', { 103: 'ok', 110: 'ok' }, [/^backup\/nightly resolved/, /^backup\/103 resolved/]],
    ['badly, but well for the guest of another alert', twoAlerts, 'nightly', { 103: 'ok', 110: 'failed' }, [/^backup\/nightly opens/, /^backup\/103 resolved Backed up again: 103\S*$/]],
    ['well, on another storage than its alert waits for', { [OF_103]: [{ ...waitsFor(103)[0], storage: 'far' }] }, undefined, { 103: 'ok' }, [/^backup\/103\/other note/]],
  ])('%s', (_, waiting, jobId, results, outcomes) => {
    const guests = Object.entries(results).map(([vmid, result]) => ({ vmid: Number(vmid), result }));
    const severity = guests.every(({ result }) => result === 'ok') ? 'info' : 'error';
    const news = { node: 'ovh1', jobId, guests, severity, text: 'Its own words', facts: { storage: 'nas' } };
    const memory = { jobs: [], waiting, lost: {}, good: {} };
    const all = assignBackupNewsToAlerts(memory as never, news as never, { log: { guests: [] }, end: NOW } as never, world);
    const said = all.map((one) => `${one.incident} ${one.phase === 'ends' ? alertStateOf(one) : one.phase} ${one.text}`);
    expect(said).toEqual(outcomes.map((outcome) => expect.stringMatching(outcome)));
    for (const one of all.slice(1)) expect(one.kind).toBe(one.unseen ? 'backup-recent' : 'backup-succeeded');
  });
});

describe('a backup of 103 to nas', () => {
  const world = { guests: { 103: { vmid: 103, node: 'ovh1' } } } as unknown as DetectorWorld;
  const FAILED = { kind: 'backup-failed', severity: 'error' };
  const CANCELLED = { kind: 'backup-aborted', severity: 'warning' };

  test.each<[string, object, boolean, number, boolean]>([
    ['that a person started and cancelled', CANCELLED, true, 0, false],
    ['whose job was interrupted', { ...CANCELLED, jobId: 'nightly' }, true, 999, true],
    ['whose job failed and is disabled', { ...FAILED, jobId: 'nightly' }, false, 0, false],
    ['that may have been a job’s', FAILED, true, 24, true],
    ['that failed by hand 19 hours ago', FAILED, false, 19, true],
    ['that failed by hand 20 hours ago', FAILED, false, 20, false],
  ])('%s is followed by one to another storage', (_, failure, enabled, hours, isAwaited) => {
    const jobs = [{ id: 'nightly', enabled, storage: 'nas', all: true, vmids: [], exclude: [] }];
    const memory = { jobs, waiting: {}, lost: {}, good: {} };
    const ends = (run: object, result: string, storage: string, end: number) => {
      const news = { node: 'ovh1', guests: [{ vmid: 103, result }], facts: { storage }, ...run };
      assignBackupNewsToAlerts(memory, news as never, { log: { guests: [] }, end } as never, world);
    };
    ends(failure, 'failed', 'nas', NOW);
    expect(Object.keys(memory.waiting)).toHaveLength(1);
    ends({ severity: 'info' }, 'ok', 'far', NOW + 60);
    giveUpOnRemovedJobs(memory, jobs);
    giveUpOnRemovedGuests(memory, NOW + hours * 3600, world);
    expect(Object.values(memory.waiting).flat().length > 0).toBe(isAwaited);
  });
});
