import type { ScheduleContext } from '../../../src/core/commands/schedule.ts';
import type { CtUser } from '../../../src/core/node-program/nodes.ts';
import { guestLock } from '../../../src/core/plans/lock-names.ts';
import { strictLocks } from '../../../src/core/plans/locks.ts';
import { OPEN_REQUEST_STATES } from '../../../src/core/plans/request.ts';
import type { Grant } from '../../../src/core/store/kept-records.ts';
import { type GrantPeriod, readGrantHistory } from '../../ssh/grants/history.ts';
import { grantMarker } from '../../ssh/grants/key-lines.ts';
import { closesEndedAccess, isAwaited } from '../../ssh/grants/plan-closing.ts';
import { readHeldAccess } from '../../ssh/grants/plan-revoke.ts';

export type AccessRecords = Awaited<ReturnType<typeof readAccessRecords>>;

/** Reads what the store says about access, and sorts it by guest, so that a round takes linear time. */
export async function readAccessRecords({ cluster, kept, requests }: ScheduleContext) {
  // The runs are read first: one that ends in between has recorded its grants by then. One in doubt may wait for days.
  const runs = (await requests(OPEN_REQUEST_STATES)).filter(({ state }) => state !== 'in-doubt');
  const ofAccess = runs.filter(({ action }) => action.startsWith('ssh.') || action === 'person.remove');
  const accessLocks = new Set(ofAccess.flatMap(({ plan }) => plan.locks));
  const otherLocks = new Set(runs.flatMap(({ plan }) => strictLocks(plan)));
  const history = await readGrantHistory(kept);
  const held = await readHeldAccess(kept, { cluster });

  const order = new Map(history.map((period, index) => [period, index]));
  const here = history.filter(({ grant }) => grant.cluster === cluster);
  const byVmid = Map.groupBy(here, ({ grant }) => grant.vmid);
  const byMarker = Map.groupBy(history, ({ grant }) => grantMarker(grant));
  const queued = Map.groupBy(held.queued, ({ grant }) => grant.vmid);
  const requested = Map.groupBy(held.requested, ({ vmid }) => vmid);
  const queuedIn = (vmid: number) => new Map(queued.get(vmid)?.map(({ grant, kind }) => [grant.user, kind]));
  function isGrantAwaited(grant: Grant): boolean {
    const theirs = (requested.get(grant.vmid) ?? []).filter(({ person }) => person === grant.person);
    return isAwaited({ grants: [], queued: queued.get(grant.vmid) ?? [], requested: theirs }, grant);
  }
  return {
    firstGrantAt: history[0]?.fromMs,
    byVmid,
    /** The last period of each account that was granted under this number. */
    lastPeriods: (vmid: number) => [...new Map(byVmid.get(vmid)?.map((one) => [one.grant.user, one])).values()],
    historyOf(vmid: number, users: readonly CtUser[]): readonly GrantPeriod[] {
      const markers = users.flatMap(({ note, keys }) => [
        grantMarker({ id: note.slice('bascule='.length) }),
        ...keys.map(({ marker }) => marker),
      ]);
      const marked = [...new Set(markers)].flatMap((marker) => byMarker.get(marker ?? '') ?? []);
      return [...new Set([...(byVmid.get(vmid) ?? []), ...marked])].sort((a, b) => order.get(a)! - order.get(b)!);
    },
    queuedIn,
    isAwaited: isGrantAwaited,
    /** An extension, a queued removal or a run still works with this record. */
    needsRecord: (grant: Grant) =>
      isGrantAwaited(grant) ||
      queuedIn(grant.vmid).get(grant.user) === 'revoke' ||
      accessLocks.has(guestLock(cluster, grant.vmid)),
    /** Nothing can be concluded while a run works on a guest. But only one that changes access puts an end off. */
    isBusy(vmid: number, hasEnd: boolean): boolean {
      const lock = guestLock(cluster, vmid);
      return accessLocks.has(lock) || (!hasEnd && otherLocks.has(lock));
    },
  };
}

/** Returns when somebody else than these schedules has last changed the access to a guest, of those changes after `since`. */
export async function readChanges(since: number, { cluster, endedRequests }: ScheduleContext) {
  const commands = ['ssh grant', 'ssh extend', 'ssh sync', 'ssh revoke', 'person remove'];
  const runs = (await endedRequests(commands, since)).filter(
    ({ actor, startedAt }) => startedAt && !closesEndedAccess(actor.id),
  );
  const inOrder = runs.toSorted((a, b) => (a.endedAt ?? 0) - (b.endedAt ?? 0));
  const byLock = new Map(inOrder.flatMap(({ plan, endedAt }) => plan.locks.map((lock) => [lock, endedAt] as const)));
  return (vmid: number) => byLock.get(guestLock(cluster, vmid));
}
