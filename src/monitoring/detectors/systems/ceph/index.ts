import type { Judged, Scene, System } from '../system.ts';
import { judgeCeph } from './judge.ts';
import { type CephMemory, queries, readsEndpoint, record, situation } from './memory.ts';
import { OWN } from './place.ts';
import { tableOf } from './report.ts';
import { silence } from './troubles.ts';

/** The Ceph that Proxmox runs itself. */
export const cephSystem: System<CephMemory> = {
  system: 'ceph',
  title: OWN.name,
  kinds: { bad: 'ceph-health', ok: 'ceph-ok' },
  initialMemory: { failed: {} },
  // Ceph has a quorum of its own: it answers truly, or not at all.
  frozen: true,
  queries,
  readsEndpoint,
  record,
  assess,
};

function assess(memory: CephMemory, context: Scene): Judged | undefined {
  const { good, failed, tree } = memory;
  if (!good) return unreadAssessment(memory);
  const failure = failed[good.endpoint];
  const silent = Object.values(failed)
    .filter(({ is }) => is === 'silent')
    .flatMap((unheard) => silence(OWN, unheard));
  const unanswered = failure && { why: failure.why, silent: silent.slice(0, 1) };
  memory.course ??= {};
  const assessment = judgeCeph({ place: OWN, good, tree: tree?.disks ?? [] }, unanswered, memory.course, context);
  const isTreeCurrent = !failure && tree?.during === situation(good.status);
  if (isTreeCurrent) return { ...assessment, table: tableOf(tree.disks) };
  return assessment;
}

function unreadAssessment({ failed, hasStorage }: CephMemory): Judged | undefined {
  const failure = Object.values(failed).find(({ is }) => is !== 'absent');
  if (!hasStorage || !failure) return undefined;
  return {
    state: 'unknown',
    seenAt: failure.at,
    troubles: [],
    isHealthy: () => false,
    unknown: [`State of Ceph: ${failure.why}`],
  };
}
