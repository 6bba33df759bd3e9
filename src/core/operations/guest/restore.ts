import type { ArchivedDisk } from '../../backups/backups.ts';
import { asText } from '../../basics/json.ts';
import { toMs } from '../../basics/time-units.ts';
import { createChange, WHEN_RESTORED } from '../../changes/common-changes.ts';
import { destructive, disruptive } from '../../changes/guest-actions.ts';
import type { GuestLocation } from '../../cluster/guest-lookup.ts';
import type { ApiCall, PlannedStep } from '../../plans/plan.ts';
import { apiPath } from '../../pve/api-path.ts';
import { guestTypeAndVmid } from '../../pve/api-reads.ts';
import { parseGuestSetup } from '../../pve/guest-config.ts';
import { type GuestRef, guestLabel } from '../../pve/guest-label.ts';
import { GUEST_TOOL } from '../../pve/type-words.ts';
import { readUpid, taskSucceeded, taskWasKilled } from '../../pve/upid.ts';
import type { LostCluster } from '../../recovery/lost-cluster.ts';
import { inProxmox } from '../by-hand.ts';
import { stillRunning } from '../evidence.ts';
import { fetchGuestConfig, findOurTask, guestTaskType, probeAnswer, stepStartOnNodeMs } from '../lookups.ts';
import type { Condition, Operation, StoredCall } from '../operation.ts';
import { DISK_SPACE_PRIVILEGE, guestPrivileges, NETWORK_PRIVILEGE } from '../privileges.ts';
import { destroyCreatedGuest, probeCreation, removeCreatedGuest } from './creation.ts';

declare module '../../plans/probe.ts' {
  interface Probes {
    /**
     * A guest was restored under a free number. With `isRecovery`, its failed node keeps its old config and disks. With
     * `lostIn` it ran in another cluster, and is restored and started only while that stays silent.
     */
    'guest-restored': GuestLocation & { readonly isRecovery?: true; readonly lostIn?: LostCluster };
    /** A guest was restored over itself. `identity` means the same as in `guest-gone`. */
    'guest-replaced': GuestLocation & { readonly identity: string };
    /** The guest has not been started since the step in question, so a backup from then holds all its data. */
    'guest-unused': GuestLocation;
  }
}

const backupIn = (given: StoredCall['given']): string => String(given['ostemplate'] ?? given['archive']);

/**
 * Restores a backup as a new guest under an explicit vmid, which is why Proxmox refuses a second one (Proxmox VE 8.4 and
 * 9.2). `params` hold the description with our marker: the undo destroys only what carries it. A restore that was killed
 * leaves a guest without it, so `byHand` names what to type. A guest that gets the `protection` of its backup cannot be
 * destroyed until that is cleared. Without `storage` in `params`, the `disks` of the backup return to their own storages.
 */
export function restoreStep(
  guest: GuestRef & { readonly protection?: boolean | undefined },
  volid: string,
  params: ApiCall['params'],
  disks: readonly ArchivedDisk[] = [],
): PlannedStep<ApiCall> {
  const { node, protection, type, vmid } = guest;
  const given = params['storage'];
  const storages = given === undefined ? disks.flatMap(({ storage }) => storage ?? []) : [asText(given)];
  const tool = GUEST_TOOL[type];
  return {
    name: 'restore',
    says: `Restoring ${guestLabel(guest)} on ${node}`,
    call: {
      method: 'POST',
      path: apiPath('nodes', node, type),
      params: { vmid, ...archiveParams(type, volid), ...params },
    },
    probe: { kind: 'guest-restored', node, type, vmid },
    repeat: 'refused',
    undo: protection ? removeCreatedGuest({ node, type, vmid }) : [destroyCreatedGuest(guest)],
    byHand: [
      `ssh root@${node} ${tool} unlock ${vmid}`,
      ...(protection ? [`ssh root@${node} ${tool} set ${vmid} --protection 0`] : []),
      type === 'qemu' ? destroyUnlessDisksTakenIn(guest) : `ssh root@${node} pct destroy ${vmid} --purge 1`,
      ...[...new Set(storages)].map((storage) => `ssh root@${node} pvesm list ${storage} --vmid ${vmid}`),
    ],
  };
}

/** The rescan at the end of a VM's restore may have taken in disks of others. The line prints those, and then deletes nothing. */
const destroyUnlessDisksTakenIn = ({ node, vmid }: GuestRef): string =>
  `ssh root@${node} "sh -c 'qm config ${vmid} | grep ^unused || qm destroy ${vmid} --purge 1'"`;

/** The description that a restore sends replaces the notes in the backup, so the writer has to add them. */
export const withNotesOf = (volid: string, node: string, restore: PlannedStep<ApiCall>): PlannedStep<ApiCall> => ({
  ...restore,
  call: { ...restore.call, notesFrom: { node, volid } },
});

/**
 * Lets the undo also remove the blank guest that a broken restore leaves. That is only for a number that was never a
 * guest's, since the jobs and replicas of the number go with it.
 */
export function withBlankGuestRemoved(step: PlannedStep): PlannedStep {
  const undo = step.undo?.map((call) =>
    call.probe.kind === 'guest-gone' ? { ...call, probe: { ...call.probe, orBlank: true as const } } : call,
  );
  return undo ? { ...step, undo } : step;
}

function archiveParams(type: GuestRef['type'], volid: string): ApiCall['params'] {
  if (type === 'lxc') return { restore: 1, ostemplate: volid };
  return { archive: volid };
}

export const RESTORE_GUEST = {
  steps: { restoreStep },
  undo: ['guest-config', 'guest-gone', 'node-verb'],
  privileges: [
    guestPrivileges('VM.Allocate', 'VM.Backup', 'VM.Config.Disk', 'VM.Config.Network', 'VM.Config.Options'),
    DISK_SPACE_PRIVILEGE,
    NETWORK_PRIVILEGE,
  ],
  byHand: inProxmox('restore it', 'under Backups of the storage'),
  changes({ vmid, node, type, isRecovery, lostIn }, { given }) {
    const facts = { vmid, node, type, backup: backupIn(given), given };
    const countsAs = [{ ...disruptive('{guest}.restore'), needsPermit: true as const }];
    if (!isRecovery) return [createChange(facts, lostIn ? countsAs : [])];
    // The guest stays the same one, and nothing of it is deleted.
    return [{ ...facts, kind: 'replace', does: ['adds-size'], may: WHEN_RESTORED, countsAs }];
  },
  guard: null,
  proof: 'trace',
  /** The mark is there only once all data is (PVE 9.2, source). */
  probe: (cluster, wanted, trace) => probeCreation(cluster, wanted, guestTaskType(wanted.type, 'restore'), trace),
} satisfies Operation<'guest-restored'>;

/**
 * Restores a backup over a stopped guest. Proxmox deletes the old disks before it unpacks (8.4 and 9.2), and only its task
 * tells what became of it.
 */
export function replaceStep(
  guest: GuestRef,
  volid: string,
  identity: string,
  params: ApiCall['params'],
): PlannedStep<ApiCall> {
  const { node, type, vmid } = guest;
  const tool = GUEST_TOOL[type];
  return {
    name: 'replace',
    says: `Restoring ${guestLabel(guest)} in its place`,
    call: {
      method: 'POST',
      path: apiPath('nodes', node, type),
      params: { vmid, ...archiveParams(type, volid), force: 1, ...params },
    },
    probe: { kind: 'guest-replaced', node, type, vmid, identity },
    repeat: 'never',
    byHand: [`ssh root@${node} ${tool} config ${vmid}`, `ssh root@${node} ${tool} unlock ${vmid}`],
  };
}

export const REPLACE_GUEST = {
  steps: { replaceStep },
  undo: { none: 'Proxmox deletes the old disks first' },
  privileges: RESTORE_GUEST.privileges,
  byHand: RESTORE_GUEST.byHand,
  changes: ({ vmid, node, type }, { given }) => [
    {
      kind: 'replace',
      vmid,
      node,
      type,
      backup: backupIn(given),
      given,
      does: ['interrupts', 'deletes', 'adds-size'],
      may: WHEN_RESTORED,
      countsAs: [destructive('{guest}.destroy')],
    },
  ],
  guard: null,
  proof: 'trace',
  probesFailedTask: true,
  /**
   * Only its task says how a restore over a guest went. One that failed has left a container as it was or gone, and a VM
   * without disks (Proxmox VE 8.4 and 9.2); one that was killed has left what nobody can use.
   */
  async probe(cluster, wanted, trace) {
    const task = await findOurTask(cluster, wanted, [guestTaskType(wanted.type, 'restore')], trace);
    if (task?.running) return stillRunning(task);
    const name = guestTypeAndVmid(wanted.type, wanted.vmid);
    if (!task) return probeAnswer('absent', `no task of ours has restored ${name}`);
    if (taskSucceeded(task.exit))
      return probeAnswer('done', `${name} was restored; its task ended: ${task.exit}`, task.upid);
    const config = await fetchGuestConfig(cluster, wanted);
    const killed = taskWasKilled(task.exit) || config?.['lock'] === 'create';
    if (killed) return probeAnswer('partial', `${name} is half restored: its task was killed`, task.upid);
    // If the new disks of a container cannot be allocated, Proxmox deletes only its configuration.
    const gone = 'the restore failed, and Proxmox deleted its configuration. Its old disks may still be on the storage';
    if (!config) return probeAnswer('absent', `${name} is gone: ${gone}`, task.upid);
    if (!parseGuestSetup(config).volumes.some(({ storage }) => storage !== undefined))
      return probeAnswer(
        'absent',
        `${name} has no disks now: Proxmox removed them, and then the restore failed`,
        task.upid,
      );
    return probeAnswer(
      'absent',
      `${name} was not touched: the restore failed before Proxmox deleted anything`,
      task.upid,
    );
  },
} satisfies Operation<'guest-replaced'>;

const TASKS_THAT_START = { lxc: ['vzstart', 'vzrollback'], qemu: ['qmstart', 'qmrollback'] } as const;

export const GUEST_UNUSED = {
  onlyWaits: true,
  /** Every start leaves a task on its node, also that of HA or of somebody at a shell (Proxmox VE 9.2, source). */
  async probe(cluster, wanted, trace) {
    const { node, type, vmid } = wanted;
    const backupStart = readUpid(trace.upid)?.start;
    const sinceMs = backupStart === undefined ? await stepStartOnNodeMs(cluster, node, trace) : toMs(backupStart);
    const [upid] = await cluster.guestTasks(node, vmid, TASKS_THAT_START[type], sinceMs);
    const name = guestTypeAndVmid(type, vmid);
    if (upid === undefined) return probeAnswer('done', `${name} was not started since`);
    return probeAnswer(
      'absent',
      `${name} was started after its backup was begun, and what it wrote then would be lost. If it is still to be replaced, ask again`,
      upid,
    );
  },
} satisfies Condition<'guest-unused'>;
