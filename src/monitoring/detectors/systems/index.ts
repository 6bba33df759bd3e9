import type { SystemReport } from '../../../core/systems.ts';
import { backupsSystem } from './backups/index.ts';
import { externalCephSystem } from './ceph/external/index.ts';
import { cephSystem } from './ceph/index.ts';
import { copiesSystem } from './copies/index.ts';
import { detectorOf, isIgnored, memoryName, type SystemMemory } from './detector.ts';
import { drivesSystem } from './drives/index.ts';
import { hostsSystem } from './hosts/index.ts';
import { kubernetesSystem } from './kubernetes/index.ts';
import { networkSystem } from './network/index.ts';
import { poolsSystem } from './pools/index.ts';
import { sanSystem } from './san/index.ts';
import { servicesSystem } from './services/index.ts';
import { sharesSystem } from './shares/index.ts';
import { spaceSystem } from './space/index.ts';
import type { Ask, Scene, System } from './system.ts';
import { vpnSystem } from './vpn/index.ts';
import { webSystem } from './web/index.ts';

/** In the order in which they are judged: what carries others comes before them. */
const systems: readonly System[] = [
  networkSystem,
  vpnSystem,
  sanSystem,
  sharesSystem,
  poolsSystem,
  drivesSystem,
  spaceSystem,
  cephSystem,
  externalCephSystem,
  kubernetesSystem,
  servicesSystem,
  backupsSystem,
  copiesSystem,
  hostsSystem,
  webSystem,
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
