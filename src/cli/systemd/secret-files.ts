import { existsSync, readdirSync, readFileSync, realpathSync, statSync } from 'node:fs';
import { basename, dirname, join, resolve } from 'node:path';
import { parseDocument } from 'yaml';
import { envFileOf } from '../../config/env-file.ts';
import { asPlainYaml } from '../../config/pasted-yaml.ts';
import { whyYamlIsTooBig } from '../../config/yaml-limits.ts';
import { decodeText } from '../../core/text/decode-text.ts';
import { MAX_WRITTEN_FILE_BYTES } from '../../core/text/read-small-file.ts';
import { savedAnswersFileOf } from '../init/saved-answers.ts';
import { secretReferencesIn } from './named-files.ts';

/** This file knows the names under which the bot keeps secrets and data. */

const OUT_OF_REACH = ['ENOENT', 'ENOTDIR', 'EACCES', 'EPERM', 'ELOOP'];

/** Lists nothing for a folder that is absent, or closed to this account. */
function entriesOf(folder: string) {
  try {
    return readdirSync(folder, { withFileTypes: true });
  } catch (error) {
    if (OUT_OF_REACH.includes((error as NodeJS.ErrnoException).code ?? '')) return [];
    throw error;
  }
}

export const filesNamedAfter = (path: string, ending: RegExp): readonly string[] =>
  entriesOf(dirname(path))
    .filter((entry) => !entry.isDirectory() && entry.name.startsWith(basename(path)))
    .filter(({ name }) => ending.test(name.slice(basename(path).length)))
    .map(({ name }) => join(dirname(path), name));

/** Returns an empty text for a pipe, a device or anything else that the bot could not take for a config or a secret. */
export function readSmallText(path: string): string {
  try {
    const stat = statSync(path);
    return stat.isFile() && stat.size <= MAX_WRITTEN_FILE_BYTES ? decodeText(readFileSync(path)) : '';
  } catch {
    return '';
  }
}

/** The verb itself says what is wrong with a config. */
export function readLoosely(file: string): Readonly<Record<string, Readonly<Record<string, unknown>> | undefined>> {
  try {
    const text = asPlainYaml(readSmallText(file));
    if (whyYamlIsTooBig(text)) return {};
    return parseDocument(text, { logLevel: 'silent' }).toJS() ?? {};
  } catch {
    return {};
  }
}

export function storeFileIn(config: string): string | undefined {
  const { store } = readLoosely(config);
  if (store?.['url'] !== undefined) return undefined;
  const file = store?.['file'];
  return resolve(dirname(config), typeof file === 'string' ? file : 'var/bascule.sqlite');
}

function keysFolderIn(config: string): string {
  const keys: unknown = readLoosely(config)['keys'];
  return resolve(dirname(config), typeof keys === 'string' ? keys : 'var/keys');
}

/** `init` and editors leave copies with these endings. */
const COPY_ENDING = /^(\.old(-\d+)?|\.part|\.bak|\.orig|\.save|~)$/;

export const sideCopiesOf = (config: string): readonly string[] => [
  ...[config, envFileOf(config)].flatMap((file) => filesNamedAfter(file, COPY_ENDING)),
  ...[savedAnswersFileOf(config)].filter(existsSync),
];

export const STORE_ENDING = /^(\.factors|\.lock|\.readmit|\.selftest)?(-wal|-shm|-journal)?$/;

/** The folder of the keys may hold other things too. */
export function keyFilesIn(folder: string): readonly string[] {
  return ['audit', 'factor'].flatMap((purpose) => {
    const replaced = join(folder, 'replaced', purpose);
    const folders = [folder, ...entriesOf(replaced).map(({ name }) => join(replaced, name))];
    return folders.flatMap((inner) => filesNamedAfter(join(inner, `${purpose}.key`), /^(\.[0-9a-f]{12})?$/));
  });
}

/** Lists the SSH keys that have the name which `init` gives them. */
export const sshKeysIn = (folder: string): readonly string[] =>
  filesNamedAfter(join(folder, 'bascule_ed25519'), /^(?!.*\.pub$)[\w.-]*$/);

export const secretFilesNamedIn = (config: string): readonly string[] =>
  secretReferencesIn(readSmallText(config), 'file').map((name) => resolve(dirname(config), name));

const configsIn = (folder: string): readonly string[] =>
  entriesOf(folder)
    .filter(({ name }) => /(?<!\.example)\.ya?ml$/i.test(name))
    .map(({ name }) => join(folder, name))
    .filter((file) => readLoosely(file)['clusters'] !== undefined);

/** Returns a test for whether the bot of one of these configs needs a file, under whatever name. */
export function neededBy(configs: readonly string[], alsoNeeded: readonly string[] = []): (path: string) => boolean {
  const files = configs.flatMap((config) => {
    const store = storeFileIn(config);
    const data = store === undefined ? [] : filesNamedAfter(store, STORE_ENDING);
    return [config, envFileOf(config), ...secretFilesNamedIn(config), ...keyFilesIn(keysFolderIn(config)), ...data];
  });
  const needed = new Set([...files, ...alsoNeeded].filter(existsSync).map((file) => realpathSync(file)));
  return (path) => existsSync(path) && needed.has(realpathSync(path));
}

/** `init` gives all configs of one folder the same key file, so their bots may depend on each other's files. */
export function otherConfigsBeside(config: string): readonly string[] {
  const own = existsSync(config) ? realpathSync(config) : config;
  return configsIn(dirname(config)).filter((other) => realpathSync(other) !== own);
}
