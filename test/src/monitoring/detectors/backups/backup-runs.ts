import { HOUR } from '../../../../../src/core/basics/time-units.ts';
import { readVzdumpLog } from '../../../../../src/core/pve/vzdump-log.ts';
import { backupRunNews, classifyBackupRun } from '../../../../../src/monitoring/detectors/backups/news.ts';
import { DetectorDriver } from '../../detector-driver.ts';
import { NOW } from '../../sample-resources.ts';
import { bad, good, lines } from '../../vzdump-lines.ts';

export const upid = (start: number, id = '') =>
  `UPID:ovh2:0019BF7F:0D94BA38:${start.toString(16).toUpperCase()}:vzdump:${id}:root@pam:`;
export const logPath = (start: number, id = '') =>
  `/nodes/ovh2/tasks/${encodeURIComponent(upid(start, id))}/log?start=0&limit=500`;
export const row = (start: number, status?: string, id = '') => ({
  upid: upid(start, id),
  type: 'vzdump',
  starttime: start,
  ...(status ? { status, endtime: start + 60 } : { status: 'RUNNING' }),
});

/** Returns the news of a run that ended so, with that log. A run for one guest has its vmid as `id`. */
export function ran(watch: DetectorDriver, start: number, status: string, log: readonly string[], id = '') {
  watch.sees('/cluster/tasks', [row(start, status, id)], start + 70);
  return watch.sees(logPath(start, id), lines(...log), start + 75);
}

export function nightlyJob() {
  const watch = new DetectorDriver();
  const has = (vmids: number[], at: number) => {
    const rows = vmids.map((vmid) => ({ type: 'lxc', vmid, node: 'ovh2', status: 'running', name: 'proxy' }));
    watch.sees('/cluster/resources', rows, at);
  };
  has([101, 102, 103], NOW);
  watch.sees('/cluster/backup', [{ id: 'night', storage: 'nas', vmid: '101,102', 'next-run': NOW + 24 * HOUR }], NOW);
  const backsUp = (hours: number, vmid: number, where = '--storage nas') =>
    ran(watch, NOW + hours * HOUR, 'OK', [
      `INFO: starting new backup job: vzdump ${vmid} ${where}`,
      ...good(vmid),
      'TASK OK',
    ]);
  const fails = (error: string, ...above: string[]) =>
    ran(watch, NOW, 'job errors', [
      'INFO: starting new backup job: vzdump 101 --storage nas',
      ...bad(101, ...above, `ERROR: Backup of VM 101 failed - ${error}`),
      'TASK ERROR: job errors',
    ])[0]!;
  return { watch, has, backsUp, fails };
}

export const frozen = (vmid: number, ...said: string[]) => [
  `INFO: Starting Backup of VM ${vmid} (qemu)`,
  'INFO: VM Name: erp',
  "INFO: issuing guest-agent 'fs-freeze' command",
  "INFO: issuing guest-agent 'fs-thaw' command",
  ...said,
  `INFO: Finished Backup of VM ${vmid} (00:00:41)`,
];

/** The text of a run with that log. */
export function textOf(exit: string, ...log: string[]): string {
  const read = readVzdumpLog(log);
  return backupRunNews(classifyBackupRun(read, exit), read, { node: 'ovh2' }, { guests: {} }).text;
}
