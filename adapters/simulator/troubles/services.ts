import type { Guest } from '../cluster/state.ts';
import type { Simulator } from '../simulator.ts';
import { insideOf, memoryOf, runOutOfMemory } from '../systems/services.ts';
import type { Trouble } from './trouble.ts';

const GROUP = 'Inside containers';
const DATABASE = 104;
const HUNGRY = 110;

function guestOf({ world }: Simulator, vmid: number): Guest {
  const guest = world.guest(vmid);
  if (!guest) throw new Error(`this world has no guest ${vmid}`);
  return guest;
}

/** It has no more memory than at its last kill. */
function isShort(guest: Guest | undefined): boolean {
  return guest !== undefined && memoryOf(guest) <= (insideOf(guest).kills.at(-1)?.memory ?? 0);
}

export const serviceTroubles: readonly Trouble[] = [
  {
    id: 'service',
    group: GROUP,
    label: 'Service mongod in 104 mongodb',
    breaks: 'Let it fail',
    mends: 'Failed. Start it again',
    isWell({ world }) {
      const guest = world.guest(DATABASE);
      return !guest || !insideOf(guest).units.has('mongod');
    },
    begin: (simulator) => void insideOf(guestOf(simulator, DATABASE)).units.set('mongod', 'failed'),
    end: (simulator) => void insideOf(guestOf(simulator, DATABASE)).units.delete('mongod'),
  },
  {
    id: 'out-of-memory',
    group: GROUP,
    label: 'Memory of 110 metabase',
    breaks: 'Use it up. The kernel kills a process',
    mends: 'Too little. Double it',
    isWell: ({ world }) => !isShort(world.guest(HUNGRY)),
    begin: (simulator) => runOutOfMemory(guestOf(simulator, HUNGRY)),
    end(simulator) {
      const guest = guestOf(simulator, HUNGRY);
      if (isShort(guest)) guest.config.memory = 2 * memoryOf(guest);
    },
  },
];
