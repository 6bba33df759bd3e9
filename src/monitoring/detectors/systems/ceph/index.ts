import type { Judged, Scene, System } from '../system.ts';
import { judgeCeph } from './judge.ts';
import { asks, type CephMemory, see, situation, wants } from './memory.ts';
import { OWN } from './place.ts';
import { tableOf } from './report.ts';
import { silence } from './troubles.ts';

/** The Ceph that Proxmox runs itself. */
export const cephSystem: System<CephMemory> = {
  system: 'ceph',
  title: OWN.name,
  kinds: { bad: 'ceph-health', ok: 'ceph-ok' },
  blank: { failed: {} },
  // Ceph has a quorum of its own: it answers truly, or not at all.
  frozen: true,
  asks,
  wants,
  see,
  judge,
};

function judge(memory: CephMemory, scene: Scene): Judged | undefined {
  const { good, failed, tree } = memory;
  if (!good) return neverRead(memory);
  const failure = failed[good.endpoint];
  const silent = Object.values(failed).flatMap((one) => (one.is === 'silent' ? silence(OWN, one) : []));
  const unanswered = failure && { why: failure.why, silent: silent.slice(0, 1) };
  memory.course ??= {};
  const judged = judgeCeph({ place: OWN, good, tree: tree?.disks ?? [] }, unanswered, memory.course, scene);
  return !failure && tree?.during === situation(good.status) ? { ...judged, table: tableOf(tree.disks) } : judged;
}

function neverRead({ failed, hasStorage }: CephMemory): Judged | undefined {
  const failure = Object.values(failed).find(({ is }) => is !== 'absent');
  if (!hasStorage || !failure) return undefined;
  return {
    state: 'unknown',
    seenAt: failure.at,
    troubles: [],
    isWell: () => false,
    unknown: [`State of Ceph: ${failure.why}`],
  };
}
