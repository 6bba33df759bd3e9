import { toMs } from '../../../src/core/basics/time-units.ts';
import type { Guest } from '../../../src/core/cluster/cluster.ts';
import type { GuestSettings } from '../../../src/core/cluster/guest-settings.ts';
import { hasDestroyedGuest, type ProxmoxTask, type TaskFilter, vmidOfTask } from '../../../src/core/cluster/tasks.ts';
import type { RequestRecord } from '../../../src/core/plans/request.ts';
import { requestStateText } from '../../cards/requests.ts';
import type { TaskStarter } from '../reading/find-tasks.ts';
import { describeTaskType, outcomeOfTask, taskWentWrong } from '../reading/words.ts';
import { type RequestWrites, unexplainedPart, writesOfPlan } from './authors.ts';
import type { SettingsRecord } from './record.ts';
import { describeValueChange, recordedValue, type ValueChange } from './recorded-values.ts';

/** Merges tasks, requests, alerts and changed settings into one list. Times are epoch milliseconds. */

/** A guest whose settings the asker may see. `settings` are missing if they cannot be compared now. */
export interface GuestPast {
  readonly guest: Pick<Guest, 'vmid' | 'type' | 'name'>;
  readonly record?: SettingsRecord | undefined;
  readonly settings?: GuestSettings | undefined;
}

export interface HistorySources {
  /** It is missing in the history of a cluster, and for a number that no guest has. */
  readonly guest?: GuestPast['guest'] | undefined;
  readonly tasks: readonly ProxmoxTask[];
  /** These reach from the start of the earliest span to the present. */
  readonly laterTasks: readonly ProxmoxTask[];
  /** After these of `laterTasks`, the guest came back from its own backup. */
  readonly undoneDestroys?: readonly ProxmoxTask[] | undefined;
  readonly starterOf: (task: ProxmoxTask) => TaskStarter;
  readonly requests: readonly RequestRecord[];
  readonly nameOf: (person: string) => string;
  readonly alerts: readonly { readonly at: number; readonly title: string }[];
  readonly pasts: readonly GuestPast[];
  /** When the oldest record begins. */
  readonly recordedSince?: number | undefined;
}

export interface HistoryEvent {
  readonly at: number;
  /** A changed setting has no time of its own. It happened between this and `at`. */
  readonly after?: number;
  readonly what: string;
  readonly who: string;
  readonly task?: ProxmoxTask;
  readonly wentWrong?: boolean;
}

/** The newest comes first. `since` is later than that of the filter if an earlier guest had the number until then. */
export function mergeHistory(sources: HistorySources, filter: TaskFilter) {
  const { guest, pasts, undoneDestroys = [] } = sources;
  const ends = sources.laterTasks.filter((task) => hasDestroyedGuest(task) && !undoneDestroys.includes(task));
  const destroys = Map.groupBy(ends, vmidOfTask);
  const destroyedAt = (vmid: number) => Math.max(0, ...(destroys.get(vmid) ?? []).map(({ start }) => toMs(start + 1)));
  const earlierGuestAt = pasts[0]?.record?.earlierGuestAt ?? 0;
  // The record takes a guest that was missing for another one, if it has no network card to know it by.
  const wasOnlyMissing = undoneDestroys.some(({ start }) => toMs(start + 1) >= earlierGuestAt);
  const beginsAt = guest ? Math.max(destroyedAt(guest.vmid), wasOnlyMissing ? 0 : earlierGuestAt) : 0;
  const since = Math.max(toMs(filter.since), beginsAt);
  const until = filter.until === undefined ? Infinity : toMs(filter.until + 1);

  const requests = sources.requests.filter(({ startedAt }) => startedAt !== undefined);
  const requestEvents = new Map(requests.map((request) => [request.id, eventOfRequest(request, sources)]));
  const isOfRequest = (task: ProxmoxTask) =>
    (requestEvents.get(sources.starterOf(task).request ?? '')?.at ?? -1) >= since;
  const finished = requestsByGuest(requests.filter(({ state }) => state === 'done' || state === 'running'));
  const events: HistoryEvent[] = [
    ...pasts.flatMap((past) => {
      const writes = (finished.get(past.guest.vmid) ?? []).map((request) => writesOfRequest(request, past));
      const settings = eventsOfSettings(past, writes, destroyedAt(past.guest.vmid), guest === undefined);
      // What differs across a restore is the work of that restore.
      return settings.filter(({ at, after = at }) => !undoneDestroys.some((task) => isWithin(task, after, at)));
    }),
    ...sources.alerts.map(({ at, title }) => ({ at, what: `Alert: ${title}`, who: '' })),
    ...sources.tasks.filter((task) => !isOfRequest(task)).map((task) => eventOfTask(task, sources)),
    ...requestEvents.values(),
  ];
  const within = events.filter(({ at, after = at }) => at >= since && after < until);
  return { since, events: within.sort((a, b) => b.at - a.at) };
}

const isWithin = ({ start }: ProxmoxTask, from: number, to: number): boolean =>
  toMs(start + 1) > from && toMs(start) <= to;

function requestsByGuest(requests: readonly RequestRecord[]): ReadonlyMap<number, readonly RequestRecord[]> {
  const pairs = requests.flatMap((request) => (request.plan.guests ?? []).map(({ vmid }) => ({ vmid, request })));
  const grouped = Map.groupBy(pairs, ({ vmid }) => vmid);
  return new Map([...grouped].map(([vmid, own]) => [vmid, own.map(({ request }) => request)]));
}

const writesOfRequest = ({ plan, startedAt = 0, endedAt = Infinity }: RequestRecord, { guest }: GuestPast) => ({
  startedAt,
  endedAt,
  ...writesOfPlan(plan, guest),
});

function eventOfTask(task: ProxmoxTask, { starterOf }: HistorySources): HistoryEvent {
  const outcome = outcomeOfTask(task);
  const what = describeTaskType(task.type) + (outcome === 'OK' ? '' : ` (${outcome})`);
  return { at: toMs(task.start), what, who: starterOf(task).name, task, wentWrong: taskWentWrong(task) };
}

/** In the history of one guest, a request that is done also has the values that it wrote. */
function eventOfRequest(request: RequestRecord, { guest, pasts, nameOf }: HistorySources): HistoryEvent {
  const { plan, state, startedAt = 0 } = request;
  const who = `${nameOf(request.requester)}, via the bot`;
  const wentWrong = state === 'failed' || state === 'in-doubt';
  if (state !== 'done') return { at: startedAt, what: `${plan.title} (${requestStateText(request)})`, who, wentWrong };
  const past = guest && pasts[0];
  if (!past) return { at: startedAt, what: plan.title, who };
  const written = writesOfPlan(plan, past.guest).lines.filter(({ isFromUnknown }) => !isFromUnknown);
  const values = written.map((write) => describeWithPending(write, past)).join('; ');
  return { at: startedAt, what: values ? `${plan.title} (${values})` : plan.title, who };
}

/** The author is never called “outside Bascule”: the request may be hidden from the asker, or have been a rollback. */
function eventsOfSettings(past: GuestPast, writes: readonly RequestWrites[], destroyedAt: number, namesGuest: boolean) {
  const subject = namesGuest ? `${past.guest.vmid} ${past.guest.name}: ` : '';
  // A span that holds a destroy compares two different guests.
  const own = (past.record?.changes ?? []).filter(({ after }) => after >= destroyedAt);
  return own
    .flatMap((change) => unexplainedPart(change, writes) ?? [])
    .map((change): HistoryEvent => {
      const what = subject + describeWithPending(change, past);
      return { at: change.before, after: change.after, what, who: 'unknown' };
    });
}

function describeWithPending(change: ValueChange, { guest: { type }, settings }: GuestPast): string {
  const next = settings?.get(change.key)?.next;
  const isPending = next !== undefined && recordedValue(change.key, next ?? undefined, type) === change.to;
  return describeValueChange(change, type) + (isPending ? ', pending' : '');
}
