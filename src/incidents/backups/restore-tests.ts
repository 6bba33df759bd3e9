import type { BackupTests } from '../../core/backups/restore-tests/records.ts';
import { readBackupTests } from '../../core/backups/restore-tests/stored-records.ts';
import { TEST_SCHEDULE } from '../../core/backups/restore-tests/verdict.ts';
import type { IncidentParts } from '../parts.ts';

export function backupTestsOf(parts: IncidentParts, cluster: string): Promise<BackupTests> {
  const { automations, clusters, readonly } = parts.config;
  const isScheduled = automations?.[TEST_SCHEDULE]?.enabled === true && !readonly && !clusters[cluster]?.readonly;
  return readBackupTests(parts, cluster, isScheduled);
}
