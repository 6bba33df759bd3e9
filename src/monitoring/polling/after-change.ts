import { HOUR } from '../../core/basics/time-units.ts';
import { changesOfPlan } from '../../core/changes/step-changes.ts';
import type { Plan } from '../../core/plans/plan.ts';
import { GUEST_CONFIG_PATH } from '../detection/guest-configs.ts';
import { parseNodeQuestion } from '../detection/readings.ts';

/** Decides which questions are asked again at once after a run, so that alerts see its change with the next poll. */

export interface ChangedByRun {
  readonly vmids: readonly number[];
  readonly nodes: readonly string[];
  /** A new backup needs no flag, since the end of its task has the backups listed. */
  readonly hasDeletedBackups: boolean;
}

export function changedByRun(plan: Plan): ChangedByRun {
  const guests = plan.guests ?? [];
  const { kind, name, node } = plan.target;
  const nodes = [kind === 'node' ? name : node, ...guests.map((guest) => guest.node)];
  return {
    vmids: guests.map(({ vmid }) => vmid),
    nodes: nodes.filter((one) => one !== undefined),
    hasDeletedBackups: changesOfPlan(plan).some((change) => change.kind === 'delete-backup'),
  };
}

/** `every` is the question's interval. What a node is asked less than hourly costs it too much, or wakes its drives. */
export function isDueAfterRun(changed: ChangedByRun, endpoint: string, every = 0): boolean {
  if (endpoint.startsWith('/cluster/') || endpoint.endsWith('/replication')) return true;
  if (endpoint.includes('/content?')) return changed.hasDeletedBackups;
  const [, , , vmid] = GUEST_CONFIG_PATH.exec(endpoint) ?? [];
  if (vmid) return changed.vmids.includes(Number(vmid));
  const node = parseNodeQuestion(endpoint)?.node ?? /^\/nodes\/([^/]+)\/apt\/update$/.exec(endpoint)?.[1];
  return node !== undefined && changed.nodes.includes(node) && every <= HOUR;
}
