import type { ReplicationJob } from '../../src/core/cluster.ts';
import { type ApiCall, type PlannedStep, type Probe, RUN_MARKER } from '../../src/core/plan.ts';
import { apiPath } from '../../src/core/pve/api-path.ts';
import { MINUTE } from '../../src/core/time-units.ts';

/**
 * These steps add, change, run and remove replication jobs.
 * Which repeats are safe was measured on PVE 8.4: see “When an answer is lost” in docs/internals/proxmox-behaviour.md.
 */

/** Adds a replication job. Proxmox refuses a second one with its id, and its comment holds the run's marker. */
export function addReplicationStep(
  id: string,
  target: string,
  schedule: string,
  says: string,
  rate?: number,
): PlannedStep<ApiCall> {
  const params: Record<string, string | number> = { id, type: 'local', target, schedule, comment: RUN_MARKER };
  if (rate !== undefined) params['rate'] = rate;
  const [vmid = id] = id.split('-');
  return {
    name: 'replicate',
    says,
    call: { method: 'POST', path: '/cluster/replication', params },
    probe: { kind: 'replication-exists', id, target },
    repeat: 'refused',
    undo: [
      {
        says: `Removing replication job ${id} and its copy on ${target}`,
        call: removeJobCall(id),
        probe: { kind: 'replication-gone', id },
        needsMarker: false,
        settle: waitForReplicaRemoval(id),
      },
    ],
    byHand: [`ssh root@${target} zfs list -o name | grep -e -${vmid}-disk-`],
  };
}

/** The scheduler of the guest's node begins at the next minute. While the target is off, both replica and job stay. */
const waitForReplicaRemoval = (id: string) =>
  ({ probe: { kind: 'replication-removed', id }, seconds: 5 * MINUTE }) as const;

/**
 * Deletes a replica while its guest still exists. Destroying a guest deletes only the job, and the replica then stays in
 * the way of the next guest with that vmid (PVE 9.2, source). The undo puts the job back, whether it is only marked or
 * already gone, and its next run then copies everything. `otherwise` says what to do if the replica stays.
 */
export function deleteReplicaStep(
  job: Pick<ReplicationJob, 'id' | 'target' | 'schedule' | 'comment' | 'disabled' | 'rate' | 'removing'>,
  otherwise: string,
): PlannedStep<ApiCall> {
  const { id, target, schedule, comment, disabled, rate, removing } = job;
  const step: PlannedStep<ApiCall> = {
    name: `replica-${id}`,
    says: `Deleting the replica on ${target} (job ${id})`,
    call: removeJobCall(id),
    probe: { kind: 'replication-gone', id },
    repeat: 'refused',
    settle: waitForReplicaRemoval(id),
    otherwise,
  };
  // Somebody else has already marked the job for removal, so an undo must not bring it back.
  if (removing) return step;

  const params: Record<string, string | number> = { id, type: 'local', target, schedule };
  if (comment) params['comment'] = comment;
  if (disabled) params['disable'] = 1;
  if (rate !== undefined) params['rate'] = rate;
  return {
    ...step,
    undo: [
      {
        says: `Keeping replication job ${id}`,
        call: { method: 'PUT', path: apiPath('cluster', 'replication', id), params: { delete: 'remove_job' } },
        probe: { kind: 'replication-stays', id },
        needsMarker: false,
      },
      {
        says: `Adding replication job ${id} again where it is gone`,
        call: { method: 'POST', path: '/cluster/replication', params },
        probe: { kind: 'replication-stays', id, target },
        needsMarker: false,
      },
    ],
  };
}

const removeJobCall = (id: string): ApiCall => ({
  method: 'DELETE',
  path: apiPath('cluster', 'replication', id),
  params: {},
});

/** Marks the job for removal; it is gone after the scheduler's next round. */
export function removeReplicationStep(id: string): PlannedStep<ApiCall> {
  return {
    name: 'remove',
    says: `Removing replication job ${id}`,
    call: removeJobCall(id),
    probe: { kind: 'replication-gone', id },
    repeat: 'refused',
  };
}

/** Switches a replication job on or off. The value is absolute, so a repeat changes nothing. */
export function switchReplicationStep(id: string, disable: boolean): PlannedStep<ApiCall> {
  const verb = disable ? 'Disabling' : 'Enabling';
  return {
    name: disable ? 'disable' : 'enable',
    says: `${verb} replication job ${id}`,
    call: { method: 'PUT', path: apiPath('cluster', 'replication', id), params: { disable: disable ? 1 : 0 } },
    probe: { kind: 'replication-disabled', id, want: disable },
    repeat: 'refused',
  };
}

/**
 * Asks the source node to replicate now. The run begins at the scheduler's next minute and is not a task. If it is asked
 * for twice, it still runs once. `seconds` is how long the wait and the copy may take together.
 */
export function runReplicationStep(id: string, source: string, target: string, seconds: number): PlannedStep<ApiCall> {
  const probe: Probe = { kind: 'replication-ran', node: source, id };
  return {
    name: 'replicate',
    says: `Copying ${id} from ${source} to ${target}`,
    call: { method: 'POST', path: apiPath('nodes', source, 'replication', id, 'schedule_now'), params: {} },
    probe,
    repeat: 'refused',
    settle: { probe, seconds },
  };
}
