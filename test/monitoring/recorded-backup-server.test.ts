import { readFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { readUpid } from '../../src/core/pve/upid.ts';
import { backupsWithMissingChunks, pbsDetector } from '../../src/monitoring/detectors/backup-server/index.ts';
import { memoryOf } from '../../src/monitoring/detectors/detector-list.ts';
import { systemReports } from '../../src/monitoring/systems/index.ts';
import { gistOf, LivingAlone } from './detector-driver.ts';
import { Timeline } from './timeline.ts';

/** Monitoring reads the answers of a real Backup Server. */

const PBS = { via: 'pbs:vault' };
const TASKS = '/nodes/localhost/tasks';
const recorded = (name: string) =>
  JSON.parse(readFileSync(new URL(`../recordings/backup-server/${name}.json`, import.meta.url), 'utf8'));

function taskOfLog(name: string, status: string) {
  const watch = new LivingAlone();
  const { endpoint, data } = recorded(name);
  const upid = decodeURIComponent(endpoint.split('/')[4]);
  const at = readUpid(upid)!.start + 1;
  const see = () =>
    [...watch.sees(TASKS, [{ upid, status, endtime: at }], at, PBS), ...watch.sees(endpoint, data, at, PBS)].at(-1)!;
  return { watch, upid, at, see };
}

test.each([
  ['log-gc-missing-chunk', 'WARNINGS: 1', 'error', /DAMAGED.*\n.*ns\/off\/ct\/117.*\n.*non-existent chunk/],
  ['log-prune-cannot-delete', 'WARNINGS: 1', 'warning', /Failed to remove dir.*Permission denied/],
  ['log-push-during-backup', 'Sync failed with some errors!', 'error', /ct\/101 failed - Unable to acquire lock/i],
  ['log-pull-server-killed', 'unknown', 'error', /cut off without a result/],
])('the alert of %s gives the reason', (name, status, severity, text) => {
  expect(taskOfLog(name, status).see()).toMatchObject({
    severity,
    phase: 'goes-on',
    text: expect.stringMatching(text),
  });
});

test.each(['before', 'after'])(
  'a mail of success %s the task hides no missing chunk, and a clean run ends it',
  (order) => {
    const { watch, upid, at, see } = taskOfLog('log-gc-missing-chunk', 'WARNINGS: 1');
    const mail = recorded('webhooks').find(({ title }: { title: string }) => title.startsWith('Garbage'));
    const hear = () => watch.sees('/hooks/pbs/vault', { ...mail, timestamp: at + 1 }, at + 1, PBS);
    if (order === 'before') expect(hear()).toHaveLength(1);
    see();
    if (order === 'after') expect(hear()).toEqual([]);
    const damaged = () => backupsWithMissingChunks(memoryOf(watch.memory.parts, pbsDetector));
    expect(damaged()).toEqual([
      {
        server: 'vault',
        datastore: 'main',
        namespace: 'off',
        name: 'ct/117/2026-12-29T06:13:56Z',
        foundAt: expect.any(Number),
      },
    ]);
    const clean = { upid: upid.replace('6B340A77', '6B341A77'), status: 'OK', endtime: at + 5000 };
    expect(gistOf(watch.sees(TASKS, [clean], at + 5000, PBS))).toEqual(['datastore-gc-finished info ends']);
    expect(damaged()).toEqual([]);
  },
);

test('a damaged backup is not gone for a token that lists only its own', () => {
  const { watch, at, see } = taskOfLog('log-verify-corrupt', 'verification failed - please check the log for details');
  see();
  const listWith = (privilege: string) => {
    watch.sees('/access/permissions', { '/': { [privilege]: true } }, at, PBS);
    const namespaces = watch.sees('/admin/datastore/main/namespace', [{ ns: '' }], at, PBS);
    return [...namespaces, ...watch.sees('/admin/datastore/main/snapshots?ns=off', [], at, PBS)];
  };
  expect(listWith('Datastore.Backup')).toEqual([]);
  expect(listWith('Datastore.Audit')).toMatchObject([{ phase: 'ends', unseen: true }]);
});

test.each([
  ['usage-full-ext4', ['storage-full critical opens']],
  ['sync-jobs-with-remote-audit', ['backup-sync-failed error opens', 'backup-sync-failed error opens']],
  ['prune-jobs', ['datastore-prune-failed warning opens']],
  ['verify-jobs', []],
  ['snapshots-verify-failed', ['backup-verify-failed error opens']],
  ['snapshots-after-crash', []],
])('%s alone raises %j, once', (name, alerts) => {
  const { endpoint, data } = recorded(name);
  const watch = new LivingAlone();
  expect([0, 600].flatMap((later) => gistOf(watch.sees(endpoint, data, 1_799_100_000 + later, PBS)))).toEqual(alerts);
});

test('damage that a list shows before its task has ended is one alert', () => {
  const { watch, at, see } = taskOfLog('log-verify-corrupt', 'verification failed - please check the log for details');
  const { endpoint, data } = recorded('snapshots-verify-failed');
  expect(watch.sees(endpoint, data, at - 1, PBS)[0]?.text).toContain('1 backup damaged: ns/off/ct/104/');
  expect(see().text).toContain('2 backups damaged: ns/off/ct/117/');
  expect(new Set(watch.news.map(({ incident }) => incident))).toEqual(new Set(['pbs/vault/main/verify/v-1']));
  expect(watch.sees('/admin/datastore/main/snapshots?ns=off', [], at + 1, PBS)).toMatchObject([
    { phase: 'ends', unseen: true },
  ]);
});

test('host backups are unknown, not missing, until they were listed with the rights', () => {
  const watch = new LivingAlone();
  watch.limits = { ...watch.limits, systems: { ...watch.limits.systems, hasPbs: true } };
  let at = 1_799_100_000;
  function stateAfter(endpoint: string, data: unknown, more = {}) {
    at += 60;
    watch.sees(endpoint, data, at, more);
    watch.waits(at);
    return systemReports(watch.memory.parts).find(({ title }) => /backups/i.test(title))?.state;
  }
  stateAfter('/cluster/status', new Timeline().status('ovh1'));
  stateAfter('/storage', [{ storage: 'local', type: 'dir' }]);
  stateAfter('/access/permissions', {}, PBS);
  expect(stateAfter('pbs:hosts', [])).toBe('partly unknown');
  expect(stateAfter('/access/permissions', { '/': { 'Datastore.Audit': true } }, PBS)).toBe('partly unknown');
  expect(stateAfter('pbs:hosts', [])).toContain('none found of /etc/pve');
});
