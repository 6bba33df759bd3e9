import type { Detector } from '../../../../core/news.ts';
import { memoryName, type SystemMemory } from '../detector.ts';
import { cephSystem } from './index.ts';
import { type CephMemory, isStatus } from './memory.ts';
import { factsOf } from './troubles.ts';

/** Keeps what scripts and stores of earlier releases rely on. */

/** A single recorded status is assessed with no time passing, and `ceph-ok` has the same facts as `ceph-health`. */
export function judgingCephAtOnce(detector: Detector<SystemMemory>): Detector<SystemMemory> {
  if (detector.name !== memoryName(cephSystem)) return detector;
  return {
    ...detector,
    see(before, observation, world) {
      const step = detector.see(before, observation, world);
      if (!isStatus(observation.endpoint)) return step;
      if (!detector.pass) throw new Error('the detector of Ceph has no pass()');
      const { memory, news } = detector.pass(step.memory, observation.at, world);
      const { good } = memory.own as CephMemory;
      const facts = good && factsOf(good.status);
      return { memory, news: news.map((item) => ({ ...item, facts: { ...facts, ...item.facts } })) };
    },
  };
}

/**
 * Ends the incident that was open at an upgrade, unless the system has taken it over under the same key. `told` is
 * what the earlier version posted, and `waits` means that the incident is still to be ended here.
 */
export const olderCephIncident: Detector<{ told?: string; waits?: true }> = {
  name: 'ceph',
  blank: {},
  frozen: true,
  wants: isStatus,
  see(memory, { at }, world) {
    if (memory.told === undefined) return { memory, news: [] };
    const report = world.systems.find(({ title }) => title === cephSystem.title);
    if (!report || report.state === 'unknown') return { memory, news: [] };
    const [gravest] = report.troubles;
    if (gravest) {
      const isTakenOver = gravest.key === 'ceph' && !memory.waits;
      return { memory: isTakenOver ? {} : { ...memory, waits: true }, news: [] };
    }
    const { cluster } = world;
    return {
      memory: {},
      news: [
        { kind: 'ceph-ok', severity: 'info', phase: 'ends', cluster, incident: 'ceph', at, text: 'Ceph is OK again' },
      ],
    };
  },
};
