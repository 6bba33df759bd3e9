import type { Guest } from '../../../src/core/cluster/cluster.ts';
import type { PlanContext } from '../../../src/core/commands/command.ts';
import { unlessFailed } from '../../../src/core/failure.ts';
import { deleteSnapshotStep } from '../../../src/core/operations/snapshots.ts';
import { nameGuests } from '../../../src/core/text/say-once.ts';
import { blocksReplication, readDisksOnNode } from '../../guest/disks-on-node.ts';
import { tokenHasPrivilege } from '../../operations/token-rights.ts';
import { forcedDeletionLine } from '../../snapshot/on-node/missing-snapshots.ts';
import { type ReturnFact, standing, withRootLine } from './facts.ts';

/** Plans the removal of the snapshots that were never replicated. The next replication deletes them on `home` anyway. */
export async function planMissingSnapshots(guest: Guest, home: string, context: PlanContext) {
  const { vmid, node, pool } = guest;
  const disks = await readDisksOnNode(guest, context);
  const isUnread = disks.kind === 'failed' || !context.nodes.has(node);
  const unchecked = isUnread ? await describeUnchecked(guest, context) : [];
  // Every snapshot lacks a disk that is not replicated, and is still good for the other disks.
  const missing = disks.missing.filter(({ lacking }) => lacking.some(({ replicate }) => replicate));
  if (missing.length === 0) return { steps: [], blocksJobs: false, notes: unchecked };
  const names = missing.map(({ name }) => name);
  const blocksJobs = missing.some(blocksReplication);
  if (!(await tokenHasPrivilege(context, 'VM.Snapshot', `/vms/${vmid}`, pool))) {
    const lines = names.map((name) => forcedDeletionLine(guest, name)).join(' && ');
    return {
      steps: [],
      blocksJobs,
      notes: [
        noteForRoot(guest, 'only root may delete its snapshots that were never replicated', node, lines),
        ...unchecked,
      ],
    };
  }
  const steps = (await context.reader.snapshots(guest)).all
    .filter(({ name }) => names.includes(name))
    .map(({ name, at }) => ({
      ...deleteSnapshotStep(guest, name, at, true),
      name: `delete-${vmid}-${name}`,
      alone: true as const,
    }));
  const memory = missing.flatMap(({ absent }) => absent.filter(({ key }) => key === 'vmstate'));
  const frees = memory.map(({ volid }) => `pvesm free ${volid}`).join('\n');
  const notes = [
    standing(nameGuests([guest]), `loses the snapshots that were never replicated: ${names.join(', ')}`),
    ...(frees ? [noteForRoot(guest, `their saved memory stays on ${home}, until root frees it`, home, frees)] : []),
    ...unchecked,
  ];
  return { steps, blocksJobs, notes };
}

const noteForRoot = (guest: Guest, says: string, node: string, line: string): ReturnFact =>
  withRootLine(standing(nameGuests([guest]), says), guest, node, line);

async function describeUnchecked(guest: Guest, { reader, everything }: PlanContext): Promise<ReturnFact[]> {
  const isReplicated = (await everything.replicationJobs()).some((job) => job.guest === guest.vmid);
  if (!isReplicated || (await unlessFailed(() => reader.snapshots(guest)))?.all.length === 0) return [];
  const says =
    'its snapshots could NOT be checked over SSH. Any that were not replicated before the outage are lost, but stay listed';
  return [noteForRoot(guest, says, guest.node, 'zfs list -t snapshot')];
}
