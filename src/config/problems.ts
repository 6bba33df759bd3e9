import { type Document, isMap, isNode, isScalar, isSeq } from 'yaml';
import type { z } from 'zod';
import { Failed, failure } from '../core/failure.ts';
import { findClosestMatch } from '../core/text/closest-match.ts';
import { configOutline, settingsBelow } from './outline.ts';

/** Says what is wrong with a config, where, and what it may be instead. */

/** The error for a refused config. Values that came from the environment or a file are masked, wherever they appear. */
export function refusedConfigError(
  problems: readonly string[],
  secrets: readonly string[],
  unsetVariables = 0,
): Failed {
  // A shorter value is no secret, and cutting it out would make the messages unreadable.
  const longestFirst = secrets.filter((value) => value.length >= 6).sort((a, b) => b.length - a.length);
  const maskSecrets = (line: string) => longestFirst.reduce((text, value) => text.replaceAll(value, '[secret]'), line);
  const sorted = problems.toSorted((a, b) => a.localeCompare(b, 'en', { numeric: true }));
  const why = sorted.map(maskSecrets).join('\n');
  let next = 'correct the file; docs/reference/settings.md explains every setting';
  if (unsetVariables === problems.length)
    next = 'run bascule init, which asks for it, or write it into the .env file beside the config';
  return new Failed(failure('bad-input', { what: 'The config was refused', why, next }));
}

/** Returns one line for each thing that is wrong, beginning with its position in the file. */
export function describeConfigIssue(
  issue: z.core.$ZodIssue,
  document: Document,
  positionOf: (offset: number | undefined) => string,
): string[] {
  const path = issue.path.map(String);
  const { contents } = document;
  if (issue.code === 'unrecognized_keys') {
    return issue.keys.map((key) => {
      const line = `${positionOf(offsetOfSetting(contents, [...path, key]))}: unknown key ${key}`;
      const suggestion = findClosestMatch(key, knownKeys(path));
      return suggestion ? `${line}, did you mean ${suggestion}?` : line;
    });
  }
  let { message } = issue;
  if (issue.code === 'invalid_key') message = issue.issues[0]?.message ?? message;
  // YAML reads an unquoted id of Discord as a number, and one that is too large to be exact.
  const lacksQuotes =
    issue.code === 'invalid_type' &&
    issue.expected === 'string' &&
    issue.message === 'must be text' &&
    isNumber(document.getIn(issue.path));
  if (lacksQuotes) message += '; put it in quotes';
  return [`${positionOf(offsetOfSetting(contents, path))}: ${path.join('.') || 'the file'}: ${message}`];
}

const isNumber = (value: unknown): boolean => typeof value === 'number' || typeof value === 'bigint';

/** The keys that are allowed at a path, from which one is suggested for a typo. */
const knownKeys = (path: readonly string[]): string[] =>
  path.reduce(settingsBelow, configOutline()).flatMap(({ properties = {} }) => Object.keys(properties));

/** The offset of a setting in the text. For a setting that is not written, it is that of the nearest one above it. */
export function offsetOfSetting(node: unknown, path: readonly string[]): number | undefined {
  let current: unknown = node;
  let offset: number | undefined;
  for (const key of path) {
    if (isSeq(current)) {
      current = current.items[Number(key)];
      if (isNode(current)) offset = current.range?.[0] ?? offset;
      continue;
    }
    if (!isMap(current)) break;
    const pair = current.items.find((item) => isScalar(item.key) && String(item.key.value) === key);
    if (!pair) break;
    if (isScalar(pair.key)) offset = pair.key.range?.[0] ?? offset;
    current = pair.value;
  }
  return offset;
}
