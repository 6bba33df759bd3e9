import { asCopy } from '../../access/plan-aspects.ts';
import { targetResource } from '../../access/policy-questions.ts';
import { type ChangedGuest, type GuestChange, isGuestChange } from '../../core/changes/change.ts';
import { changesOfPlan } from '../../core/changes/step-changes.ts';
import type { ClusterReader } from '../../core/cluster/cluster.ts';
import type { GuestLabels } from '../../core/cluster/guests.ts';
import type { PlanContext } from '../../core/commands/command.ts';
import { NAME_KEY } from '../../core/operations/guest/config.ts';
import type { PolicyAspect, PolicyJudge } from '../../core/people/policy.ts';
import type { Plan } from '../../core/plans/plan.ts';

/** A guest's labels are its tags, its pool and its name. This file is about changes to those that a site policy reads. */

type LabelJudge = Pick<PolicyJudge, 'readsLabels' | 'policiesReading' | 'policiesEscaped'>;

/**
 * Adds a new name to the guests of a plan, and the labels that come out of a snapshot or a backup. It does so only where
 * a policy reads the difference or a copy escapes one, so that all other plans keep their fingerprint.
 */
export async function withLabelChanges(
  plan: Plan,
  judge: LabelJudge,
  { everything, previous }: Pick<PlanContext, 'everything' | 'previous'>,
): Promise<Plan> {
  if (!plan.guests?.some(({ isNew }) => isNew || judge.readsLabels)) return plan;
  const changesByVmid = Map.groupBy(changesOfPlan(plan).filter(isGuestChange), ({ vmid }) => vmid);
  // During a run, the plan has only the next steps, and the previous one has all.
  const steps = [...plan.steps, ...(previous?.steps ?? [])];
  const destroyed = changesOfPlan({ steps }).filter((change) => change.kind === 'destroy');
  const guests = plan.guests.map(async (guest): Promise<ChangedGuest> => {
    // It was taken over from the approved plan, whose backup is not read again before its turn.
    if (previous?.members?.some((member) => member.guests?.includes(guest))) return guest;
    // The copy that tests a backup does not outlast its run.
    if (destroyed.some(({ vmid }) => vmid === guest.vmid)) return guest;
    const changes = changesByVmid.get(guest.vmid) ?? [];
    const after = judge.readsLabels ? await readLabelsAfter(guest, changes, everything) : undefined;
    const before = guest.isNew ? targetResource(plan) : guest;
    const labels = after ?? { pool: guest.pool, tags: guest.tags, name: guest.name };
    const isCopy = changes.some((change) => change.kind === 'create' && (change.backup ?? change.original));
    if (isCopy && judge.policiesEscaped(targetResource(plan), asCopy(guest, labels)).length > 0)
      return { ...guest, restoredAs: labels };
    if (!after || !('tags' in before) || judge.policiesReading(before, after).length === 0) return guest;
    return guest.isNew ? { ...guest, restoredAs: after } : { ...guest, becomes: after };
  });
  return { ...plan, guests: await Promise.all(guests) };
}

/** Neither a snapshot nor a backup records the pool. One that cannot be read refuses the plan. */
async function readLabelsAfter(
  guest: ChangedGuest,
  changes: readonly GuestChange[],
  reader: ClusterReader,
): Promise<GuestLabels | undefined> {
  const { pool, tags } = guest.becomes ?? guest;
  const nameKey = NAME_KEY[guest.type];
  // Proxmox lists a guest without a name like this.
  const unnamed = guest.type === 'lxc' ? `CT${guest.vmid}` : `VM ${guest.vmid}`;
  for (const change of changes) {
    if (change.kind === 'rollback') {
      const saved = await reader.snapshotSetup(guest, change.snapshot);
      return { pool, tags: saved.tags, name: saved.name ?? unnamed };
    }
    if ((change.kind === 'create' || change.kind === 'replace') && change.backup !== undefined) {
      const saved = await reader.backupGuest(change.node, change.backup);
      return { pool, tags: saved.tags ?? [], name: change.given[nameKey] ?? saved.name ?? unnamed };
    }
    if (change.kind === 'create' && change.original !== undefined) return { pool, tags, name: guest.name };
    if (change.kind === 'configure' && !guest.isNew && nameKey in change.values)
      return { pool, tags, name: change.values[nameKey] };
  }
  return undefined;
}

export function describeLabelChanges(aspects: readonly PolicyAspect[], judge: LabelJudge): readonly string[] {
  const lines = aspects.flatMap(({ resource, becomes }) => {
    if (resource.type !== 'Guest' || becomes?.resource.type !== 'Guest') return [];
    const policies = judge.policiesReading(resource, becomes.resource);
    const others = judge.policiesEscaped(resource, becomes).filter((id) => !policies.includes(id));
    const escaped = others.map((id) => `The site policy ${id} restricts the new guest less than its original.`);
    if (policies.length === 0) return escaped;
    const subject = becomes.isCopy ? 'The new guest' : 'The guest';
    const differences = describeDifferences(resource, becomes.resource).join(' and ');
    const noun = policies.length === 1 ? 'policy' : 'policies';
    return [`${subject} ${differences}. That affects the site ${noun} ${policies.join(', ')}.`, ...escaped];
  });
  return [...new Set(lines)];
}

function describeDifferences(before: GuestLabels, after: GuestLabels): readonly string[] {
  const nameTags = (tags: readonly string[]) => `the ${tags.length === 1 ? 'tag' : 'tags'} ${tags.join(', ')}`;
  const removed = before.tags.filter((tag) => !after.tags.includes(tag));
  const added = after.tags.filter((tag) => !before.tags.includes(tag));
  const differences: string[] = [];
  if (removed.length > 0) differences.push(`loses ${nameTags(removed)}`);
  if (added.length > 0) differences.push(`gets ${nameTags(added)}`);
  if (after.pool !== before.pool) differences.push(after.pool ? `moves to the pool ${after.pool}` : 'leaves its pool');
  if (after.name !== undefined && after.name !== before.name) differences.push(`gets the name ${after.name}`);
  return differences;
}
