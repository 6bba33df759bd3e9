import { withoutAges } from '../../../src/core/alerts/incident.ts';
import { toMs, toSeconds } from '../../../src/core/basics/time-units.ts';
import type { Guest } from '../../../src/core/cluster/cluster.ts';
import { type TaskFilter, vmidsOfTask } from '../../../src/core/cluster/tasks.ts';
import type { ReadContext } from '../../../src/core/commands/command.ts';
import { LOCK_HOLDING_STATES, type RequestRecord } from '../../../src/core/plans/request.ts';
import { mapWithLimit } from '../../../src/core/waiting/slices.ts';
import { answerOf, attempt } from '../../cluster/reading/attempt.ts';
import { maySeeSettings } from '../../guest/settings/shown.ts';
import { findTaskStarters, findTasks, nodesWithTasks } from '../reading/find-tasks.ts';
import { alertAsItBegan } from './alerts.ts';
import type { GuestPast, HistorySources } from './events.ts';
import {
  HISTORY_SCHEDULE,
  recordedName,
  recordWithReading,
  type SettingsRecord,
  settingsHistorySchema,
} from './record.ts';
import { findUndoneDestroys } from './restored.ts';

/** Reads the four sources of a history. Each needs the right of the command that shows it by itself. */

/** With a `node`, the history has its tasks, and the requests and settings of the guests that are on it. */
export type HistoryFilter = TaskFilter & { readonly node?: string | undefined };

const MAX_REQUESTS = 2000;

/** `gaps` say what may be missing. */
export async function readHistorySources(
  filter: HistoryFilter,
  context: ReadContext,
): Promise<HistorySources & { readonly gaps: readonly string[] }> {
  const { node, ...ofTasks } = filter;
  const { vmid } = filter;
  const [all, nodes, memory] = await Promise.all([
    context.reader.guests(),
    nodesWithTasks(context),
    context.recall(settingsHistorySchema, HISTORY_SCHEDULE),
  ]);
  const guests = all.filter((guest) =>
    vmid === undefined ? (node ?? guest.node) === guest.node : guest.vmid === vmid,
  );
  const changesOf = (guest: Guest) =>
    (memory?.guests[guest.vmid]?.changes ?? []).filter(({ before }) => before >= toMs(filter.since));
  const shown = guests.filter((guest) => maySeeSettings(context, guest));
  const compared = shown.filter((guest) => vmid !== undefined || changesOf(guest).length > 0);
  // What explains a change, or shows that it was another guest's, may lie anywhere in its span.
  const spanStarts = compared.map((guest) => changesOf(guest)[0]?.after ?? memory?.guests[guest.vmid]?.last.at);
  const earliest = Math.min(toMs(filter.since), ...spanStarts.filter((at) => at !== undefined));
  const isWider = (filter.until ?? node) !== undefined || earliest < toMs(filter.since);
  // A number may be that of a hidden guest, which the requests and alerts of others must not give away.
  const isKnownGuest = guests.length > 0 || (await context.seesAllGuests());

  const [found, wider, pasts, requests, alerts] = await Promise.all([
    findTasks(node ? [node] : nodes, { ...ofTasks, checksReach: true }, context),
    isWider ? findTasks(nodes, { since: Math.floor(toSeconds(earliest)), vmid }, context) : undefined,
    mapWithLimit(compared, (guest) => readPast(guest, memory?.guests[guest.vmid], context)),
    readRequests(earliest, context),
    vmid !== undefined && isKnownGuest ? readAlerts(vmid, toMs(filter.since), context) : [],
  ]);
  const tasks = found.tasks.filter((task) => vmid === undefined || vmidsOfTask(task).includes(vmid));
  const isAbout = ({ plan }: RequestRecord) =>
    isKnownGuest
      ? plan.guests?.some((one) => one.vmid === vmid && one.cluster === context.reader.name && !one.isUnchanged)
      : plan.target.id === String(vmid);
  const isOnNode = ({ plan }: RequestRecord) =>
    node === undefined ||
    plan.target.id === node ||
    plan.guests?.some((one) => one.node === node || guests.some((guest) => guest.vmid === one.vmid));
  const names = new Map((await context.people()).map(({ id, name }) => [id, name]));
  const records = shown.flatMap((guest) => memory?.guests[guest.vmid] ?? []);
  const asked = vmid === undefined ? undefined : guests[0];
  const laterTasks = (wider ?? found).tasks;
  return {
    guest: asked,
    tasks,
    laterTasks,
    undoneDestroys: asked && (await findUndoneDestroys(asked, laterTasks, pasts[0]?.record, context)),
    starterOf: await findTaskStarters(tasks, context),
    requests: requests.all.filter((request) => (vmid === undefined ? isOnNode(request) : isAbout(request))),
    nameOf: (id) => names.get(id) ?? id.replace(/^automation:/, 'schedule '),
    alerts,
    pasts,
    recordedSince: records.length > 0 ? Math.min(...records.map(({ since }) => since)) : undefined,
    gaps: [...found.gaps, ...(requests.isCut ? ['Older requests may be missing: there are too many to read.'] : [])],
  };
}

/** People ask right after a change, so the guest is compared once more. That also shows whose the record is. */
async function readPast(guest: Guest, stored: SettingsRecord | undefined, context: ReadContext): Promise<GuestPast> {
  const { reader, clock } = context;
  const isOffline = (await reader.nodes()).some(({ name, online }) => name === guest.node && !online);
  const settings = isOffline ? undefined : answerOf(await attempt(() => reader.settings(guest)));
  if (!stored) return { guest, settings };
  const record = settings && recordWithReading(stored, { settings, type: guest.type, at: clock.now() });
  if (record && record !== stored) return { guest, settings, record };
  const isItsOwn = stored.last.type === guest.type && (recordedName(stored.last) ?? guest.name) === guest.name;
  return { guest, record: isItsOwn ? stored : undefined };
}

async function readRequests(endedSince: number, { records, reader, mayRun }: ReadContext) {
  if (!mayRun('approval list')) return { all: [], isCut: false };
  const [open, ended] = await Promise.all([
    records.requests({ cluster: reader.name, states: LOCK_HOLDING_STATES }),
    records.requests({ cluster: reader.name, endedSince, limit: MAX_REQUESTS }),
  ]);
  const all = [...new Map([...open, ...ended].map((request) => [request.id, request])).values()];
  return { all, isCut: ended.isCut === true || ended.length === MAX_REQUESTS };
}

async function readAlerts(vmid: number, since: number, { alerts, reader, mayRun }: ReadContext) {
  if (!mayRun('alert list')) return [];
  const rows = (await alerts.list({ cluster: reader.name, since })).map(async (alert) => {
    const began = alertAsItBegan(alert, vmid);
    if (!began) return [];
    const { title } = await alerts.card(withoutAges(began.alert));
    return [{ at: began.at, title: alert.state === 'open' ? title : `${title} (ended)` }];
  });
  return (await Promise.all(rows)).flat();
}
