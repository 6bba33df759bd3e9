import { toSeconds } from '../../../src/core/basics/time-units.ts';
import type { CardText } from '../../../src/core/chat/card.ts';
import type { Guest, Membership } from '../../../src/core/cluster/cluster.ts';
import {
  adviceForSplit,
  adviceToGoOnAlone,
  describeNoQuorum,
  mayUseHa,
} from '../../../src/core/cluster/regain-quorum.ts';
import type { PlanContext } from '../../../src/core/commands/command.ts';
import { throwRefusal } from '../../../src/core/failure.ts';
import { ARM_HA, haSid } from '../../../src/core/ha/ha.ts';
import { haFailoverOf, readHaView, WHY_HA_WAITS } from '../../../src/core/ha/ha-moves.ts';
import { judgeReplicas } from '../../../src/core/ha/replica-doubt.ts';
import type { PlanGuard } from '../../../src/core/plans/plan.ts';
import { guestLabel } from '../../../src/core/pve/guest-label.ts';
import { findSignOfLife } from '../../../src/core/pve/sign-of-life.ts';
import { GUEST_NOUN } from '../../../src/core/pve/type-words.ts';
import { asCode, cardText, commandText } from '../../../src/core/text/card-text.ts';
import { formatClockTime } from '../../../src/core/text/format.ts';
import { askOnce } from '../../../src/core/waiting/bystanders.ts';
import { readHaService } from '../ha-and-tags.ts';

/**
 * These checks make sure that the node of a guest is off. Silence proves nothing: a node that is cut off runs on with
 * its guests, and a second copy of them would damage what both write to, or answer at the same address (run on PVE
 * 9.2).
 */

/** A node that is off takes seconds not to answer, so all guests of a request share one question. */
const signOfLifeOf = (node: string, { everything, nodes }: PlanContext) =>
  askOnce(`sign of life of ${everything.name} ${node}`, () => findSignOfLife(node, everything, nodes));

/** Nobody is told how to force quorum while the guest's node answers in any way. */
export async function requireQuorum(listed: Membership, node: string, context: PlanContext) {
  if (listed.quorate) return 'quorate';
  const sign = listed.cutOff.length === 0 && (await signOfLifeOf(node, context));
  const membership = sign && sign !== 'member' ? { ...listed, cutOff: [node] } : listed;
  const { asked, members } = membership;
  const others = members.filter(({ name }) => name !== asked);
  const { says, otherwise } =
    adviceForSplit(membership) ?? adviceToGoOnAlone(asked, others, await mayUseHa(context.everything));
  return throwRefusal('no-quorum', {
    why: describeNoQuorum(membership),
    next: says,
    otherwise,
    needs: 'any',
  });
}

/** The guest's node must have left the cluster, and must not answer in any other way either. */
export async function requireNodeUnreachable(guest: Guest, context: PlanContext): Promise<PlanGuard> {
  const { node } = guest;
  const { everything, joint } = context;
  const sign = await signOfLifeOf(node, context);
  if (sign === 'member') {
    const noun = GUEST_NOUN[guest.type];
    throwRefusal('conflict', {
      why: `The guest’s node ${node} is online`,
      next: cardText`start it there: ${commandText(`${noun} start`, { vmid: guest.vmid })}`,
      details: [cardText`To move it instead: ${commandText(`${noun} migrate`, { vmid: guest.vmid })}`],
      ...(guest.status === 'running' ? { needless: true } : { sparesOthers: true }),
    });
  }
  if (sign) {
    const isReplicated = (await everything.replicationJobs()).some((job) => job.guest === guest.vmid);
    const condition = isReplicated ? '' : 'it has no replication job, so only if all its disks are on shared storage: ';
    throwRefusal('conflict', {
      why: `${node} is still running: it is cut off from the cluster, but answers ${sign}`,
      next: `${joint ? '' : condition}switch ${node} off, then ask again; ${joint ? 'the guests' : guest.vmid} may still run there`,
      nodes: [node],
    });
  }
  return `silent:${node}`;
}

/** HA recovers its own guests, and the bot would get in its way. */
export async function requireNotManagedByHa(guest: Guest, context: PlanContext): Promise<PlanGuard> {
  if (!(await readHaService(context, guest))) return 'not-in-ha';
  const failover = haFailoverOf(await readHaView(context.everything), guest.vmid);
  if (failover.will !== 'start-elsewhere') {
    const fate =
      failover.will === 'unknown'
        ? `whether it starts it elsewhere is unknown: ${failover.why}`
        : `does not start it elsewhere: ${WHY_HA_WAITS[failover.because]}`;
    if (failover.will === 'not-start' && failover.because === 'disarmed')
      throwRefusal('conflict', {
        why: `HA manages this guest, but ${fate}`,
        next: cardText`arm HA, which then starts its guests on other nodes. Once no work on the network is under way, run on a node that is up: ${asCode(ARM_HA)}`,
      });
    const next = cardText`check Datacenter → HA. To recover it without HA, on a node that is up: ${asCode(`ha-manager remove ${haSid(guest)}`)}, then ask again`;
    return throwRefusal('conflict', { why: `HA manages this guest, but ${fate}`, next });
  }
  const doubt = await whyHaMayFail(guest, failover.nodes, context);
  if (doubt)
    throwRefusal('conflict', {
      why: `HA manages this guest, and will try to start it on another node once ${guest.node} is fenced. It may stay down: ${doubt}`,
      next: 'wait 3 min. If HA fails, the alert offers its recovery',
      isLeftToHa: true,
    });
  return throwRefusal('conflict', {
    why: `HA manages this guest, and starts it on another node once ${guest.node} is fenced`,
    next: 'wait 3 min, then check Datacenter → HA; if it is in error there, the failover card says what to do',
    needless: true,
    isLeftToHa: true,
  });
}

/** Monitoring has judged the guest while its node still answered, and the alerts about both say the same. */
async function whyHaMayFail({ vmid }: Guest, nodes: readonly string[], { everything, monitored }: PlanContext) {
  const outcomes = (await monitored?.alerts.outcomes(everything.name)) ?? [];
  const judged = outcomes.find(({ question, guest }) => question === 'survival' && guest?.vmid === vmid);
  if (judged?.state === 'excused') return `monitoring waits for ${judged.by}`;
  if (judged && judged.state !== 'good') return judged.why;
  const jobs = (await everything.replicationJobs()).filter(({ guest }) => guest === vmid);
  const byReplicas = judgeReplicas(
    jobs.map(({ target }) => target),
    nodes,
  );
  if (byReplicas === 'may-lack-replica') return 'HA may choose a node that has no replica';
  // A guest without a replica that was judged good has its disks on shared storage.
  return byReplicas === 'not-replicated' && !judged
    ? 'without a replica, that works only for disks on shared storage'
    : undefined;
}

/** A plan keeps this of somebody's word that a node is off: which node, and when, in epoch seconds. */
export type NodeSeenOff = { readonly from: string; readonly seenAt?: number };

interface Proof {
  /** This line of the card names a completed fencing, or what somebody saw. */
  readonly proof: string;
  /** When somebody typed what they saw, epoch seconds. */
  readonly seenAt?: number;
  /** Since when the node is off according to this proof, in epoch seconds. */
  readonly since: number;
}

/** Whoever approves judges `seen:`, so any word passes, but not the gap `…`. It may be left out if HA has fenced the node. */
export async function requireProofNodeIsOff(
  guest: Guest,
  seen: string | undefined,
  context: PlanContext<NodeSeenOff>,
): Promise<Proof> {
  const { node, type, vmid } = guest;
  const { asker, everything, joint, zone, outage } = context;
  const knownOutage = await askOnce(`outage of ${everything.name} ${node}`, () => outage(node));
  const retryCommand = joint ? 'the same request with' : commandText(`${GUEST_NOUN[type]} recover`, { vmid });
  const next = cardText`check whether ${node} is off, at the machine or in your provider's panel, and type what you saw: ${retryCommand} seen:"…"`;
  if (seen !== undefined && /[\p{L}\p{N}]/u.test(seen)) {
    const seenAt = requireSightingStillHolds(node, knownOutage?.aliveAt, next, context);
    return { proof: `${asker.name} saw: ${seen}`, seenAt, since: seenAt };
  }
  const since = knownOutage?.fencedAt;
  if (since !== undefined) return { proof: `HA fenced it at ${formatClockTime(since, zone)}`, since };
  const why = `Nothing proves that ${node} is off. If it still runs, ${joint ? 'its guests' : guestLabel(guest)} would run twice`;
  return throwRefusal('bad-input', { why, next });
}

/** An approval may take an hour, and what somebody saw holds only for that node and that time. It returns that time. */
function requireSightingStillHolds(
  node: string,
  aliveAt: number | undefined,
  next: CardText,
  { asker, clock: { now }, previous, zone }: PlanContext<NodeSeenOff>,
): number {
  const from = previous?.intent.from ?? node;
  const seenAt = previous?.intent.seenAt ?? Math.floor(toSeconds(now()));
  if (from !== node)
    throwRefusal('changed', { why: `The guest is on ${node} now, but ${asker.name} checked ${from}`, next });
  if (aliveAt !== undefined && aliveAt > seenAt) {
    const why = `${node} was there again at ${formatClockTime(aliveAt, zone)}, after ${asker.name} had typed that it is off`;
    throwRefusal('changed', { why, next });
  }
  return seenAt;
}
