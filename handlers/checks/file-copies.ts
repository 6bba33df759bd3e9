import { type CheckContext, defineCheck } from '../../src/core/changes/check.ts';
import type { NodeReader } from '../../src/core/nodes.ts';
import type { Risk } from '../../src/core/plan.ts';
import { whyCopyStaysOpen } from '../file/parts/copy-beside.ts';
import { refusedAs } from '../parts/guests.ts';
import { shownPath } from '../parts/paths.ts';
import { type FileMove, fileMoves, type Item } from './parts/file-moves.ts';
import { loadingFolder } from './parts/loading-folders.ts';

/**
 * A restore and its undo leave one version beside the other, under a longer name. A web server sends
 * `wp-config.php.restored-…` as text, and nginx loads a second copy of a site and then does not start.
 */
export const fileCopies = defineCheck({
  name: 'file-copies',
  kinds: ['restore-file', 'undo-file'],
  async look(_changes, context) {
    const looks = (await fileMoves(context)).map(async (move) => {
      if (!move.aside) return [];
      return [...(await readable(move, move.aside, context.nodes)), ...loaded(move, context)];
    });
    return { risks: (await refusedAs(context.what, () => Promise.all(looks))).flat() };
  },
});

async function readable({ guest }: FileMove, copy: Item, nodes: NodeReader): Promise<readonly Risk[]> {
  const why = await whyCopyStaysOpen(copy, guest.node, nodes);
  const readers = readersOf(copy);
  if (why === undefined || readers === undefined) return [];
  const says = `The copy beside it can be READ by ${readers}, since ${why}. A web server may send it as text.`;
  return [{ code: 'copy-readable', vmid: guest.vmid, says }];
}

/** Who can read it besides root. */
function readersOf({ type, mode, uid, gid }: Item): string | undefined {
  if (type === 'symlink') return 'all who can read what it leads to';
  const bits = Number.parseInt(mode, 8);
  // Whoever may enter a folder can read what is in it, by its name.
  const reading = type === 'directory' ? 0o5 : 0o4;
  if (bits & reading) return `every account (mode ${mode})`;
  const readers = [...(uid === 0 ? [] : [`uid ${uid}`]), ...((bits >> 3) & reading ? [`gid ${gid}`] : [])];
  return readers.length > 0 ? `${readers.join(' and ')} (mode ${mode})` : undefined;
}

function loaded({ guest, path }: FileMove, { label, plan, sees }: CheckContext): readonly Risk[] {
  const folder = loadingFolder(shownPath(path));
  if (folder === undefined) return [];
  const there = sees(guest.vmid) ? folder : 'a folder';
  const where = guest.vmid === plan.target.vmid ? folder : `${there} of ${label(guest)}`;
  const says = `A program may load EVERY file in ${where}, the copy beside it too, and then fail or do things twice. Move the copy away before its next reload.`;
  return [{ code: 'copy-loaded', vmid: guest.vmid, says }];
}
