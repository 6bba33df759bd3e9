import { parseAst } from 'vitest/node';
import type { Span } from './scope.ts';

/** A mutant can make a loop endless in any file that it calls, as by passing it a huge number of days. */

const OPEN_LOOPS = new Set<unknown>(['ForStatement', 'WhileStatement', 'DoWhileStatement']);

function loopBodiesIn(node: unknown): Span[] {
  if (typeof node !== 'object' || node === null) return [];
  const inner = Object.values(node).flatMap(loopBodiesIn);
  return 'type' in node && 'body' in node && OPEN_LOOPS.has(node.type) ? [node.body as Span, ...inner] : inner;
}

/** Makes each turn of a loop in this JavaScript call the check of `switch.ts`. A loop over a list ends by itself. */
export function withBoundedLoops(code: string): string {
  if (!/\bwhile\s*\(|\bfor\s*\((?!const )/.test(code)) return code;
  const insertions = loopBodiesIn(parseAst(code)).flatMap(({ start, end }) => [
    // The global setup loads source files too, and has no such check.
    { at: start, text: '{globalThis.stopEndlessLoop?.();' },
    { at: end, text: '}' },
  ]);
  return insertions
    .sort((a, b) => b.at - a.at)
    .reduce((result, { at, text }) => result.slice(0, at) + text + result.slice(at), code);
}
