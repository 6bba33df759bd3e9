import { allInSlices } from '../../src/core/slices.ts';
import { attempt } from './guests.ts';

/** The same question to several nodes: their answers by name. One that does not answer is missing. */
export async function perNode<T>(
  nodes: readonly string[],
  look: (node: string) => Promise<T>,
): Promise<ReadonlyMap<string, T>> {
  const answers = await allInSlices(nodes, async (node) => [node, await attempt(() => look(node))] as const);
  return new Map(answers.flatMap(([node, answer]) => ('value' in answer ? [[node, answer.value] as const] : [])));
}
