import type { CardText } from '../../../src/core/chat/card.ts';
import type { Guest } from '../../../src/core/cluster/cluster.ts';
import { type ProxmoxTask, vmidsOfTask } from '../../../src/core/cluster/tasks.ts';
import { taskSucceeded, taskWasKilled } from '../../../src/core/pve/upid.ts';
import { asCode, cardText } from '../../../src/core/text/card-text.ts';

/** Containers (`vzstart`), VMs (`qmstart`) and HA (`hastart`) have the same verbs. */
const GUEST_DEEDS = new Map(
  Object.entries({
    start: 'Start',
    stop: 'Stop',
    shutdown: 'Shutdown',
    reboot: 'Reboot',
    reset: 'Reset',
    suspend: 'Suspend',
    resume: 'Resume',
    create: 'Create',
    destroy: 'Destroy',
    restore: 'Restore',
    clone: 'Clone',
    config: 'Configure',
    template: 'Convert to template',
    migrate: 'Migration',
    snapshot: 'Snapshot',
    delsnapshot: 'Delete snapshot',
    rollback: 'Rollback',
  }),
);

const OTHER_DEEDS = new Map(
  Object.entries({
    vzdump: 'Backup',
    qmigrate: 'Migration',
    qmmove: 'Move disk',
    move_volume: 'Move disk',
    resize: 'Resize disk',
    imgdel: 'Delete volume',
    prunebackups: 'Prune backups',
    imgcopy: 'Upload',
    download: 'Download',
    aptupdate: 'Refresh of the package lists',
    startall: 'Bulk start',
    stopall: 'Bulk shutdown',
    migrateall: 'Bulk migration',
    'bulk-start': 'Bulk start',
    'bulk-shutdown': 'Bulk shutdown',
    'bulk-migrate': 'Bulk migration',
    vncproxy: 'Console',
    termproxy: 'Console',
    spiceproxy: 'Console',
    vncshell: 'Shell',
    srvreload: 'Service reload',
    srvrestart: 'Service restart',
    acmerenew: 'Certificate renewal',
  }),
);

/** A type that is not listed stays as Proxmox writes it. */
export function describeTaskType(type: string): string {
  const [, family, verb = ''] = /^(vz|qm|ha)(.+)$/.exec(type) ?? [];
  const deed = OTHER_DEEDS.get(type) ?? GUEST_DEEDS.get(verb);
  if (deed === undefined) return type;
  return family === 'ha' ? `${deed} by HA` : deed;
}

/** It is empty for a task of the node as a whole. */
export function describeTaskSubject(task: ProxmoxTask, guests: readonly Guest[]): string {
  const names = vmidsOfTask(task).map((vmid) => {
    const guest = guests.find((candidate) => candidate.vmid === vmid);
    return guest ? `${vmid} ${guest.name}` : String(vmid);
  });
  if (names.length > 0) return names.join(' to ');
  return task.type === 'vzdump' ? 'several guests' : task.id;
}

export type TaskOutcome = 'running' | 'OK' | 'OK with warnings' | 'result UNKNOWN' | 'FAILED';

export function outcomeOfTask({ exit }: ProxmoxTask): TaskOutcome {
  if (exit === undefined) return 'running';
  if (exit === 'OK') return 'OK';
  if (taskSucceeded(exit)) return 'OK with warnings';
  return taskWasKilled(exit) ? 'result UNKNOWN' : 'FAILED';
}

export const taskWentWrong = ({ exit }: ProxmoxTask): boolean => exit !== undefined && !taskSucceeded(exit);

/** Whatever lists the tasks of one guest lacks its nightly backups. */
export const describeBackupsOfSeveral = (root: string): CardText =>
  cardText`A backup of several guests is filed under none of them: ${asCode(`${root}task list type:backup`)}`;
