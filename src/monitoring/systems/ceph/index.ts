import type { MonitoredSystem, SystemAssessment, SystemContext } from '../system.ts';
import { assessCeph } from './assess.ts';
import { PROXMOX_CEPH } from './identity.ts';
import { type CephMemory, diskTreeStamp, queries, readsEndpoint, record } from './memory.ts';
import { cephTable } from './report.ts';
import { cephSilenceTroubles } from './troubles.ts';

/** The Ceph that Proxmox runs itself. */
export const cephSystem: MonitoredSystem<CephMemory> = {
  system: 'ceph',
  title: PROXMOX_CEPH.name,
  kinds: { bad: 'ceph-health', ok: 'ceph-ok' },
  initialMemory: { failed: {} },
  // Ceph has a quorum of its own: it answers truly, or not at all.
  seesWithoutQuorum: true,
  queries,
  readsEndpoint,
  record,
  assess,
};

function assess(memory: CephMemory, context: SystemContext): SystemAssessment | undefined {
  const { good, failed, tree } = memory;
  if (!good) return unreadAssessment(memory);
  const failure = failed[good.endpoint];
  const silent = Object.values(failed)
    .filter(({ is }) => is === 'silent')
    .flatMap((unheard) => cephSilenceTroubles(PROXMOX_CEPH, unheard));
  const unanswered = failure && { why: failure.why, silent: silent.slice(0, 1) };
  memory.course ??= {};
  const assessment = assessCeph(
    { place: PROXMOX_CEPH, good, tree: tree?.disks ?? [] },
    unanswered,
    memory.course,
    context,
  );
  const isTreeCurrent = !failure && tree?.during === diskTreeStamp(good.status);
  if (isTreeCurrent) return { ...assessment, table: cephTable(tree.disks) };
  return assessment;
}

function unreadAssessment({ failed, hasStorage }: CephMemory): SystemAssessment | undefined {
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
