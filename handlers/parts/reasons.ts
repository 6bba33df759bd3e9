/** Why each of several nodes cannot do something. */
export interface Refusal {
  readonly node: string;
  readonly why: string;
}

/** The node comes first, and is not named twice. */
export const withNode = ({ node, why }: Refusal): string => (why.startsWith(`${node} `) ? why : `${node}: ${why}`);

/** One line per reason, with the nodes that share it. */
export function reasons(refusals: readonly Refusal[]): readonly string[] {
  const groups = Map.groupBy(refusals, ({ node, why }) => why.replaceAll(node, '*'));
  return [...groups.values()].map(([first, ...rest]) => {
    const same = rest.length > 0 ? `; the same on ${rest.map(({ node }) => node).join(', ')}` : '';
    return `${withNode(first!)}${same}`;
  });
}
