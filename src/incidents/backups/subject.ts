import type { Incident } from '../../core/alerts/incident.ts';
import { guestsWithProblem, newestPerMember, openMembers } from '../../core/alerts/members.ts';
import type { CardText } from '../../core/chat/card.ts';
import type { BackupClaim } from '../../core/chat/claims.ts';
import { cardText } from '../../core/text/card-text.ts';
import { stated } from '../../core/text/stated.ts';
import { followsFromFailedBackups } from '../grouping/causes.ts';
import { isFailedBackup } from '../kinds.ts';
import type { AlertCardContext, AlertSubject } from '../subjects/subject.ts';
import { backedUpVmids, failedJobLines, withoutBackedUpGuests, withRetryOnceUnlocked } from './failed-backups.ts';

export const BACKUP_ALERTS: AlertSubject = {
  findCause(known, news) {
    if (news.kind !== 'backup-too-old') return undefined;
    return known
      .filter(({ state, heldFor }) => state === 'open' && heldFor === undefined)
      .find((incident) => followsFromFailedBackups(news, openMembers(incident)));
  },
  observationOf: ({ facts }) => facts?.exempt?.map(({ vmid }) => vmid).join(),
  // That one guest is backed up again must not replace the same note about another.
  topicOf: (news) => (news.phase === 'note' ? backedUpVmids(news).join() : undefined),
  staysInHistory: (news) => news.phase === 'note' && backedUpVmids(news).length > 0,
  shownMembers(members, { news }, scene) {
    // An old backup is no side effect of another guest's missing job.
    const lacksJob = news.some(({ kind }) => kind === 'backup-not-covered');
    return withoutBackedUpGuests(lacksJob ? newestPerMember(news) : members, news).map((one) =>
      withRetryOnceUnlocked(one, scene),
    );
  },
  linesBeforeAdvice: (incident, scene) =>
    incident.state === 'open' ? [...failedJobLines(openMembers(incident)), ...lastBackupLines(incident, scene)] : [],
};

/** Says which backup is left of each guest whose backup fails. */
function lastBackupLines(incident: Incident, scene: AlertCardContext): readonly CardText[] {
  const { now, zone, lastBackupAt, readOutcomes } = scene;
  const failures = withoutBackedUpGuests(openMembers(incident), incident.news).filter(({ kind }) =>
    isFailedBackup(kind),
  );
  const vmids = new Set(failures.flatMap(guestsWithProblem).map(({ vmid }) => vmid));
  const claims = [...vmids].flatMap((vmid): BackupClaim[] => {
    const at = lastBackupAt?.(vmid);
    return at === undefined ? [] : [{ kind: 'usable-backup', vmid, at }];
  });
  if (claims.length === 0) return [];
  const times = stated.backupTimes(claims, { nowMs: now, zone, isForAll: claims.length === vmids.size });
  const lacks = readOutcomes?.().filter(({ question, missingDisk }) => question === 'backup' && missingDisk) ?? [];
  const diskless = claims.filter(({ vmid }) => lacks.some(({ guest }) => guest?.vmid === vmid));
  const usable = { ...times, claims: claims.filter((claim) => !diskless.includes(claim)) };
  // Monitoring reads the guest's config and not the archive, which may be older than the setting.
  const names = diskless.map(({ vmid }) => vmid).join(', ');
  return [cardText`Last successful backup: ${usable}${names && ` (that of ${names} may lack the system disk)`}`];
}
