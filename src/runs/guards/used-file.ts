import { Failed } from '../../core/failure.ts';
import { fillPlaceholders, isNodeCall, type Json, type NodeCall, type UndoCall } from '../../core/plans/plan.ts';
import type { RunContext } from '../steps/journal.ts';

/** The node refuses this undo by itself if the restored file has changed, so it is safe after any pause. */
export const undoesFile = ({ call }: Pick<UndoCall, 'call'>): boolean => isNodeCall(call) && call.verb === 'file.undo';

/**
 * A log fits only its database as that was restored. After a long pause a program may have written to the database, and the
 * log would then damage it. Says so, if step `n` would complete a file that has changed since.
 */
export async function whyFileWasUsed(n: number, { parts, request }: RunContext): Promise<string | undefined> {
  const { approvedAt, cluster, id, plan } = request;
  const undo = plan.steps[n - 1]?.undo?.find(undoesFile);
  if (!undo || !plan.steps[n]?.secures) return undefined;
  const call = fillPlaceholders(undo.call as unknown as Json, { run: id, approvedAt }) as unknown as NodeCall;
  try {
    await parts.ssh.get(cluster)?.reader.dryRun(call);
    return undefined;
  } catch (error) {
    if (!(error instanceof Failed)) throw error;
    // Any other failure is met again by the step itself.
    return error.failure.kind === 'conflict'
      ? `the file that it belongs to was used meanwhile: ${error.why}`
      : undefined;
  }
}
