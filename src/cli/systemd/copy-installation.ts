import {
  chmodSync,
  closeSync,
  cpSync,
  existsSync,
  fsyncSync,
  mkdirSync,
  openSync,
  readFileSync,
  realpathSync,
  renameSync,
  rmSync,
  statSync,
  writeFileSync,
} from 'node:fs';
import { basename, dirname, join, resolve } from 'node:path';
import { backup, DatabaseSync } from 'node:sqlite';
import { enrolmentsFile } from '../../../adapters/store/enrolments.ts';
import { lockStoreFile } from '../../../adapters/store/sqlite.ts';
import { envFileOf } from '../../config/env-file.ts';
import { SECRET_REFERENCE } from '../../config/file-permissions.ts';
import type { Config } from '../../config/schema.ts';
import { fail } from '../../core/failure.ts';
import { decodeText } from '../../core/text/decode-text.ts';
import { writeSecret } from '../init/write-config.ts';
import { settingAt, withSetting } from '../init/yaml-text.ts';
import { treeOf } from './account.ts';
import { readMoveNote } from './installed.ts';
import { pathSettingsOf, secretReferencesIn } from './named-files.ts';
import { isInside, servicePlaces } from './places.ts';
import { planRetirement } from './retire-originals.ts';

/**
 * This file moves an installation to the places of the service. Everything is copied first, and the old one is
 * untouched until its config is deleted. So a move that fails before that can be repeated, and one that fails after
 * it is finished by the next.
 */

export interface OldInstallation {
  /** The whole path of its config. */
  readonly file: string;
  readonly config: Config;
}

const NOT_INSTALLED = 'The service was not installed';

const storeFileOf = ({ store }: Config): string | undefined => ('file' in store ? store.file : undefined);

/** Throws Failed if the places of the service hold anything but an unfinished copy of this very installation. */
export function assertPlacesAreFree({ file, config }: OldInstallation): void {
  if (readMoveNote()?.config === file) return;
  const places = servicePlaces();
  const ours = [file, envFileOf(file), storeFileOf(config), config.keys];
  const taken = [places.store, places.keys, places.config, envFileOf(places.config), places.unit].find(
    (path) => existsSync(path) && !ours.includes(path),
  );
  if (taken === undefined) return;
  fail('conflict', {
    what: NOT_INSTALLED,
    why: `${taken} belongs to another installation, which is never overwritten`,
    next: `to go on with that one, add --config ${places.config}. Else stop it, and move ${places.unit}, ${places.configFolder} and ${places.stateFolder} away`,
  });
}

/** No bot can start on the old store until the lock is released. Throws Failed if one runs. */
export function lockOldStore({ config }: OldInstallation): { release(): void } | undefined {
  const store = storeFileOf(config);
  if (store === undefined || !existsSync(store)) return undefined;
  return (
    lockStoreFile(store) ??
    fail('conflict', {
      what: NOT_INSTALLED,
      why: `a bot runs on ${store}, and would go on writing there after the copy`,
      next: 'stop it with Ctrl-C where it runs, then type the same again',
    })
  );
}

/** Copies store, keys, secrets and named files, and writes the config that names the copies. */
export async function copyInstallation(old: OldInstallation, carryFile: (path: string) => string): Promise<void> {
  const places = servicePlaces();
  const store = storeFileOf(old.config);
  mkdirSync(places.configFolder, { recursive: true, mode: 0o750 });
  mkdirSync(places.stateFolder, { recursive: true, mode: 0o700 });
  writeDurably(places.moveNote, JSON.stringify(planRetirement(old.file, old.config)));
  if (store !== undefined && store !== places.store) {
    await copyDatabase(store, places.store);
    await copyDatabase(enrolmentsFile(store), enrolmentsFile(places.store));
  }
  if (old.config.keys !== places.keys && existsSync(old.config.keys)) {
    cpSync(old.config.keys, places.keys, { recursive: true, dereference: true });
    chmodSync(places.keys, 0o700);
  }
  const text = decodeText(readFileSync(old.file));
  carrySecrets(old.file, text);
  writeDurably(places.config, withPlacesOfService(text, old, carryFile));
}

/** SQLite's own backup also takes what a killed bot left in the write-ahead log. */
async function copyDatabase(from: string, to: string): Promise<void> {
  for (const suffix of ['', '-wal', '-shm']) rmSync(`${to}${suffix}`, { force: true });
  if (!existsSync(from)) return;
  const source = new DatabaseSync(from, { timeout: 5000 });
  try {
    await backup(source, to);
  } finally {
    source.close();
  }
  chmodSync(to, 0o600);
}

/** A secret that only this shell has would be missing in the service. */
function carrySecrets(oldConfig: string, text: string): void {
  const from = envFileOf(oldConfig);
  const to = envFileOf(servicePlaces().config);
  if (from !== to) writeDurably(to, existsSync(from) ? decodeText(readFileSync(from)) : '');
  for (const name of secretReferencesIn(text, 'env')) {
    const value = process.env[name]?.trim();
    if (value) writeSecret(to, name, value);
  }
}

function withPlacesOfService(original: string, old: OldInstallation, carryFile: (path: string) => string): string {
  const places = servicePlaces();
  const folder = dirname(old.file);
  const secretFiles = secretReferencesIn(original, 'file');
  let text = original.replaceAll(SECRET_REFERENCE, (whole, kind: string, name: string) => {
    if (kind.toLowerCase() !== 'file' || !secretFiles.includes(name)) return whole;
    return `\${file:${carryFile(resolve(folder, name))}}`;
  });
  const newPlaceOf = (setting: string, path: string): string => {
    if (setting === 'store.file') return places.store;
    if (setting === 'keys') return places.keys;
    if (setting === 'audit.anchor.file') return carryAnchor(path, folder);
    return carryFile(path);
  };
  for (const { setting, path } of pathSettingsOf(old.config)) {
    const place = newPlaceOf(setting.join('.'), path);
    const written = settingAt(text, setting);
    const isRight =
      typeof written === 'string' && resolve(places.configFolder, written) === resolve(places.configFolder, place);
    if (!isRight) text = withSetting(text, setting, place);
  }
  return withDatabaseFiles(text, old.config, carryFile);
}

/** An anchor is on another disk on purpose, and stays there. One beside the config follows the store. */
function carryAnchor(anchor: string, oldFolder: string): string {
  const isOnSameDisk = existsSync(dirname(anchor)) && statSync(dirname(anchor)).dev === statSync(oldFolder).dev;
  if (!isInside(anchor, oldFolder) || !isOnSameDisk) return anchor;
  const copy = join(servicePlaces().stateFolder, basename(anchor));
  if (existsSync(anchor) && anchor !== copy) cpSync(anchor, copy, { dereference: true });
  return copy;
}

/** The address of a PostgreSQL store may name certificates. Its driver reads them from the current folder. */
function withDatabaseFiles(text: string, { store }: Config, carryFile: (path: string) => string): string {
  if (!('url' in store)) return text;
  const { config, configFolder } = servicePlaces();
  const url = store.url.replaceAll(/(?<=[?&]ssl(?:rootcert|cert|key)=)[^&]+/g, (name) => {
    const path = resolve(decodeURIComponent(name));
    return existsSync(path) ? encodeURI(resolve(configFolder, carryFile(path))) : name;
  });
  if (url === store.url) return text;
  writeSecret(envFileOf(config), 'BASCULE_STORE_URL', url);
  return withSetting(text, ['store', 'url'], '${env:BASCULE_STORE_URL}');
}

/** After a loss of power the file is whole, old or new. */
export function writeDurably(path: string, text: string, mode = 0o600): void {
  const draft = `${path}.part`;
  const file = openSync(draft, 'w', mode);
  try {
    writeFileSync(file, text);
    fsyncSync(file);
  } finally {
    closeSync(file);
  }
  chmodSync(draft, mode);
  renameSync(draft, path);
}

/** The originals may be deleted only when their copies would survive a loss of power. */
export function flushCopies(): void {
  const { configFolder, stateFolder, unit } = servicePlaces();
  const folders = [configFolder, stateFolder].map((folder) => realpathSync(folder));
  for (const path of [...folders.flatMap(treeOf), ...[...folders, unit].map(dirname)]) {
    const file = openSync(path, 'r');
    try {
      fsyncSync(file);
    } finally {
      closeSync(file);
    }
  }
}
