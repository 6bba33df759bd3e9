import type { CardText } from '../../../src/core/chat/card.ts';
import type { Membership } from '../../../src/core/cluster/cluster.ts';
import type { ReadContext } from '../../../src/core/commands/command.ts';
import { type CephMargin, cephMargin } from '../../../src/core/pve/node-needed.ts';
import { asCode, cardText } from '../../../src/core/text/card-text.ts';
import { outsideDeadline } from '../../../src/core/waiting/bystanders.ts';
import { within } from '../../../src/core/waiting/within.ts';
import { answerOf, attempt } from '../reading/attempt.ts';
import { nodesThatMayFail } from './votes.ts';

/** A Ceph that hangs must not keep the votes back. */
const CEPH_GRACE_MS = 4_000;

/**
 * Only a cluster whose own Ceph has ever answered monitoring is asked, which its lines for the recovery plan show.
 * A leftover ceph.conf beside an external Ceph gives a report too, but never an answer.
 */
export async function readCephMargin({ reader, alerts }: ReadContext): Promise<CephMargin | undefined> {
  const systems = answerOf(await attempt(() => alerts.systems(reader.name)));
  if (!systems?.some(({ system, part, recovery }) => system === 'ceph' && !part && recovery)) return undefined;
  const answer = await within(
    CEPH_GRACE_MS,
    outsideDeadline(() => attempt(() => reader.ceph())),
  );
  const ceph = answer && answerOf(answer);
  return ceph ? cephMargin(ceph) : { nodes: 0, why: 'The state of Ceph cannot be read' };
}

/** A node is spare only if both the quorum and Ceph hold without it. `cephLine` is set where only Ceph has none. */
export function countSpareNodes(membership: Membership, ceph: CephMargin | undefined) {
  const byVotes = nodesThatMayFail(membership);
  const cephLine: CardText | undefined =
    membership.quorate && byVotes > 0 && ceph?.why
      ? cardText`${ceph.why}. Guests on Ceph could hang if a node stops. See ${asCode('{root}system show ceph')}.`
      : undefined;
  return { spare: Math.min(byVotes, ceph?.nodes ?? byVotes), cephLine };
}
