import type { Store } from '../store/store.ts';
import { guestLock } from './lock-names.ts';
import { type Effect, isNodeCall, type NodeCall, type Plan } from './plan.ts';
import type { RequestRecord, StepRecord } from './request.ts';

/** A script is the only step that is cut off when its run is stopped. */

export const SCRIPT_RUNNING_VERBS: readonly string[] = ['script.run', 'ct.script'];

export const isScriptCall = (call: Effect): call is NodeCall =>
  isNodeCall(call) && SCRIPT_RUNNING_VERBS.includes(call.verb);

/** The setup of a new VM uses the same verb, but is undone with that VM. */
export const runsSiteScript = ({ steps }: Plan): boolean =>
  steps.some(({ call, goesWith }) => isNodeCall(call) && call.verb === 'script.run' && goesWith === undefined);

/** What the script of a step has printed, with secrets masked. Other steps have nothing. */
export const outputOfStep = ({ result }: Pick<StepRecord, 'result'>): readonly string[] | undefined =>
  (result as { readonly output?: readonly string[] } | undefined)?.output;

export const isScriptUnderWay = ({ plan }: RequestRecord, steps: readonly StepRecord[]): boolean =>
  plan.steps.some(
    ({ call, name }) => isScriptCall(call) && steps.some((row) => row.name === name && row.state === 'intent'),
  );

/** A script that runs in a guest, or whose result there is unknown. */
export interface OpenScript {
  readonly run: string;
  readonly name: string;
  readonly isLost: boolean;
}

/** Finds the script for which a run holds the lock of this guest. */
export async function findOpenScript(
  store: Pick<Store, 'lockHolder' | 'request' | 'steps'>,
  cluster: string,
  vmid: number,
): Promise<OpenScript | undefined> {
  const run = await store.lockHolder([guestLock(cluster, vmid)], '');
  if (run === undefined) return undefined;
  const [holder, rows] = await Promise.all([store.request(run), store.steps(run)]);
  for (const { n, state } of rows) {
    const call = state === 'intent' || state === 'in-doubt' ? holder?.plan.steps[n]?.call : undefined;
    if (call && isNodeCall(call) && call.verb === 'script.run' && call.args.vmid === vmid)
      return { run, name: call.args.name, isLost: state === 'in-doubt' };
  }
  return undefined;
}

/**
 * Half of a risky script is not what was approved, so its requester cannot decide on that alone. A setup script runs in a
 * guest that the stop removes anyway.
 */
export async function stopLacksSecondPerson(
  { id, plan, requester, risk, votes }: RequestRecord,
  store: Pick<Store, 'auditOf'>,
): Promise<boolean> {
  if (!runsSiteScript(plan) || risk === 'routine' || !votes.some(({ kind }) => kind === 'approve')) return false;
  return !(await store.auditOf(id)).some(({ kind, who }) => kind === 'stop' && who !== requester);
}

export const SCRIPT_IS_BEING_STOPPED =
  'The node is asked to end the script and all that it has started. Its work may be half done.';
export const STOP_NEEDS_SECOND_PERSON =
  'The script still runs. A stop may leave its work half done, so another operator must stop it too.';
