import { posix } from 'node:path';
import { EXCLUDE_FILE, MOST_FOLDERS } from '../../../src/core/backups/exclude-files.ts';
import { toMs } from '../../../src/core/basics/time-units.ts';
import type { Fact } from '../../../src/core/chat/card.ts';
import type { GuestDetail } from '../../../src/core/cluster/cluster.ts';
import type { PlanContext } from '../../../src/core/commands/command.ts';
import { Failed, throwRefusal } from '../../../src/core/failure.ts';
import type { NodeReader } from '../../../src/core/node-program/nodes.ts';
import { asCode, cardText } from '../../../src/core/text/card-text.ts';
import { listAtMost } from '../../../src/core/text/format.ts';
import { quoted } from '../../../src/core/text/parts.ts';
import { outsideDeadline } from '../../../src/core/waiting/bystanders.ts';
import { mapWithLimit } from '../../../src/core/waiting/slices.ts';
import { within } from '../../../src/core/waiting/within.ts';

/**
 * The client of a Backup Server leaves out what a file `.pxarexclude` names, in that file's folder and below it. Such a
 * file may be anywhere, so the container's disks are listed for a short time.
 */

type BackupName = 'safety backup' | 'last backup';

const mayLack = (backup: BackupName) => `The ${backup} may lack`;
export const MAY_LACK = mayLack('safety backup');

const SEARCH_SECONDS = 5;
const FOLDERS_AT_ONCE = 4;
const MAX_NAMED = 3;

/** Refuses if such a file is seen to exclude data. Resolves a doubt for the plan if the search could not finish. */
export async function searchPxarExcludes(
  guest: GuestDetail,
  { nodes }: Pick<PlanContext, 'nodes'>,
  backup: BackupName = 'safety backup',
): Promise<Fact[]> {
  if (guest.type !== 'lxc') return [];
  // The run of a destroy also searches its backup.
  const files = backup === 'last backup' ? `files deeper than the upper ${MOST_FOLDERS} folders` : 'files';
  const doubt = (why: string): Fact[] => [
    { label: mayLack(backup), value: `what ${EXCLUDE_FILE} ${files} leave out, since ${why}`, stands: 'among-dangers' },
  ];
  if (!nodes.has(guest.node)) return doubt('the bot has no node account to search for them');
  const search = new Search(guest, nodes);
  const hasEnded = await within(
    toMs(SEARCH_SECONDS),
    outsideDeadline(() => search.run()),
  );
  const { excluded, gap } = search.stop();
  if (excluded.length > 0) refuse(guest, excluded, backup);
  if (gap !== undefined) return doubt(`the search for them failed: ${gap}`);
  return hasEnded ? [] : doubt(`the search for them took over ${SEARCH_SECONDS} s`);
}

/** `path` holds data, and `by` is the file that leaves it out. */
interface Excluded {
  readonly path: string;
  readonly by: string;
}

function refuse({ node, vmid }: GuestDetail, excluded: readonly Excluded[], backup: BackupName): never {
  const list = (paths: readonly string[]) => quoted(listAtMost(paths.toSorted(), MAX_NAMED));
  return throwRefusal('conflict', {
    why: cardText`A ${EXCLUDE_FILE} file keeps ${list(excluded.map(({ path }) => path))} out of the ${backup}, and Proxmox would delete that`,
    next: cardText`rename ${list(excluded.map(({ by }) => by))} in the container, and ask again. If it does not run, ${asCode(`pct mount ${vmid}`)} on ${node} shows its files`,
  });
}

class Search {
  readonly #guest: GuestDetail;
  readonly #nodes: NodeReader;
  readonly #excluded: Excluded[] = [];
  /** The patterns of each file, by its folder. */
  readonly #patterns = new Map<string, readonly Pattern[]>();
  readonly #endsAt = performance.now() + toMs(SEARCH_SECONDS);
  #gap: string | undefined;
  #isStopped = false;

  constructor(guest: GuestDetail, nodes: NodeReader) {
    this.#guest = guest;
    this.#nodes = nodes;
  }

  /** Goes down level by level, so that the files of a folder are known before what lies below it. */
  async run(): Promise<boolean> {
    const mounts = this.#guest.volumes.flatMap(({ mountpoint }) => (mountpoint ? posix.resolve('/', mountpoint) : []));
    const backedUp = this.#guest.volumes.filter(({ notBackedUp }) => !notBackedUp);
    // A file on the root disk applies to the mount points too.
    for (const root of backedUp
      .flatMap(({ mountpoint }) => (mountpoint ? posix.resolve('/', mountpoint) : []))
      .sort()) {
      let folders = [root];
      while (folders.length > 0 && !this.#isOver) {
        const below = await mapWithLimit(folders, (folder) => this.#searchOrNoteGap(folder), FOLDERS_AT_ONCE);
        folders = below.flat().filter((folder) => !mounts.includes(folder));
      }
    }
    return !this.#isOver;
  }

  stop() {
    this.#isStopped = true;
    return { excluded: [...this.#excluded], gap: this.#gap };
  }

  get #isOver(): boolean {
    return this.#isStopped || performance.now() > this.#endsAt;
  }

  async #searchOrNoteGap(folder: string): Promise<string[]> {
    try {
      return this.#isOver ? [] : await this.#search(folder);
    } catch (error) {
      if (!(error instanceof Failed)) throw error;
      this.#gap ??= error.why;
      return [];
    }
  }

  /** Resolves the subfolders that are still to be searched, where the node would not list so many names at once. */
  async #search(folder: string): Promise<string[]> {
    const { node, vmid } = this.#guest;
    const all = await this.#nodes.folderContents(node, vmid, { path: folder }, 'live');
    if (all) {
      await this.#judge(all.map(({ path }) => posix.join(folder, path)));
      return [];
    }
    if (this.#isOver) return [];
    const { names = [], whole } = await this.#nodes.show(node, vmid, { path: folder }, 'live');
    if (!whole) this.#gap ??= `${folder} has too many names`;
    await this.#judge(names.map(({ name }) => posix.join(folder, name)));
    return names.filter(({ type }) => type === 'directory').map(({ name }) => posix.join(folder, name));
  }

  async #judge(paths: readonly string[]): Promise<void> {
    const { node, vmid } = this.#guest;
    const isExcludeFile = (path: string) => path.endsWith(`/${EXCLUDE_FILE}`);
    for (const path of paths.filter(isExcludeFile)) {
      if (this.#isOver) return;
      const { text, whole } = await this.#nodes.show(node, vmid, { path }, 'live');
      if (text === undefined || !whole) this.#gap ??= `${path} could not be read in full`;
      this.#patterns.set(path.slice(0, -EXCLUDE_FILE.length), parsePatterns(text ?? ''));
    }
    for (const [folder, patterns] of this.#patterns) {
      const by = folder + EXCLUDE_FILE;
      for (const path of paths) {
        if (this.#isOver) return;
        if (this.#excluded.some((one) => one.by === by)) break;
        if (!path.startsWith(folder) || isExcludeFile(path)) continue;
        if (!patterns.some((pattern) => mayMatch(pattern, path.slice(folder.length - 1)))) continue;
        const { type, entries } = await this.#nodes.stat(node, vmid, { path }, 'live');
        if (type !== 'directory' || entries !== 0) this.#excluded.push({ path, by });
      }
    }
  }
}

/** The literal texts between the wildcards of a line. */
type Pattern = readonly string[];

/**
 * The container's root writes these lines, so none becomes a regular expression. Every wildcard counts as "anything", and
 * lines with `!` bring nothing back: a pattern may match more here than in a backup, but never less.
 */
export function parsePatterns(text: string): Pattern[] {
  // The node sends a carriage return, like any byte that is no text, as an escape.
  const lines = text.split(/\n|\\x0d/).map((line) => line.trim());
  return lines
    .filter((line) => line !== '' && !line.startsWith('#') && !line.startsWith('!'))
    .map((line) => (line.startsWith('/') ? line : `/**/${line}`))
    .map((line) => (line.length > 1 && line.endsWith('/') ? line.slice(0, -1) : line))
    .map((line) => line.replace(/(?:\/\*\*)+\//g, '*/').split(/[*?]|\[[^\]]{1,99}\]|\\x[0-9a-f]{2}|\\./));
}

/** `path` begins with a slash, at the folder of the pattern's file. */
export function mayMatch([first = '', ...rest]: Pattern, path: string): boolean {
  const last = rest.pop();
  if (last === undefined) return path === first;
  if (!path.startsWith(first) || !path.endsWith(last)) return false;
  let at = first.length;
  for (const text of rest) {
    const found = path.indexOf(text, at);
    if (found < 0) return false;
    at = found + text.length;
  }
  return at <= path.length - last.length;
}
