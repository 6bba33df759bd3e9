import { Failed } from '../../core/failure.ts';
import { isApiCall, isNodeCall, type PlannedStep } from '../../core/plans/plan.ts';
import { throwIfInterrupted } from '../abort-signal.ts';
import type { RunContext } from './journal.ts';

const PAUSE_MS = 5000;

type Run = Pick<RunContext, 'parts' | 'request' | 'signal'>;
type Call = Pick<PlannedStep, 'call'>;

/** Says why the call would not arrive now. A node that the cluster has lost is no matter of the line. */
export async function whyLineIsBroken({ call }: Call, { parts, request }: Run): Promise<string | undefined> {
  if (!isApiCall(call) && !isNodeCall(call)) return undefined;
  try {
    const nodes = await parts.clusters.get(request.cluster)?.reader().nodes();
    if (!isNodeCall(call)) return undefined;
    const isOnline = nodes?.some(({ name, online }) => name === call.node && online);
    if (isOnline) await parts.ssh.get(call.cluster)?.reader.hello(call.node);
    return undefined;
  } catch (error) {
    if (!(error instanceof Failed)) throw error;
    return error.failure.kind === 'unavailable' ? error.why : undefined;
  }
}

/**
 * Waits until the call would arrive, somebody cancels the run, or `isOver` says so. It is for work that must not end half
 * way only because the cluster or a node could not be reached for a while.
 */
export async function awaitLine(step: Call, run: Run, isOver = () => false): Promise<void> {
  const { parts, request, signal } = run;
  for (;;) {
    const why = await whyLineIsBroken(step, run);
    if (why === undefined || isOver() || (await parts.store.stopAsked(request.id))) return;
    await parts.side.changed(request.id, `waiting for the connection: ${why}`);
    await parts.clock.wait(PAUSE_MS, signal);
    throwIfInterrupted(signal);
  }
}
