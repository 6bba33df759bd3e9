import { z } from 'zod';
import { maybe, num } from '../../../core/pve/answers/fields.ts';
import { readUpid, type Upid } from '../../../core/pve/upid.ts';
import { name, rows, text } from '../read.ts';
import { type Job, KEPT, type Kept, type Run, type Work } from './memory.ts';
import { snapshotOfTask } from './snapshots.ts';

/** Runs as the list of tasks has them. */

const WORKERS: Readonly<Record<string, Work>> = {
  verify: 'verify',
  verificationjob: 'verify',
  verify_group: 'verify',
  verify_snapshot: 'verify',
  prune: 'prune',
  prunejob: 'prune',
  garbage_collection: 'gc',
  sync: 'sync',
  syncjob: 'sync',
  'tape-backup': 'tape-backup',
  'tape-backup-job': 'tape-backup',
};

const FIRST_LOOK = 26 * 3600;

/** A verification that went through and found damage ends so. One that was aborted says that instead (PBS 3.2). */
const FOUND_DAMAGE = /^verification failed(?! - job aborted)/i;

const taskRow = z.object({ upid: name, worker_id: maybe(text), starttime: maybe(num), endtime: num, status: text });

/** An id as a UPID has it: a dash for each slash, and `\x2d` for a dash. */
export const unescaped = (id: string): string =>
  id.replaceAll('-', '/').replace(/\\x([0-9a-f]{2})/gi, (_, code) => String.fromCharCode(Number.parseInt(code, 16)));

/** Those that were not seen before, in the order in which they ended. The server lists the newest first. */
export function newRuns(memory: Kept, server: string, data: unknown, at: number): Run[] {
  const via = `pbs:${server}`;
  const listed = rows(taskRow, data).flatMap((row) => {
    const upid = readUpid(row.upid);
    if (!upid || !Object.hasOwn(WORKERS, upid.type)) return [];
    const id = row.worker_id ?? upid.id;
    return [{ row, upid: { ...upid, id: id.includes('\\x') ? unescaped(id) : id } }];
  });
  const newest = Math.max(0, ...listed.map(({ row }) => row.endtime));
  const known = memory.newest[via];
  const since = known === undefined ? Math.min(at || newest, newest) - FIRST_LOOK : known - KEPT / 2;
  if (listed.length > 0) memory.newest[via] = Math.max(known ?? 0, newest);
  for (const record of [memory.told, memory.worked])
    for (const [key, when] of Object.entries(record)) if (when < (known ?? newest) - KEPT) delete record[key];
  return listed
    .sort((a, b) => a.row.endtime - b.row.endtime || a.upid.start - b.upid.start)
    .flatMap(({ row, upid }) => {
      // By its end: a verification may take days.
      if (row.upid in memory.told || row.endtime < since) return [];
      memory.told[row.upid] = upid.start;
      return [runOf(server, row, upid)];
    });
}

function runOf(server: string, row: z.output<typeof taskRow>, upid: Upid): Run {
  const job = jobOf(server, upid);
  const warned = /^WARNINGS: /.test(row.status);
  const good = row.status === 'OK' || (warned && job.work !== 'sync');
  const [first = '', ...others] = upid.id.split(':');
  // A sync between two datastores of one server has `-` for a remote.
  const hasRemote = job.work === 'sync' && others.length >= 2 && first !== '-';
  const snapshot = job.work === 'verify' ? snapshotOfTask(others.join(':')) : undefined;
  const namespace = job.work === 'prune' ? prunedNamespace(upid) : undefined;
  const damage = { damaged: snapshot ? [snapshot] : [], lacksNamespace: upid.type === 'verify' };
  return {
    ...job,
    good,
    doubtful: warned,
    at: row.endtime,
    startedAt: upid.start,
    upid: row.upid,
    ...(good ? {} : { reason: warned ? 'some groups were not synced' : row.status }),
    ...(job.work === 'verify' && FOUND_DAMAGE.test(row.status) ? damage : {}),
    ...(good && snapshot && upid.type === 'verify' ? { passed: snapshot } : {}),
    facts: { upid: row.upid, ...(hasRemote ? { remote: first } : {}), ...(namespace ? { namespace } : {}) },
  };
}

/** After the datastore comes the namespace, or the group where one in the root is pruned by hand. */
function prunedNamespace({ type, id }: Upid): string | undefined {
  const [, second = '', group] = id.split(':');
  const isGroup = type === 'prune' && group === undefined && /^(vm|ct|host)\//.test(second);
  return isGroup ? undefined : second;
}

/** The id of a sync job is remote, its store, our store, namespace and job. All others begin with our store. */
function jobOf(server: string, { type, id }: Pick<Upid, 'type' | 'id'>): Job {
  const work = WORKERS[type]!;
  const parts = id.split(':');
  const datastore = (work === 'sync' && parts.length >= 3 ? parts[2] : parts[0]) || 'unknown';
  const place = { server, datastore, work };
  if (work === 'gc') return { ...place, id: '' };
  if (type.endsWith('job')) return { ...place, id: parts.length > 1 ? parts.at(-1)! : '' };
  // Each new backup may have a verification of its own, and what they find is one matter.
  const subject = work === 'verify' ? [] : parts.slice(1).filter(Boolean);
  return { ...place, id: ['unscheduled', ...subject].join('/'), isUnscheduled: true };
}
