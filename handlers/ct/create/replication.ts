import type { PlanContext } from '../../../src/core/command.ts';
import { fail } from '../../../src/core/failure.ts';
import { checkCalendarEvent } from '../../../src/core/pve/calendar-event.ts';
import { checkReplicationRight } from '../../operations/token-rights.ts';
import { freeReplicationJobId } from '../../replication/safeguards/new-job.ts';
import type { CtCreateIntent } from './intent.ts';
import type { ContainerPlacement } from './placement.ts';

/** This file plans the replication of a new container or VM. */

export async function planReplicationJob(vmid: number, target: string, context: PlanContext, what: string) {
  const { defaults, reader, everything, reserved } = context;
  const schedule = checkCalendarEvent(defaults.ct.replicateSchedule);
  if ('problem' in schedule) {
    return fail('bad-input', {
      what,
      why: `house.ct.replicateSchedule in the config: ${schedule.problem}`,
      next: 'an admin corrects the config',
    });
  }
  const unchecked = await checkReplicationRight(context, { vmid, pool: defaults.ct.pool }, what);
  const jobs = await everything.replicationJobs();
  return {
    id: freeReplicationJobId(vmid, jobs, reserved, reader.name),
    target,
    schedule: schedule.value,
    unchecked: unchecked && `right to replicate not checked: ${unchecked}`,
  };
}

export function whyNoReplicaIsNeeded({
  isOnlyNode,
  storage,
}: Pick<ContainerPlacement, 'isOnlyNode' | 'storage'>): Pick<CtCreateIntent, 'needsNoReplica'> {
  if (isOnlyNode) return { needsNoReplica: 'single-node' };
  return storage.shared ? { needsNoReplica: 'shared-storage' } : {};
}
