import { setTimeout as sleep } from 'node:timers/promises';
import type { Harms } from './harms.ts';

/** The programs that pvedaemon waits for without a time limit. */
export type HangingProgram = 'zpool' | 'lvm' | 'smartctl' | 'journalctl';

/** The default of pvedaemon. */
const WORKERS = 3;
/** The list of services takes a worker for this long, but only for a client that times it beside `hosts`. */
export const SERVICES_MS = 200;

interface World {
  readonly harms: Harms;
  node(name: string): { readonly bootedAt: number };
}

interface HeldWorker {
  readonly node: string;
  readonly bootedAt: number;
  readonly path: string;
  readonly isOver: () => boolean;
}

/** The workers of each node's pvedaemon. One that waits for something that hangs stays busy after its client has left. */
export class DaemonWorkers {
  /** pveproxy waits this long for a worker's answer. A test whose clock stands still while the bot asks sets 0. */
  proxyTimeoutMs = 30_000;
  readonly #world: World;
  /** `ovh1/zpool` */
  readonly #hanging = new Set<string>();
  readonly #waiting = new Set<() => void>();
  /** By node, the lists of services that are being made, and when `hosts` was last read. */
  readonly #timed = new Map<string, { readonly busy: Set<Promise<void>>; at: number }>();
  #held: HeldWorker[] = [];

  constructor(world: World) {
    this.#world = world;
  }

  switchProgram(node: string, program: HangingProgram, works: boolean): void {
    if (works) this.#hanging.delete(`${node}/${program}`);
    else this.#hanging.add(`${node}/${program}`);
    this.wake();
  }

  hangs(node: string, program: HangingProgram): boolean {
    return this.#hanging.has(`${node}/${program}`);
  }

  /** The paths of the calls that hold a worker now. */
  heldOn(node: string): string[] {
    this.#held = this.#held.filter((held) => held.bootedAt === this.#world.node(held.node).bootedAt && !held.isOver());
    return this.#held.filter((held) => held.node === node).map(({ path }) => path);
  }

  /** Waits for a worker that is neither held nor busy. It counts real time, as the client that measures them does. */
  async serve(node: string, read: 'services' | 'hosts'): Promise<void> {
    const { busy = new Set<Promise<void>>(), at = -Infinity } = this.#timed.get(node) ?? {};
    if (read === 'hosts') this.#timed.set(node, { busy, at: performance.now() });
    while (busy.size > 0 && busy.size + this.heldOn(node).length >= WORKERS) await Promise.race(busy);
    if (read === 'hosts' || performance.now() - at > 5 * SERVICES_MS) return;
    const work: Promise<void> = sleep(SERVICES_MS).then(() => void busy.delete(work));
    busy.add(work);
    await work;
  }

  /** How many processes wait in the kernel. Each adds one to the load average. */
  waitingOn(node: string): number {
    return this.heldOn(node).length;
  }

  areAllHeld(node: string): boolean {
    return this.heldOn(node).length >= WORKERS;
  }

  hold(node: string, path: string, isOver: () => boolean): void {
    if (this.areAllHeld(node)) return;
    this.#held.push({ node, bootedAt: this.#world.node(node).bootedAt, path, isOver });
    if (this.areAllHeld(node))
      this.#world.harms.note('workers', `all workers of pvedaemon on ${node} hang in ${this.heldOn(node).join(', ')}`);
  }

  /** Resolves once the condition holds, which is looked at whenever a hang ends. */
  until(isMet: () => boolean): Promise<void> {
    return new Promise((resolve) => {
      const look = () => {
        if (!isMet()) return;
        this.#waiting.delete(look);
        resolve();
      };
      this.#waiting.add(look);
      look();
    });
  }

  wake(): void {
    for (const look of [...this.#waiting]) look();
  }
}
