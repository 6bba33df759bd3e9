import type { Detector } from '../../../../core/news.ts';
import { memoryName, type SystemMemory } from '../detector.ts';
import { cephSystem } from './index.ts';
import { type CephMemory, isStatus } from './memory.ts';
import { factsOf } from './troubles.ts';

/** What scripts and stores of earlier releases rely on. */

/** A single recorded status is judged with no time passing, and `ceph-ok` has the same facts as `ceph-health`. */
export function judgingCephAtOnce(detector: Detector<SystemMemory>): Detector<SystemMemory> {
  if (detector.name !== memoryName(cephSystem)) return detector;
  return {
    ...detector,
    see(before, observation, world) {
      const seen = detector.see(before, observation, world);
      if (!isStatus(observation.endpoint)) return seen;
      const { memory, news } = detector.pass!(seen.memory, observation.at, world);
      const { good } = memory.own as CephMemory;
      return {
        memory,
        news: news.map((one) => ({ ...one, facts: { ...(good && factsOf(good.status)), ...one.facts } })),
      };
    },
  };
}

/** Ends the incident that was open at an upgrade, unless the system has taken it over under the same key. */
export const olderCephIncident: Detector<{ told?: string; waits?: true }> = {
  name: 'ceph',
  blank: {},
  frozen: true,
  wants: isStatus,
  see(memory, { at }, world) {
    const report =
      memory.told === undefined ? undefined : world.systems.find(({ title }) => title === cephSystem.title);
    if (!report || report.state === 'unknown') return { memory, news: [] };
    const [gravest] = report.troubles;
    if (gravest) return { memory: gravest.key === 'ceph' && !memory.waits ? {} : { ...memory, waits: true }, news: [] };
    const { cluster } = world;
    return {
      memory: {},
      news: [
        { kind: 'ceph-ok', severity: 'info', phase: 'ends', cluster, incident: 'ceph', at, text: 'Ceph is OK again' },
      ],
    };
  },
};
