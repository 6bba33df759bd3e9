import { parseSync, Visitor } from 'rolldown/utils';

/** Rewrites a source file so that each of its conditions can be dropped while the tests run. */

/** The global function that rewritten code calls with each condition. It returns `value`, or `forced` to drop it. */
export const SWITCH = 'forceCondition';
export type Switch = (mistake: string, forced: boolean, value: unknown) => unknown;

export interface Instrumented {
  readonly code: string;
  /** Each reads like `src/a.ts:3:7  isLocked  →  false`, and is also the mistake's id. */
  readonly mistakes: readonly string[];
}

interface Node {
  readonly type: string;
  readonly start: number;
  readonly end: number;
  readonly operator?: string;
}

interface Edit {
  readonly at: number;
  readonly until?: number;
  readonly text: string;
}

const SEARCHES = new Set(['filter', 'find', 'findLast', 'some', 'every']);
const OPPOSITES = new Map([
  ['some', 'every'],
  ['every', 'some'],
]);
const SHOWN_CHARACTERS = 90;

const isAndOrOr = ({ type, operator }: Node) => type === 'LogicalExpression' && operator !== '??';
/** As in `name || 'unknown'`, where the right side decides nothing. */
const isPlainValue = ({ type }: Node) => /^(Object|Array)Expression$|Literal$/.test(type);

export function instrument(file: string, source: string, isWanted: (line: number) => boolean): Instrumented {
  const mistakes: string[] = [];
  const edits: Edit[] = [];

  /** Returns the mistake's id as a string literal, or nothing in a line that is not wanted. */
  function addMistake({ start, end }: Node, replacement: string): string | undefined {
    const linesBefore = source.slice(0, start).split('\n');
    if (!isWanted(linesBefore.length)) return undefined;
    const place = `${file}:${linesBefore.length}:${linesBefore.at(-1)!.length + 1}`;
    const text = source.slice(start, end).replace(/\s+/g, ' ').slice(0, SHOWN_CHARACTERS);
    mistakes.push(`${place}  ${text}  →  ${replacement}`);
    return JSON.stringify(mistakes.at(-1));
  }

  function force(condition: Node, forced: boolean): void {
    // The sides of `&&` and `||` are dropped one by one instead.
    if (isAndOrOr(condition) || isPlainValue(condition)) return;
    const id = addMistake(condition, String(forced));
    if (id) edits.push({ at: condition.start, text: `${SWITCH}(${id}, ${forced}, ` }, { at: condition.end, text: ')' });
  }

  function forceBothWays({ test }: { test: Node }): void {
    force(test, true);
    force(test, false);
  }

  new Visitor({
    IfStatement: forceBothWays,
    ConditionalExpression: forceBothWays,
    LogicalExpression(node) {
      if (isAndOrOr(node)) for (const side of [node.left, node.right]) force(side, node.operator === '&&');
    },
    CallExpression({ callee, arguments: [predicate] }) {
      if (callee.type !== 'MemberExpression' || callee.computed || callee.property.type !== 'Identifier') return;
      const { name, start, end } = callee.property;
      if (SEARCHES.has(name) && predicate?.type === 'ArrowFunctionExpression' && predicate.expression)
        force(predicate.body, true);

      const opposite = OPPOSITES.get(name);
      const id = opposite && addMistake(callee.property, opposite);
      // `.some` becomes `[…]`, and `?.some` becomes `?.[…]`.
      const at = callee.optional ? start : start - 1;
      if (id) edits.push({ at, until: end, text: `[${SWITCH}(${id}, true, false) ? '${opposite}' : '${name}']` });
    },
  }).visit(parseSync(file, source, { preserveParens: false }).program);

  return { code: applyEdits(source, edits), mistakes };
}

/** Works from the end, so that the offsets hold. Of two calls that open at one place, the outer one was added first. */
function applyEdits(source: string, edits: readonly Edit[]): string {
  let code = source;
  for (const { at, until = at, text } of edits.toSorted((a, b) => a.at - b.at).toReversed())
    code = code.slice(0, at) + text + code.slice(until);
  return code;
}
