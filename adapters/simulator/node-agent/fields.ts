import { badInput, compareBytes, oneLine, utf8Bytes } from './answer.ts';

/** A check of a request's field returns the valid value, or ends the call with the real program's message. */
export type FieldCheck<T> = (name: string, value: unknown) => T;
export type FieldChecks = Readonly<Record<string, FieldCheck<unknown>>>;
type Checked<C extends FieldChecks> = { readonly [Name in keyof C]: ReturnType<C[Name]> };
export type ArgsOf<Needs extends FieldChecks, May extends FieldChecks> = Checked<Needs> & Partial<Checked<May>>;

export const aText =
  (pattern: RegExp, meaning: string): FieldCheck<string> =>
  (name, value) => {
    if (typeof value !== 'string') return badInput(`${name} is not a text`);
    return pattern.exec(value)?.[1] ?? badInput(`${name} is not ${meaning}`);
  };

function aNumber(name: string, value: unknown): number {
  if (typeof value !== 'number') return badInput(`${name} is not a number`);
  return value;
}

export const aVmid: FieldCheck<number> = (name, value) => {
  const number = aNumber(name, value);
  if (!/^[1-9][0-9]{2,8}$/.test(String(number))) return badInput(`${name} is not a guest's number (100 to 999999999)`);
  return number;
};

export const aFlag: FieldCheck<boolean> = (name, value) => {
  if (typeof value !== 'boolean') return badInput(`${name} is neither true nor false`);
  return value;
};

export const anId = aText(/^([A-Za-z0-9][A-Za-z0-9._:-]{0,63})$/, 'an id (letters, digits, . _ : -, at most 64)');
export const aMarker = aText(/^(bascule:[A-Za-z0-9][A-Za-z0-9._:-]{0,63})$/, 'a marker of Bascule (bascule:ID)');
export const aUser = aText(
  /^([a-z_][a-z0-9_-]{0,31})$/,
  'a user name (a-z, 0-9, _ and -, at most 32, not a digit first)',
);
export const anUpid = aText(
  /^(UPID:[A-Za-z0-9-]{1,63}:[0-9A-F]{8}:[0-9A-F]{8,9}:[0-9A-F]{8}:[a-z0-9_]{1,32}:[0-9]{0,9}:[A-Za-z0-9@!._-]{1,120}:)$/,
  'a task id (UPID:…)',
);

const scriptText = aText(/^(#!\/[^\0]{1,65000})$/u, 'a script that begins with #! (at most 65000 characters, no NUL)');

/** Returns the script as bytes. */
export const aScript: FieldCheck<string> = (name, value) => utf8Bytes(scriptText(name, value));

export const someMinutes: FieldCheck<number> = (name, value) => {
  const number = aNumber(name, value);
  if (!Number.isInteger(number) || number < 1 || number > 60) return badInput(`${name} is not between 1 and 60`);
  return number;
};

export const aPort: FieldCheck<number> = (name, value) => {
  const number = aNumber(name, value);
  if (!Number.isInteger(number) || number < 1 || number > 65_535) return badInput(`${name} is not a port (1 to 65535)`);
  return number;
};

const aLine = aText(/^([\x20-\x7e]{1,16384})$/, 'one line of printable ASCII');
export const someLines: FieldCheck<readonly string[]> = (name, value) => {
  if (!Array.isArray(value)) return badInput(`${name} is not a list`);
  if (value.length > 200) return badInput(`${name} has more than 200 lines`);
  return value.map((item, index) => aLine(`${name}[${index}]`, item));
};

const ANY_TEXT = /^(.*)$/s;
/** Returns a path inside a container as bytes. */
export const aPath: FieldCheck<string> = (name, value) => {
  const pathText = aText(ANY_TEXT, 'a path')(name, value);
  const length = [...pathText].length;
  if (length < 1 || length > 4096) return badInput(`${name} is not a path`);
  return checkedPath(name, utf8Bytes(pathText));
};

/** A path that is not UTF-8 comes in base64. */
export const aPath64: FieldCheck<string> = (name, value) => {
  const base64 = aText(
    /^((?:[A-Za-z0-9+/]{4})+(?:[A-Za-z0-9+/]{2}==|[A-Za-z0-9+/]{3}=)?|[A-Za-z0-9+/]{2}==|[A-Za-z0-9+/]{3}=)$/,
    'base64',
  )(name, value);
  return checkedPath(name, Buffer.from(base64, 'base64').toString('latin1'));
};

function checkedPath(name: string, bytes: string): string {
  if (!bytes.startsWith('/')) return badInput(`${name} is not absolute`);
  if (/[\0\n\r]/.test(bytes)) return badInput(`${name} has a NUL or a line break`);
  if (bytes.length > 4000) return badInput(`${name} is longer than 4000 bytes`);
  if (bytes !== '/' && /\/\/|\/\.\.?\//.test(`${bytes}/`)) return badInput(`${name} has an empty part, or . or ..`);
  if (/^(?:\/[^/]+)*\/\.zfs\//.test(`${bytes}/`)) return badInput(`${name} goes into .zfs: name the snapshot in from`);
  if (bytes.split('/').some((part) => part.length > 255)) return badInput(`${name} has a part longer than 255 bytes`);
  return bytes;
}

export const aVersion = aText(/^(?!\.\.?$)([\w.: -]{1,255}|@live)$/, 'live or the name of a snapshot');
export const aVolume = aText(
  /^((?:[A-Za-z][\w.-]{0,99}:)?(?:subvol|basevol)-[1-9][0-9]{2,8}-[\w.:-]{1,200})$/,
  'a volume (local-zfs:subvol-103-disk-0)',
);
export const aStorage = aText(/^([A-Za-z][A-Za-z0-9_.-]{0,99})$/, 'the id of a storage');
export const aStamp = aText(/^(20[0-9]{6}T[0-9]{6}Z)$/, 'a UTC time (20261121T003152Z)');
export const aGuid = aText(/^([0-9]{1,20})$/, 'the guid of a snapshot, in quotes');
export const keepOrRemove = aText(/^(keep|remove)$/, 'keep or remove');

export const adoptOrRelease = aText(/^(adopt|release)$/, 'adopt or release');

export const aMac = aText(/^([0-9A-F]{2}(?::[0-9A-F]{2}){5})$/, 'a MAC address (BC:24:11:00:01:03)');

/** Checks the fields in the order of their names. Unknown fields and missing required ones end the call. */
export function checkedArgs(
  verb: string,
  needs: FieldChecks,
  may: FieldChecks,
  args: Readonly<Record<string, unknown>>,
): Record<string, unknown> {
  const table = { ...needs, ...may };
  for (const name of Object.keys(args))
    if (!Object.hasOwn(table, name)) badInput(`${verb} has no field named ${oneLine(utf8Bytes(name))}`);
  const checked: Record<string, unknown> = {};
  const checks = Object.entries(table).sort(([a], [b]) => compareBytes(a, b));
  for (const [name, check] of checks) {
    if (Object.hasOwn(args, name)) checked[name] = check(name, args[name]);
    else if (Object.hasOwn(needs, name)) badInput(`${verb} needs the field ${name}`);
  }
  return checked;
}
