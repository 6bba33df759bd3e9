import { z } from 'zod';
import type { Detector, DetectorWorld, Observation } from '../../../core/news.ts';
import { flag, maybe } from '../../../core/pve/answers/fields.ts';
import { readUpid } from '../../../core/pve/upid.ts';
import { isWebhook, readNotification } from '../notification-text.ts';
import { decoded, name, pathOf, rows, text } from '../read.ts';
import { stepped } from '../step.ts';
import { listsOf, seeSnapshots, settle } from './damage.ts';
import { mailedRun } from './mails.ts';
import { KEPT, type Kept, kept, type PbsMemory, placeOf, type Run, type Trouble, troublesIn } from './memory.ts';
import { failureName, type Untold } from './news.ts';
import { readSnapshot } from './snapshots.ts';
import { readPbsLog } from './task-log.ts';
import { newRuns, unescaped } from './tasks.ts';
import { adopt, changeDamage, lose, seeLog, seeRuns } from './troubles.ts';

/** What a backup server does with its datastores: verify, prune, garbage collection, sync, tape; from its tasks or its mails. */

const TASKS = /^\/nodes\/[^/]+\/tasks$/;
const LOG = /^\/nodes\/[^/]+\/tasks\/([^/]+)\/log$/;
const DATASTORES = /^\/status\/datastore-usage$/;
const CONTENT = /^\/admin\/datastore\/([^/]+)\/(snapshots|namespace)$/;
const JOBS = /^\/admin\/(sync|verify|prune)$/;

/** Seconds between two looks at the backups and the jobs that an open alert is about. */
const AGAIN = 600;

export const pbsDetector: Detector<PbsMemory> = {
  name: 'pbs',
  blank: { told: {}, newest: {}, open: [], heard: [] },
  wants: (endpoint) =>
    isWebhook(endpoint) || [TASKS, LOG, DATASTORES, CONTENT, JOBS].some((one) => one.test(pathOf(endpoint))),
  see(before, seen, world) {
    if (isWebhook(seen.endpoint)) return stepped(before, world, (memory) => seeMail(kept(memory), seen, world));
    if (!seen.via.startsWith('pbs:')) return { memory: before, news: [] };
    return stepped(before, world, (memory) => seeAnswer(kept(memory), seen.via.slice('pbs:'.length), seen));
  },
  pass(before, at, world) {
    if (!before.troubles?.length) return { memory: before, news: [] };
    return stepped(before, world, (memory) => lose(kept(memory), at, (trouble) => whyOutOfSight(trouble, at, world)));
  },
};

function whyOutOfSight(trouble: Trouble, at: number, { limits }: DetectorWorld): string | undefined {
  const { server, isUnscheduled, at: failedAt } = trouble.run;
  if (limits.systems.pbsServers?.includes(server) === false)
    return `${failureName(trouble)}\nBackup server ${server} is no longer in the config.`;
  if (isUnscheduled && !trouble.damage && at - failedAt >= KEPT)
    return `${failureName(trouble)}\nIt belongs to no job, and was not tried again.`;
  return undefined;
}

function seeMail(memory: Kept, { endpoint, status, data, at }: Observation, { limits }: DetectorWorld): Untold[] {
  const notification = status === 200 ? readNotification(data) : undefined;
  const named = pathOf(endpoint).split('/').at(-1)!;
  // A recording may call its one server otherwise than the address of its webhook does.
  const [only, other] = limits.systems.pbsServers ? [] : Object.keys(memory.newest);
  const server = only && !other ? only.slice('pbs:'.length) : named;
  const run = notification && mailedRun(notification, server, at);
  return run ? take(memory, [run]) : [];
}

function take(memory: Kept, runs: readonly Run[]): Untold[] {
  for (const { server, datastore } of runs) adopt(memory, server, datastore);
  return seeRuns(memory, runs);
}

function seeAnswer(memory: Kept, server: string, seen: Observation): Untold[] {
  const { endpoint, status, at } = seen;
  const path = pathOf(endpoint);
  const data = status === 200 && Array.isArray(seen.data) ? seen.data : undefined;
  const [, upid] = LOG.exec(path) ?? [];
  if (upid) return seeTaskLog(memory, server, decoded(upid), data, at);
  if (TASKS.test(path)) return data ? take(memory, newRuns(memory, server, data, at)) : [];
  if (DATASTORES.test(path)) return data ? seeDatastores(memory, server, data, at) : [];
  const recent = Object.entries(memory.answered).filter(([, when]) => at - when < AGAIN);
  memory.answered = { ...Object.fromEntries(recent), [`${server} ${endpoint}`]: at };
  const [, work] = JOBS.exec(path) ?? [];
  const query = new URLSearchParams(endpoint.slice(path.length));
  if (work) return data ? seeJobs(memory, { server, work, query }, data, at) : [];
  const [, datastore, list] = CONTENT.exec(path)!;
  const place = { server, datastore: datastore! };
  if (list === 'namespace') return seeNamespaces(memory, place, data, at);
  const namespaces = memory.namespaces[placeOf(place)] ?? [''];
  return data ? changeDamage(memory, place, at, (damage) => seeSnapshots(damage, query, data, namespaces)) : [];
}

function seeTaskLog(memory: Kept, server: string, upid: string, data: unknown, at: number): Untold[] {
  const run = memory.unread[upid];
  delete memory.unread[upid];
  const log = readPbsLog(data);
  const task = readUpid(upid);
  if (!task || log.passed.length === 0) return run ? seeLog(memory, run, log) : [];
  const place = { server, datastore: task.id.split(':')[0]! };
  if (troublesIn(memory, place).some((one) => one.damage && one.run.at > task.start)) return [];
  const path = /^[^:]*:((?:ns\/[^/]+\/)*)/.exec(unescaped(upid.split(':').at(-3)!))?.[1] ?? '';
  const passed = new Set(log.passed.map((one) => `${path}${one}`));
  return changeDamage(memory, place, at, (damage) => settle(damage, 'passed', (one) => passed.has(one)));
}

/** One in maintenance is still listed, so that its alerts stay open. */
function seeDatastores(memory: Kept, server: string, data: readonly unknown[], at: number): Untold[] {
  const stores = rows(z.object({ store: name }), data).map(({ store }) => store);
  for (const store of stores) adopt(memory, server, store);
  if (stores.length < data.length) return [];
  return lose(memory, at, (trouble) => {
    const { run } = trouble;
    if (run.server !== server || stores.includes(run.datastore)) return undefined;
    return `${failureName(trouble)}\nBackup server ${server} no longer lists this datastore.`;
  });
}

function seeNamespaces(
  memory: Kept,
  place: Pick<Run, 'server' | 'datastore'>,
  data: readonly unknown[] | undefined,
  at: number,
): Untold[] {
  const listed = rows(z.object({ ns: text }), data).map(({ ns }) => ns);
  const isWhole = listed.length > 0 && listed.length === data?.length;
  memory.namespaces[placeOf(place)] = isWhole ? listed : [];
  if (!isWhole) return [];
  const isGone = (backup: string) => !listed.includes(readSnapshot(backup)!.namespace);
  return changeDamage(memory, place, at, (damage) => settle(damage, 'gone', isGone));
}

interface JobList {
  readonly server: string;
  readonly work: string;
  readonly query: URLSearchParams;
}

const jobRow = z.object({ id: name, disable: maybe(flag) });

/** A job that was removed or disabled will never work again. The damage that it found stays. */
function seeJobs(memory: Kept, { server, work, query }: JobList, data: readonly unknown[], at: number): Untold[] {
  const jobs = rows(jobRow, data);
  if (jobs.length < data.length) return [];
  return lose(memory, at, (trouble) => {
    const { run } = trouble;
    const names = jobNames(trouble);
    if (run.server !== server || run.work !== work || names.length === 0) return undefined;
    if ((query.get('store') ?? run.datastore) !== run.datastore) return undefined;
    // Since PBS 3.3 the list leaves out the jobs that push, unless it is asked for them.
    if (mayPush(trouble) && query.get('sync-direction') !== 'all') return undefined;
    if (jobs.some(({ id, disable }) => names.includes(id) && !disable)) return undefined;
    return `${failureName(trouble)}\nJob ${names.join(', ')} was removed or disabled.`;
  });
}

const mayPush = ({ run, way }: Trouble): boolean => run.work === 'sync' && !way?.startsWith('from ');

/** The jobs whose removal would end it. */
function jobNames({ run, damage, names }: Trouble): readonly string[] {
  if (damage || run.isUnscheduled || !JOBS.test(`/admin/${run.work}`)) return [];
  return run.work === 'prune' ? names : [run.id].filter(Boolean);
}

/** The log of each run that was waited for, as path and query, once. */
export const pbsLogsToAsk = ({ unread = {} }: PbsMemory, server: string): string[] =>
  Object.entries(unread)
    .filter(([, run]) => run.server === server)
    .map(([upid]) => `/nodes/localhost/tasks/${encodeURIComponent(upid)}/log?start=0&limit=5000`);

/** The lists that show whether an open alert still holds. Nothing while none is open. */
export function pbsListsToAsk(memory: PbsMemory, server: string, at: number): string[] {
  const { troubles = [], namespaces = {}, answered = {} } = memory;
  const lists = troubles.flatMap((trouble) => {
    const { run, damage } = trouble;
    if (run.server !== server) return [];
    const jobs = mayPush(trouble) ? '/admin/sync?sync-direction=all' : `/admin/${run.work}`;
    if (!damage) return jobNames(trouble).length > 0 ? [jobs] : [];
    const store = encodeURIComponent(run.datastore);
    return listsOf(damage, namespaces[placeOf(run)]).map((list) => `/admin/datastore/${store}/${list}`);
  });
  return [...new Set(lists)].filter((one) => at - (answered[`${server} ${one}`] ?? 0) >= AGAIN);
}
