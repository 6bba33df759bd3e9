import {
  closeSync,
  constants,
  existsSync,
  fchownSync,
  fstatSync,
  lstatSync,
  openSync,
  readdirSync,
  readlinkSync,
  realpathSync,
  statSync,
} from 'node:fs';
import { basename, dirname, join, relative } from 'node:path';
import type { Config } from '../config/schema.ts';
import { fail } from '../core/failure.ts';
import { asOwnerOfStore } from './without-root.ts';

/**
 * Runs `work` on the bot's files as the bot's account. Where root has to do it, what root created is handed to that
 * account, which could not read it otherwise. The owner of the files, or else of their folder, is taken for that
 * account. Throws Failed, with `what`, for anybody but root and that account.
 */
export async function withBotFileOwnership<T>(
  { keys, store }: Pick<Config, 'keys' | 'store'>,
  what: string,
  work: () => Promise<T>,
): Promise<T> {
  const paths = 'file' in store ? ([store.file, keys] as const) : ([keys] as const);
  const places = paths.map(placeOf);
  const { uid, gid } = statSync(nearestExistingPath(paths[0]));
  const currentUid = process.getuid?.();
  const existingPath = paths.find((botPath) => existsSync(botPath));
  if (currentUid !== undefined && currentUid !== 0 && currentUid !== uid && existingPath !== undefined)
    fail('bad-input', {
      what,
      why: `${existingPath} belongs to another account, which could not read the new files`,
      next: 'run this command as root, or as the account of the bot',
    });
  return asOwnerOfStore({ keys, store }, async () => {
    try {
      return await work();
    } finally {
      if (process.geteuid?.() === 0 && uid !== 0) {
        const candidates = places.flatMap(({ path, existingBefore }) => [
          ...newFoldersAbove(path, existingBefore),
          ...filesOf(path),
        ]);
        for (const path of candidates) handOver(path, uid, gid);
      }
    }
  });
}

/** Links above the path, such as the one that systemd makes for `DynamicUser`, are resolved here and never again. */
function placeOf(given: string): { readonly path: string; readonly existingBefore: string } {
  const folder = nearestExistingPath(dirname(given));
  const path = join(realpathSync(folder), relative(folder, given));
  return { path, existingBefore: nearestExistingPath(path) };
}

/**
 * The bot may be running, and could turn a folder into a link to /etc after it was listed. So the file is opened first,
 * and Linux says where the open file really is.
 */
export function handOver(path: string, uid: number, gid: number): void {
  const stat = lstatSync(path, { throwIfNoEntry: false });
  if (stat?.uid !== 0 || stat.isSymbolicLink()) return;
  const file = openSync(path, constants.O_RDONLY | constants.O_NOFOLLOW | constants.O_NONBLOCK);
  try {
    const isInPlace = process.platform !== 'linux' || readlinkSync(`/proc/self/fd/${file}`) === path;
    if (isInPlace && fstatSync(file).uid === 0) fchownSync(file, uid, gid);
  } finally {
    closeSync(file);
  }
}

/** Returns the path if it exists, and else the first folder above it that does. */
function nearestExistingPath(path: string): string {
  if (existsSync(path)) return path;
  return nearestExistingPath(dirname(path));
}

/** Lists the folders above a path that were not there before. */
function newFoldersAbove(path: string, existingBefore: string): readonly string[] {
  const parent = dirname(path);
  if (parent.length <= existingBefore.length) return [];
  return [parent, ...newFoldersAbove(parent, existingBefore)];
}

/** Lists a folder with all that is in it, or a database with the files that SQLite and the bot keep beside it. */
function filesOf(path: string): readonly string[] {
  if (!existsSync(path)) return [];
  if (lstatSync(path).isDirectory()) return [path, ...listRecursively(path)];
  const database = basename(path);
  return readdirSync(dirname(path))
    .filter((name) => name.startsWith(database) && SIDE_FILE_SUFFIX.test(name.slice(database.length)))
    .map((name) => join(dirname(path), name));
}

const SIDE_FILE_SUFFIX = /^(?:\.lock|\.factors)?(?:-wal|-shm|-journal)?$/;

// `recursive: true` is not used, because it follows links.
const listRecursively = (folder: string): readonly string[] =>
  readdirSync(folder, { withFileTypes: true }).flatMap((entry) => {
    const path = join(folder, entry.name);
    return entry.isDirectory() ? [path, ...listRecursively(path)] : [path];
  });
