import { existsSync, linkSync, mkdirSync, mkdtempSync, readdirSync, renameSync, rmdirSync } from 'node:fs';
import { join } from 'node:path';
import { hasKeyFile, type KeyPurpose, openKeyFile, restoreKeyFiles } from './index.ts';

/** A replaced key stays in `replaced/<purpose>/<n>/`, because what it signed must still be checked with it. */

const replacedFolder = (directory: string, purpose: KeyPurpose): string => join(directory, 'replaced', purpose);

/** Returns the current key and all earlier ones, newest first. It never makes a key, so the list may be empty. */
export function currentAndReplacedKeys(directory: string, purpose: KeyPurpose): readonly Buffer[] {
  if (!hasKeyFile(directory, purpose)) return [];
  const folder = replacedFolder(directory, purpose);
  const numbers = existsSync(folder) ? readdirSync(folder).map(Number) : [];
  numbers.sort((a, b) => b - a);
  const current = openKeyFile(directory, purpose, true);
  const replaced = numbers.map((number) => openKeyFile(join(folder, String(number)), purpose, true));
  return [current, ...replaced];
}

/** Replaces the current key with a new one in one atomic step, and keeps the old one. */
export function rotateKeyFile(directory: string, purpose: KeyPurpose): Buffer {
  openKeyFile(directory, purpose, true);
  const folder = replacedFolder(directory, purpose);
  mkdirSync(folder, { recursive: true, mode: 0o700 });
  const lastNumber = Math.max(0, ...readdirSync(folder).map(Number));
  const oldKeyFolder = join(folder, String(lastNumber + 1));
  mkdirSync(oldKeyFolder, { mode: 0o700 });
  linkSync(join(directory, `${purpose}.key`), join(oldKeyFolder, `${purpose}.key`));
  const draft = mkdtempSync(join(directory, 'new-'));
  const key = openKeyFile(draft, purpose);
  renameSync(join(draft, `${purpose}.key`), join(directory, `${purpose}.key`));
  rmdirSync(draft);
  return key;
}

/**
 * Restores replaced keys from a backup. They come newest first, as {@link currentAndReplacedKeys} lists them after the
 * current one.
 */
export function restoreReplacedKeys(directory: string, purpose: KeyPurpose, keys: readonly string[]): void {
  for (const [index, key] of keys.toReversed().entries())
    restoreKeyFiles(join(replacedFolder(directory, purpose), String(index + 1)), { [purpose]: key });
}
