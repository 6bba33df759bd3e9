import type { CardText } from '../../../src/core/chat/card.ts';
import type { Backup, ClusterReader, Guest } from '../../../src/core/cluster/cluster.ts';
import { unlessFailed } from '../../../src/core/failure.ts';
import { GUEST_NOUN } from '../../../src/core/pve/type-words.ts';
import { cardText, commandText } from '../../../src/core/text/card-text.ts';
import { lackingDisks } from '../../guest/restore/left-out.ts';

/** The line that restores a guest under its free number. It starts the guest only if `backup` is known to hold all its disks. */
export async function adviseRestoreInPlace(
  { node, type, vmid }: Guest,
  backup: Backup | undefined,
  reader: Pick<ClusterReader, 'backupGuest'>,
): Promise<CardText> {
  const restore = (more = {}) => commandText(`${GUEST_NOUN[type]} restore`, { vmid, overwrite: 'yes', ...more });
  const archived = backup && (await unlessFailed(() => reader.backupGuest(node, backup.volid)));
  if (!archived) return restore();
  const { empty } = lackingDisks(archived);
  if (empty.length === 0) return restore({ start: 'yes' });
  return cardText`${restore()}. Its backup lacks ${empty.join(', ')}, so that line does not start it.`;
}
