import { BACKUP_ALERTS } from '../backups/subject.ts';
import { FAILOVER_ALERTS } from '../failover/subject.ts';

/** Only the first may give `lines` in `wrapBody`, since only the general body reads them. */
export const ALERT_SUBJECTS = [FAILOVER_ALERTS, BACKUP_ALERTS];
