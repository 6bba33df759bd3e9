import type { PbsConnection } from '../../core/backups/pbs.ts';
import type { DoctorFinding } from '../../core/site/doctor-finding.ts';
import {
  describeMonitoringGap,
  findMonitoringGaps,
  type MonitoringGap,
  readRightsTable,
} from '../../core/site/monitoring-rights.ts';
import { failedFinding, okFinding } from './run-and-print.ts';

/** A right may be missing on purpose, as on a shared server, so each gap is a warning. */
export const monitoringGapFindings = (about: string, gaps: readonly MonitoringGap[]): DoctorFinding[] =>
  gaps.map((gap) => ({ about, state: 'warning', says: describeMonitoringGap(gap), remedy: gap.lines.join(' && ') }));

export async function pbsRightsFindings(connection: PbsConnection, token: string): Promise<DoctorFinding[]> {
  const about = `PBS ${connection.name}`;
  const table = await readRightsTable((endpoint) => connection.read(endpoint), 'pbs');
  if (!table) {
    const says = 'the rights of its token cannot be read, so its lists may be incomplete';
    return [{ about, state: 'unknown', says, remedy: 'check that nothing in front of it blocks /access/permissions' }];
  }
  const gaps = findMonitoringGaps('pbs', table, token);
  if (Object.keys(table).length === 0) {
    const lines = new Set(gaps.flatMap((gap) => gap.lines));
    return [failedFinding(about, 'its token has no rights, so nothing on it is monitored', [...lines].join(' && '))];
  }
  const findings = monitoringGapFindings(about, gaps);
  if (gaps.some(({ isMinor }) => !isMinor)) return findings;
  return [okFinding(about, 'its tasks and datastores can be read'), ...findings];
}
