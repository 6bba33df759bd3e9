import type { Node } from './cluster.ts';

/** Works something out once for each list, and keeps it as long as the list lives. Neither may be changed. */
export function perList<T, R extends object>(work: (list: readonly T[]) => R): (list: readonly T[]) => R {
  const known = new WeakMap<readonly T[], R>();
  return (list) => {
    const result = known.get(list) ?? work(list);
    known.set(list, result);
    return result;
  };
}

const byName = perList((nodes: readonly Node[]) => Map.groupBy(nodes, ({ name }) => name.toLowerCase()));

/** In upper or lower case. */
export const nodeNamed = (nodes: readonly Node[], name: string): Node | undefined =>
  byName(nodes).get(name.trim().toLowerCase())?.[0];
