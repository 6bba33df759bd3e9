import type { Clock } from '../core/clock.ts';
import { KeyedQueue } from '../core/keyed-queue.ts';
import type { Membership } from '../core/spread.ts';
import type { GuestMarks } from '../incidents/routes.ts';
import { type Seen, seenBy } from '../incidents/seen.ts';
import type { Poller } from '../monitoring/poller.ts';

/** The little that the leader needs of what an owner remembers: guests, which seldom change, and a pulse, which always does. */

interface Pulse {
  readonly looks?: number;
  readonly size?: ReturnType<Seen['size']>;
  readonly systems?: ReturnType<Seen['systems']>;
  readonly vitals?: ReturnType<Seen['vitals']>;
}

interface Guest extends GuestMarks {
  readonly vmid: number;
  readonly name?: string;
  readonly lastGood?: number;
  readonly template?: true;
}

/** As JSON; undefined while nothing is remembered. */
export function summaryOf(poller: Poller, cluster: string): { pulse: string; guests: string } | undefined {
  const memory = poller.memory(cluster);
  if (!memory) return undefined;
  const seen = seenBy(poller);
  const backedUp = new Set(seen.guests(cluster).map(({ vmid }) => vmid));
  const guests = Object.values(memory.world.guests).map(({ vmid, name, node, tags, pool }): Guest => {
    const template = backedUp.has(vmid) ? undefined : true;
    return { vmid, name, node, tags, pool, lastGood: seen.lastGood(cluster, vmid), template };
  });
  const looks = poller.counts().get(cluster)?.looks;
  const pulse: Pulse = {
    looks,
    size: seen.size(cluster),
    vitals: seen.vitals(cluster),
    systems: seen.systems(cluster),
  };
  return { pulse: JSON.stringify(pulse), guests: JSON.stringify(guests) };
}

/** Without a new look for so long, a cluster counts as not monitored. Milliseconds. */
const STALLED = 180_000;

interface Known {
  readonly pulse: Pulse;
  /** When its count of looks last changed, by our clock. */
  readonly lookedAt: number;
  readonly edition: number;
  readonly guests: ReadonlyMap<number, Guest>;
}

/** The leader's copies. */
export class Summaries {
  readonly #clock: Pick<Clock, 'now'>;
  readonly #known = new Map<string, Known>();
  readonly #turns = new KeyedQueue();
  #since: number | undefined;

  readonly seen: Seen = {
    lastGood: (cluster, vmid) => this.#known.get(cluster)?.guests.get(vmid)?.lastGood,
    marks: (cluster, vmid) => this.#known.get(cluster)?.guests.get(vmid),
    size: (cluster) => this.#known.get(cluster)?.pulse.size,
    guests: (cluster) => [...(this.#known.get(cluster)?.guests.values() ?? [])].filter(({ template }) => !template),
    systems: (cluster) => this.#known.get(cluster)?.pulse.systems,
    vitals: (cluster) => this.#known.get(cluster)?.pulse.vitals,
  };

  constructor(clock: Pick<Clock, 'now'>) {
    this.#clock = clock;
  }

  /** Reads what has changed, of one cluster or of all. */
  refresh(from: Pick<Membership<unknown>, 'pulses' | 'guests'>, only?: string): Promise<void> {
    return this.#turns.run('all', async () => {
      const now = this.#clock.now();
      this.#since ??= now;
      for (const { cluster, edition, pulse: text } of await from.pulses(only)) {
        const before = this.#known.get(cluster);
        const pulse = JSON.parse(text) as Pulse;
        const guests = before?.edition === edition ? before.guests : byVmid(JSON.parse(await from.guests(cluster)));
        const lookedAt = before && before.pulse.looks === pulse.looks ? before.lookedAt : now;
        this.#known.set(cluster, { pulse, lookedAt, edition, guests });
      }
    });
  }

  /** Its owner hangs, or it has none. */
  isStalled(cluster: string): boolean {
    const last = this.#known.get(cluster)?.lookedAt ?? this.#since;
    return last !== undefined && this.#clock.now() - last > STALLED;
  }
}

const byVmid = (guests: readonly Guest[]) => new Map(guests.map((guest) => [guest.vmid, guest]));
