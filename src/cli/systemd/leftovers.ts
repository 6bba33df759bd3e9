import { existsSync, realpathSync } from 'node:fs';
import { basename, dirname, join, relative, resolve } from 'node:path';
import { envFileOf } from '../../config/env-file.ts';
import { settingsWithInlineSecrets } from '../../config/file-permissions.ts';
import { writtenValuesIn } from '../../config/outline.ts';
import type { Config } from '../../config/schema.ts';
import { readEarlierFolders } from './earlier-folders.ts';
import { serviceWithConfig } from './installed.ts';
import { isInside, systemPath } from './places.ts';
import { MOVED_NOTICE } from './retire-originals.ts';
import {
  configsIn,
  entriesOf,
  filesNamedAfter,
  keyFilesIn,
  keysFolderIn,
  neededBy,
  otherConfigsBeside,
  readLoosely,
  readSmallText,
  STORE_ENDING,
  secretFilesNamedIn,
  sideCopiesOf,
  sshKeysIn,
  storeFileIn,
} from './secret-files.ts';

/**
 * Up to 0.2.0, people copied their files to the service by hand. Up to 0.4.0, `init` copied them and renamed the old
 * config and store. None of them recorded the old folder, so this file searches for it.
 */

export interface Leftovers {
  readonly folder: string;
  /** No config that was found needs these secrets and data. */
  readonly unused: readonly string[];
  /** These hold secrets of this bot, and belong to another config. It may be that of a standby. */
  readonly shared: readonly string[];
}

/** A shorter value could stand in another file by chance. */
const SHORTEST_SECRET = 12;

export function findServiceLeftovers(configFile: string, config: Config): readonly Leftovers[] {
  const file = resolve(configFile);
  const secrets = writtenValuesIn(config)
    .flatMap(({ value, setting }) => (setting.writeOnly && typeof value === 'string' ? [value.trim()] : []))
    .filter(({ length }) => length >= SHORTEST_SECRET);
  const holdsSecret = (path: string) => {
    const text = readSmallText(path);
    return secrets.some((secret) => text.includes(secret));
  };
  const home = realpathSync(dirname(file));
  const copies = sideCopiesOf(file).filter(
    (path) =>
      path.startsWith(envFileOf(file)) || holdsSecret(path) || settingsWithInlineSecrets(readLoosely(path)).length > 0,
  );
  const service = serviceWithConfig(file);
  // Store and keys may be named by variables, and a unit may hand the bot a file under another name.
  const store = 'file' in config.store ? filesNamedAfter(config.store.file, STORE_ENDING) : [];
  const isOurs = neededBy([file], [...store, ...keyFilesIn(config.keys), ...(service?.namedPaths ?? [])]);
  const isSpare = (path: string) => !isOurs(path);
  const oldStore = join(home, 'var/bascule.sqlite');
  if (movedStoreFiles(oldStore).length > 0)
    copies.push(...movedStoreFiles(oldStore), ...keyFilesIn(join(home, 'var/keys')));
  const secretNames = secretFilesNamedIn(file).map((path) => relative(dirname(file), path));
  const folders = service ? foldersToSearch(service.programFolders).filter((folder) => folder !== home) : [];
  const isOfAnotherBot = neededBy([...otherConfigsBeside(file), ...folders.flatMap(configsIn)]);
  const elsewhere = folders.map((folder): Leftovers => {
    const configs = configsIn(folder);
    // A move renames or deletes its store. Any other may be that of a bot whose config is elsewhere, or unreadable.
    const hasStore = setUpsIn(folder)
      .map(storeFileIn)
      .some((path) => path !== undefined && existsSync(path) && isSpare(path));
    const isAbandoned = configs.length === 0 && !hasStore;
    const named = secretNames.map((name) => join(folder, name)).filter(holdsSecret);
    const found = [...new Set([...filesOfSetUpsIn(folder), ...named, ...configs])].filter(
      (path) => isSpare(path) && mayBeNamedForDeletion(path, folder),
    );
    return {
      folder,
      unused: found.filter(
        (path) => !isOfAnotherBot(path) && (isAbandoned || holdsSecret(path) || MOVED.test(basename(path))),
      ),
      shared: found.filter((path) => isOfAnotherBot(path) && holdsSecret(path)),
    };
  });
  const spareCopies = copies.filter((path) => isSpare(path) && !isOfAnotherBot(path));
  return [{ folder: home, unused: spareCopies, shared: [] }, ...elsewhere].filter(
    ({ unused, shared }) => unused.length + shared.length > 0,
  );
}

/** Anybody may have written an old config or a link, so outside its folder only renamed files count. `.ssh` is a person's. */
function mayBeNamedForDeletion(path: string, folder: string): boolean {
  if (!existsSync(path) || /\/\.ssh\/|\p{Cc}/u.test(path)) return false;
  return isInside(realpathSync(path), folder) || MOVED.test(basename(path));
}

const MOVED = /(\.moved)+/;
const MOVED_CONFIG = /\.ya?ml(\.moved)+$/i;

const movedStoreFiles = (store: string): readonly string[] =>
  filesNamedAfter(store, /^(\.moved)+(\.factors|-wal|-shm)?$/);

const movedConfigsIn = (folder: string): readonly string[] =>
  entriesOf(folder)
    .filter(({ name }) => MOVED_CONFIG.test(name))
    .map(({ name }) => join(folder, name))
    .filter((file) => readLoosely(file)['clusters'] !== undefined || readSmallText(file) === MOVED_NOTICE);

/** The usual names count without a config too, since `init` told people to delete that one. */
const setUpsIn = (folder: string): readonly string[] => [
  join(folder, 'bascule.yaml'),
  ...movedConfigsIn(folder),
  ...configsIn(folder),
];

function filesOfSetUpsIn(folder: string): readonly string[] {
  const moved = movedConfigsIn(folder);
  const ofConfigs = setUpsIn(folder).flatMap((config) => {
    const formerName = config.replace(/(\.moved)+$/, '');
    const store = storeFileIn(config);
    const data = store === undefined ? [] : [...filesNamedAfter(store, STORE_ENDING), ...movedStoreFiles(store)];
    return [envFileOf(formerName), ...sideCopiesOf(formerName), ...keyFilesIn(keysFolderIn(config)), ...data];
  });
  return [...moved.filter((file) => readSmallText(file) !== MOVED_NOTICE), ...sshKeysIn(folder), ...ofConfigs];
}

/** People clone and install this many levels below these folders. */
export const SEARCHED_FOLDERS = { '/root': 2, '/home': 3, '/opt': 2, '/srv': 2, '/usr/local/src': 2 } as const;

function foldersToSearch(programFolders: readonly string[]): readonly string[] {
  const usual = Object.entries(SEARCHED_FOLDERS).flatMap(([top, depth]) => foldersBelow(systemPath(top), depth));
  const guessed = [process.cwd(), ...programFolders, ...usual].filter(hasTraceOfBascule);
  return [...new Set([...readEarlierFolders(), ...guessed].filter(existsSync).map((folder) => realpathSync(folder)))];
}

function foldersBelow(folder: string, depth: number): readonly string[] {
  if (depth === 0) return [folder];
  const inner = entriesOf(folder).filter((entry) => entry.isDirectory() && !/^(\.|node_modules$)/.test(entry.name));
  return [folder, ...inner.flatMap(({ name }) => foldersBelow(join(folder, name), depth - 1))];
}

const hasTraceOfBascule = (folder: string): boolean =>
  [...entriesOf(folder), ...entriesOf(join(folder, 'var'))].some(
    ({ name }) => /^bascule[._-]/.test(name) || MOVED_CONFIG.test(name),
  );
