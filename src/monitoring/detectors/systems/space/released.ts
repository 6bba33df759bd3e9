import type { Detector, DetectorWorld, News, Step } from '../../../../core/news.ts';
import { pathOf } from '../../read.ts';
import { memoryName, type SystemMemory } from '../detector.ts';
import { DATASTORES, RESOURCES, spaceSystem } from './index.ts';
import { type SpaceMemory, storageKey } from './memory.ts';

/** What scripts and stores of earlier releases rely on: a full storage is told with the list that shows it, as `storage/<id>`. */
export function tellingStoragesAsReleased(detector: Detector<SystemMemory>): Detector<SystemMemory> {
  if (detector.name !== memoryName(spaceSystem)) return detector;
  const pass: NonNullable<typeof detector.pass> = (before, at, world): Step<SystemMemory> => {
    const { memory, news } = detector.pass!(before, at, world);
    return { memory, news: news.flatMap((one) => asReleased(one, memory.own as SpaceMemory, world)) };
  };
  return {
    ...detector,
    pass,
    see(before, observation, world) {
      const seen = detector.see(before, observation, world);
      const listsStorages = [RESOURCES, DATASTORES].includes(pathOf(observation.endpoint));
      return listsStorages ? pass(seen.memory, observation.at, world) : seen;
    },
  };
}

/** `parts`: the watchers' memories by name. */
export function isToldAsFull(parts: Readonly<Record<string, object>>, id: string): boolean {
  return (parts[memoryName(spaceSystem)] as SystemMemory | undefined)?.open[storageKey(id)]?.told !== undefined;
}

function asReleased(news: News, { storages }: SpaceMemory, world: DetectorWorld): News | [] {
  if (!news.incident.startsWith(storageKey(''))) return news;
  const id = news.incident.slice(storageKey('').length);
  if (news.phase === 'ends' && world.storageAlert(id).isOffline) return [];
  const { system: _, subject: __, ...facts } = news.facts ?? {};
  const now = storages[id];
  const numbers = now && {
    shared: !now.node,
    percent: Math.round((1000 * now.used) / now.total) / 10,
    used: now.used,
    total: now.total,
  };
  return {
    ...news,
    incident: `storage/${id}`,
    facts: { storage: now?.storage ?? id.split('/').at(-1)!, ...numbers, ...facts },
  };
}
