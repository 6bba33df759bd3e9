import { onTestFinished } from 'vitest';
import { type NodeWorld, openNode } from './world.ts';

/** Opens a node that is removed when the current test ends. */
export function openTestNode(settings: Record<string, unknown> = {}): NodeWorld {
  const node = openNode(settings);
  onTestFinished(node.remove);
  return node;
}
