import { BACKUP_ALERTS } from '../backups/subject.ts';
import { FAILOVER_ALERTS } from '../failover/subject.ts';

export const ALERT_SUBJECTS = [FAILOVER_ALERTS, BACKUP_ALERTS];
