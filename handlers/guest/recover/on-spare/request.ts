import type { ChangedGuest } from '../../../../src/core/changes/change.ts';
import type { Guest } from '../../../../src/core/cluster/cluster.ts';
import type { VisibleLastSeen } from '../../../../src/core/cluster/last-seen.ts';
import type { PlanContext } from '../../../../src/core/commands/command.ts';
import { GUEST_NOUN } from '../../../../src/core/pve/type-words.ts';
import { mayBeCopiedAfter } from '../../../../src/core/recovery/sent-copy.ts';
import type { SpareCopies } from './copies.ts';
import type { SpareIntent } from './intent.ts';

/** What the plans of a standby and of a restore take alike from their request. */

export interface SpareRequest {
  readonly lost: VisibleLastSeen;
  readonly seen: string;
  readonly target: string | undefined;
  /** The backup is restored, also beside a newer standby. */
  readonly isBackupChosen?: boolean;
}

/** `at` is the time of the newest data with which the guest comes back. */
export function outageIntent(
  atHome: Guest,
  { lost, seen }: SpareRequest,
  copies: SpareCopies,
  at: number,
  { asker, previous }: PlanContext<SpareIntent>,
) {
  const isCopied = previous ? previous.intent.isCopied : !copies.areSeen || mayBeCopiedAfter(copies.disks, at);
  return {
    lost: { cluster: lost.name, nodes: lost.nodes.map(({ name }) => name).sort() },
    home: atHome.node,
    lastSeenAt: lost.at,
    proof: `${asker.name} saw: ${seen}`,
    ...(isCopied && { isCopied }),
  };
}

/** Its data leaves that cluster, so the rules of its node and pool there hold too. */
export function judgedAtHome(
  { name, node, pool, tags, type, vmid }: Guest,
  cluster: string,
  isProtected = false,
): ChangedGuest {
  const actions = [{ action: `${GUEST_NOUN[type]}.restore`, risk: 'disruptive', needsPermit: true } as const];
  const labels = { tags: tags.toSorted(), ...(pool && { pool }) };
  return { cluster, vmid, type, name, node, ...labels, protected: isProtected, isUnchanged: true, actions };
}
