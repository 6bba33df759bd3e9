import { isAboutLostQuorum } from '../../core/alerts/accepted.ts';
import type { Incident } from '../../core/alerts/incident.ts';
import { openMembers } from '../../core/alerts/members.ts';
import type { News } from '../../core/alerts/news.ts';
import type { Outcome } from '../../core/alerts/outcome.ts';
import { isRefusal } from '../../core/alerts/problems.ts';
import { backupServerOf } from '../../core/alerts/subjects.ts';
import { isServerOf } from '../../core/backups/pbs.ts';
import type { IncidentParts } from '../parts.ts';

/** A good outcome rests on monitoring's last reading. That proves nothing once an open alert says that its source is gone. */

type Parts = Pick<IncidentParts, 'config' | 'remoteStorages'>;

/** `problems` are the open alerts of the cluster that nobody has accepted. */
export function doubtWhatIsOutOfSight(parts: Parts, cluster: string, problems: readonly Incident[]) {
  const lacksQuorum = problems.some(isAboutLostQuorum);
  const away = problems.flatMap(openMembers).filter(({ kind }) => kind === 'storage-offline');
  const storagesAway = away.flatMap((news) => storagesOf(news, cluster, parts));
  const whyUnknown = ({ question, subject, node, backupServer }: Outcome): string | undefined => {
    if (question === 'guest-runs' || question === 'replica')
      return lacksQuorum ? 'not checked without quorum' : undefined;
    const isStorageAway = storagesAway.some((one) => one.id === subject && (one.node ?? node) === node);
    if (question === 'backup' && subject && isStorageAway) return `${subject} is not available`;
    const isServerAway =
      backupServer && away.some((news) => takesAway(news, backupServer.server, backupServer.datastore));
    return isServerAway ? `${backupServer.server} is not available` : undefined;
  };
  return <O extends Outcome>(outcome: O): O => {
    const why = outcome.state === 'good' ? whyUnknown(outcome) : undefined;
    return why === undefined ? outcome : { ...outcome, state: 'unknown', why };
  };
}

/** News about a whole server name no datastore. */
const takesAway = (news: News, server: string, datastore: unknown): boolean =>
  backupServerOf(news) === server && (news.facts?.storage ?? datastore) === datastore;

function storagesOf(news: News, cluster: string, { config, remoteStorages }: Parts): { id: string; node?: string }[] {
  const server = backupServerOf(news);
  if (server === undefined) {
    const { storage, everywhere } = news.facts ?? {};
    return storage !== undefined && everywhere ? [{ id: storage, node: news.node }] : [];
  }
  const settings = config.pbs?.[server];
  // A server that refuses the bot still serves Proxmox, which lists the backups.
  if (!settings || isRefusal(news)) return [];
  return (remoteStorages?.(cluster) ?? [])
    .filter(
      (one) => one.type === 'pbs' && isServerOf(one, settings) && takesAway(news, server, one.settings['datastore']),
    )
    .map(({ id }) => ({ id }));
}
