import type { GuestDetail } from '../../src/core/cluster/cluster.ts';
import type { PlanContext } from '../../src/core/commands/command.ts';

/** The part of an intent by which a result chooses its advice for the inside of a VM. */
export type WindowsIntent = { readonly isWindows?: true };

/** Only the result shows this, so a plan that is made again keeps it and asks for no new approval. */
export function windowsIntent(guest: GuestDetail, { previous }: PlanContext<WindowsIntent>): WindowsIntent {
  return (previous?.intent ?? guest).isWindows ? { isWindows: true } : {};
}
