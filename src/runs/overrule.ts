import { Failed, plainFailure } from '../core/failure.ts';
import { isShutdownTask } from '../core/operations/guest/power.ts';
import { stopTaskStep } from '../core/operations/guest/stop-task.ts';
import type { RequestRecord } from '../core/plans/request.ts';
import { findOpenScript } from '../core/plans/script-stop.ts';
import { readUpid } from '../core/pve/upid.ts';
import type { Store } from '../core/store/store.ts';
import { knownChanges, requestsSharingLocks } from './queue.ts';
import type { RunnerParts } from './runner-hooks.ts';

/**
 * A forced stop ends the task of a run that is shutting down or rebooting its guest. That run then fails and frees the
 * lock. Proxmox's own `overrule-shutdown` does not end a reboot (tried on PVE 9.2).
 *
 * Nor does it wait for a script in its guest, which it ends anyway. It takes the guest's lock from the script's run.
 */

const isAnnounced = ({ plan }: RequestRecord, danger: 'ends-shutdown' | 'ends-script') =>
  plan.risks.some(({ code }) => code === danger);

/** The last check of these finds a shutdown or script that began after their plan was made, and asks for approval again. */
const canAnnounce = ({ action, plan }: RequestRecord) => !plan.at && /^(vm|ct)\.(stop|reboot)$/.test(action);

function guestForcedOff(request: RequestRecord): number | undefined {
  const [first] = knownChanges(request);
  return first?.kind === 'stop' && first.how === 'force' && canAnnounce(request) ? first.vmid : undefined;
}

/** No script runs in a guest that is off, and nobody can see what a lost one has done before the guest runs again. */
const guestStartedAnew = ({ action, plan }: RequestRecord): number | undefined =>
  /^(vm|ct)\.start$/.test(action) && !plan.members && plan.guards.includes('guest:stopped')
    ? plan.target.vmid
    : undefined;

/** Resolves the run of a script that the request need not wait for. Without `mayPass` it needs a new approval first. */
export async function findScriptInTheWay(request: RequestRecord, store: Store) {
  const started = guestStartedAnew(request);
  const vmid = started ?? guestForcedOff(request);
  const script = vmid === undefined ? undefined : await findOpenScript(store, request.cluster, vmid);
  return script && { run: script.run, mayPass: started !== undefined || isAnnounced(request, 'ends-script') };
}

export async function findShutdownInTheWay(request: RequestRecord, store: Store) {
  const vmid = guestForcedOff(request);
  if (vmid === undefined) return undefined;
  for (const { id } of requestsSharingLocks(request, await store.requests({ states: ['running'] }))) {
    for (const { state, upid = '' } of await store.steps(id)) {
      const task = state === 'intent' ? readUpid(upid) : undefined;
      if (task?.id === `${vmid}` && isShutdownTask(task.type))
        return { run: id, upid, call: stopTaskStep(task.node, upid, vmid).call };
    }
  }
  return undefined;
}

/** Call it only after the request's last check. Resolves the task that was in the way. */
export async function overruleShutdown(request: RequestRecord, { clock, clusters, log, store }: RunnerParts) {
  const shutdown = await findShutdownInTheWay(request, store);
  if (!shutdown) return undefined;
  const { call, run, upid } = shutdown;
  if (!isAnnounced(request, 'ends-shutdown')) return upid;
  const record = (body: object) =>
    store.audit(
      [run, request.id].map((id) => ({ at: clock.now(), id, kind: 'overrule', who: 'bot', body: { upid, ...body } })),
    );
  await record({ by: request.id });
  try {
    await clusters.get(request.cluster)?.writer.send(call);
  } catch (error) {
    if (!(error instanceof Failed)) throw error;
    const { sent, why } = plainFailure(error.failure);
    log.warn({ run: request.id, upid, why }, 'a forced stop could not end the shutdown before it, and tries again');
    if (sent !== 'unknown') await record({ why });
  }
  return upid;
}

export async function findOverruler(store: Store, run: string, upid: string): Promise<string | undefined> {
  const entry = (await store.auditOf(run)).findLast(({ kind, body }) => kind === 'overrule' && body['upid'] === upid);
  return entry?.body['by'] as string | undefined;
}
