import type { Guest } from '../../../src/core/cluster/cluster.ts';
import type { ReadContext } from '../../../src/core/commands/command.ts';
import { throwRefusal } from '../../../src/core/failure.ts';
import type { FilePath, FileVersion } from '../../../src/core/node-program/nodes.ts';
import { attempt } from '../../cluster/reading/attempt.ts';
import { displayPath, splitPath } from '../../guest/file-paths.ts';

/** Many secrets have the mode 0644, and are guarded only by a folder above them, such as /root. */

type Nodes = Pick<ReadContext, 'nodes'>;

/**
 * Says why not every account of the guest is known to reach a path. It names the outermost such folder, and so tells
 * nothing of what that holds. `from` is the version in question. Without it, all versions of the folders count.
 */
export async function whyNotOpenToAll(
  guest: Guest,
  path: FilePath,
  from: string | undefined,
  context: Nodes,
): Promise<string | undefined> {
  const reasons = await Promise.all(foldersAbove(path).map((folder) => whyClosed(guest, folder, from, context)));
  return reasons.find((reason) => reason !== undefined);
}

/** The outermost comes first. The root is left out, since nothing would run without it. */
function foldersAbove(path: FilePath): readonly FilePath[] {
  const folder = splitPath(path)?.folder;
  return folder && splitPath(folder) ? [...foldersAbove(folder), folder] : [];
}

async function whyClosed({ node, vmid }: Guest, folder: FilePath, from: string | undefined, { nodes }: Nodes) {
  const shown = displayPath(folder);
  // Unlike `stat`, these do not count all that is in the folder.
  const listing = await attempt(() =>
    from === 'live' ? nodes.openVersion(node, vmid, folder, from) : nodes.versions(node, vmid, folder),
  );
  if ('failed' in listing) return `The mode of ${shown} is unknown: ${listing.failed}`;
  const { versions, troubles } = listing.value;
  const meant = versions.filter((version) => from === undefined || [from, 'live'].includes(version.from));
  const judged = meant.length > 0 ? meant : versions;
  if (judged.length === 0)
    return troubles[0] ? `The mode of ${shown} is unknown: ${troubles[0].why}` : `${shown} was not found`;
  if (judged.some(({ type }) => type === 'symlink')) return `${shown} is a symbolic link`;
  return judged.every(mayAllEnter) ? undefined : `${shown} is not open to all accounts`;
}

const mayAllEnter = ({ mode }: FileVersion): boolean => (Number.parseInt(mode, 8) & 0o001) !== 0;

/** Whoever may ask to restore a file has to choose among its versions, and reads its size and dates in the plan. */
export async function maySeeClosedFiles(guest: Guest, context: ReadContext): Promise<boolean> {
  if (context.may('file.contents', guest)) return true;
  if (!context.mayRun('file restore')) return false;
  const detail = await attempt(() => context.reader.guestDetail(guest));
  if ('failed' in detail) return false;
  return (await context.verdictFor('file restore', context.asker.id, detail.value)).answer !== 'denied';
}

/** It must come before any other look at the path, so that a viewer does not even learn whether the file exists. */
export async function assertMayKnowOf(guest: Guest, path: FilePath, context: ReadContext): Promise<void> {
  if (await maySeeClosedFiles(guest, context)) return;
  const why = await whyNotOpenToAll(guest, path, undefined, context);
  if (why === undefined) return;
  throwRefusal('forbidden', {
    why: `${why}. You may look up only what every account of the guest can reach`,
    next: 'check the path, or ask an operator',
  });
}
