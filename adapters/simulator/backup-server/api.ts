import { archivesOf, lacksManifest } from '../cluster/backups.ts';
import type { SimulatedVolume } from '../cluster/state.ts';
import { datastorePath, type PbsAccess, PbsRefusal } from './access.ts';
import type { SimulatedDatastore } from './datastore.ts';
import type { PbsJobs, PbsTask, SimulatedPbsJob } from './jobs.ts';

/** The answers of a Backup Server. Its lists leave out what the token may not see, and still have the status 200. */

interface PbsState {
  readonly access: PbsAccess;
  readonly jobs: PbsJobs;
  readonly remotes: readonly { readonly name: string }[];
  readonly datastores: readonly SimulatedDatastore[];
  readonly asRecorded: boolean;
}

const AUDIT = 'Datastore.Audit';
const AUDIT_OR_BACKUP = [AUDIT, 'Datastore.Backup'];
const OWNER = 'pve@pbs';

/** Returns the body of the answer to a GET, or throws a PbsRefusal. */
export function answerPbsRequest(state: PbsState, { pathname, searchParams: query }: URL): object {
  const path = pathname.replace('/api2/json', '');
  const [, store, list] = /^\/admin\/datastore\/([^/]+)\/(namespace|snapshots|groups)$/.exec(path) ?? [];
  if (store && list === 'namespace') return { data: listNamespaces(state, store) };
  if (store && list === 'groups') return { data: groupRows(listBackups(state, store, query)) };
  if (store) return { data: listBackups(state, store, query).map(snapshotRow) };
  const [, upid] = /^\/nodes\/localhost\/tasks\/([^/]+)\/log$/.exec(path) ?? [];
  if (upid) return readLog(state, decodeURIComponent(upid), query);
  switch (path) {
    case '/access/permissions':
      return { data: state.access.permissions(query.get('path') ?? undefined) };
    case '/access/users':
      return { data: state.access.users(query.get('include_tokens') === '1') };
    case '/nodes/localhost/tasks':
      return listTasks(state, query);
    case '/status/datastore-usage':
      return { data: visibleDatastores(state).map((datastore) => usageRow(state, datastore)) };
    case '/admin/datastore':
      return { data: visibleDatastores(state).map(datastoreRow) };
    case '/config/remote':
      return { data: state.remotes.filter(({ name }) => state.access.has(`/remote/${name}`, 'Remote.Audit')) };
    case '/admin/gc':
      return { data: listCollections(state) };
    case '/admin/sync':
      return { data: listSyncJobs(state, query).map((job) => jobRow(state, job)) };
    case '/admin/verify':
      return { data: listJobs(state, 'verify', query).map((job) => jobRow(state, job)) };
    case '/admin/prune':
      return { data: listJobs(state, 'prune', query).map((job) => jobRow(state, job)) };
    default:
      throw new PbsRefusal(404, `Path '${pathname}' not found.`);
  }
}

const visibleDatastores = ({ access, datastores }: PbsState) =>
  datastores.filter(({ name }) => access.hasAtOrBelow(datastorePath(name), ...AUDIT_OR_BACKUP));

const datastoreRow = ({ name, maintenance, mountStatus }: SimulatedDatastore) => ({
  store: name,
  maintenance,
  'mount-status': mountStatus,
});

/** Rights on a namespace alone show the datastore's name and nothing else. */
function usageRow({ access }: PbsState, datastore: SimulatedDatastore): object {
  const row = { store: datastore.name, 'mount-status': datastore.mountStatus, 'backend-type': datastore.backend };
  if (datastore.mountStatus === 'notmounted') return row;
  if (!access.has(datastorePath(datastore.name), ...AUDIT_OR_BACKUP)) return row;
  const error = datastore.obstacleTo('read');
  return error ? { ...row, error } : { ...row, ...datastore.space, 'gc-status': collectionStatus(datastore) };
}

/** Chunks are not simulated, so only the bad ones are counted. */
const collectionStatus = ({ collected }: SimulatedDatastore) => ({
  'disk-bytes': 0,
  'disk-chunks': 0,
  'index-data-bytes': 0,
  'index-file-count': 0,
  'pending-bytes': 0,
  'pending-chunks': 0,
  'removed-bad': 0,
  'removed-bytes': 0,
  'removed-chunks': 0,
  'still-bad': collected?.stillBad ?? 0,
  upid: collected?.upid ?? null,
});

const lastRunFields = (task?: PbsTask) => ({ 'last-run-state': task?.status, 'last-run-endtime': task?.endtime });

/**
 * A row describes the newest collection (PBS 4.2.14, source). As recorded, its `upid` is that of the last one that
 * succeeded, and it has no state until one has.
 */
function listCollections({ access, asRecorded, datastores, jobs }: PbsState): object[] {
  return datastores
    .filter((datastore) => access.has(datastorePath(datastore.name), AUDIT) && !datastore.obstacleTo('read'))
    .map((datastore) => {
      const store = datastore.name;
      const last = jobs.tasks.find((task) => task.worker_type === 'garbage_collection' && task.worker_id === store);
      const lastRun = asRecorded
        ? lastRunFields(datastore.collected && last)
        : { ...lastRunFields(last), upid: last?.upid ?? null };
      const schedule = datastore.gcSchedule;
      const nextRun = jobs.nextRun(schedule, lastRun['last-run-endtime'] ?? (asRecorded ? undefined : last?.starttime));
      return { store, schedule, 'next-run': nextRun, ...collectionStatus(datastore), ...lastRun };
    });
}

function openDatastore({ datastores }: PbsState, store: string): SimulatedDatastore {
  const datastore = datastores.find(({ name }) => name === store);
  if (!datastore) throw new PbsRefusal(400, `no such datastore '${store}'`);
  const error = datastore.obstacleTo('read');
  if (error) throw new PbsRefusal(400, error);
  return datastore;
}

function listNamespaces(state: PbsState, store: string): object[] {
  if (!state.access.hasAtOrBelow(datastorePath(store), ...AUDIT_OR_BACKUP))
    throw new PbsRefusal(403, 'permission check failed');
  const { namespaces } = openDatastore(state, store);
  return namespaces
    .filter((ns) => state.access.has(datastorePath(store, ns), ...AUDIT_OR_BACKUP))
    .map((ns) => ({ ns }));
}

const groupFields = ({ format, vmid }: SimulatedVolume) => ({
  'backup-type': format.replace('pbs-', ''),
  'backup-id': String(vmid),
});

function listBackups(state: PbsState, store: string, query: URLSearchParams): SimulatedVolume[] {
  const ns = query.get('ns') ?? '';
  state.access.require(datastorePath(store, ns), ...AUDIT_OR_BACKUP);
  const datastore = openDatastore(state, store);
  if (!datastore.namespaces.includes(ns)) throw new PbsRefusal(400, 'ENOENT: No such file or directory');
  // Datastore.Backup shows only the token's own backups, and it has made none.
  if (!state.access.has(datastorePath(store, ns), AUDIT)) return [];
  return datastore
    .backupsIn(ns)
    .map(({ volume }) => volume)
    .filter((volume) =>
      Object.entries(groupFields(volume)).every(([key, value]) => (query.get(key) ?? value) === value),
    );
}

/** Size, notes and verification are in the manifest, which an unfinished backup lacks. */
function snapshotRow(volume: SimulatedVolume): object {
  const { ctime, size, notes, verification, keyFingerprint } = volume;
  const row = { ...groupFields(volume), 'backup-time': ctime, owner: OWNER, protected: volume.protected ?? false };
  const names = archivesOf(volume);
  if (lacksManifest(volume)) return { ...row, files: names.map((filename) => ({ filename })) };
  const files = names.map((filename) => {
    const modeWithKey = filename === 'index.json.blob' ? 'sign-only' : 'encrypt';
    return { filename, 'crypt-mode': keyFingerprint ? modeWithKey : 'none', size: Math.floor(size / names.length) };
  });
  return { ...row, files, size, comment: notes, verification, fingerprint: keyFingerprint };
}

function groupRows(volumes: readonly SimulatedVolume[]): object[] {
  return [...Map.groupBy(volumes, ({ format, vmid }) => `${format}/${vmid}`).values()].map((group) => {
    const last = group.reduce((newest, each) => (!each.unfinished && each.ctime > newest.ctime ? each : newest));
    const counts = { 'backup-count': group.length, 'last-backup': last.ctime };
    return { ...groupFields(last), ...counts, files: archivesOf(last), owner: OWNER };
  });
}

const listJobs = (
  { access, jobs }: PbsState,
  kind: SimulatedPbsJob['kind'],
  query: URLSearchParams,
): SimulatedPbsJob[] =>
  jobs
    .ofKind(kind)
    .filter(({ store, ns }) => store === (query.get('store') ?? store) && access.has(datastorePath(store, ns), AUDIT));

/** A sync job also needs a right on its other side, which the role Audit does not give for a remote. */
function listSyncJobs(state: PbsState, query: URLSearchParams): SimulatedPbsJob[] {
  const { access } = state;
  return listJobs(state, 'sync', query)
    .filter(({ direction = 'pull' }) => ['all', direction].includes(query.get('sync-direction') ?? 'pull'))
    .filter(({ remote, store, remoteStore = store }) =>
      remote ? access.has(`/remote/${remote}`, 'Remote.Audit') : access.has(datastorePath(remoteStore), AUDIT),
    );
}

function jobRow({ jobs }: PbsState, job: SimulatedPbsJob): object {
  const { kind, id, store, ns, remote, disable, lastRun } = job;
  // A prune job cannot be without a schedule.
  const schedule = job.schedule ?? (kind === 'prune' ? 'daily' : undefined);
  return {
    id,
    store,
    ns,
    remote,
    disable,
    schedule,
    'next-run': disable ? undefined : jobs.nextRun(schedule, lastRun?.endtime ?? lastRun?.starttime ?? job.createdAt),
    'remote-store': kind === 'sync' ? (job.remoteStore ?? store) : undefined,
    'sync-direction': job.direction,
    'ignore-verified': job.ignoreVerified,
    'verified-only': job.verifiedOnly,
    'encrypted-only': job.encryptedOnly,
    'remote-ns': job.remoteNs,
    'max-depth': job.maxDepth,
    'group-filter': job.groupFilter,
    'run-on-mount': job.runOnMount,
    'keep-last': job.keepLast,
    'last-run-upid': lastRun?.upid,
    ...lastRunFields(lastRun),
  };
}

/** A limit of 0 is no limit. */
function pageOf<T>(rows: readonly T[], skipped: number, query: URLSearchParams): { data: T[]; total: number } {
  const limit = Number(query.get('limit') ?? 50) || rows.length;
  return { data: rows.slice(skipped, skipped + limit), total: rows.length };
}

const maySeeTasks = (access: PbsAccess) => access.has('/system/tasks', 'Sys.Audit');

function listTasks({ access, jobs }: PbsState, query: URLSearchParams): object {
  const rows = (maySeeTasks(access) ? jobs.tasks : [])
    .filter((task) => task.worker_type.includes(query.get('typefilter') ?? ''))
    .filter((task) => !query.has('running') || task.endtime === undefined)
    .filter((task) => task.starttime >= Number(query.get('since')))
    .map(({ log: _log, ...row }) => row);
  return pageOf(rows, Number(query.get('start')), query);
}

/** `start` is the number of the first line, and lines are counted from 1. */
function readLog({ access, jobs }: PbsState, upid: string, query: URLSearchParams): object {
  if (!maySeeTasks(access)) throw new PbsRefusal(400, 'task access not allowed');
  const task = jobs.tasks.find((each) => each.upid === upid);
  if (!task) throw new PbsRefusal(400, 'No such file or directory (os error 2)');
  const lines = task.log.map((text, index) => ({ n: index + 1, t: text }));
  return pageOf(lines, Math.max(0, Number(query.get('start')) - 1), query);
}
