import type { ChatParts } from '../chat/parts.ts';
import type { ClusterReader } from '../core/cluster.ts';
import { fail } from '../core/failure.ts';
import type { Notices } from '../messages/notices.ts';

export interface SelftestParts extends Omit<ChatParts, 'aliases' | 'incidents'> {
  readonly notices: Notices;
}

/** A new one for each look: a reader remembers what it was told. */
export function readerOf({ clusters }: Pick<SelftestParts, 'clusters'>, cluster: string): ClusterReader {
  return (
    clusters.get(cluster)?.reader() ??
    fail('not-found', {
      what: 'The selftest cannot go on',
      why: `the bot has no cluster ${cluster}`,
      next: 'restart the bot if you have changed its config',
    })
  );
}
