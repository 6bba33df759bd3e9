import type { Backup } from '../../src/core/backups.ts';
import { asText } from '../../src/core/json.ts';
import { type ApiCall, type PlannedStep, RUN_MARKER } from '../../src/core/plan.ts';
import { apiPath } from '../../src/core/pve/api-path.ts';
import { type GuestRef, guestLabel, guestTool } from '../../src/core/pve/guest-label.ts';
import { MINUTE } from '../../src/core/time-units.ts';
import { backupStep } from './backup-step.ts';

/**
 * Restores a backup as a new guest under an explicit vmid, which is why Proxmox refuses a second one (Proxmox VE 8.4 and
 * 9.2). `params` hold the description with our marker: the undo destroys only what carries it. A restore that was killed
 * leaves a guest without it, so `byHand` names what to type.
 */
export function restoreStep(guest: GuestRef, volid: string, params: ApiCall['params']): PlannedStep<ApiCall> {
  const { node, type, vmid } = guest;
  const tool = guestTool(type);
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
    undo: [
      {
        says: `Destroying ${guestLabel(guest)}`,
        call: { method: 'DELETE', path: apiPath('nodes', node, type, vmid), params: { purge: 1 } },
        probe: { kind: 'guest-gone', node, type, vmid, identity: RUN_MARKER },
        needsMarker: true,
      },
    ],
    byHand: [
      `ssh root@${node} ${tool} unlock ${vmid}`,
      `ssh root@${node} ${tool} destroy ${vmid} --purge 1`,
      `ssh root@${node} pvesm list ${asText(params['storage'])} --vmid ${vmid}`,
    ],
  };
}

function archiveParams(type: GuestRef['type'], volid: string): ApiCall['params'] {
  if (type === 'lxc') return { restore: 1, ostemplate: volid };
  return { archive: volid };
}

/**
 * Backs up all disks before they are destroyed, protected from retention. The backup counts only once it is seen to hold
 * each disk. If a later step fails, its card names this backup.
 */
export function safetyBackupStep(
  guest: GuestRef,
  destination: { readonly storage: string; readonly compress: string },
  disks: readonly string[],
): PlannedStep<ApiCall> {
  const { storage, compress } = destination;
  const step = backupStep(guest, storage, compress);
  const { node, type, vmid } = guest;
  const noun = type === 'lxc' ? 'ct' : 'vm';
  return {
    ...step,
    call: { ...step.call, params: { ...step.call.params, protected: 1 } },
    settle: { probe: { kind: 'backup-made', node, type, vmid, storage, holds: disks }, seconds: MINUTE },
    otherwise: 'see its log in Proxmox: without a whole backup nothing is replaced',
    stays: `The backup that was made first, {made}. If ${guestLabel(guest)} is gone or damaged now, this brings it back: {root}${noun} restore vmid:${vmid} from:{made} node:${node} replace:yes`,
  };
}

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
  const tool = guestTool(type);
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

/** Deletes one backup with its log and notes. Its name holds the second it was made, so a repeat cannot hit another. */
export function deleteBackupStep(
  node: string,
  { storage, vmid, volid }: Pick<Backup, 'storage' | 'vmid' | 'volid'>,
): PlannedStep<ApiCall> {
  return {
    name: 'delete',
    says: `Deleting backup ${volid}`,
    call: { method: 'DELETE', path: apiPath('nodes', node, 'storage', storage, 'content', volid), params: {} },
    probe: { kind: 'backup-gone', node, vmid, storage, volid },
    repeat: 'refused',
    byHand: [`ssh root@${node} pvesm list ${storage} --vmid ${vmid}`],
  };
}
