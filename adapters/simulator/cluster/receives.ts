import { MINUTE, toMs } from '../../../src/core/basics/time-units.ts';
import type { Harms } from './harms.ts';
import type { ClusterState, NodeState, SimulatedVolume } from './state.ts';
import type { SimulatorClock } from './types.ts';

interface World {
  readonly state: ClusterState;
  readonly nodes: ReadonlyMap<string, NodeState>;
  readonly volumes: readonly SimulatedVolume[];
  readonly clock: SimulatorClock;
  readonly harms: Harms;
  reaches(from: string, to: string): boolean;
}

/** A `pvesm import` on `node` whose sender has died. */
export interface WaitingReceive {
  readonly node: string;
  readonly vmid: number;
  readonly volid: string;
  /** Epoch milliseconds. */
  readonly cutAt: number;
  readonly sender?: string;
  /** Its process has a form that no node program knows, so only ZFS shows it. */
  readonly isUnrecognised?: boolean;
}

/** This was measured for streams that were cut at full speed. A throttled one can wait for two hours. */
const TCP_GIVES_UP = 15.5 * MINUTE;

/** A receiver outlives its sender, and rolls its disk back when TCP gives up or the sender returns (PVE 9.2 on OpenZFS 2.3). */
export class UnfinishedReceives {
  readonly #world: World;
  readonly #cutOff = new WeakSet<WaitingReceive>();
  waiting: readonly WaitingReceive[] = [];

  constructor(world: World) {
    this.#world = world;
  }

  /** Leaves a receiver on the job's target, as a power cut during a send does. */
  cut(jobId: string, isUnrecognised = false): void {
    const { state, volumes, nodes, clock } = this.#world;
    const job = state.jobs.get(jobId);
    if (!job || !nodes.get(job.target)?.powered) return;
    const { guest: vmid, target: node } = job;
    const replica = volumes.find((one) => one.vmid === vmid && one.node === node && one.content !== 'backup');
    if (!replica) return;
    const sender = state.guests.get(vmid)?.node;
    this.waiting = [...this.waiting, { node, vmid, volid: replica.volid, cutAt: clock.now(), sender, isUnrecognised }];
  }

  /** Kills the receivers of one guest, or all of a node, without their rollback. */
  end(node: string, vmid?: number): void {
    this.waiting = this.waiting.filter((one) => one.node !== node || one.vmid !== (vmid ?? one.vmid));
  }

  /** Lets TCP give up on those that have waited for this many seconds. A sender that is back resets its connection. */
  timeOut(after = TCP_GIVES_UP): void {
    const world = this.#world;
    const due = this.waiting.filter((one) => {
      const isSenderUp = one.sender !== undefined && world.reaches(one.node, one.sender);
      if (!isSenderUp) this.#cutOff.add(one);
      return (isSenderUp && this.#cutOff.has(one)) || world.clock.now() - one.cutAt >= toMs(after);
    });
    this.waiting = this.waiting.filter((one) => !due.includes(one));
    for (const { node, vmid, volid } of due) {
      const guest = world.state.guests.get(vmid);
      if (guest?.node === node && guest.running)
        world.harms.note('rollback', `${volid} was rolled back on ${node} under the running guest ${vmid}`);
    }
  }
}
