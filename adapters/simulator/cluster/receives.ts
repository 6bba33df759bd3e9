import { HOUR, toMs } from '../../../src/core/basics/time-units.ts';
import type { Harms } from './harms.ts';
import type { ClusterState, NodeState, SimulatedVolume } from './state.ts';
import type { SimulatorClock } from './types.ts';

interface World {
  readonly state: ClusterState;
  readonly nodes: ReadonlyMap<string, NodeState>;
  readonly volumes: readonly SimulatedVolume[];
  readonly clock: SimulatorClock;
  readonly harms: Harms;
}

/** A `pvesm import` on `node` whose sender has died. */
export interface WaitingReceive {
  readonly node: string;
  readonly vmid: number;
  readonly volid: string;
  /** Epoch milliseconds. */
  readonly cutAt: number;
}

const TCP_KEEPALIVE = 2 * HOUR;

/** A receiver outlives its sender, and rolls its disk back when TCP gives up (PVE 9.2 on OpenZFS 2.3). */
export class UnfinishedReceives {
  readonly #world: World;
  waiting: readonly WaitingReceive[] = [];

  constructor(world: World) {
    this.#world = world;
  }

  /** Leaves a receiver on the job's target, as a power cut during a send does. */
  cut(jobId: string): void {
    const { state, volumes, nodes, clock } = this.#world;
    const job = state.jobs.get(jobId);
    if (!job || !nodes.get(job.target)?.powered) return;
    const { guest: vmid, target: node } = job;
    const replica = volumes.find((one) => one.vmid === vmid && one.node === node && one.content !== 'backup');
    if (replica) this.waiting = [...this.waiting, { node, vmid, volid: replica.volid, cutAt: clock.now() }];
  }

  /** Kills the receivers of one guest, or all of a node, without their rollback. */
  end(node: string, vmid?: number): void {
    this.waiting = this.waiting.filter((one) => one.node !== node || one.vmid !== (vmid ?? one.vmid));
  }

  /** Lets TCP give up on those that have waited for this many seconds. */
  timeOut(after = TCP_KEEPALIVE): void {
    const world = this.#world;
    const due = this.waiting.filter(({ cutAt }) => world.clock.now() - cutAt >= toMs(after));
    this.waiting = this.waiting.filter((one) => !due.includes(one));
    for (const { node, vmid, volid } of due) {
      const guest = world.state.guests.get(vmid);
      if (guest?.node === node && guest.running)
        world.harms.note('rollback', `${volid} was rolled back on ${node} under the running guest ${vmid}`);
    }
  }
}
