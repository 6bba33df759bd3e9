import { worded } from './advice.ts';
import { ALERT_KEYS } from './alert-keys.ts';
import type { Exception } from './exception-record.ts';
import { applyExceptions } from './exceptions.ts';
import { type AlertReader, type Incident, isAboutSilentCluster } from './incident.ts';
import type { KeepOffOrder } from './keep-off.ts';
import type { GuestName, News } from './news.ts';
import type { StoragePlace } from './outcome.ts';

/** These are the questions that a card asks of the exceptions before it shows green. */

export const isAccepted = (...args: Parameters<typeof applyExceptions>): boolean =>
  applyExceptions(...args)?.verdict === 'accepted';

/** An alert that keeps a node off stays a problem, even if somebody has accepted it. */
export const isProblem = (
  alert: Incident,
  exceptions: readonly Exception[],
  keepOff: readonly KeepOffOrder[],
): boolean => keepOff.some((order) => order.alert === alert.id) || !isAccepted(exceptions, alert);

/** An absence may have no alert, or none yet, so it is judged as the alert that it would raise. */
function alertOf(about: Pick<News, 'kind' | 'incident' | 'node' | 'facts'>): { news: News[] } {
  return { news: [{ ...about, cluster: '', severity: 'warning', phase: 'opens', ...worded('') }] };
}

export const mayNodeBeOff = (exceptions: readonly Exception[], node: string): boolean =>
  isAccepted(exceptions, alertOf({ kind: 'node-lost', incident: ALERT_KEYS.node.of({ node }), node }));

export function mayStorageBeAway(exceptions: readonly Exception[], { node, ...facts }: StoragePlace): boolean {
  const incident = ['storage', facts.server ? `pbs:${facts.server}` : node, facts.storage].filter(Boolean).join('/');
  return applyExceptions(exceptions, alertOf({ kind: 'storage-offline', incident, node, facts })) !== undefined;
}

export const MISSING_JOBS_KEY = 'backup-coverage';

/** Whether a guest may be without a backup job, by a house rule's exception, a tag or a silence. */
export function needsNoBackupJob(exceptions: readonly Exception[], guest: GuestName): boolean {
  // Whoever silences a whole guest or a whole kind for a while has not decided against this guest's backups.
  const meant = exceptions.filter(({ until, alerts, vmid, kind }) => until === undefined || alerts || (vmid && kind));
  return isAccepted(meant, { question: 'backup', state: 'bad', why: '', guest, alertKey: MISSING_JOBS_KEY });
}

export const isAboutLostQuorum = ({ key }: Pick<Incident, 'key'>): boolean => key === 'quorum';

/** Whether quorum is lost only because of nodes that are expected to be off, such as a standby. */
export async function lacksQuorumAsExpected(alerts: AlertReader, cluster: string): Promise<boolean> {
  const alert = (await alerts.list({ cluster, states: ['open'] })).find(isAboutLostQuorum);
  return alert !== undefined && isAccepted(await alerts.exceptions(cluster), alert);
}

/** Whether the cluster does not answer, and the team has said that it may be off. */
export async function isClusterOffAsExpected(alerts: AlertReader, cluster: string): Promise<boolean> {
  const alert = (await alerts.list({ cluster, states: ['open'] })).find(isAboutSilentCluster);
  return alert !== undefined && isAccepted(await alerts.exceptions(cluster), alert);
}
