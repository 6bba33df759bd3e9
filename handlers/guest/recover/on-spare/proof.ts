import type { VisibleLastSeen } from '../../../../src/core/cluster/last-seen.ts';
import type { PlanContext } from '../../../../src/core/commands/command.ts';
import { Failed, fail, failure } from '../../../../src/core/failure.ts';
import { findSignOfCluster } from '../../../../src/core/pve/sign-of-life.ts';
import { recoverOnSpareOffer } from '../../../../src/core/recovery/lost-cluster.ts';
import { asCode, cardText } from '../../../../src/core/text/card-text.ts';
import { askOnce } from '../../../../src/core/waiting/bystanders.ts';

/** A cut line looks like a fire. So a cluster counts as lost only while it is silent, and somebody has seen why. */

const WHAT = 'No guest was recovered';

export async function readLostCluster(name: string, context: PlanContext): Promise<VisibleLastSeen> {
  const { clusters, monitored, reader } = context;
  const isOther = name !== reader.name && clusters.some((one) => one.name === name);
  const seen = isOther && (await askOnce(`last seen of ${name}`, async () => monitored?.lastSeen(name)));
  if (seen) return seen;
  return fail('not-found', {
    what: WHAT,
    why: `The bot remembers no other cluster ${name}`,
    next: cardText`see which guests have backups here: ${asCode('{root}backup list')}`,
  });
}

export interface LostClusterSighting {
  readonly seen: string | undefined;
  readonly vmids: readonly number[];
  /** When the cluster had last answered as the plan was approved. */
  readonly approvedLastSeenAt: number | undefined;
}

export async function assertClusterIsOff(
  lost: Pick<VisibleLastSeen, 'at' | 'name' | 'nodes'>,
  { approvedLastSeenAt, seen, vmids }: LostClusterSighting,
  { clusters, monitored, reader }: Pick<PlanContext, 'clusters' | 'monitored' | 'reader'>,
): Promise<void> {
  const nodes = lost.nodes.map(({ name }) => name);
  const there = clusters.find(({ name }) => name === lost.name);
  const isSilent = there && monitored?.isSilent?.(lost.name);
  const sign = isSilent ? await findSignOfCluster(nodes, there.reader, there.nodes) : 'at its API';
  if (sign)
    fail('conflict', {
      what: WHAT,
      why: `${nodes.join(' or ')} answers ${sign}, so its guests may run there`,
      next: cardText`if it is broken, switch it off and ask again. To move guests while it works: ${asCode(`{root}shutdown ${vmids.join()} backup:yes aside:yes cluster:${lost.name}`)}`,
    });
  const isOutdated = approvedLastSeenAt !== undefined && lost.at > approvedLastSeenAt;
  if (!isOutdated && /[\p{L}\p{N}]/u.test(seen ?? '')) return;
  const which = nodes.length > 1 ? `each of ${nodes.join(', ')}` : nodes.join();
  const refusal = failure(isOutdated ? 'changed' : 'bad-input', {
    what: WHAT,
    why: isOutdated
      ? `${nodes.join(' or ')} has answered since somebody saw that it was off`
      : `Nothing proves that ${which} is off. If only its line is cut, its guests would run twice`,
    next: `check whether ${which} is off, at the machine or in your provider's panel, and ask again with what you saw: seen:"…"`,
  });
  throw new Failed(refusal, { offers: [recoverOnSpareOffer(lost.name, reader.name, reader.name, vmids.join())] });
}
