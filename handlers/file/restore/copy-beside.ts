import type { FileVersion, NodeReader } from '../../../src/core/node-program/nodes.ts';
import type { Plan } from '../../../src/core/plans/plan.ts';

/**
 * Says why a version that is left beside another keeps its owner and mode. It is undefined when only root can read it.
 */
export async function whyCopyStaysReadable(
  { type, links = 1 }: Pick<FileVersion, 'type' | 'links'>,
  node: string,
  nodes: NodeReader,
): Promise<string | undefined> {
  if (type === 'symlink') return 'it is a link';
  if (type !== 'directory' && links > 1) return 'the same file has other names too';
  if (await nodes.restrictsCopiesToRoot(node)) return undefined;
  return `the program on ${node} is of an earlier release (bascule node update replaces it)`;
}

/** The result repeats this warning of `checks/file-copies.ts`, since only then is there a copy to move away. */
export const loadedCopyWarnings = ({ risks }: Pick<Plan, 'risks'>): readonly string[] =>
  risks.filter(({ code }) => code === 'copy-loaded').map(({ says }) => says);
