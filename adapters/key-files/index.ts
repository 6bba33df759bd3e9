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
export type Purpose = 'factor' | 'audit';

const BYTES = 32;

/**
 * The key of a purpose, 32 random bytes, out of the folder `keys:` names. It is kept apart from the store, so that whoever
 * gets hold of the one has nothing without the other. Made where there is none, unless something was made with it
 * before (`used`): a new key could not read that, and would hide that the old one is lost. Throws Failed when it is
 * missing, damaged, or open to other accounts of the machine; `lost` says what to do when no backup has it.
 */
export function openKey(directory: string, purpose: Purpose, used = false, lost = ''): Buffer {
  const file = join(directory, `${purpose}.key`);
  return readKey(directory, file) ?? (used ? missing(file, lost) : makeKey(directory, file));
}

/** Whether there is one; whoever opens a key where there is none makes it. */
export const hasKey = (directory: string, purpose: Purpose): boolean => existsSync(join(directory, `${purpose}.key`));

const PURPOSES: readonly Purpose[] = ['factor', 'audit'];

/** The keys there are, as they stand in their files, for a backup that is kept apart from that of the store. */
export function keysIn(directory: string): Readonly<Partial<Record<Purpose, string>>> {
  const found = PURPOSES.map((purpose) => [purpose, readKey(directory, join(directory, `${purpose}.key`))] as const);
  return Object.fromEntries(found.flatMap(([purpose, key]) => (key ? [[purpose, key.toString('hex')]] : [])));
}

/** Puts keys back where there are none. Throws Failed before it changes anything when another one is there. */
export function putKeys(directory: string, keys: Readonly<Partial<Record<Purpose, string>>>): void {
  const there = keysIn(directory);
  for (const purpose of PURPOSES)
    if (keys[purpose] !== undefined && there[purpose] !== undefined && keys[purpose] !== there[purpose])
      refuse(join(directory, `${purpose}.key`), 'another key is there already', 'move it away if nothing needs it');
  for (const purpose of PURPOSES) {
    const key = keys[purpose];
    if (key !== undefined && there[purpose] === undefined) makeKey(directory, join(directory, `${purpose}.key`), key);
  }
}

function readKey(directory: string, file: string): Buffer | undefined {
  let opened: number;
  try {
    opened = openSync(file, 'r');
  } catch (error) {
    const { code } = error as NodeJS.ErrnoException;
    if (code === 'ENOENT') return undefined;
    return refuse(file, `it cannot be read (${code ?? 'no reason given'})`, 'let the account that runs Bascule own it');
  }
  try {
    // A folder others may write to lets them put a key of theirs in its place.
    if (statSync(directory).mode & 0o022)
      refuse(file, `other accounts may write to ${directory}`, `chmod 700 ${directory}`);
    if (fstatSync(opened).mode & 0o077)
      refuse(file, 'other accounts of this machine may read it', `chmod 600 ${file}, and ask who could have read it`);
    const text = readFileSync(opened, 'utf8').trim();
    if (!new RegExp(`^[0-9a-f]{${2 * BYTES}}$`).test(text))
      refuse(file, `it does not hold ${2 * BYTES} hexadecimal digits`, 'put it back from your backup');
    return Buffer.from(text, 'hex');
  } finally {
    closeSync(opened);
  }
}

/** Whole or not at all, and one key for two processes that begin at once. */
function makeKey(directory: string, file: string, key = randomBytes(BYTES).toString('hex')): Buffer {
  const draft = `${file}.${randomBytes(6).toString('hex')}`;
  try {
    mkdirSync(directory, { recursive: true, mode: 0o700 });
    const opened = openSync(draft, 'wx', 0o600);
    try {
      writeSync(opened, `${key}\n`);
      fsyncSync(opened);
    } finally {
      closeSync(opened);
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
  return readKey(directory, file) ?? missing(file, '');
}

const missing = (file: string, lost: string): never =>
  refuse(
    file,
    'it is missing, and what was made with it cannot be read without it',
    `put it back from your backup; with several bots, every machine needs the same one${lost && `; ${lost}`}`,
  );

function refuse(file: string, why: string, next: string): never {
  return fail('bad-input', { what: `The key ${file} was not used`, why, next });
}
