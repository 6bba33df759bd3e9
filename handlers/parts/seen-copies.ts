import type { ReadContext } from '../../src/core/command.ts';
import { type SeenCopies, seenCopies } from '../../src/core/copies.ts';

/** Reads the ZFS copies that are made outside Proxmox, of the guests that the asker may see. */
export const copiesSeenBy = async ({ alerts, reader }: ReadContext): Promise<SeenCopies | undefined> =>
  seenCopies(await alerts.systems(reader.name));
