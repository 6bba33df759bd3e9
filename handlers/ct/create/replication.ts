import type { Fact } from '../../../src/core/chat/card.ts';
import type { PlanContext } from '../../../src/core/commands/command.ts';
import { fail } from '../../../src/core/failure.ts';
import type { Plan } from '../../../src/core/plans/plan.ts';
import { checkCalendarEvent } from '../../../src/core/pve/calendar-event.ts';
import { checkReplicationRight } from '../../operations/token-rights.ts';
import { freeReplicationJobId } from '../../replication/safeguards/new-job.ts';
import type { CtCreateIntent } from './intent.ts';
import type { ContainerPlacement } from './placement.ts';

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

const NOT_REPLICATED = 'Not replicated';

/** A missing or diverted replica is news only where the config asks for one. Elsewhere the site has chosen to do without. */
export function missingReplicaFacts(
  place: Pick<ContainerPlacement, 'insteadOf' | 'isOnlyNode' | 'node' | 'replicaOn' | 'storage'>,
  { defaults }: Pick<PlanContext, 'defaults'>,
): readonly Fact[] {
  const { insteadOf: usual, replicaOn: taken = '' } = place;
  if (usual) return [{ label: `Replica on ${taken}`, value: `${usual} is offline`, stands: 'in-summary' }];
  const isExpected = defaults.ct.replicateTo.length > 0 && !whyNoReplicaIsNeeded(place).needsNoReplica;
  if (!isExpected || place.replicaOn !== undefined) return [];
  return [{ label: NOT_REPLICATED, value: `only ${place.node.name} has its data`, stands: 'among-dangers' }];
}

/** Plans that an earlier release stored have capitals in this label. */
export const missingReplicaLines = ({ observations }: Plan): readonly string[] =>
  observations
    .filter(({ label }) => label.toLowerCase() === NOT_REPLICATED.toLowerCase())
    .map(({ value }) => `The guest is not replicated: ${value}.`);

export function whyNoReplicaIsNeeded({
  isOnlyNode,
  storage,
}: Pick<ContainerPlacement, 'isOnlyNode' | 'storage'>): Pick<CtCreateIntent, 'needsNoReplica'> {
  if (isOnlyNode) return { needsNoReplica: 'single-node' };
  return storage.shared ? { needsNoReplica: 'shared-storage' } : {};
}
