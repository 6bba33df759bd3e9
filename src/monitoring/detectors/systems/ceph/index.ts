import { count } from '../../../../core/text/format.ts';
import type { Judged, Scene, System } from '../system.ts';
import { asks, type CephMemory, see, situation, wants } from './memory.ts';
import { adviceOf, dataNow, isDataKnown, linesOf, recoveryOf, tableOf } from './report.ts';
import { troublesOf } from './troubles.ts';

export const cephSystem: System<CephMemory> = {
  system: 'ceph',
  title: 'Ceph',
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
  const { status } = good;
  const troubles = troublesOf(good, memory, scene);
  const lasting = {
    seenAt: good.at,
    troubles,
    advice: adviceOf(status, tree?.disks ?? []),
    recovery: recoveryOf(status),
  };
  const failure = failed[good.endpoint];
  if (failure)
    return { ...lasting, state: troubles[0]?.state ?? 'unknown', unknown: [`State of Ceph: ${failure.why}`] };
  const isKnown = isDataKnown(status);
  // Ceph stops warning of a dead disk once it has marked it out.
  const down = status.osds.total - status.osds.up;
  const well = `OK${down > 0 ? `, ${count(down, 'disk')} down` : ''}${status.flags.includes('noout') ? ', noout set' : ''}`;
  return {
    ...lasting,
    state: troubles[0]?.state ?? (isKnown ? well : 'unknown'),
    unknown: isKnown ? [] : ['Placement groups: not all are reported as active now'],
    lines: [...(troubles.length > 0 ? [] : [dataNow(status)]), ...linesOf(status, good.rate)],
    table: tree?.during === situation(status) ? tableOf(tree.disks) : undefined,
    ended: down > 0 ? { ceph: `Ceph is OK again, but with ${count(down, 'disk')} still down` } : {},
  };
}

function neverRead({ failed, hasStorage }: CephMemory): Judged | undefined {
  const failure = Object.values(failed).find(({ is }) => is !== 'absent');
  if (!hasStorage || !failure) return undefined;
  return { state: 'unknown', seenAt: failure.at, troubles: [], unknown: [`State of Ceph: ${failure.why}`] };
}
