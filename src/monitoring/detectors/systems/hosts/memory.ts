import type { Readings } from '../readings.ts';
import type { NodeClock } from './clocks.ts';
import type { RebootsMemory } from './reboots.ts';
import type { ServicesMemory } from './services.ts';
import type { VersionsMemory } from './versions.ts';

export interface HostsMemory extends RebootsMemory, ServicesMemory, VersionsMemory {
  readonly clocks: Readings<NodeClock>;
}

export const initialMemory: HostsMemory = {
  up: {},
  reboots: {},
  units: {},
  apiUnits: {},
  clocks: {},
  versions: {},
  pins: {},
};
