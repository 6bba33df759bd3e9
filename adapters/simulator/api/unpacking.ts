import type { SimulatedVolume } from '../cluster/state.ts';
import type { TaskRun } from '../cluster/tasks.ts';
import type { RouteCall } from './call.ts';

const UNPACKED_PER_BYTE = 2.5;

/** A thin disk takes its room bit by bit, while the archive is unpacked into it. */
export async function unpackInto(
  { node, state, world }: RouteCall,
  disk: SimulatedVolume | undefined,
  backup: SimulatedVolume,
  run: TaskRun,
  share: number,
): Promise<void> {
  const data = Math.min(disk?.size ?? 0, backup.used * UNPACKED_PER_BYTE);
  const storage = disk && state.storages.get(disk.storage);
  function growTo(bytes: number): undefined {
    if (!disk || !storage) return;
    world.reports.beforeWriting(node.name, storage, world.used(node.name, storage));
    disk.used = bytes;
  }
  await run.pass(share, 'unpacking', (percent) =>
    growTo(Math.max(disk?.used ?? 0, Math.round((data * percent) / 100))),
  );
  growTo(data);
}
