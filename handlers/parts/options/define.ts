import { z } from 'zod';
import type { CompletionSource, Option } from '../../../src/core/command.ts';
import { span } from '../../../src/core/text/format.ts';
import { readDuration } from '../../../src/core/text/read-duration.ts';
import { readSize } from '../../../src/core/text/read-size.ts';
import { readTime } from '../../../src/core/text/read-time.ts';
import { cut, visible } from '../../../src/core/text/untrusted.ts';

/** How options are made: each schema reads the text a person typed, and says what was wrong and how it is written. */

export type Reading<T> = { readonly value: T } | { readonly problem: string };

interface Spec<T> {
  readonly summary: string;
  /** Shown in messages: `node:ovh1`. Of what exists it names none (`vmid:…`): who copies it must not hit a guest. */
  readonly example: string;
  readonly read: (text: string) => Reading<T>;
  /** Characters; 500 unless told. */
  readonly longest?: number;
  readonly completes?: CompletionSource;
  readonly choices?: readonly string[];
  readonly takes?: Option['takes'];
}

/** A required option. */
export function option<T>(spec: Spec<T>): Option<T> {
  const name = spec.example.split(':')[0]!;
  const such = spec.example.endsWith('…') ? '' : `, for example ${spec.example}`;
  const schema = z.string({ error: `${name} is missing${such}` }).transform((text, context) => {
    const trimmed = spec.takes === 'line' ? text.trim() : plain(text);
    const reading: Reading<T> =
      trimmed === ''
        ? { problem: `${name} is empty` }
        : trimmed.length > (spec.longest ?? LONGEST)
          ? { problem: `${name} is longer than ${spec.longest ?? LONGEST} characters` }
          : spec.read(trimmed);
    if ('value' in reading) return reading.value;
    context.issues.push({ code: 'custom', message: `${reading.problem}${such}`, input: text });
    return z.NEVER;
  });
  return {
    schema: schema as z.ZodType<T, string | undefined>,
    summary: spec.summary,
    ...(spec.completes ? { completes: spec.completes } : {}),
    ...(spec.choices ? { choices: spec.choices } : {}),
    ...(spec.takes ? { takes: spec.takes } : {}),
    example: spec.example,
  };
}

const LONGEST = 500;

/** Without what phones add: long dashes for hyphens, code marks. What nobody sees stays, and is refused: a number with it is not the one that was read. */
const plain = (text: string): string =>
  text
    .replace(/[\u2010-\u2015\u2212]/g, '-')
    .trim()
    .replace(/^`([^`]+)`$/, '$1');

/** The same option, but it may be left out. */
export function optional<T>(from: Option<T>, summary = from.summary): Option<T | undefined> {
  return { ...from, summary, schema: from.schema.optional() as z.ZodType<T | undefined, string | undefined> };
}

/** Shows what was typed inside a message, bounded and on one line. */
export function shown(text: string): string {
  return `"${cut(visible(text), 40)}"`;
}

/** DNS label, lower case; also what Proxmox accepts as a node's name. */
export const LABEL = /^[a-z0-9]([a-z0-9-]{0,61}[a-z0-9])?$/i;

export function readLabel(what: string): (text: string) => Reading<string> {
  return (text) =>
    LABEL.test(text) ? { value: text } : { problem: `${shown(text)} is not ${what}: letters, digits and hyphens only` };
}

/** One of a few words, in any case. */
export function oneOf<const T extends string>(
  choices: readonly T[],
  spec: Pick<Spec<T>, 'summary' | 'example'>,
): Option<T> {
  const name = spec.example.split(':')[0]!;
  const words = () => new Intl.ListFormat('en-GB', { type: 'disjunction' }).format(choices);
  const read = (text: string): Reading<T> => {
    const value = choices.find((choice) => choice === text.toLowerCase());
    return value === undefined ? { problem: `${name} is ${words()}, not ${shown(text)}` } : { value };
  };
  return option({ ...spec, choices, read });
}

export function yesNo(name: string, summary: string): Option<boolean> {
  return option({ summary, example: `${name}:yes`, choices: ['yes', 'no'], read: (text) => readYesNo(text, name) });
}

export const YES = new Set(['yes', 'y', 'on', 'true', '1']);

export const NO = new Set(['no', 'n', 'off', 'false', '0', 'none']);

function readYesNo(text: string, name: string): Reading<boolean> {
  const word = text.toLowerCase();
  if (YES.has(word)) return { value: true };
  if (NO.has(word)) return { value: false };
  return { problem: `${name} is yes or no, not ${shown(text)}` };
}

/** Reads `90s`, `2h`, `1h30`, `2 hours`, `7d` into seconds. `bareUnit`: a number alone is seconds, as Proxmox takes it. */
export function duration(least: number, most: number, bareUnit?: 's'): (text: string) => Reading<number> {
  return (text) => {
    const seconds = readDuration(text, bareUnit);
    if (seconds === undefined)
      return { problem: `${shown(text)} is not a duration: write a number with s, min, h, d or w` };
    if (seconds < least) return { problem: `${shown(text)} is shorter than ${span(least)}` };
    if (seconds > most) return { problem: `${shown(text)} is longer than ${span(most)}` };
    return { value: seconds };
  };
}

/** Only checks that it is a time: which one depends on the cluster's zone and on when it is asked. */
export function timeText(text: string, side: 'past' | 'future'): Reading<string> {
  const read = readTime(text, { zone: 'utc', now: Date.now(), side });
  return 'problem' in read && !read.problem.startsWith('names another')
    ? { problem: `${shown(text)} ${read.problem}` }
    : { value: text };
}

export function whole(what: string, least: number, most: number): (text: string) => Reading<number> {
  return (text) => {
    if (!/^\d{1,12}$/.test(text)) return { problem: `${shown(text)} is not ${what}` };
    const value = Number(text);
    return value >= least && value <= most
      ? { value }
      : { problem: `${shown(text)} is not ${what}: it must be ${least} to ${most}` };
  };
}

export function sized(unit: 'GiB' | 'MiB', least: number, most: number) {
  return (text: string): Reading<number> => {
    const size = readSize(text, unit);
    if ('problem' in size) return { problem: `${shown(text)} ${size.problem}` };
    return size.value >= least && size.value <= most
      ? size
      : { problem: `${shown(text)} does not fit: it must be ${least} to ${most} ${unit}` };
  };
}
