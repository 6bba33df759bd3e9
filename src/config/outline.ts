// The outline is the config's JSON Schema. It says which setting a value in a file belongs to, before the file is parsed.
import { configJsonSchema } from './json-schema.ts';

/** A setting as the JSON Schema of the config describes it. */
export interface Setting {
  readonly type?: string;
  readonly enum?: readonly string[];
  /** True for a secret. */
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

let rootSettings: readonly Setting[] | undefined;

/** The forms that the whole config may have. */
export function configOutline(): readonly Setting[] {
  rootSettings ??= formsOf(configJsonSchema() as Setting);
  return rootSettings;
}

/** A setting may have several forms, such as a number or a text with a unit. */
function formsOf(setting: Setting | boolean | undefined): readonly Setting[] {
  if (typeof setting !== 'object') return [];
  return setting.anyOf?.flatMap(formsOf) ?? [setting];
}

/** The settings that may stand below one of these, behind a key or at an index of a list. */
export function settingsBelow(settings: readonly Setting[], key: string): readonly Setting[] {
  return settings.flatMap(({ properties = {}, additionalProperties, items }) => {
    if (Object.hasOwn(properties, key)) return formsOf(properties[key]);
    return formsOf(additionalProperties ?? items);
  });
}

export interface WrittenValue {
  readonly path: readonly string[];
  /** A text, a number, true, false or null. */
  readonly value: unknown;
  readonly setting: Setting;
}

/** Lists every single value of a file with its setting. A value under an unknown key is left out. */
export function writtenValuesIn(
  value: unknown,
  settings = configOutline(),
  path: readonly string[] = [],
): readonly WrittenValue[] {
  if (typeof value === 'object' && value !== null)
    return Object.entries(value).flatMap(([key, child]) =>
      writtenValuesIn(child, settingsBelow(settings, key), [...path, key]),
    );
  const [setting] = settings;
  if (!setting) return [];
  return [{ path, value, setting }];
}

/** Turns `Warning` and `INFO` into lower case wherever a setting has such a choice. */
export function withLowerCaseChoices(value: unknown, settings = configOutline()): unknown {
  if (typeof value === 'string') {
    const lowerCase = value.trim().toLowerCase();
    const isChoice = settings.some((setting) => setting.enum?.includes(lowerCase));
    return isChoice ? lowerCase : value;
  }
  if (Array.isArray(value))
    return value.map((item, index) => withLowerCaseChoices(item, settingsBelow(settings, String(index))));
  if (typeof value !== 'object' || value === null) return value;
  return Object.fromEntries(
    Object.entries(value).map(([key, child]) => [key, withLowerCaseChoices(child, settingsBelow(settings, key))]),
  );
}
