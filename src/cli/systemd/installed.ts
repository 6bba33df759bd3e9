import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { servicePlaces } from './places.ts';

/** This file reads the unit of the service, whether `bascule init --service` or a person wrote it. */

export const WRITTEN_BY_INIT = '# Written by bascule init --service';

export interface InstalledService {
  readonly config: string;
  /** A unit that a person wrote is never replaced. */
  readonly isWrittenByInit: boolean;
  /** systemd gives the bot the variables of these files. */
  readonly environmentFiles: readonly string[];
  /** These variables stand in the unit itself. */
  readonly environment: Readonly<Record<string, string>>;
  /** A drop-in names the program, so a new unit does not change it. */
  readonly isStartOverridden: boolean;
  /** The package that the unit starts, and the folder in which that was installed. */
  readonly programFolders: readonly string[];
  /** systemd reads these files for the bot. */
  readonly namedPaths: readonly string[];
}

/** The note says where an installation comes from while it is being moved. */
export interface MoveNote {
  readonly config: string;
  /** Each is deleted once its copy exists. A note of 0.4.0 or older has neither list. */
  readonly originals?: readonly { readonly path: string; readonly copy: string }[];
  /** All files with secrets that the config names, also those that are not Bascule's to delete. */
  readonly secrets?: readonly string[];
}

export function readMoveNote(): MoveNote | undefined {
  const { moveNote } = servicePlaces();
  if (!existsSync(moveNote)) return undefined;
  return JSON.parse(readFileSync(moveNote, 'utf8')) as MoveNote;
}

/** Returns undefined where there is no unit, and while a move has not yet given up the old config. */
export function findInstalledService(): InstalledService | undefined {
  const text = readUnitWithDropIns();
  if (text === undefined) return undefined;
  const note = readMoveNote();
  if (note && existsSync(note.config)) return undefined;
  const [command] = settingsNamed('ExecStart', text).slice(-1);
  if (command === undefined) return undefined;
  const words = splitUnitWords(command);
  const assignments = settingsNamed('Environment', text).flatMap(splitUnitWords);
  const environment = Object.fromEntries(assignments.map((word) => word.split(/=(.*)/s, 2)));
  // A unit that runs a container names a path in that container.
  if (words.some((word) => /(^|\/)(docker|podman)(-compose)?$/.test(word))) return undefined;
  const folder = settingsNamed('WorkingDirectory', text).at(-1)?.replace(/^-/, '') ?? '/';
  const config = resolve(folder, configOptionIn(words) ?? environment['BASCULE_CONFIG'] ?? 'bascule.yaml');
  const isWrittenByInit = text.startsWith(WRITTEN_BY_INIT);
  if (!isWrittenByInit && isAbsent(config)) return undefined;
  const environmentFiles = settingsNamed('EnvironmentFile', text).map((file) => file.replace(/^-/, ''));
  const credentials = settingsNamed('LoadCredential', text).map((value) => value.replace(/^[^:]*:/, ''));
  return {
    config,
    isWrittenByInit,
    environmentFiles,
    environment,
    isStartOverridden: /^[ \t]*ExecStart[ \t]*=[ \t]*$/m.test(text),
    programFolders: words.flatMap((word) => programFoldersOf(resolve(folder, word))),
    namedPaths: [...environmentFiles, ...credentials],
  };
}

function programFoldersOf(path: string): readonly string[] {
  const program = /^(.+)\/(?:bin\/bascule\.cjs|src\/main\.ts|node_modules\/\.bin\/bascule)$/.exec(path)?.[1];
  return program === undefined ? [] : [program, program.replace(/\/node_modules\/.*/, '')];
}

/** A file in a folder that this account may not enter is not absent. */
function isAbsent(file: string): boolean {
  try {
    readFileSync(file);
    return false;
  } catch (error) {
    return (error as NodeJS.ErrnoException).code !== 'EACCES';
  }
}

function readUnitWithDropIns(): string | undefined {
  const { unit, dropIns } = servicePlaces();
  if (!existsSync(unit)) return undefined;
  try {
    const names = existsSync(dropIns) ? readdirSync(dropIns).filter((name) => name.endsWith('.conf')) : [];
    const files = [unit, ...names.sort().map((name) => join(dropIns, name))];
    return files.map((file) => readFileSync(file, 'utf8').replaceAll(/\\\r?\n/g, ' ')).join('\n');
  } catch (error) {
    // A unit with secrets in it is root's alone. The bot that it starts must not fail for that.
    if ((error as NodeJS.ErrnoException).code === 'EACCES') return undefined;
    throw error;
  }
}

/** Lists the values of a setting. As in systemd, an empty one cancels those before it. */
function settingsNamed(name: string, unit: string): readonly string[] {
  const lines = unit.matchAll(new RegExp(`^[ \\t]*${name}[ \\t]*=(.*)$`, 'gm'));
  const values = [...lines].map(([, value = '']) => value.trim().replaceAll('%%', '%'));
  return values.slice(values.lastIndexOf('') + 1);
}

function splitUnitWords(line: string): readonly string[] {
  const words = line.match(/(?:"(?:\\.|[^"\\])*"|'[^']*'|[^\s"'])+/g) ?? [];
  return words.map((word) => word.replaceAll(/"((?:\\.|[^"\\])*)"|'([^']*)'/g, '$1$2').replaceAll(/\\(.)/g, '$1'));
}

function configOptionIn(words: readonly string[]): string | undefined {
  const index = words.lastIndexOf('--config');
  if (index >= 0) return words[index + 1];
  return words.findLast((word) => word.startsWith('--config='))?.slice('--config='.length);
}

export function serviceWithConfig(file: string): InstalledService | undefined {
  const service = findInstalledService();
  return service?.config === resolve(file) ? service : undefined;
}
