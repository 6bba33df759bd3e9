/** Why one node cannot do something. */
export interface Refusal {
  readonly node: string;
  readonly why: string;
}

/** The node comes first, and is not named twice. */
export const withNode = ({ node, why }: Refusal): string => (why.startsWith(`${node} `) ? why : `${node}: ${why}`);

/** Gives one line for each reason, with the nodes that share it. */
export function reasons(refusals: readonly Refusal[]): readonly string[] {
  const groups = Map.groupBy(refusals, ({ node, why }) => why.replaceAll(node, '*'));
  return [...groups.values()].map(([first, ...rest]) => {
    const line = withNode(first!);
    if (rest.length === 0) return line;
    return `${line}; the same on ${rest.map(({ node }) => node).join(', ')}`;
  });
}
