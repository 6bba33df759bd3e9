import type { TaskRun } from '../cluster/tasks.ts';

const UNPACKED_PER_BYTE = 2.5;

type Sized = { used: number; readonly size: number };

/** A thin disk takes its room bit by bit, while the archive is unpacked into it. */
export async function unpackInto(disk: Sized | undefined, backup: Sized, run: TaskRun, share: number): Promise<void> {
  const data = Math.min(disk?.size ?? 0, backup.used * UNPACKED_PER_BYTE);
  await run.pass(share, 'unpacking', (percent) => {
    if (disk) disk.used = Math.max(disk.used, Math.round((data * percent) / 100));
    return undefined;
  });
  if (disk) disk.used = data;
}
