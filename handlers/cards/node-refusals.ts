/** Why one node cannot do something. */
export interface NodeRefusal {
  readonly node: string;
  readonly why: string;
}

/** The node comes first, and is not named twice. */
export const describeNodeRefusal = ({ node, why }: NodeRefusal): string =>
  why.startsWith(`${node} `) ? why : `${node}: ${why}`;

export function nodeRefusalLines(refusals: readonly NodeRefusal[]): readonly string[] {
  const groups = Map.groupBy(refusals, ({ node, why }) => why.replaceAll(node, '*'));
  return [...groups.values()].map(([first, ...rest]) => {
    const line = describeNodeRefusal(first!);
    if (rest.length === 0) return line;
    return `${line}; the same on ${rest.map(({ node }) => node).join(', ')}`;
  });
}
