import { MIB } from '../../../src/core/basics/byte-units.ts';
import { cachePerObject } from '../../../src/core/basics/cache-per-object.ts';
import type { SimulatedGuest } from '../cluster/state.ts';
import type { World } from '../cluster/world.ts';
import type { ProgramConfig, ProgramState } from '../node-program/call.ts';
import { mayTouch } from '../node-program/vmid-ranges.ts';
import type { FactsQuestions } from './question.ts';

/** Services in containers, and what the kernel killed there for lack of memory. */

const UNIT_STATES = {
  running: { load: 'loaded', active: 'active', sub: 'running', result: 'success' },
  looping: { load: 'loaded', active: 'activating', sub: 'auto-restart', result: 'exit-code' },
  failed: { load: 'loaded', active: 'failed', sub: 'failed', result: 'exit-code' },
  stopped: { load: 'loaded', active: 'inactive', sub: 'dead', result: 'success' },
  missing: { load: 'not-found', active: 'inactive', sub: 'dead', result: 'success' },
};

export interface ContainerServices {
  hasSystemd: boolean;
  /** The state of each unit by name. A unit that is not listed is running. */
  readonly units: Map<string, keyof typeof UNIT_STATES>;
  /** Each kill, with the start of the container that it belongs to and the MiB that this had. */
  readonly kills: { readonly startedAt?: number; readonly memory: number }[];
}

export const containerServicesOf = cachePerObject(
  (_: SimulatedGuest): ContainerServices => ({ hasSystemd: true, units: new Map(), kills: [] }),
);

export const memoryLimitMib = ({ config }: SimulatedGuest): number => Number(config.memory ?? 512);

/** The container reaches its own limit, and loses a process. */
export function runOutOfMemory(guest: SimulatedGuest): void {
  containerServicesOf(guest).kills.push({ startedAt: guest.startedAt, memory: memoryLimitMib(guest) });
}

interface UnitsRequest {
  readonly vmid: number;
  readonly units: readonly string[];
}

function unitsOf({ vmid, units }: UnitsRequest, { world, node }: ProgramState, config: ProgramConfig) {
  const guest = world.guest(vmid);
  if (!mayTouch(config, vmid)) return { state: 'refused', why: 'it is not among the vmids of /etc/bascule-node.json' };
  if (guest?.kind !== 'lxc' || guest.node !== node) return { state: 'absent', why: 'it is not on this node' };
  if (!guest.running) return { state: 'absent', why: 'it does not run' };
  const inside = containerServicesOf(guest);
  if (!inside.hasSystemd) return { state: 'failed', why: 'it has no systemd' };
  const facts = units.map((name) => {
    const state = inside.units.get(name) ?? 'running';
    const restarts = state === 'looping' ? Math.floor(world.clock.now() / 5000) : 0;
    if (state === 'missing') return { name, ...UNIT_STATES[state], remains: 'no', restarts };
    return { name, ...UNIT_STATES[state], type: 'simple', remains: 'no', restarts };
  });
  return { state: 'ok', facts };
}

function oomCounters(guest: SimulatedGuest) {
  const kills = containerServicesOf(guest).kills.filter(({ startedAt }) => startedAt === guest.startedAt).length;
  const limit = memoryLimitMib(guest) * MIB;
  return { vmid: guest.vmid, cgroup: String(guest.startedAt), kills, atLimit: kills, atOwnLimit: kills, limit };
}

const runningOn = ({ state }: World, node: string): SimulatedGuest[] =>
  [...state.guests.values()].filter((guest) => guest.node === node && guest.kind === 'lxc' && guest.running);

const NO_KILLS = { kills: 0, atLimit: 0 };

export const servicesQuestions: FactsQuestions = {
  ctunits: {
    answer: (agent, fields, config) => ({
      state: 'ok',
      facts: {
        containers: (fields['containers'] as UnitsRequest[]).map((entry) => ({
          vmid: entry.vmid,
          ...unitsOf(entry, agent, config),
        })),
      },
    }),
  },
  oomkills: {
    answer({ world, node }, _, config) {
      const allowed = runningOn(world, node).filter(({ vmid }) => mayTouch(config, vmid));
      return { state: 'ok', facts: { boot: node, own: NO_KILLS, vms: NO_KILLS, containers: allowed.map(oomCounters) } };
    },
  },
};
