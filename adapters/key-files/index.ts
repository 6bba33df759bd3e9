import { randomBytes } from 'node:crypto';
import {
  closeSync,
  existsSync,
  fstatSync,
  fsyncSync,
  linkSync,
  mkdirSync,
  openSync,
  readFileSync,
  statSync,
  unlinkSync,
  writeSync,
} from 'node:fs';
import { join } from 'node:path';
import { fail } from '../../src/core/failure.ts';

/** What a key is for; each purpose has a file of its own, `<purpose>.key`. */
export type KeyPurpose = 'factor' | 'audit';

const KEY_BYTES = 32;

/**
 * Reads the key for a purpose, 32 random bytes, from the folder that `keys:` names. Keys are kept apart from the store,
 * so that a thief of either has nothing without the other. A missing key is made, unless something depends on it
 * (`isInUse`): a new key could not read that, and would hide that the old one is lost. Throws Failed when the key is
 * missing, damaged, or open to other accounts of the machine. `adviceIfLost` says what to do when no backup has it.
 */
export function openKeyFile(directory: string, purpose: KeyPurpose, isInUse = false, adviceIfLost = ''): Buffer {
  const file = keyFile(directory, purpose);
  const key = readKey(directory, file);
  if (key) return key;
  if (isInUse) return failMissing(file, adviceIfLost);
  return makeKey(directory, file);
}

/** Unlike {@link openKeyFile}, this never makes a key. */
export const hasKeyFile = (directory: string, purpose: KeyPurpose): boolean => existsSync(keyFile(directory, purpose));

const PURPOSES: readonly KeyPurpose[] = ['factor', 'audit'];

const keyFile = (directory: string, purpose: KeyPurpose): string => join(directory, `${purpose}.key`);

/** Returns the existing keys in hex, for a backup that is kept apart from that of the store. */
export function exportKeyFiles(directory: string): Readonly<Partial<Record<KeyPurpose, string>>> {
  const keys: Partial<Record<KeyPurpose, string>> = {};
  for (const purpose of PURPOSES) {
    const key = readKey(directory, keyFile(directory, purpose));
    if (key) keys[purpose] = key.toString('hex');
  }
  return keys;
}

/** Restores the keys that are missing. When a different key is there, it throws Failed before it changes anything. */
export function restoreKeyFiles(directory: string, keys: Readonly<Partial<Record<KeyPurpose, string>>>): void {
  const existing = exportKeyFiles(directory);
  for (const purpose of PURPOSES)
    if (keys[purpose] !== undefined && existing[purpose] !== undefined && keys[purpose] !== existing[purpose])
      refuse(keyFile(directory, purpose), 'another key is there already', 'move it away if nothing needs it');
  for (const purpose of PURPOSES) {
    const key = keys[purpose];
    if (key !== undefined && existing[purpose] === undefined) makeKey(directory, keyFile(directory, purpose), key);
  }
}

function readKey(directory: string, file: string): Buffer | undefined {
  let descriptor: number;
  try {
    descriptor = openSync(file, 'r');
  } catch (error) {
    const { code } = error as NodeJS.ErrnoException;
    if (code === 'ENOENT') return undefined;
    return refuse(file, `it cannot be read (${code ?? 'no reason given'})`, 'let the account that runs Bascule own it');
  }
  try {
    // A folder others may write to lets them put a key of theirs in its place.
    if (statSync(directory).mode & 0o022)
      refuse(file, `other accounts may write to ${directory}`, `chmod 700 ${directory}`);
    if (fstatSync(descriptor).mode & 0o077)
      refuse(file, 'other accounts of this machine may read it', `chmod 600 ${file}, and ask who could have read it`);
    const text = readFileSync(descriptor, 'utf8').trim();
    if (!new RegExp(`^[0-9a-f]{${2 * KEY_BYTES}}$`).test(text))
      refuse(file, `it does not hold ${2 * KEY_BYTES} hexadecimal digits`, 'put it back from your backup');
    return Buffer.from(text, 'hex');
  } finally {
    closeSync(descriptor);
  }
}

/**
 * It links a finished draft into place, so no key is half written, and two processes that start at once get the same
 * key.
 */
function makeKey(directory: string, file: string, key = randomBytes(KEY_BYTES).toString('hex')): Buffer {
  const draft = `${file}.${randomBytes(6).toString('hex')}`;
  try {
    mkdirSync(directory, { recursive: true, mode: 0o700 });
    const descriptor = openSync(draft, 'wx', 0o600);
    try {
      writeSync(descriptor, `${key}\n`);
      fsyncSync(descriptor);
    } finally {
      closeSync(descriptor);
    }
    try {
      linkSync(draft, file);
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code !== 'EEXIST') throw error;
    } finally {
      unlinkSync(draft);
    }
  } catch (error) {
    refuse(
      file,
      `it cannot be made (${(error as NodeJS.ErrnoException).code ?? 'no reason given'})`,
      'keys: in the config names its folder',
    );
  }
  return readKey(directory, file) ?? failMissing(file, '');
}

const failMissing = (file: string, adviceIfLost: string): never =>
  refuse(
    file,
    'it is missing, and what was made with it cannot be read without it',
    `put it back from your backup; with several bots, every machine needs the same one${adviceIfLost && `; ${adviceIfLost}`}`,
  );

function refuse(file: string, why: string, next: string): never {
  return fail('bad-input', { what: `The key ${file} was not used`, why, next });
}
