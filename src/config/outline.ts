import { readFileSync } from 'node:fs';
import { join } from 'node:path';

/** A setting as the JSON Schema of the config has it. */
export interface Setting {
  readonly type?: string;
  readonly enum?: readonly string[];
  /** Marks what is a secret. */
  readonly writeOnly?: boolean;
  /** What a number counts; `s` for durations. */
  readonly 'x-unit'?: string;
  /** What an empty list stands for, where that is not “none”. */
  readonly 'x-empty'?: string;
  /** What `10m` means in a duration that once took it for months. */
  readonly 'x-m'?: 'minutes' | 'months';
  readonly properties?: Readonly<Record<string, Setting>>;
  readonly additionalProperties?: Setting | boolean;
  readonly items?: Setting | boolean;
  readonly anyOf?: readonly Setting[];
}

let whole: readonly Setting[] | undefined;

/** The whole config. `npm run docs` writes it down from the schema, which would slow each start; a test compares. */
export function outline(): readonly Setting[] {
  whole ??= forms(JSON.parse(readFileSync(join(import.meta.dirname, 'outline.json'), 'utf8')));
  return whole;
}

/** A setting may have one of several. */
const forms = (setting: Setting | boolean | undefined): readonly Setting[] =>
  typeof setting === 'object' ? (setting.anyOf?.flatMap(forms) ?? [setting]) : [];

/** What may stand below one of these settings, behind a key or in a list. */
export function below(settings: readonly Setting[], key: string): readonly Setting[] {
  return settings.flatMap(({ properties = {}, additionalProperties, items }) =>
    forms(Object.hasOwn(properties, key) ? properties[key] : (additionalProperties ?? items)),
  );
}

export interface Written {
  readonly path: readonly string[];
  /** Text, number, true, false or null. */
  readonly value: unknown;
  readonly setting: Setting;
}

/** Every single value that stands in a file, with its setting. */
export function valuesIn(value: unknown, settings = outline(), path: readonly string[] = []): readonly Written[] {
  if (typeof value === 'object' && value !== null)
    return Object.entries(value).flatMap(([key, one]) => valuesIn(one, below(settings, key), [...path, key]));
  return settings.length > 0 ? [{ path, value, setting: settings[0]! }] : [];
}

/** `Warning` and `INFO` are read as the small letters they stand for. */
export function withSmallLetters(value: unknown, settings = outline()): unknown {
  if (typeof value === 'string') {
    const small = value.trim().toLowerCase();
    return settings.some((one) => one.enum?.includes(small)) ? small : value;
  }
  if (Array.isArray(value)) return value.map((one, n) => withSmallLetters(one, below(settings, String(n))));
  if (typeof value !== 'object' || value === null) return value;
  return Object.fromEntries(
    Object.entries(value).map(([key, one]) => [key, withSmallLetters(one, below(settings, key))]),
  );
}
