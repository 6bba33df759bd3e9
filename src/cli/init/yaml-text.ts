import { isDeepStrictEqual } from 'node:util';
import {
  type Document,
  isAlias,
  isCollection,
  isMap,
  isScalar,
  isSeq,
  type Pair,
  parseDocument,
  type YAMLMap,
  type YAMLSeq,
} from 'yaml';
import { asPlainYaml } from '../../config/pasted-yaml.ts';
import { isRecord } from '../../core/basics/json.ts';
import { fail } from '../../core/failure.ts';
import { blockLines, flowText, scalarText } from './yaml-style.ts';

/** Changes one setting in the text of a config. All else stays byte for byte: comments, order, quotes and line ends. */

type Node = { range?: readonly [number, number, number] | null };

const parse = (text: string): Document.Parsed => parseDocument(asPlainYaml(text), { logLevel: 'silent' });

/** Reads a setting; undefined when it is not there. */
export const settingAt = (text: string, path: readonly string[]): unknown => valueAt(parse(text).toJS(), path);

const valueAt = (value: unknown, path: readonly string[]): unknown =>
  path.reduce((inner, key) => (isRecord(inner) ? inner[key] : undefined), value);

/** A map is joined with the one that is there, and a list that begins with the present one only grows. */
export function withSetting(text: string, path: readonly string[], value: unknown): string {
  const before = settingAt(text, path);
  if (isDeepStrictEqual(before, value)) return text;
  if (isRecord(before) && isRecord(value))
    return Object.entries(value).reduce((all, [key, inner]) => withSetting(all, [...path, key], inner), text);
  const changed = value === undefined ? removeSetting(text, path) : editText(text, path, value);
  // The edit counts only if the rest of the YAML means the same as before, and the setting is what was wanted.
  const document = changed === undefined ? undefined : parse(changed);
  const wanted = withValue(parse(text).toJS() ?? {}, path, value);
  if (changed !== undefined && document?.errors.length === 0 && isDeepStrictEqual(document.toJS(), wanted))
    return changed;
  const key = path.at(-1) ?? '';
  return fail('bad-input', {
    what: 'The config was not changed',
    why: `${path.join('.')} is written in a way that only a person can change, for example with * and &`,
    next:
      value === undefined
        ? `remove ${key}: there yourself, then go on`
        : `write this there yourself, then go on: ${key}: ${flowText(value)}`,
  });
}

function withValue(inner: unknown, [key, ...more]: readonly string[], value: unknown): unknown {
  if (key === undefined) return value;
  const siblings = isRecord(inner) ? inner : {};
  if (value === undefined && more.length === 0)
    return Object.fromEntries(Object.entries(siblings).filter(([name]) => name !== key));
  return { ...siblings, [key]: withValue(valueAt(inner, [key]), more, value) };
}

function rangeOf({ range }: Node): readonly [number, number, number] {
  if (!range) throw new Error('a parsed YAML node has no range');
  return range;
}

/** Returns undefined when the path goes through something that is not a map. */
function editText(text: string, path: readonly string[], value: unknown): string | undefined {
  const document = parse(text);
  if (document.errors.length > 0) return undefined;
  let node: unknown = document.contents;
  let above: { readonly map: YAMLMap; readonly pair: Pair } | undefined;
  let isFlow = false;
  for (const [depth, key] of path.entries()) {
    const rest = path.slice(depth).reduceRight<unknown>((inner, name) => ({ [name]: inner }), value);
    if (node === null || (isScalar(node) && node.value === null))
      return above ? fillEmptyKey(text, above, rest, isFlow) : insertLines(text, text.length, '', rest);
    if (!isMap(node) || isAlias(node)) return undefined;
    const isInBlock = !isFlow;
    isFlow ||= node.flow === true;
    const pair: Pair | undefined = node.items.find((item) => isScalar(item.key) && String(item.key.value) === key);
    if (!pair && above && isInBlock && isListOfEntriesInOneLine(text, node))
      return editText(spreadOverLines(text, above.map, node), path, value);
    if (!pair) return addToMap(text, node, rest);
    above = { map: node, pair };
    node = pair.value;
  }
  return replaceValue(text, node, value, isFlow);
}

/** Earlier versions wrote all people between one pair of braces. */
const isListOfEntriesInOneLine = (text: string, map: YAMLMap): boolean =>
  map.flow === true &&
  map.anchor === undefined &&
  map.items.length > 0 &&
  map.items.every((pair) => isMap(pair.value)) &&
  !text.slice(rangeOf(map)[0], rangeOf(map)[1]).includes('\n');

/** Puts each entry of the map on a line of its own, as it was written. A comment stays behind the key above them. */
function spreadOverLines(text: string, parent: YAMLMap, map: YAMLMap): string {
  const [start, end] = rangeOf(map);
  const eol = text.includes('\r\n') ? '\r\n' : '\n';
  const indent = ' '.repeat(columnOf(text, parent) + 2);
  const entries = map.items.map((pair) => text.slice(rangeOf(pair.key as Node)[0], endOf(pair)));
  const [comment = ''] = text.slice(end).split(/\r?\n/, 1);
  const lines = entries.map((entry) => `${eol}${indent}${entry}`).join('');
  return splice(text, text.slice(0, start).trimEnd().length, end + comment.length, `${comment}${lines}`);
}

/** Removes the lines of a setting, or its part between braces. */
function removeSetting(text: string, path: readonly string[]): string | undefined {
  const document = parse(text);
  const map = path.length === 1 ? document.contents : document.getIn(path.slice(0, -1), true);
  if (!isMap(map)) return undefined;
  const pair = map.items.find(({ key }) => isScalar(key) && String(key.value) === path.at(-1));
  if (!pair) return undefined;
  const [start] = rangeOf(pair.key as Node);
  const end = endOf(pair);
  if (!map.flow) {
    if (map.items.length === 1) return splice(text, start, end, '{}');
    const nextLine = text.indexOf('\n', end - 1) + 1;
    return splice(text, text.lastIndexOf('\n', start) + 1, nextLine === 0 ? text.length : nextLine, '');
  }
  if (pair === map.items[0]) return text.slice(0, start) + text.slice(end).replace(/^\s*,\s*/, '');
  return text.slice(0, start).replace(/,\s*$/, '') + text.slice(end);
}

/** Adds the entry in a line of its own, or between the braces. */
function addToMap(text: string, map: YAMLMap, rest: unknown): string {
  const [start, end] = rangeOf(map);
  if (map.flow && map.items.length === 0) return splice(text, start, end, flowText(rest));
  const last = endOf(map.items.at(-1));
  if (map.flow) return splice(text, last, last, `, ${flowText(rest).replace(/^\{\s*|\s*\}$/g, '')}`);
  return insertLines(text, last, ' '.repeat(columnOf(text, map)), rest);
}

/** Gives a value to a key that has none, such as `clusters:`. */
function fillEmptyKey(
  text: string,
  { map, pair }: { map: YAMLMap; pair: Pair },
  rest: unknown,
  isFlow: boolean,
): string {
  const [start, end] = (pair.value as Node | null)?.range ?? [endOf(pair), endOf(pair)];
  if (isFlow) return splice(text, start, end, ` ${flowText(rest)}`);
  return insertLines(splice(text, start, end, ''), start, ' '.repeat(columnOf(text, map) + 2), rest);
}

function replaceValue(text: string, node: unknown, value: unknown, isFlow: boolean): string | undefined {
  const { range } = (node ?? {}) as Node;
  if (!range) return undefined;
  if (isSeq(node) && Array.isArray(value) && node.items.length > 0) {
    const edited = extendList(text, node, value) ?? withoutOneLine(text, node, value);
    if (edited !== undefined) return edited;
  }
  const written = isFlow || typeof value === 'object' ? flowText(value) : scalarText(value);
  const [start, end] = range;
  if (isCollection(node) && !node.flow) return replaceBlock(text, node, value);
  const gap = start === end ? ' ' : '';
  return splice(text, start, end, `${gap}${written}`);
}

function replaceBlock(text: string, node: YAMLMap | YAMLSeq, value: unknown): string {
  const eol = text.includes('\r\n') ? '\r\n' : '\n';
  const lines = blockLines(value).join(`${eol}${' '.repeat(columnOf(text, node))}`);
  return splice(text, rangeOf(node)[0], endOf(node), lines);
}

function extendList(text: string, list: YAMLSeq, value: readonly unknown[]): string | undefined {
  const old = list.toJSON() as unknown[];
  if (!isDeepStrictEqual(value.slice(0, old.length), old)) return undefined;
  const more = value.slice(old.length);
  const last = endOf(list);
  if (!list.flow) return insertLines(text, last, ' '.repeat(columnOf(text, list)), more);
  const inside = endOf(list.items.at(-1));
  return splice(text, inside, inside, more.map((item) => `, ${flowText(item)}`).join(''));
}

/** Removes one entry of a list that has a line for each, so that the comments of the others stay. */
function withoutOneLine(text: string, list: YAMLSeq, value: readonly unknown[]): string | undefined {
  const old = list.toJSON() as unknown[];
  const item = list.items.find((_, index) => isDeepStrictEqual(old.toSpliced(index, 1), value));
  if (list.flow || value.length === 0 || !isScalar(item)) return undefined;
  const [start, end] = rangeOf(item);
  return splice(text, text.lastIndexOf('\n', start) + 1, text.indexOf('\n', end) + 1 || text.length, '');
}

/** Inserts the value as new lines after the line that holds `offset`. */
function insertLines(text: string, offset: number, indent: string, value: unknown): string {
  const eol = text.includes('\r\n') ? '\r\n' : '\n';
  const isAtLineStart = offset === 0 || text[offset - 1] === '\n';
  const next = isAtLineStart ? offset : text.indexOf('\n', offset) + 1;
  const place = next === 0 ? text.length : next;
  const lines = blockLines(value);
  const written = lines.map((line) => `${indent}${line}${eol}`).join('');
  const lacksLineEnd = place > 0 && text[place - 1] !== '\n';
  if (lacksLineEnd) return splice(text, place, place, `${eol}${written}`);
  return splice(text, place, place, written);
}

const splice = (text: string, start: number, end: number, written: string): string =>
  `${text.slice(0, start)}${written}${text.slice(end)}`;

/** Finds the end of the last thing written in the node, before any comments that follow. */
function endOf(node: unknown): number {
  if (isCollection(node) && !node.flow && node.items.length > 0) return endOf(node.items.at(-1));
  const { key, value, range } = node as { key?: unknown; value?: unknown } & Node;
  if (range) return range[1];
  return endOf(value ?? key);
}

function columnOf(text: string, node: YAMLMap | YAMLSeq): number {
  const start = rangeOf(node)[0];
  return start - (text.lastIndexOf('\n', start - 1) + 1);
}
