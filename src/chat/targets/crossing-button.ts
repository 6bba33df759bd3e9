import { CLUSTER_OPTION } from '../../commands/registry.ts';
import type { CommandOffer } from '../../core/chat/card.ts';

/** The way to a spare and home changes two clusters, and people follow its buttons in the channel where they began. */
const COMMANDS_OF_THE_WAY = /^(?:(?:ct|vm) )?(?:recover|restore|shutdown)$/;

/** Whether the button names its own cluster, and works in the channel of another. The policies still judge that channel. */
export function crossesClusters(offer: Pick<CommandOffer, 'command' | 'options'> | undefined): boolean {
  return offer?.options[CLUSTER_OPTION] !== undefined && COMMANDS_OF_THE_WAY.test(offer.command);
}
