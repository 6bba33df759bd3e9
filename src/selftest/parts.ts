import type { ChatParts } from '../chat/dependencies.ts';
import type { ClusterReader } from '../core/cluster/cluster.ts';
import { fail } from '../core/failure.ts';
import type { Notices } from '../messages/notices.ts';

export interface SelftestParts
  extends Pick<
    ChatParts,
    | 'config'
    | 'store'
    | 'judge'
    | 'registry'
    | 'clusters'
    | 'github'
    | 'people'
    | 'planning'
    | 'requests'
    | 'clock'
    | 'log'
  > {
  readonly notices: Notices;
}

/** Opens a new reader. Each check needs its own, because a reader caches the answers that it got. */
export function openClusterReader({ clusters }: Pick<SelftestParts, 'clusters'>, cluster: string): ClusterReader {
  const reader = clusters.get(cluster)?.reader();
  if (reader) return reader;
  return fail('not-found', {
    what: 'The selftest cannot go on',
    why: `the bot has no cluster ${cluster}`,
    next: 'restart the bot if you have changed its config',
  });
}
