import { type Wording, worded } from '../core/alerts/advice.ts';
import { endsAs, type News } from '../core/alerts/news.ts';
import { isWatchOver, type KeptBackup, PROTECTED_WITHIN } from '../core/backups/kept-backups.ts';
import { REPAIR_ORDER } from '../core/backups/usable-backups.ts';
import { toMs, toSeconds } from '../core/basics/time-units.ts';
import type { RequestRecord } from '../core/plans/request.ts';
import { cardText } from '../core/text/card-text.ts';
import { formatDuration } from '../core/text/format.ts';
import { guestPart, quoted } from '../core/text/parts.ts';

/** The alert about a backup that a run has made to be kept, and that is damaged, gone or still not protected. */

interface Watched {
  readonly request: Pick<RequestRecord, 'id' | 'cluster'> & { readonly plan: Pick<RequestRecord['plan'], 'target'> };
  readonly made: { readonly vmid: number; readonly storage: string };
  /** Epoch milliseconds. */
  readonly madeAt: number;
  readonly kept: KeptBackup;
  /** Why the last try did not protect it. */
  readonly obstacle?: string | undefined;
  /** The last news of its alert, if that is open. */
  readonly shown?: Pick<News, 'parts'> | undefined;
}

export const keptBackupAlertKey = (run: string, vmid: number): string => `safety-backup/${vmid}/${run}`;

export function keptBackupNews(watched: Watched, now: number): News | undefined {
  const { request, made, madeAt, kept, shown } = watched;
  const { target } = request.plan;
  const guest = { vmid: made.vmid, name: target.id === String(made.vmid) ? target.name : undefined };
  const incident = keptBackupAlertKey(request.id, made.vmid);
  const common = { cluster: request.cluster, incident, guest, at: Math.floor(toSeconds(now)) };
  const { trouble } = kept;
  if (!trouble || isWatchOver(kept, now)) {
    const words = trouble
      ? worded(cardText`the lost safety backup of ${guestPart(guest)}`, ['It is not watched any longer.'])
      : worded(cardText`the safety backup of ${guestPart(guest)} is protected`);
    return shown && { ...common, kind: 'safety-backup-protected', severity: 'info', ...endsAs(!trouble), ...words };
  }
  const isDue = trouble !== 'unprotected' || shown !== undefined || now - madeAt >= toMs(PROTECTED_WITHIN);
  if (!isDue || shown?.parts?.includes(trouble)) return undefined;
  const severity = trouble === 'unprotected' ? 'warning' : 'error';
  const phase = shown ? 'goes-on' : 'opens';
  return { ...common, kind: 'safety-backup-at-risk', severity, phase, parts: [trouble], ...wordsOf(watched, guest) };
}

function wordsOf({ request, made, kept, obstacle }: Watched, guest: NonNullable<News['guest']>): Wording {
  const name = guestPart(guest);
  const origin = cardText`Request ${request.id} made ${guestPart(guest, kept.volid)} to keep the guest’s state of that time.`;
  if (kept.trouble === 'gone') {
    const says = 'check that nothing of that state is still needed. If it is, look for a synced copy of the datastore.';
    const lines = [origin, `It left ${made.storage} before it could be protected.`];
    return worded(cardText`Safety backup GONE: ${name}`, lines, { id: 'find-other-copy', says, needs: [] });
  }
  if (kept.trouble === 'damaged') {
    const lines = [origin, 'It has failed its verification. Single files may still be readable.'];
    const advice = { id: 'repair-backups', says: REPAIR_ORDER, needs: [] };
    return worded(cardText`Safety backup DAMAGED: ${name}`, lines, advice);
  }
  const lines = [
    origin,
    `It is still not protected after ${formatDuration(PROTECTED_WITHIN)}, so pruning may delete it.`,
    ...(obstacle ? [cardText`Last try: ${quoted(obstacle)}`] : []),
  ];
  const says = `check on the Backup Server whether its verification still runs. Bascule tries again each minute; or protect it in Proxmox, under Backups of ${made.storage}.`;
  return worded(cardText`Safety backup NOT protected: ${name}`, lines, { id: 'protect-backup', says, needs: [] });
}
