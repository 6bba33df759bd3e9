import { PROTECTED_WITHIN } from '../backups/kept-backups.ts';
import { HOUR } from '../basics/time-units.ts';
import type { ProbeAnswer } from '../cluster/cluster.ts';
import type { GuestLocation } from '../cluster/guest-lookup.ts';
import { type ApiCall, type PlannedStep, RUN_MARKER } from '../plans/plan.ts';
import type { ProbeOfKind, TimedTrace } from '../plans/probe.ts';
import { guestTypeAndVmid } from '../pve/api-reads.ts';
import { parseGuestSetup } from '../pve/guest-config.ts';
import type { GuestRef } from '../pve/guest-label.ts';
import { isCdOrCloudInit } from '../pve/volumes.ts';
import { findMarkedBackup, type SafetyDestination, safetyBackupStep } from './backups.ts';
import { fetchGuestConfig, probeAnswer, stepStartOnNodeMs } from './lookups.ts';
import type { Condition, ProbedCluster } from './operation.ts';

/** A destroy may first make a last backup. Hours can pass between the two, so each deletion waits at a gate. */

declare module '../plans/probe.ts' {
  interface Probes {
    /**
     * This run's backup on that storage is protected, and has failed no verification. Since the run began, the guest has
     * not run, and has got no volume besides `volids`.
     */
    'last-backup-kept': GuestLocation & { readonly storage: string; readonly volids: readonly string[] };
  }
}

/** It has another mark than a safety backup, which `restore` passes over. */
export function lastBackupStep(
  guest: GuestRef,
  destination: SafetyDestination,
  disks: readonly string[],
): PlannedStep<ApiCall> {
  return {
    ...safetyBackupStep(guest, destination, disks, `last-backup ${RUN_MARKER}`),
    otherwise: 'see its log in Proxmox: without a whole backup nothing is destroyed',
    stays: 'The last backup {made}, which is kept until you remove its protection in Proxmox.',
  };
}

/** Each look lists the storage, which is work for a Backup Server that is verifying. */
const LOOKS_EVERY = 15;

/** The wait outlasts the time after which a backup that is still not protected has an alert. */
export function lastBackupGate(
  { node, type, vmid }: GuestRef,
  storage: string,
  volids: readonly string[],
): NonNullable<PlannedStep['gate']> {
  const probe = { kind: 'last-backup-kept', node, type, vmid, storage, volids } as const;
  return { probes: [probe], seconds: PROTECTED_WITHIN + HOUR, pauseSeconds: LOOKS_EVERY };
}

/** A stopped VM can be started or resumed while it is backed up. On another node, its start leaves no task here. */
const TASKS_THAT_CHANGE_DATA = {
  lxc: ['vzstart', 'vzrollback', 'vzrestore', 'vzmigrate'],
  qemu: ['qmstart', 'qmresume', 'qmrollback', 'qmrestore', 'qmigrate'],
} as const;

const giveUp = (why: string): ProbeAnswer => ({ ...probeAnswer('absent', why), gaveUp: why });

export const LAST_BACKUP_KEPT = {
  onlyWaits: true,
  async probe(cluster, wanted, trace) {
    const made = await findMarkedBackup(cluster, wanted, trace);
    // The guest is looked at last, so that as little time as possible passes before the call.
    const change = await findChangeOfGuest(cluster, wanted, trace);
    if (change) return giveUp(`${change}, so the backup may lack its newest data. To destroy it, ask again`);
    if (!made) return giveUp(`${wanted.storage} no longer lists the last backup`);
    const { volid, verification } = made;
    if (verification && verification.state !== 'ok') return giveUp(`${volid} has FAILED its verification`);
    if (made.protected) return probeAnswer('done', `${volid} is protected`);
    return probeAnswer('absent', `${volid} is not protected yet, which a Backup Server allows once it has verified it`);
  },
} satisfies Condition<'last-backup-kept'>;

/** The guest was stopped when the run began. Its backup may have begun much later, behind another one. */
async function findChangeOfGuest(cluster: ProbedCluster, wanted: ProbeOfKind<'last-backup-kept'>, trace: TimedTrace) {
  const { node, type, vmid, volids } = wanted;
  const name = guestTypeAndVmid(type, vmid);
  const sinceMs = await stepStartOnNodeMs(cluster, node, trace);
  const [[task], config] = await Promise.all([
    cluster.guestTasks(node, vmid, TASKS_THAT_CHANGE_DATA[type], sinceMs),
    fetchGuestConfig(cluster, wanted),
  ]);
  if (task !== undefined) return `${name} was started, moved or restored meanwhile`;
  if (!config) return `${name} is no longer on ${node}`;
  const added = parseGuestSetup(config).volumes.find(
    ({ storage, volid }) => storage !== undefined && !isCdOrCloudInit(volid) && !volids.includes(volid),
  );
  return added && `${name} has got the disk ${added.volid} meanwhile`;
}
