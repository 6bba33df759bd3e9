import type { Detector, DetectorWorld, News, Step } from '../../../../core/news.ts';
import { pathOf } from '../../read.ts';
import { memoryName, type SystemMemory } from '../detector.ts';
import { DATASTORES, RESOURCES, spaceSystem } from './index.ts';
import { type SpaceMemory, storageKey } from './memory.ts';

/**
 * Scripts and stores of earlier releases rely on this: a full storage is posted with the list that shows it, as
 * `storage/<id>`.
 */
export function tellingStoragesAsReleased(detector: Detector<SystemMemory>): Detector<SystemMemory> {
  if (detector.name !== memoryName(spaceSystem)) return detector;
  const pass: NonNullable<typeof detector.pass> = (before, at, world): Step<SystemMemory> => {
    if (!detector.pass) throw new Error('the detector of space has no pass()');
    const { memory, news } = detector.pass(before, at, world);
    return { memory, news: news.flatMap((item) => inReleasedForm(item, memory.own as SpaceMemory, world)) };
  };
  return {
    ...detector,
    pass,
    see(before, observation, world) {
      const step = detector.see(before, observation, world);
      const listsStorages = [RESOURCES, DATASTORES].includes(pathOf(observation.endpoint));
      if (listsStorages) return pass(step.memory, observation.at, world);
      return step;
    },
  };
}

/** `memories` are those of all detectors, by name. */
export function isToldAsFull(memories: Readonly<Record<string, object>>, id: string): boolean {
  return (memories[memoryName(spaceSystem)] as SystemMemory | undefined)?.open[storageKey(id)]?.told !== undefined;
}

function inReleasedForm(news: News, { storages }: SpaceMemory, world: DetectorWorld): News | [] {
  if (!news.incident.startsWith(storageKey(''))) return news;
  const id = news.incident.slice(storageKey('').length);
  if (news.phase === 'ends' && world.storageAlert(id).isOffline) return [];
  const { system: _, subject: __, ...facts } = news.facts ?? {};
  const gauge = storages[id];
  const numbers = gauge && {
    shared: !gauge.node,
    percent: Math.round((1000 * gauge.used) / gauge.total) / 10,
    used: gauge.used,
    total: gauge.total,
  };
  return {
    ...news,
    incident: `storage/${id}`,
    facts: { storage: gauge?.storage ?? id.slice(id.lastIndexOf('/') + 1), ...numbers, ...facts },
  };
}
