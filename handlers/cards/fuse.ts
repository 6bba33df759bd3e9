import type { Fact } from '../../src/core/chat/card.ts';
import type { GuestDetail } from '../../src/core/cluster/cluster.ts';

/** The feature does not prove a mount, so this is only a caution on the card, and no danger that policies see. */
export function fuseCaution({ features = '' }: GuestDetail, frozenFor: string): Fact[] {
  if (!/\bfuse=(1|on|yes|true)\b/.test(features)) return [];
  const value = `a container with a FUSE mount can hang when Proxmox freezes it for ${frozenFor}`;
  return [{ label: 'FUSE is enabled', value, stands: 'among-dangers' }];
}
