import { hasStages } from '../core/changes/stages.ts';
import { changesOfPlan } from '../core/changes/step-changes.ts';
import type { Incident } from '../core/incident.ts';
import type { News, NewsKind } from '../core/news.ts';
import type { RequestRecord } from '../core/request.ts';
import type { Store } from '../core/store.ts';
import { formatDuration } from '../core/text/format.ts';
import { MINUTE, toMs, toSeconds } from '../core/time-units.ts';
import { newestPerMember } from './grouping.ts';
import { guestsWithProblem } from './kinds.ts';

/**
 * What a run does to the node whose turn it is raises no alarm. That follows from its journal and is stored nowhere, so
 * it ends with the run, however that ends: what is still wrong then is posted.
 */

/** Monitoring gives a reboot that nobody has announced the same time. */
const LONGEST_REBOOT = 15 * MINUTE;

export interface PlannedDowntime {
  readonly run: string;
  readonly node: string;
  /** The guests that move, or go down with the node. */
  readonly vmids: readonly number[];
  /** When the node was told to reboot, in epoch milliseconds. */
  readonly rebootedAt: number | undefined;
  readonly isBack: boolean;
}

/** Monitoring sees the return of a node some polls after the run does, so its turn counts this much longer. */
const MONITORING_LAG = 2 * MINUTE;
const PLANNED_PREFIX = 'planned: ';

/** Runs that are done are read only while one of `incidents` is still held for a run. */
export async function readPlannedDowntimes(
  store: Pick<Store, 'requests' | 'steps'>,
  cluster: string,
  incidents: readonly Incident[],
  now: number,
): Promise<readonly PlannedDowntime[]> {
  const runs = [...(await store.requests({ states: ['running'], cluster }))];
  if (incidents.some(({ state, held }) => state === 'open' && held?.startsWith(PLANNED_PREFIX)))
    runs.push(...(await store.requests({ states: ['done'], cluster, limit: 20 })));
  const found = runs.filter(({ plan }) => hasStages(plan)).map((request) => downtimesOfRun(request, store, now));
  return (await Promise.all(found)).flat();
}

async function downtimesOfRun({ id, plan }: RequestRecord, store: Pick<Store, 'steps'>, now: number) {
  const rows = await store.steps(id);
  const downtimes: PlannedDowntime[] = [];
  for (const [node, steps] of Map.groupBy(plan.steps, ({ stage = '' }) => stage)) {
    const rowOf = (name: string | undefined) => rows.find((row) => row.name === name);
    const { endedAt = now } = rowOf(steps.at(-1)?.name) ?? {};
    if (!rowOf(steps[0]?.name) || now - endedAt > toMs(MONITORING_LAG)) continue;
    const reboot = rowOf(steps.find(({ probe }) => probe.kind === 'node-power')?.name);
    const begun = steps.filter(({ name }) => (rowOf(name)?.sent ?? 0) > 0);
    const vmids = changesOfPlan({ steps: begun }).flatMap((change) => ('vmid' in change ? [change.vmid] : []));
    downtimes.push({ run: id, node, vmids, rebootedAt: reboot?.startedAt, isBack: reboot?.state === 'done' });
  }
  return downtimes;
}

/** Returns the reason not to post the incident, or undefined unless all of it was planned. */
export function plannedReason(
  incident: Incident,
  downtimes: readonly PlannedDowntime[],
  now: number,
): string | undefined {
  if (downtimes.length === 0) return undefined;
  // Lines that only inform, as of a replication that has turned round, say nothing about what is wrong.
  const members = newestPerMember(incident.news.filter(({ severity }) => severity !== 'info'));
  const inTime = downtimes.filter((downtime) => !isOverdue(downtime, now));
  const covering = members.map((news) => inTime.find((downtime) => isPlanned(news, downtime)));
  const [first] = covering;
  if (first === undefined || covering.includes(undefined)) return undefined;
  return `${PLANNED_PREFIX}${first.node} is being updated by run ${first.run}`;
}

const isOverdue = ({ rebootedAt, isBack }: PlannedDowntime, now: number): boolean =>
  rebootedAt !== undefined && !isBack && now - rebootedAt > toMs(LONGEST_REBOOT);

const NODE_AWAY: readonly NewsKind[] = ['node-lost', 'node-reboot', 'node-shutdown', 'node-maintenance'];
const GUEST_AWAY: readonly NewsKind[] = ['guest-down', 'guest-restarted', 'site-down'];
/** The other nodes miss it. */
const FOLLOWS_REBOOT: readonly NewsKind[] = ['link-down', 'replication-failed', 'replication-overdue'];

function isPlanned(news: News, { node, vmids, rebootedAt, isBack }: PlannedDowntime): boolean {
  const { kind, severity, facts = {} } = news;
  const hasRebooted = rebootedAt !== undefined;
  if (NODE_AWAY.includes(kind) && news.node === node) {
    // Its services restart during an installation, but a node that is proved lost then was reset or has crashed.
    return severity !== 'critical' || (hasRebooted && !isBack);
  }
  if (GUEST_AWAY.includes(kind)) {
    const guests = guestsWithProblem(news);
    return guests.length > 0 && guests.every(({ vmid }) => vmids.includes(vmid));
  }
  if (!hasRebooted) return false;
  if (kind === 'ceph-health') return severity !== 'critical';
  return FOLLOWS_REBOOT.includes(kind) && [news.node, news.from, news.to, facts['target']].includes(node);
}

/**
 * Monitoring tells a reboot from a shutdown only where HA announces it, and takes a shutdown to be on purpose for any
 * length of time. The run knows that the node should be back. The news joins its open alert, which monitoring ends.
 */
export function overdueRebootNews(
  cluster: string,
  open: readonly Incident[],
  downtimes: readonly PlannedDowntime[],
  now: number,
): readonly News[] {
  const isUnalarmed = (node: string) =>
    open.some(({ key, news }) => key === `node/${node}` && !news.some(({ severity }) => severity === 'critical'));
  return downtimes
    .filter((downtime) => isOverdue(downtime, now) && isUnalarmed(downtime.node))
    .map(({ node, rebootedAt = now }) => ({
      kind: 'node-lost',
      severity: 'critical',
      cluster,
      incident: `node/${node}`,
      phase: 'goes-on',
      node,
      at: toSeconds(now),
      startedAt: toSeconds(rebootedAt),
      text: [
        `Node NOT BACK: ${node}, ${formatDuration(LONGEST_REBOOT)} after its reboot for updates`,
        'No other node is updated meanwhile.',
        `Next: look at the screen of ${node}. If a new kernel hangs, choose the old one in its boot menu.`,
      ].join('\n'),
      facts: { state: 'lost', cause: 'did not come back from its reboot' },
    }));
}
