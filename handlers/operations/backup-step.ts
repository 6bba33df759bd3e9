import { type ApiCall, type PlannedStep, RUN_MARKER } from '../../src/core/plan.ts';
import { apiPath } from '../../src/core/pve/api-path.ts';
import { type GuestRef, guestLabel, guestTool } from '../../src/core/pve/guest-label.ts';

/**
 * Backs a guest up while it runs. A second call would make a second backup. Notes need a storage to be named, and with
 * `remove: 0` no older backup is pruned. A backup that is killed leaves the lock, which no token can clear.
 */
export function backupStep(guest: GuestRef, storage: string, compress: string): PlannedStep<ApiCall> {
  const { node, type, vmid } = guest;
  return {
    name: 'backup',
    says: `Backing up ${guestLabel(guest)} to ${storage}`,
    call: {
      method: 'POST',
      path: apiPath('nodes', node, 'vzdump'),
      params: { vmid, storage, mode: 'snapshot', compress, remove: 0, 'notes-template': `{{guestname}} ${RUN_MARKER}` },
    },
    probe: { kind: 'backup-made', node, type, vmid, storage },
    repeat: 'never',
    byHand: [
      `ssh root@${node} pvesm list ${storage} --vmid ${vmid}`,
      `ssh root@${node} ${guestTool(type)} unlock ${vmid}`,
    ],
  };
}
