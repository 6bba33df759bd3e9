import { type ApiCall, type PlannedStep, type Probe, RUN_MARKER } from '../../src/core/plan.ts';
import { apiPath } from '../../src/core/pve/api-path.ts';
import { type GuestRef, guestLabel, guestTool } from '../../src/core/pve/guest-label.ts';

/**
 * These steps make, delete and roll back snapshots.
 * Which repeats are safe was measured on PVE 8.4: see “When an answer is lost” in docs/internals/proxmox-behaviour.md.
 */

const snapshotPath = ({ node, type, vmid }: GuestRef, ...rest: readonly string[]): string =>
  apiPath('nodes', node, type, vmid, 'snapshot', ...rest);

const deleteSnapshotCall = (guest: GuestRef, snapshot: string): ApiCall => ({
  method: 'DELETE',
  path: snapshotPath(guest, snapshot),
  params: {},
});

const snapshotGoneProbe = ({ node, type, vmid }: GuestRef, snapshot: string, identity: string): Probe => ({
  kind: 'snapshot-gone',
  node,
  type,
  vmid,
  snapshot,
  identity,
});

/**
 * Makes a snapshot of the disks, without memory. A second one of that name fails in its task. One that is killed leaves
 * the lock and a half-made entry, which no token can clear.
 */
export function createSnapshotStep(guest: GuestRef, snapshot: string, description: string): PlannedStep<ApiCall> {
  const { node, type, vmid } = guest;
  const markedDescription = description === '' ? RUN_MARKER : `${description}\n${RUN_MARKER}`;
  return {
    name: 'snapshot',
    says: `Making snapshot ${snapshot} of ${guestLabel(guest)}`,
    call: {
      method: 'POST',
      path: snapshotPath(guest),
      params: { snapname: snapshot, description: markedDescription },
    },
    probe: { kind: 'snapshot-exists', node, type, vmid, snapshot },
    repeat: 'refused',
    undo: [
      {
        says: `Deleting snapshot ${snapshot} of ${guestLabel(guest)}`,
        call: deleteSnapshotCall(guest, snapshot),
        probe: snapshotGoneProbe(guest, snapshot, RUN_MARKER),
        needsMarker: true,
      },
    ],
    byHand: cleanUpCommands(guest, snapshot),
  };
}

/** Without force, deleting a half-made snapshot fails and leaves another lock. */
function cleanUpCommands({ node, type, vmid }: GuestRef, snapshot: string): readonly string[] {
  const tool = guestTool(type);
  return [
    `ssh root@${node} ${tool} listsnapshot ${vmid}`,
    `ssh root@${node} ${tool} unlock ${vmid}`,
    `ssh root@${node} ${tool} delsnapshot ${vmid} ${snapshot} --force 1`,
  ];
}

/** Deletes the snapshot of that name and time. A repeat would delete a namesake made since. */
export function deleteSnapshotStep(guest: GuestRef, snapshot: string, at: number): PlannedStep<ApiCall> {
  return {
    name: 'delete',
    says: `Deleting snapshot ${snapshot} of ${guestLabel(guest)}`,
    call: deleteSnapshotCall(guest, snapshot),
    probe: snapshotGoneProbe(guest, snapshot, `at ${at}`),
    repeat: 'never',
    byHand: cleanUpCommands(guest, snapshot),
  };
}

/**
 * Rolls disks and configuration back. Proxmox first forces a running guest off, and leaves it stopped unless the snapshot
 * holds its memory. The call's own `start` would begin a task that is reported to nobody, so starting is a separate step.
 * Only the task shows that the rollback was done, and a repeat would lose what was written since.
 */
export function rollbackStep(guest: GuestRef, snapshot: string): PlannedStep<ApiCall> {
  const { node, type, vmid } = guest;
  const tool = guestTool(type);
  return {
    name: 'rollback',
    says: `Rolling ${guestLabel(guest)} back to ${snapshot}`,
    call: { method: 'POST', path: snapshotPath(guest, snapshot, 'rollback'), params: {} },
    probe: { kind: 'snapshot-rolled-back', node, type, vmid, snapshot },
    repeat: 'never',
    byHand: [`ssh root@${node} ${tool} unlock ${vmid}`, `ssh root@${node} ${tool} rollback ${vmid} ${snapshot}`],
  };
}
