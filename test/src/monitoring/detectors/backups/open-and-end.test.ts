import { describe, expect, test } from 'vitest';
import type { DetectorWorld } from '../../../../../src/core/alerts/news.ts';
import { BACKUP_FAILED } from '../../../../../src/core/text/common-words.ts';
import {
  assignBackupNewsToAlerts,
  givenUpBackupNews,
} from '../../../../../src/monitoring/detectors/backups/open-and-end.ts';
import { alertStateOf } from '../../alert-state.ts';
import { DetectorDriver, gistOf } from '../../detector-driver.ts';
import { saidOf } from '../../recorded-cases.ts';
import { NOW } from '../../sample-resources.ts';
import { bad, command, good } from '../../vzdump-lines.ts';
import { ran } from './backup-runs.ts';

test('a backup run ends the incident of the one before when each guest has a good backup again, also one by one', () => {
  const watch = new DetectorDriver();
  ran(watch, NOW, 'job errors', [
    command,
    ...good(101),
    ...bad(110, 'ERROR: Backup of VM 110 failed - got timeout'),
    ...bad(120, 'ERROR: Backup of VM 120 failed - got timeout'),
    'TASK ERROR: job errors',
  ]);
  const retry = (vmid: number, start: number) =>
    gistOf(ran(watch, start, 'OK', [...good(vmid), 'TASK OK'], String(vmid)));
  expect(retry(110, NOW + 1000)).toEqual(['backup-succeeded info note']);
  expect(retry(120, NOW + 2000)).toEqual(['backup-succeeded info ends']);
});

test('a backup run of one guest that fails hides none that failed a moment before, and each ends by itself', () => {
  const watch = new DetectorDriver();
  const run = (vmid: number, start: number, end: 'OK' | 'job errors') => {
    const said = end === 'OK' ? good(vmid) : bad(vmid, `ERROR: Backup of VM ${vmid} failed - got timeout`);
    return ran(watch, start, end, [...said, `TASK ${end}`], String(vmid));
  };
  expect(run(101, NOW, 'job errors')).toMatchObject([{ incident: 'backup/101', phase: 'opens' }]);
  expect(run(110, NOW + 5, 'job errors')).toMatchObject([{ incident: 'backup/110', phase: 'opens' }]);
  expect(run(101, NOW + 900, 'OK')).toMatchObject([{ incident: 'backup/101', phase: 'ends' }]);
});

test('of a recording the channel says that a backup by hand failed, and that its guests are backed up again', () => {
  const said = saidOf('24');
  expect(said[0]).toMatch(
    new RegExp(
      String.raw`^error opens backup-failed: ${BACKUP_FAILED} on pve1: no guest was backed up\nStorage 'nas' is not online`,
    ),
  );
  expect(said.filter((one) => one.startsWith('info ends'))).toEqual([
    'info ends backup-succeeded: Backed up again: 101 mail, 102 files',
  ]);
});

test('of a recording the channel says that a backup was cut short, and that the next night is fine', () => {
  const said = saidOf('27');
  expect(said[0]).toMatch(/^error opens backup-aborted: Backup ABORTED on pve1/);
  expect(said.filter((one) => one.startsWith('info ends'))).toHaveLength(1);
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

describe('after a job has failed for two guests, a retry of one', () => {
  const FULL = 'write /mnt/pve/nas/dump/vzdump-lxc-110-2027_01_12-03_00_01.tar: No space left on device';
  const [LOCKED, OWNER] = ['CT is locked (snapshot)', 'backup owner check failed'];
  const failure = (vmid: number, error: string) => bad(vmid, `ERROR: Backup of VM ${vmid} failed - ${error}`);

  // biome-ignore format: this is a table
  test.each<[string, (readonly [error: string, storage?: string])[], string]>([
    ['joins that alert if it fails alike', [[FULL.replace('03_00_01', '08_15_40')]], 'note job'],
    ['opens an alert if it fails for another reason', [[LOCKED]], 'opens own'],
    ['opens an alert if another storage is full', [[FULL, 'usb']], 'opens own'],
    ['opens an alert if the disks of the guest are full instead', [['lvcreate snapshot: no space left']], 'opens own'],
    ['adds nothing to its own alert if the new reason stays', [[LOCKED], [LOCKED]], 'goes-on own'],
    ['names a third reason as a new part of its own alert', [[LOCKED], [OWNER]], 'goes-on own with a new part'],
  ])('%s', (_name, retries, expected) => {
    const watch = new DetectorDriver();
    const start = (vmids: string, storage = 'nas') => `INFO: starting new backup job: vzdump ${vmids} --storage ${storage}`;
    const [night] = ran(watch, NOW, 'job errors', [start('110 120'), ...failure(110, FULL), ...failure(120, FULL), 'TASK ERROR: job errors']);
    const results = retries.map(([error, storage], index) =>
      ran(watch, NOW + 1000 * (index + 1), 'job errors', [start('110', storage), ...failure(110, error), 'TASK ERROR: job errors'], '110'),
    );
    const said = results.at(-1)?.map(({ phase, incident, parts }) => `${phase} ${incident === night?.incident ? 'job' : 'own'}${parts ? ' with a new part' : ''}`);
    expect(said).toEqual([expected]);
  });
});
