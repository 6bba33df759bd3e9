import { MINUTE, toMs } from '../../../src/core/basics/time-units.ts';
import type { Guest } from '../../../src/core/cluster/cluster.ts';
import type { ReadContext } from '../../../src/core/commands/command.ts';
import { fail } from '../../../src/core/failure.ts';
import type { FilePath, FileVersions } from '../../../src/core/node-program/nodes.ts';
import { cardText, commandText } from '../../../src/core/text/card-text.ts';
import { formatDuration, formatPercent } from '../../../src/core/text/format.ts';
import { backupVersionName, isVzdumpFile } from './backups.ts';
import { type OpeningContext, whileOpening } from './opening-progress.ts';

/** The node program gives up after half an hour, and says so. This limit is for a node that never does. */
const TIME_LIMIT = 35 * MINUTE;
/** The node holds each answer back for some seconds by itself. */
const PAUSE_MS = 250;

/** What people call a snapshot or vzdump file that its node knows as `from`. */
export const shownVersionName = (from: string): string =>
  isVzdumpFile(from) ? backupVersionName({ volid: from }) : from;

export const needsOpening = (from: string, { unopened = [] }: FileVersions): boolean =>
  isVzdumpFile(from) || unopened.some((snapshot) => snapshot.from === from);

/**
 * Has the container's node open a snapshot or a vzdump file. What it took out of such a file it keeps for a while, so
 * further questions about the same path are quick.
 */
export function openVersionOnNode(
  { node, vmid }: Pick<Guest, 'node' | 'vmid'>,
  path: FilePath,
  from: string,
  context: OpeningContext & Pick<ReadContext, 'nodes'>,
): Promise<FileVersions> {
  const { clock, nodes } = context;
  const name = shownVersionName(from);
  const deadline = clock.now() + toMs(TIME_LIMIT);
  const open = async (onProgress: (fraction: number) => void) => {
    for (;;) {
      const listing = await nodes.openVersion(node, vmid, path, from);
      if (!listing.opening) return listing;
      const fraction = listing.opening.read / Math.max(listing.opening.total, 1);
      if (clock.now() > deadline)
        fail('unavailable', {
          what: `${name} was not opened`,
          why: `${node} has read ${formatPercent(fraction)} of ${name} in ${formatDuration(TIME_LIMIT)}`,
          next: cardText`restore the backup as a new container: ${commandText('ct restore', { vmid, from })}`,
        });
      onProgress(fraction);
      await clock.wait(PAUSE_MS);
    }
  };
  const whySlow = isVzdumpFile(from) ? `${node} has to read the whole backup. A large one takes minutes.` : undefined;
  return whileOpening(context, name, open, whySlow);
}
