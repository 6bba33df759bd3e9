import { readFileSync } from 'node:fs';
import { afterEach, beforeEach, describe, expect, test } from 'vitest';
import { connectPbs } from '../../../../adapters/proxmox/pbs.ts';
import { PBS_TOKEN_ID, PBS_USER } from '../../../../adapters/simulator/backup-server/access.ts';
import { SimulatedDatastore } from '../../../../adapters/simulator/backup-server/datastore.ts';
import type { SimulatedBackupServer } from '../../../../adapters/simulator/backup-server/index.ts';
import type { PbsTask } from '../../../../adapters/simulator/backup-server/jobs.ts';
import { ManualClock, type Simulator, startSimulator } from '../../../../adapters/simulator/index.ts';
import type { PbsConnection } from '../../../../src/core/backups/pbs.ts';
import { systemClock } from '../../../../src/core/clock.ts';
import { RELEASED_PBS_TOKEN_LINES } from '../../../compatibility/pbs-token-lines.ts';
import { settled, shapeProblems } from '../../../contract/proxmox/shape.ts';
import { startBackupServer } from '../../../support/fakes/backup-server.ts';

/** The stand-in is put into the state of each recording, and is asked the same question. */

type Row = Record<string, unknown>;
const recording = (
  name: string,
  folder = 'backup-server',
): { endpoint: string; status: number; data: Row[]; text?: string } =>
  JSON.parse(readFileSync(new URL(`../../../fixtures/recordings/${folder}/${name}.json`, import.meta.url), 'utf8'));

/** The stand-in keeps no statistics and follows no schedules, and the recorded backups have no notes. */
const NOT_COMPARED = new Set([
  'history',
  'history-delta',
  'history-start',
  'estimated-full-date',
  'cache-stats',
  'next-run',
  'comment',
]);

let server: SimulatedBackupServer;
let simulator: Simulator;
let connection: PbsConnection;

beforeEach(async () => {
  const clock = new ManualClock(Date.parse('2027-01-05T12:00:00Z'));
  simulator = await startSimulator({ clock, speed: 0 });
  const datastores = ['main', 'mirror-2', 'small'];
  server = await startBackupServer({ clock, datastores, tokenLines: RELEASED_PBS_TOKEN_LINES });
  for (const [id, namespace] of Object.entries({ pbs: 'off', lab: 'lab-1', top: '' })) {
    const settings = { type: 'pbs', content: ['backup'], shared: true, total: 1e12, used: 0 };
    simulator.world.state.storages.set(id, { id, ...settings, place: { namespace } });
    server.serve(simulator.world, id);
  }
  const { url, token, fingerprint, jobs } = server;
  jobs.add({ kind: 'sync', id: 's-pull', store: 'mirror-2', remote: 'far', remoteStore: 'main' });
  jobs.add({ kind: 'sync', id: 's-push', remote: 'far', remoteStore: 'small', direction: 'push' });
  jobs.add({ kind: 'verify', id: 'v-1', ignoreVerified: false });
  jobs.add({ kind: 'verify', id: 'v-skip' });
  jobs.add({ kind: 'prune', id: 'p-1', ns: 'lab-1', keepLast: 1 });
  connection = connectPbs({ name: 'vault', url, token, tls: { fingerprints: [fingerprint] }, clock: systemClock });
});
afterEach(() => Promise.all([connection, server, simulator].map((part) => part.close())));

const rowsAt = async (endpoint: string) => (await connection.read(endpoint)).data as Row[];
const run: SimulatedBackupServer['jobs']['run'] = (id, options) => server.jobs.run(id, options);
const add: Simulator['backups']['add'] = (vmid, options) => simulator.backups.add(vmid, options);
const addDamaged = (chunk: 'lost' | 'corrupt') => simulator.backups.damage(add(104).volid, { chunk });
const addLocalSync = () => server.jobs.add({ kind: 'sync', id: 's-local', store: 'small', remoteStore: 'mirror-2' });

function useSecondServersJobs(): void {
  server.datastores.push(new SimulatedDatastore('copy'));
  server.access.grant('/remote', 'RemoteAudit');
  server.jobs.add({ kind: 'sync', id: 's-push', remote: 'offsite', remoteStore: 'far', direction: 'push' });
  server.jobs.add({ kind: 'sync', id: 's-pull', store: 'copy', remote: 'reader', remoteStore: 'main' });
}

function narrowToOneNamespace(): void {
  run('v-1');
  server.access.revoke();
  server.access.grant('/datastore/main/off', 'Audit');
}

test.each<[string, () => unknown]>([
  ['namespaces', () => undefined],
  ['permissions', () => undefined],
  ['sync-jobs-role-audit', () => undefined],
  ['snapshots-no-such-namespace', () => undefined],
  ['snapshots-forbidden', narrowToOneNamespace],
  ['tasks-one-namespace', narrowToOneNamespace],
  ['usage-one-namespace', narrowToOneNamespace],
  ['usage-no-rights', () => server.access.revoke('/', PBS_USER)],
  ['usage-no-rights', () => server.access.revoke('/', PBS_TOKEN_ID)],
  ['token-expired', () => Object.assign(server.access, { isExpired: true })],
])('the answer equals the recording %s', async (name, prepare) => {
  prepare();
  const real = recording(name);
  const { status, data, error } = await connection.read(real.endpoint);
  expect([status, settled(data), error]).toEqual([real.status, settled(real.data), real.text]);
});

/** What a row says, without its times, sizes and owners. */
function gistOf(row: Row) {
  const { id, store, error, status, worker_id, verification, files } = row;
  const archives = (files as Row[] | undefined)?.map((file) => [file['filename'], file['crypt-mode']]);
  const keys = Object.keys(row).filter((key) => !NOT_COMPARED.has(key));
  return { keys, id, store, error, status, worker_id, verification, archives, state: row['last-run-state'] };
}

const collectEverywhere = () => server.datastores.map(({ name }) => server.jobs.collectGarbage(name));

test.each<[string, () => unknown]>([
  ['usage', () => undefined],
  ['usage-full-ext4', () => [collectEverywhere(), server.datastore('small').fill(1)]],
  [
    'usage-maintenance',
    () => [collectEverywhere(), server.datastore('mirror-2').setMaintenance('offline', 'disk swap')],
  ],
  ['usage-disk-missing', () => [collectEverywhere(), server.datastore('mirror-2').setDiskMissing(true)]],
  ['groups', () => add(102, { storage: 'top' })],
  ['snapshots-in-progress', () => [add(102, { unfinished: true }), add(102, { at: 1_797_750_236 }), add(103)]],
  ['snapshots-after-crash', () => [add(102, { unfinished: true }), add(102, { at: 1_797_750_236 })]],
  ['snapshots-vm', () => [add(200), add(102), run('v-1')]],
  ['snapshots-verify-failed', () => [add(104), addDamaged('corrupt'), run('v-1')]],
  [
    'snapshots-plain-split-encrypted',
    () => [add(103), add(103, { split: true }), add(103, { keyFingerprint: '5c:41' }), run('v-1')],
  ],
  ['verify-jobs', () => [run('v-1'), run('v-skip')]],
  [
    'prune-jobs',
    () => {
      server.jobs.add({ kind: 'prune', id: 'p-off', ns: 'off', keepLast: 7 });
      run('p-off');
      run('p-1', { warning: 'failed to remove dir' });
    },
  ],
  [
    'sync-jobs-with-remote-audit',
    () => {
      server.access.grant('/remote', 'RemoteAudit');
      for (const job of recording('sync-jobs-with-remote-audit').data)
        run(String(job['id']), { error: String(job['last-run-state']) });
    },
  ],
  ['tasks-after-crash', () => [run('s-push'), run('s-pull', { ends: 'killed' }), run('v-1')]],
  [
    'tasks-one-running',
    () => [addLocalSync(), run('s-local', { failedGroups: ['ct/101'] }), run('s-pull', { ends: 'never' })],
  ],
])('the rows have the fields and states of the recording %s', async (name, prepare) => {
  prepare();
  const real = recording(name);
  const rows = await rowsAt(real.endpoint);
  expect(shapeProblems(real.data, rows, NOT_COMPARED)).toEqual([]);
  expect(settled(rows.map(gistOf))).toEqual(settled(real.data.map(gistOf)));
});

test.each([
  ['after-crash', { unfinished: true }],
  ['corrupt-manifest', { brokenFile: 'manifest' }],
] as const)('a backup without a readable manifest is listed as in snapshots-%s', async (name, traits) => {
  add(103, { storage: 'top', ...traits });
  const real = recording(`snapshots-${name}`, 'backup-server-4');
  expect(settled((await rowsAt(real.endpoint)).map(gistOf))).toEqual(settled(real.data.slice(-1).map(gistOf)));
});

describe('a task', () => {
  /** Times, numbers of guests, digests and the details of an error differ from run to run. */
  const linesOf = (rows: Row[]) =>
    rows.map((row) =>
      String(row['t']).replace(
        /\d{4}-[\d-]+T[\d:+]+|(?<=ct\/)\d+|(?<=found )\d+(?= groups$)|[\da-f-]{36,}|(?<=Encountered errors: ).*/g,
        '…',
      ),
    );
  const workerIn = (upid: string) => upid.split(':').slice(6, 8);

  test.each<[string, (error: string) => PbsTask | undefined, (() => unknown)?]>([
    ['gc-ok', () => server.jobs.collectGarbage(), () => addDamaged('corrupt')],
    ['gc-missing-chunk', () => server.jobs.collectGarbage(), () => addDamaged('lost')],
    ['gc-failed', (error) => server.jobs.collectGarbage('mirror-2', { error })],
    ['prune-ok', () => run('p-1'), () => add(102, { storage: 'lab' })],
    ['pull-ok', () => run('s-pull')],
    ['pull-unreachable', (error) => run('s-pull', { error })],
    ['pull-local-owner', () => run('s-local', { failedGroups: ['ct/101'] }), addLocalSync],
    ['push-ok', () => run('s-push')],
    ['push-unreachable', (error) => run('s-push', { error })],
    ['push-during-backup', () => run('s-push', { failedGroups: ['ct/101'] })],
    ['push-skips-foreign-group', () => run('s-push', { foreignGroups: ['ct/102'] }), useSecondServersJobs],
    ['pull-sees-no-groups', () => run('s-pull', { seesNoGroups: true }), useSecondServersJobs],
    ['verify-ok', () => run('v-1'), () => add(102)],
    ['verify-corrupt', () => run('v-1'), () => addDamaged('corrupt')],
    ['verify-skips-failed', () => run('v-skip'), () => [addDamaged('corrupt'), run('v-1')]],
  ])('has the name and the end of the recording log-%s, and no line that it lacks', async (name, start, prepare) => {
    prepare?.();
    const real = recording(`log-${name}`);
    const realLines = linesOf(real.data);
    const { upid } = start(String(real.data.at(-1)?.['t']).replace(/.*TASK ERROR: /, ''))!;
    const lines = linesOf(await rowsAt(`/nodes/localhost/tasks/${encodeURIComponent(upid)}/log?start=0&limit=5000`));
    expect(workerIn(upid)).toEqual(workerIn(decodeURIComponent(real.endpoint)));
    expect(lines.filter((line) => !realLines.includes(line))).toEqual([]);
    expect(lines.slice(-2)).toEqual(realLines.slice(-2));
  });

  test.each([
    ['verify-after-crash', { unfinished: true, storage: 'top' }],
    ['verify-corrupt-manifest', { brokenFile: 'manifest' }],
    ['verify-during-upload', { unfinished: true, isUploading: true }],
    ['gc-broken-index', { brokenFile: 'index' }],
  ] as const)('says of a backup what the recording log-%s does, and ends like it', async (name, traits) => {
    const backup = add(103, traits);
    const { upid } = (name.startsWith('gc') ? server.jobs.collectGarbage() : run('v-skip'))!;
    const gist = (rows: Row[]) =>
      linesOf(rows)
        .filter((line) => /ct\/…\/|TASK/.test(line))
        .map((line) => line.replace('ns/prod', 'ns/off').replace(/ "\/run\/.*/, ''));
    const log = await rowsAt(`/nodes/localhost/tasks/${encodeURIComponent(upid)}/log?start=0&limit=5000`);
    expect(gist(log)).toEqual(gist(recording(`log-${name}`, 'backup-server-4').data));
    expect(backup.verification).toBeUndefined();
  });

  test('does not begin on a datastore that is offline', () => {
    server.datastore().setMaintenance('offline');
    expect(run('v-1')).toBeUndefined();
  });

  test('that prunes does not count an unfinished backup', () => {
    const [, finished, running] = [false, false, true].map((unfinished) => add(102, { storage: 'lab', unfinished }));
    run('p-1');
    expect(simulator.backups.of(102).filter(({ storage }) => storage === 'lab')).toEqual([finished, running]);
  });
});

test('a job that hangs has no state, and its next run lies in the past', async () => {
  const real = recording('sync-jobs-running-for-a-week');
  useSecondServersJobs();
  server.jobs.remove('s-push');
  server.jobs.add({ kind: 'sync', id: 's-pull', store: 'copy', remote: 'offsite', schedule: '05:00' });
  run('s-pull', { ends: 'never', seconds: 5 * 86_400 });
  const [row = {}] = await rowsAt(real.endpoint);
  expect(Object.keys(row).sort()).toEqual(Object.keys(real.data[0]!));
  expect(row['next-run']).toBe(real.data[0]!['next-run']);
});

test('a full datastore has nothing available, although less than its total is used', async () => {
  server.datastore().fill(1);
  const [{ used, avail, total } = {}] = await rowsAt('/status/datastore-usage');
  expect([avail, Number(used) / Number(total)]).toEqual([0, 0.95]);
});

test('a role on a deeper path replaces the inherited one, and a path without rights is not reported', async () => {
  server.access.grant('/datastore/small', 'NoAccess', PBS_USER);
  expect((await rowsAt('/admin/datastore')).map(({ store }) => store)).toEqual(['main', 'mirror-2']);
  expect(Object.keys(await rowsAt('/access/permissions'))).toEqual([
    '/',
    '/access',
    '/datastore',
    '/remote',
    '/system',
  ]);
});

test('a printed line with an unknown role or user is refused', () => {
  const apply = (rest: string) => () => server.access.run(`proxmox-backup-manager acl update / ${rest}`);
  expect(apply('Auditor --auth-id bascule@pbs')).toThrow('no role Auditor');
  expect(apply('Audit --auth-id bascule@pve')).toThrow('no user or token');
});
