import type { Guest, GuestDetail, Storage } from '../../../src/core/cluster/cluster.ts';
import type { PlanDanger } from '../../../src/core/plans/plan.ts';
import type { MigrationFacts, MigrationTarget } from '../../guest/migration/facts.ts';

/** Keeps track of the memory and disk space that is left on each node while guests are placed there one by one. */
export class RemainingCapacity {
  /** Bytes of memory that the running guests of each node may use. */
  readonly #committed: Map<string, number>;
  /** Bytes of memory that the guests placed so far use now. */
  readonly #used = new Map<string, number>();
  /** Bytes that they copy, by `node/storage`. */
  readonly #copied = new Map<string, number>();

  constructor(committedMemory: ReadonlyMap<string, number>) {
    this.#committed = new Map(committedMemory);
  }

  take(
    { bytesByStorage, node }: MigrationTarget,
    { memoryTotal = 0, memoryUsed = 0, status, type }: GuestDetail,
  ): void {
    for (const [storage, bytes] of bytesByStorage) addBytes(this.#copied, `${node}/${storage}`, bytes);
    if (status === 'stopped') return;
    addBytes(this.#committed, node, memoryTotal);
    addBytes(this.#used, node, type === 'qemu' ? memoryTotal : memoryUsed);
  }

  /** Returns the facts as they were read, less what the guests placed so far will have taken. */
  factsAfterMoves(facts: MigrationFacts): MigrationFacts {
    const nodes = facts.nodes.map((node) => ({
      ...node,
      memoryUsed: (node.memoryUsed ?? 0) + (this.#used.get(node.name) ?? 0),
    }));
    const storages = new Map<string, readonly Storage[]>();
    for (const [node, ofNode] of facts.storages)
      storages.set(
        node,
        ofNode.map((storage) => this.#afterCopies(node, storage)),
      );
    return { ...facts, nodes, storages };
  }

  #afterCopies(node: string, storage: Storage): Storage {
    const taken = this.#copied.get(`${node}/${storage.id}`) ?? 0;
    if (storage.free === undefined || taken === 0) return storage;
    return { ...storage, free: Math.max(0, storage.free - taken) };
  }

  /** Returns the bytes of memory left if all guests of the node, and this one, use what they may. It can be negative. */
  spareMemory(node: string, { memoryTotal = 0 }: GuestDetail, { nodes }: MigrationFacts): number {
    const installed = nodes.find(({ name }) => name === node)?.memoryTotal ?? Number.POSITIVE_INFINITY;
    return installed - (this.#committed.get(node) ?? 0) - memoryTotal;
  }
}

/** Adds up the bytes of memory that the running guests of each node may use. */
export function committedMemoryByNode(guests: readonly Guest[]): ReadonlyMap<string, number> {
  const committed = new Map<string, number>();
  for (const { node, status, memoryTotal = 0 } of guests)
    if (status !== 'stopped') addBytes(committed, node, memoryTotal);
  return committed;
}

export const overcommitDanger = (node: string): PlanDanger => ({
  code: `memory:${node}`,
  says: `${node} runs out of memory if all its guests use what they may.`,
});

function addBytes(totals: Map<string, number>, key: string, bytes: number): void {
  totals.set(key, (totals.get(key) ?? 0) + bytes);
}
