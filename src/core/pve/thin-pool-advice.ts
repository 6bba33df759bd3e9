import type { CardText } from '../chat/card.ts';
import { asCode, cardText } from '../text/card-text.ts';

const TRIM = cardText`trim the guests (${asCode('pct fstrim VMID')}, or fstrim in a VM whose disks have Discard)`;

/** A file that a guest deletes keeps its space until it is trimmed. In a full pool, even deleting fails (LVM 2.03). */
export function howToFreeThinPool(isFull: boolean): CardText {
  const extend = cardText`make the pool larger with ${asCode('lvextend')}`;
  if (isFull) return cardText`${extend}, or else delete old snapshots. Then ${TRIM}.`;
  return cardText`delete old snapshots, ${TRIM}, or ${extend}.`;
}
