import { createHash } from 'node:crypto';
import { isRecord } from '../../../src/core/basics/json.ts';
import { writesOldNotes } from '../../../src/core/operations/guest/config.ts';
import { type Effect, isApiCall, isNodeCall, type Json } from '../../../src/core/plans/plan.ts';
import { maskSecrets } from '../../../src/core/text/mask-secrets.ts';
import { hideLiteralSecrets } from '../../../src/core/text/script-secrets.ts';
import { visibleBlock } from '../../../src/core/text/untrusted.ts';

/** The effects of a plan are shown whole, because they are what people approve. */

/** Longer texts, such as scripts, have lines of their own, below their size and SHA-256. */
const MAX_INLINE_LENGTH = 200;

/** Describes what a step sends to the API, to a node or into the bot's own records, with one argument on each line. */
export function describeEffect(effect: Effect): string {
  if (isApiCall(effect)) {
    const { method, path, params } = effect;
    return withArguments(
      `${method} ${path}`,
      writesOldNotes(effect) ? { ...params, description: '(the notes, not shown)' } : params,
    );
  }
  if (isNodeCall(effect)) return withArguments(`${effect.verb} on ${effect.node} of ${effect.cluster}`, effect.args);
  const { shelf, key, value } = effect;
  if (value === null) return `remove ${key} from the bot's records (${shelf})`;
  return withArguments(`save ${key} in the bot's records (${shelf})`, isRecord(value) ? value : { value });
}

function withArguments(head: string, values: { readonly [name: string]: Json }): string {
  return [head, ...argumentLines(values, '  ')].join('\n');
}

function argumentLines(values: { readonly [name: string]: Json }, indent: string): readonly string[] {
  return Object.entries(values).flatMap(([name, given]) => {
    const value = typeof given === 'string' && ['description', 'comment'].includes(name) ? maskSecrets(given) : given;
    if (Array.isArray(value) && value.length > 0)
      return [`${indent}${name}:`, ...value.flatMap((item: Json) => itemLines(item, `${indent}  `))];
    if (isRecord(value)) return [`${indent}${name}:`, ...argumentLines(value, `${indent}  `)];
    if (typeof value === 'string' && (value.length > MAX_INLINE_LENGTH || name === 'script' || name === 'template'))
      return longTextLines(name, value, indent);
    return [`${indent}${name}=${inline(value)}`];
  });
}

function itemLines(item: Json, indent: string): readonly string[] {
  if (!isRecord(item)) return [`${indent}- ${inline(item)}`];
  return [`${indent}-`, ...argumentLines(item, `${indent}  `)];
}

function inline(value: Json): string {
  if (typeof value !== 'string') return JSON.stringify(value);
  return value.replaceAll('\n', '\\n');
}

/** The hash is that of the text with its secrets. */
function longTextLines(name: string, value: string, indent: string): readonly string[] {
  const sha256 = createHash('sha256').update(value).digest('hex');
  const lines = hideLiteralSecrets(value).replace(/\n$/, '').split('\n');
  return [
    `${indent}${name} (${Buffer.byteLength(value)} bytes, SHA-256 ${sha256}):`,
    ...lines.map((line) => `${indent}| ${line}`),
  ];
}

/** A chat would cut a longer line. The arrow keeps its rest from reading as a command of its own. */
function wrapLine(line: string): readonly string[] {
  const [first = '', ...rest] = line.match(/.{1,480}/gsu) ?? [];
  return [first, ...rest.map((piece) => `↪${piece}`)];
}

/** Every platform shows a part of so many characters whole, beside a title. */
const MAX_PART_LENGTH = 2000;

/** Splits a long text between lines. Invisible characters are made visible first, so that no part grows afterwards. */
export function splitIntoCardParts(text: string): readonly string[] {
  const parts: string[] = [];
  for (const line of visibleBlock(text).split('\n').flatMap(wrapLine)) {
    const last = parts.at(-1);
    if (last !== undefined && last.length + line.length < MAX_PART_LENGTH) parts[parts.length - 1] = `${last}\n${line}`;
    else parts.push(line);
  }
  return parts;
}
