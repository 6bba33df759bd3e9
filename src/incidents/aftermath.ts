import { ALERT_KEYS } from '../core/alerts/alert-keys.ts';
import { toMs } from '../core/basics/time-units.ts';
import { changesOfPlan } from '../core/changes/step-changes.ts';
import type { PlannedStep } from '../core/plans/plan.ts';
import type { Store } from '../core/store/store.ts';
import { withSwitchOff } from '../monitoring/detectors/ha/lost-changes-advice.ts';
import { copiesOfAlert, MOVE_HOME_OFFERED_MS, newestPerJob } from './failover/alert-copies.ts';
import { failoversAndRecoveries } from './failover/card.ts';
import { openReceives } from './failover/ended-receive.ts';

/** An outage counts for as long as something is left to do after it, and then for as long as its card offers the way home. */
export async function readOutageAftermath(store: Store, cluster: string, node: string, now: number) {
  const open = await store.incidents({ cluster, states: ['open'] });
  const readAlerts = async (key: string, since: number) => {
    const ended = await store.incidents({ cluster, states: ['resolved'], since });
    return [...open, ...ended].filter((one) => one.key === key && (one.resolvedAt ?? now) >= since).toReversed();
  };
  const cleanups = await readAlerts(`failover/${node}`, now - MOVE_HOME_OFFERED_MS);
  const starts = cleanups.flatMap(({ news }) => news.flatMap(({ startedAt }) => (startedAt ? toMs(startedAt) : [])));
  const outages = await readAlerts(ALERT_KEYS.node.of({ node }), Math.min(now - MOVE_HOME_OFFERED_MS, ...starts));
  const copies = newestPerJob([...outages, ...cleanups].flatMap(copiesOfAlert));
  const moved = outages.flatMap(failoversAndRecoveries).flatMap(({ guest }) => guest ?? []);
  // Monitoring follows no job to a third node, and can miss a recovery right before the node's return.
  const endedSince = Math.min(now, ...outages.map(({ openedAt }) => openedAt));
  const runs = await store.requests({ cluster, states: ['done', 'failed'], endedSince });
  const keeps = ({ observes }: PlannedStep) => observes?.kind === 'old-copies' && observes.nodes.includes(node);
  const changes = runs.flatMap(({ plan }) => (plan.steps.some(keeps) ? changesOfPlan(plan) : []));
  const recovered = changes.filter((change) => change.kind === 'recover');
  // A job that has run since may be paused again, but not because of this outage.
  const hasRun = (id: string) => copies.some(({ job, state }) => job === id && state === 'overwritten');
  const jobChanges = changes.filter((change) => change.kind === 'replication').filter(({ job }) => !hasRun(job));
  const pausedJobs = [...withSwitchOff(copies, 'replication'), ...jobChanges].map(({ job }) => job);
  const doubtfulDisks = openReceives(open)
    .filter(({ alert, state }) => state !== 'vanished' || !alert.acknowledged)
    .map(({ alert, news }) => ({ vmid: news.guest?.vmid, alert: alert.id }));
  const oldDisksAlert = open.find(({ key }) => key === `kept-disks/${node}`)?.id;
  const vmids = [...moved, ...recovered, ...copies].map(({ vmid }) => vmid);
  return { vmids, copies, pausedJobs, doubtfulDisks, oldDisksAlert };
}
