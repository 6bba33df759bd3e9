import { z } from 'zod';
import type { CommandOption } from '../../src/core/commands/command.ts';
import { formatWholeDuration } from '../../src/core/text/format.ts';
import { readDuration } from '../../src/core/text/read-duration.ts';
import { readSize } from '../../src/core/text/read-size.ts';
import { truncate, visibleLine } from '../../src/core/text/untrusted.ts';
import { readEndTime, readTime } from './read-time.ts';

/** These functions define options. Each schema reads what a person typed, or says what is wrong and how to write it. */

export type OptionReading<T> = { readonly value: T } | { readonly problem: string };

interface Spec<T> extends Omit<CommandOption<T>, 'schema'> {
  /**
   * Messages show this: `node:ovh1`. It names nothing that may exist (`vmid:…`), so a copy of it cannot hit a guest.
   */
  readonly example: string;
  readonly read: (text: string) => OptionReading<T>;
  /** The most characters that it takes; by default 500. */
  readonly longest?: number;
}

/** Defines a required option. */
export function defineOption<T>(spec: Spec<T>): CommandOption<T> {
  const { example, longest: _longest, read: _read, ...traits } = spec;
  const hint = example.endsWith('…') ? '' : `, for example ${example}`;
  const schema = z.string({ error: `${optionName(spec)} is missing${hint}` }).transform((text, context) => {
    const reading = readTyped(text, spec);
    if ('value' in reading) return reading.value;
    context.issues.push({ code: 'custom', message: `${reading.problem}${hint}`, input: text });
    return z.NEVER;
  });
  return { ...traits, example, schema: schema as z.ZodType<T, string | undefined> };
}

const optionName = ({ example }: { readonly example: string }): string => example.split(':')[0]!;

function readTyped<T>(text: string, spec: Spec<T>): OptionReading<T> {
  const trimmed = spec.takes === 'line' ? text.trim() : undoPhoneTypography(text);
  if (trimmed === '') return { problem: `${optionName(spec)} is empty` };
  const longest = spec.longest ?? DEFAULT_LONGEST;
  if (trimmed.length > longest) return { problem: `${optionName(spec)} is longer than ${longest} characters` };
  return spec.read(trimmed);
}

const DEFAULT_LONGEST = 500;

/**
 * Undoes what phones add: long dashes for hyphens, and code marks. Invisible characters stay and are refused, since a
 * number with one is not the number that people read.
 */
const undoPhoneTypography = (text: string): string =>
  text
    .replace(/[\u2010-\u2015\u2212]/g, '-')
    .trim()
    .replace(/^`([^`]+)`$/, '$1');

/** The same option, but it may be left out. */
export function optional<T>(required: CommandOption<T>, summary = required.summary): CommandOption<T | undefined> {
  return { ...required, summary, schema: required.schema.optional() as z.ZodType<T | undefined, string | undefined> };
}

/** Shows what was typed inside a message, bounded and on one line. */
export function quoteTyped(text: string): string {
  return `"${truncate(visibleLine(text), 40)}"`;
}

/** Proxmox also accepts a DNS label as a node's name. */
export const DNS_LABEL = /^[a-z0-9]([a-z0-9-]{0,61}[a-z0-9])?$/i;

/** `expected` completes "is not …" in the message. */
export function labelReader(expected: string): (text: string) => OptionReading<string> {
  return patternReader(DNS_LABEL, `${expected}: letters, digits and hyphens only`);
}

/** Takes a text as it is if it matches the pattern. `expected` completes "is not …" in the message. */
export function patternReader(pattern: RegExp, expected: string): (text: string) => OptionReading<string> {
  return (text) => {
    if (pattern.test(text)) return { value: text };
    return { problem: `${quoteTyped(text)} is not ${expected}` };
  };
}

/** Defines an option that takes one of a few words, in upper or lower case. */
export function choiceOption<const T extends string>(
  choices: readonly T[],
  spec: Pick<Spec<T>, 'summary' | 'example'>,
): CommandOption<T> {
  const name = optionName(spec);
  const words = () => new Intl.ListFormat('en-GB', { type: 'disjunction' }).format(choices);
  const read = (text: string): OptionReading<T> => {
    const value = choices.find((choice) => choice === text.toLowerCase());
    if (value !== undefined) return { value };
    return { problem: `${name} is ${words()}, not ${quoteTyped(text)}` };
  };
  return defineOption({ ...spec, choices, read });
}

export function yesNoOption(name: string, summary: string): CommandOption<boolean> {
  return defineOption({
    summary,
    example: `${name}:yes`,
    choices: ['yes', 'no'],
    read: (text) => readYesNo(text, name),
  });
}

export const YES_WORDS = new Set(['yes', 'y', 'on', 'true', '1']);

export const NO_WORDS = new Set(['no', 'n', 'off', 'false', '0', 'none']);

function readYesNo(text: string, name: string): OptionReading<boolean> {
  const word = text.toLowerCase();
  if (YES_WORDS.has(word)) return { value: true };
  if (NO_WORDS.has(word)) return { value: false };
  return { problem: `${name} is yes or no, not ${quoteTyped(text)}` };
}

/**
 * Reads `90s`, `2h`, `1h30`, `2 hours` or `7d` into seconds. With `bareUnit` a number alone is seconds, as in Proxmox.
 */
export function durationReader(min: number, max: number, bareUnit?: 's'): (text: string) => OptionReading<number> {
  return (text) => {
    const seconds = readDuration(text, bareUnit);
    if (seconds === undefined)
      return { problem: `${quoteTyped(text)} is not a duration: write a number with s, min, h, d or w` };
    if (seconds < min) return { problem: `${quoteTyped(text)} is shorter than ${formatWholeDuration(min)}` };
    if (seconds > max) return { problem: `${quoteTyped(text)} is longer than ${formatWholeDuration(max)}` };
    return { value: seconds };
  };
}

/** Only checks that it is a time: which one depends on the cluster's zone and on when it is asked. */
export function checkTimeText(text: string, side: 'past' | 'future'): OptionReading<string> {
  const context = { zone: 'utc', now: Date.now(), side };
  const reading = side === 'past' ? readTime(text, context) : readEndTime(text, context);
  if ('problem' in reading && reading.reason !== 'other-zone') {
    return { problem: `${quoteTyped(text)} ${reading.problem}` };
  }
  return { value: text };
}

/** Makes an option take a whole number. `expected` completes "is not …" in the message. */
export function wholeNumberBetween(expected: string, min: number, max: number): Pick<Spec<number>, 'range' | 'read'> {
  const read = (text: string): OptionReading<number> => {
    if (!/^\d{1,12}$/.test(text)) return { problem: `${quoteTyped(text)} is not ${expected}` };
    const value = Number(text);
    if (value >= min && value <= max) return { value };
    return { problem: `${quoteTyped(text)} is not ${expected}: it must be ${min} to ${max}` };
  };
  return { range: { min, max }, read };
}

export function sizeReader(unit: 'GiB' | 'MiB', min: number, max: number) {
  return (text: string): OptionReading<number> => {
    const size = readSize(text, unit);
    if ('problem' in size) return { problem: `${quoteTyped(text)} ${size.problem}` };
    if (size.value >= min && size.value <= max) return size;
    return { problem: `${quoteTyped(text)} does not fit: it must be ${min} to ${max} ${unit}` };
  };
}
