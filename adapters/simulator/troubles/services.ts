import type { SimulatedGuest } from '../cluster/state.ts';
import { containerServicesOf, memoryLimitMib, runOutOfMemory } from '../systems/services.ts';
import { type DemoTrouble, demoGuest } from './trouble.ts';

const GROUP = 'Inside containers';
const MONGODB_VMID = 104;
const METABASE_VMID = 110;

/** A guest is short of memory while it has no more than it had when the kernel last killed a process. */
function isShortOfMemory(guest: SimulatedGuest | undefined): boolean {
  return guest !== undefined && memoryLimitMib(guest) <= (containerServicesOf(guest).kills.at(-1)?.memory ?? 0);
}

export const serviceDemoTroubles: readonly DemoTrouble[] = [
  {
    id: 'service',
    group: GROUP,
    label: 'Service mongod in 104 mongodb',
    breaks: 'Let it fail',
    mends: 'Failed. Start it again',
    isWell({ world }) {
      const guest = world.guest(MONGODB_VMID);
      return !guest || !containerServicesOf(guest).units.has('mongod');
    },
    begin: (simulator) => void containerServicesOf(demoGuest(simulator, MONGODB_VMID)).units.set('mongod', 'failed'),
    end: (simulator) => void containerServicesOf(demoGuest(simulator, MONGODB_VMID)).units.delete('mongod'),
  },
  {
    id: 'out-of-memory',
    group: GROUP,
    label: 'Memory of 110 metabase',
    breaks: 'Use it up. The kernel kills a process',
    mends: 'Too little. Double it',
    isWell: ({ world }) => !isShortOfMemory(world.guest(METABASE_VMID)),
    begin: (simulator) => runOutOfMemory(demoGuest(simulator, METABASE_VMID)),
    end(simulator) {
      const guest = demoGuest(simulator, METABASE_VMID);
      if (isShortOfMemory(guest)) guest.config.memory = 2 * memoryLimitMib(guest);
    },
  },
];
