import type { CardText, CommandOffer } from '../../../src/core/chat/card.ts';
import type { Backup, Guest } from '../../../src/core/cluster/cluster.ts';
import { GUEST_NOUN } from '../../../src/core/pve/type-words.ts';

/**
 * The ways on where an overwrite cannot trust its backup. A test and a copy need room, so they are only buttons, which
 * go if they would be refused.
 */
export function waysToProve(
  { type, vmid }: Pick<Guest, 'type' | 'vmid'>,
  { failedToUnpack, volid }: Pick<Backup, 'failedToUnpack' | 'volid'>,
): { readonly next: CardText; readonly offers: readonly CommandOffer[] } {
  const options = { vmid: String(vmid), from: volid };
  const test = { label: 'Test backup first', command: 'backup test', options: { ...options, before: 'overwrite' } };
  const copy = { label: 'Restore as a copy', command: `${GUEST_NOUN[type]} restore`, options };
  const next =
    /:backup\/(ct|vm)\//.test(volid) && !failedToUnpack
      ? 'verify the backup on the Backup Server, which needs no room, and ask again'
      : 'choose another backup with from:';
  return { next, offers: [test, copy] };
}
