import type { Scene } from '../system.ts';

/**
 * One alert holds several things, and each new one notifies. So each has its own wait: beside a warning that has stood
 * for days, a disk that only restarts is as little news as it is alone.
 */

export interface Waiting {
  readonly part: string;
  /** Seconds that it must last. */
  readonly after: number;
  readonly nodes?: readonly string[] | undefined;
}

/** By part: since when it is there, and from when on it counts. */
export type Waits = Record<string, { readonly since: number; due: number }>;

/** Seconds that a server may take to reboot. */
export const REBOOT = 900;
/** Seconds that a node which is back has to start what runs on it. */
const STARTING = 300;

export const areAway = (nodes: readonly string[] | undefined, { world }: Scene): boolean =>
  nodes !== undefined && nodes.length > 0 && nodes.every((node) => world.nodes[node]?.online === false);

/** `at`: of the status that shows them. Of what the very first one shows, nobody knows how long it has lasted. */
export function waitsAfter(before: Waits | undefined, all: readonly Waiting[], at: number, scene: Scene): Waits {
  const { systemSeconds = STARTING } = scene.world.limits;
  const waits: Waits = {};
  for (const { part, after, nodes } of all) {
    const patience = after > STARTING ? after : Math.min(after, systemSeconds);
    const { since, due } = before?.[part] ?? { since: at, due: before ? at + patience : at };
    const isExcused = due > at && areAway(nodes, scene);
    waits[part] = { since, due: isExcused ? Math.max(due, Math.min(at + STARTING, since + REBOOT)) : due };
  }
  return waits;
}

/** Those that count. What began with one of them counts with it, and while none does, the alert as a whole waits. */
export function counting<T extends Waiting>(all: readonly T[], waits: Waits, at: number): readonly T[] {
  const due = all.map(({ part }) => waits[part]!).filter((wait) => wait.due <= at);
  const latest = Math.max(...due.map((wait) => wait.due));
  return due.length === 0 ? all : all.filter(({ part }) => waits[part]!.since <= latest);
}

/** By node that is away, or has only just come back: when it was last seen away. `at` is that of the status. */
export function awayAfter(
  before: Record<string, number> | undefined,
  at: number,
  scene: Scene,
): Record<string, number> {
  const { limits, nodes } = scene.world;
  const patience = Math.min(STARTING, limits.systemSeconds ?? STARTING);
  const away = Object.keys(nodes).filter((node) => areAway([node], scene));
  return Object.fromEntries([
    ...Object.entries(before ?? {}).filter(([, awayAt]) => Math.abs(at - awayAt) < patience),
    ...away.map((node) => [node, scene.at]),
  ]);
}
