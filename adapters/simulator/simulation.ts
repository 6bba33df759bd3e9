import { ApiError } from './api/call.ts';
import type { EffectLog, Faults } from './cluster/faults.ts';
import type { AccessControl } from './cluster/privileges.ts';
import type { ClusterState } from './cluster/state.ts';
import type { SimulatedTasks } from './cluster/tasks.ts';
import type { ApiCaller } from './cluster/types.ts';
import type { World } from './cluster/world.ts';
import type { SimulatedDisks } from './disks/index.ts';

/** The state and services that the listeners of all nodes share. */
export class Simulation {
  readonly world: World;
  readonly tasks: SimulatedTasks;
  readonly access: AccessControl;
  readonly faults: Faults;
  readonly effects: EffectLog;
  readonly disks: SimulatedDisks;
  /** By node, the error that other nodes get when they proxy a call to it while it is up (595 refused, 596 hangs). */
  readonly proxyTrouble = new Map<string, { status: number; reason: string }>();

  constructor(parts: Pick<Simulation, 'world' | 'tasks' | 'access' | 'faults' | 'effects' | 'disks'>) {
    this.world = parts.world;
    this.tasks = parts.tasks;
    this.access = parts.access;
    this.faults = parts.faults;
    this.effects = parts.effects;
    this.disks = parts.disks;
  }

  login(state: ClusterState, authorization: string | undefined): ApiCaller {
    // The programs of a simulated shell call the API, but act as root itself, which no token does.
    if (authorization?.startsWith('RootShell ')) {
      const { user } = this.login(state, authorization.slice('RootShell '.length));
      if (user === 'root@pam') return { full: user, user };
    }
    if (!authorization?.startsWith('PVEAPIToken=')) throw new ApiError(401, 'No ticket', { bare: true });
    const caller = this.access.login(state, authorization);
    if (!caller) throw new ApiError(401, 'Authentication failed!', { bare: true });
    return caller;
  }
}
