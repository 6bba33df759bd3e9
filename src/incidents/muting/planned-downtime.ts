import { worded } from '../../core/alerts/advice.ts';
import { ALERT_KEYS } from '../../core/alerts/alert-keys.ts';
import { type Exception, LONGEST_REBOOT } from '../../core/alerts/exception-record.ts';
import type { Incident } from '../../core/alerts/incident.ts';
import type { News, NewsKind } from '../../core/alerts/news.ts';
import { DAY, MINUTE, toMs, toSeconds } from '../../core/basics/time-units.ts';
import { hasStages } from '../../core/changes/stages.ts';
import { changesOfPlan } from '../../core/changes/step-changes.ts';
import type { PlannedStep } from '../../core/plans/plan.ts';
import type { RequestRecord } from '../../core/plans/request.ts';
import type { Store } from '../../core/store/store.ts';
import { formatDuration } from '../../core/text/format.ts';
import { isAtLeastNow } from '../grouping/points.ts';

/**
 * A run's planned reboot of a node, or other work on it, raises no alarm. That follows from its journal and is stored
 * nowhere, so it ends with the run, however that ends: what is still wrong then is posted.
 */

export interface PlannedDowntime {
  readonly run: string;
  readonly node: string;
  /** Otherwise the run only reboots the node. */
  readonly isUpdate: boolean;
  /** The cluster has no other node, so nothing answers meanwhile. */
  readonly isSole: boolean;
  /** The guests that move, or go down with the node. */
  readonly vmids: readonly number[];
  /** When the node was told to reboot, and when the run saw it back, in epoch milliseconds. */
  readonly rebootedAt: number | undefined;
  readonly backAt: number | undefined;
  /** It should be back by now, and is not. */
  readonly isOverdue: boolean;
}

type Journal = Pick<Store, 'requests' | 'steps'>;

/** Monitoring sees the return of a node some polls after the run does, so its turn counts this much longer. */
const MONITORING_LAG = 2 * MINUTE;
/** A guest that has come home has this long to answer again. */
const GUEST_STARTS_WITHIN = 5 * MINUTE;
/** The key of the alert that the cluster does not answer. */
const NO_ANSWER_ALERT = 'blind';

/**
 * Runs that are done are read only while an open alert is still held for a run.
 * `mayBeBack` names the nodes about which the journal may be behind.
 */
export async function readPlannedDowntimes(
  store: Journal,
  cluster: string,
  open: readonly Incident[],
  now: number,
  mayBeBack: (node: string) => boolean = () => false,
): Promise<readonly PlannedDowntime[]> {
  const runs = [...(await store.requests({ states: ['running'], cluster }))];
  // A run that has just ended may have been asked for a week before its set time.
  const lastEnded = { since: now - toMs(10 * DAY), endedSince: 0, limit: 20 };
  if (open.some(({ heldFor }) => heldFor === 'planned'))
    runs.push(...(await store.requests({ states: ['done'], cluster, ...lastEnded })));
  const found = runs
    .filter(({ plan }) => hasStages(plan) || plan.steps.some(isReboot))
    .map((request) => downtimesOfRun(request, store, now, mayBeBack));
  return (await Promise.all(found)).flat();
}

const isReboot = ({ probe }: PlannedStep): boolean => probe.kind === 'node-power' && probe.want === 'rebooted';

async function downtimesOfRun(
  { id, plan }: RequestRecord,
  store: Pick<Store, 'steps'>,
  now: number,
  mayBeBack: (node: string) => boolean,
) {
  const rows = new Map((await store.steps(id)).map((row) => [row.name, row]));
  const rowOf = (step: PlannedStep | undefined) => step && rows.get(step.name);
  const downtimes: PlannedDowntime[] = [];
  for (const [node, steps] of Map.groupBy(plan.steps, ({ stage = plan.target.id }) => stage)) {
    const { endedAt = now } = rowOf(steps.at(-1)) ?? {};
    if (!rowOf(steps[0]) || now - endedAt > toMs(MONITORING_LAG)) continue;
    const begun = steps.filter((step) => (rowOf(step)?.sent ?? 0) > 0);
    const rebootStep = begun.find(isReboot);
    const reboot = rowOf(rebootStep);
    // The last step of a turn only waits for the cluster, for up to an hour. A guest that fails then is no part of it.
    const { endedAt: homeAt = now } = rowOf(steps.at(-2)) ?? {};
    const areGuestsHome = hasStages(plan) && now - homeAt > toMs(GUEST_STARTS_WITHIN);
    const changes = areGuestsHome ? [] : changesOfPlan({ steps: begun });
    const rebootedAt = reboot?.startedAt;
    const backAt = reboot?.state === 'done' ? reboot.endedAt : undefined;
    const isLate = rebootedAt !== undefined && backAt === undefined && now - rebootedAt > toMs(LONGEST_REBOOT);
    downtimes.push({
      run: id,
      node,
      isUpdate: hasStages(plan) && plan.command !== 'node reboot',
      isSole: rebootStep?.probe.kind === 'node-power' && rebootStep.probe.sole === true,
      vmids: changes.flatMap((change) => ('vmid' in change ? [change.vmid] : [])),
      rebootedAt,
      backAt,
      isOverdue: isLate && !mayBeBack(node),
    });
  }
  return downtimes;
}

/** Returns when a run has lately told the node to go off, or what else `wants` names, in epoch seconds. It may have ended since. */
export async function readShutdownOrder(
  store: Journal,
  cluster: string,
  node: string,
  now: number,
  wants: readonly string[] = ['off'],
) {
  const lately = { since: now - toMs(10 * DAY), endedSince: now - toMs(LONGEST_REBOOT) };
  const running = await store.requests({ states: ['running'], cluster });
  for (const { id, plan } of [...running, ...(await store.requests({ states: ['done'], cluster, ...lately }))]) {
    const step = plan.steps.find(
      ({ probe }) => probe.kind === 'node-power' && wants.includes(probe.want) && probe.node === node,
    );
    const row = step && (await store.steps(id)).find(({ name, sent }) => name === step.name && sent > 0);
    if (row?.startedAt) return toSeconds(row.startedAt);
  }
  return undefined;
}

const NODE_AWAY: readonly NewsKind[] = ['node-lost', 'node-reboot', 'node-shutdown', 'node-maintenance'];
const GUEST_AWAY: readonly NewsKind[] = ['guest-down', 'guest-restarted', 'site-down'];

export function exceptionOfRun(downtime: PlannedDowntime, alerts: readonly Incident[], now: number): Exception {
  const { run, node, vmids, rebootedAt, backAt, isUpdate, isSole } = downtime;
  const mayLookAway = rebootedAt !== undefined && now - (backAt ?? now) <= toMs(MONITORING_LAG);
  // Monitoring posts its notice of a plain reboot, if another node reports that before the node is missed.
  const isTakenForLoss = alerts.some(({ news: [first] }) => first?.kind === 'node-lost' && first.node === node);
  const nodeKinds = isUpdate || isSole || isTakenForLoss ? NODE_AWAY : [];
  const effects = [
    // Its services restart during an installation, but a node that is proved lost then was reset or has crashed.
    ...nodeKinds.map((kind) => ({ node, kind, upTo: mayLookAway ? 'error' : 'warning' }) as const),
    ...(mayLookAway ? nodeKinds.map((kind) => ({ node, kind, begunBy: backAt })) : []),
    ...vmids.flatMap((vmid) => GUEST_AWAY.map((kind) => ({ vmid, kind }))),
    ...(rebootedAt === undefined ? [] : [{ node, begunBy: backAt }, { kind: 'ceph-health', upTo: 'error' } as const]),
  ];
  const reason = `${node} is being ${isUpdate ? 'updated' : 'rebooted'} by run ${run}`;
  return { source: 'run', id: run, node, reason, effects };
}

/**
 * Monitoring tells a reboot from a shutdown only where HA announces it, and lets an empty node stay off for any
 * length of time. The run knows that the node should be back. The news joins its open alert, which monitoring ends.
 */
export function overdueRebootNews(
  cluster: string,
  open: readonly Incident[],
  downtimes: readonly PlannedDowntime[],
  now: number,
): readonly News[] {
  const overdue: News[] = [];
  for (const downtime of downtimes.filter(({ isOverdue }) => isOverdue)) {
    const { node, isSole, isUpdate, rebootedAt = now } = downtime;
    const key = isSole ? NO_ANSWER_ALERT : ALERT_KEYS.node.of({ node });
    const alert = open.find((incident) => incident.key === key);
    if (!alert) continue;
    // Silence becomes critical by itself, but only this news names the node and its reboot.
    if (isSole ? alert.news.some((news) => news.node === node) : isAtLeastNow(alert, 'critical')) continue;
    // Monitoring alarms by itself about a reboot that it has recognised.
    if (alert.news.findLast(({ kind }) => NODE_AWAY.includes(kind))?.kind === 'node-reboot') continue;
    const title = `Node NOT BACK: ${node}, ${formatDuration(LONGEST_REBOOT)} after its reboot${isUpdate ? ' for updates' : ''}`;
    const lines: string[] = [];
    if (isSole) lines.push('The node does not answer, so its guests may still be down.');
    else if (isUpdate) lines.push('No other node is updated meanwhile.');
    const says = `look at the screen of ${node}. If a new kernel hangs, choose the old one in its boot menu.`;
    overdue.push({
      kind: isSole ? 'cluster-blind' : 'node-lost',
      severity: 'critical',
      cluster,
      incident: key,
      phase: 'goes-on',
      node,
      at: toSeconds(now),
      startedAt: toSeconds(rebootedAt),
      ...worded(title, lines, { id: 'look-at-screen', says, needs: [node] }),
      facts: { state: 'lost', cause: 'did not come back from its reboot' },
    });
  }
  return overdue;
}
