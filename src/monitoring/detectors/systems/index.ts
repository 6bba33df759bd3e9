import type { SystemReport } from '../../../core/systems.ts';
import { backupsSystems } from './backups/index.ts';
import { cephSystems } from './ceph/index.ts';
import { detectorOf, isIgnored, memoryName, type SystemMemory } from './detector.ts';
import { hostsSystems } from './hosts/index.ts';
import { kubernetesSystems } from './kubernetes/index.ts';
import { networkSystems } from './network/index.ts';
import { poolsSystems } from './pools/index.ts';
import { sanSystems } from './san/index.ts';
import { sharesSystems } from './shares/index.ts';
import type { Ask, Scene, System } from './system.ts';
import { vpnSystems } from './vpn/index.ts';

/** In the order in which they are judged: what carries others comes before them. */
const systems: readonly System[] = [
  ...networkSystems,
  ...vpnSystems,
  ...sanSystems,
  ...sharesSystems,
  ...poolsSystems,
  ...cephSystems,
  ...kubernetesSystems,
  ...backupsSystems,
  ...hostsSystems,
];

type Parts = Readonly<Record<string, object>>;

const memoryOf = (parts: Parts, system: System) => parts[memoryName(system)] as SystemMemory | undefined;

export const systemDetectors = systems.map(detectorOf);

/** Of those that were found. `parts`: the watchers' memories by name. */
export const systemReports = (parts: Parts): SystemReport[] =>
  systems.flatMap((system) => memoryOf(parts, system)?.report ?? []);

export const systemAsks = (parts: Parts, scene: Scene): Ask[] =>
  systems
    .filter(({ system }) => !isIgnored(system, scene))
    .flatMap((system) => system.asks(memoryOf(parts, system)?.own ?? system.blank, scene));
