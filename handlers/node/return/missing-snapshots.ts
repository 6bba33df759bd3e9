import type { Guest } from '../../../src/core/cluster/cluster.ts';
import type { PlanContext } from '../../../src/core/commands/command.ts';
import { deleteSnapshotStep } from '../../../src/core/operations/snapshots.ts';
import { blocksReplication, readDisksOnNode } from '../../guest/disks-on-node.ts';
import { tokenHasPrivilege } from '../../operations/token-rights.ts';
import { forcedDeletionLine } from '../../snapshot/on-node/missing-snapshots.ts';

/** Plans the removal of the snapshots that were never replicated. The next replication deletes them on `home` anyway. */
export async function planMissingSnapshots(guest: Guest, home: string, context: PlanContext) {
  const { vmid, node, pool } = guest;
  // Every snapshot lacks a disk that is not replicated, and is still good for the other disks.
  const missing = (await readDisksOnNode(guest, context)).missing.filter(({ lacking }) =>
    lacking.some(({ replicate }) => replicate),
  );
  if (missing.length === 0) return undefined;
  const names = missing.map(({ name }) => name);
  const blocksJobs = missing.some(blocksReplication);
  if (!(await tokenHasPrivilege(context, 'VM.Snapshot', `/vms/${vmid}`, pool))) {
    const lines = names.map((name) => forcedDeletionLine(guest, name)).join(' && ');
    return {
      steps: [],
      blocksJobs,
      notes: [`the bot may not delete its snapshots that were never replicated. Run on ${node}: ${lines}`],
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
  const notes = [
    `loses the snapshots that were never replicated: ${names.join(', ')}`,
    ...memory.map(({ volid }) => `their saved memory is not deleted on ${home}. To free it there: pvesm free ${volid}`),
  ];
  return { steps, blocksJobs, notes };
}
