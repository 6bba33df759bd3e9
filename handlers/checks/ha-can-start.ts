import { defineCheck } from '../../src/core/changes/check.ts';
import { setsNoHaState } from '../../src/core/changes/common-changes.ts';
import { changesOfPlan } from '../../src/core/changes/step-changes.ts';
import type { CardText } from '../../src/core/chat/card.ts';
import type { GuestDetail } from '../../src/core/cluster/cluster.ts';
import { throwRefusal } from '../../src/core/failure.ts';
import { haSid, type NodePreference } from '../../src/core/ha/ha.ts';
import { type Lack, mayHaveOldDisks, NO_NODE_PREFERENCE, STARTS_WITH_OLD_DATA } from '../../src/core/ha/survival.ts';
import type { PlanDanger } from '../../src/core/plans/plan.ts';
import { cardText, commandText } from '../../src/core/text/card-text.ts';
import { allInSlices } from '../../src/core/waiting/slices.ts';
import { arrivingRestarted } from '../guest/placement/arrival.ts';
import { checkCanRunOn } from '../guest/placement/can-run.ts';
import {
  type FailoverFacts,
  isSamePreference,
  readGuestWithFailoverFacts,
  survivalOf,
  waitForFirstCopy,
} from '../ha/survival/ha-forecast.ts';
import { adviceToEnableJob } from '../replication/status/job-states.ts';
import { attributeDangersToGuest } from './changes/guests.ts';
import { preferencesAfter } from './changes/ha-preferences.ts';
import { asHaRemoval } from './failover-ends.ts';

/** When a node fails, HA takes its guests wherever their rules allow, and does not check whether they can start there. */
export const haCanStartCheck = defineCheck({
  name: 'ha-can-start',
  kinds: ['ha', 'ha-rule'],
  concerns: (change) => change.kind === 'ha-rule' || (change.how !== 'remove' && change.state !== 'ignored'),
  async inspect(changes, context) {
    const { everything, reader } = context;
    const [setup, services, guests, visible] = await Promise.all([
      everything.haSetup(),
      everything.haServices(),
      everything.guests(),
      reader.guests(),
    ]);
    const [before, after] = [preferencesAfter(setup, []), preferencesAfter(setup, changes)];
    const haChanges = context.changes.filter((change) => change.kind === 'ha');
    // During a run, the context has only the next steps, and the previous plan has all.
    const planned = [...context.changes, ...(context.previous ? changesOfPlan(context.previous) : [])];
    const ignored = new Set(services.filter(({ requested }) => requested === 'ignored').map(({ sid }) => sid));
    const concerned = guests.filter((guest) => {
      // A forecast would start from the node that the guest is leaving, and that may never have had its disks.
      if (context.changes.some((change) => change.kind === 'recover' && change.vmid === guest.vmid)) return false;
      const lastChange = haChanges.findLast(({ vmid }) => vmid === guest.vmid);
      if (lastChange?.how === 'remove' || lastChange?.state === 'ignored') return false;
      if (ignored.has(haSid(guest)) && lastChange?.state === undefined) return false;
      // After an outage, one plan replicates a guest before it allows failback. Its old disks are gone by then.
      const isReplicatedFirst = planned.some(
        (change) => change.kind === 'replication' && change.how === 'enable' && change.vmid === guest.vmid,
      );
      // Keeping a guest in place adds no danger to its failover, and must work while its node is away.
      return (
        (lastChange !== undefined &&
          (!setsNoHaState(lastChange) || (lastChange.failback === true && !isReplicatedFirst))) ||
        !isSamePreference(before.get(guest.vmid) ?? NO_NODE_PREFERENCE, after.get(guest.vmid) ?? NO_NODE_PREFERENCE)
      );
    });
    const losingFailover = concerned.filter(
      (guest) =>
        services.some(({ sid }) => sid === haSid(guest) && !ignored.has(sid)) &&
        allowsOneNode(after.get(guest.vmid)) &&
        !allowsOneNode(before.get(guest.vmid)),
    );
    const risks = await allInSlices(concerned, async (listed) => {
      const [guest, facts] = await readGuestWithFailoverFacts(listed, everything);
      if (haChanges.some(({ vmid, how }) => vmid === guest.vmid && how === 'add')) assertCanRunElsewhere(guest, facts);
      const ofGuest = [...failoverDangers(guest, after.get(guest.vmid) ?? NO_NODE_PREFERENCE, facts)];
      if (losingFailover.includes(listed))
        ofGuest.push({
          code: 'ha-one-node',
          says: 'The guest will no longer fail over: HA may run it on one node only.',
        });
      const isVisible = visible.some(({ vmid }) => vmid === guest.vmid);
      return attributeDangersToGuest(guest, ofGuest, isVisible, context);
    });
    return { risks: risks.flat(), actions: losingFailover.map(asHaRemoval) };
  },
});

const allowsOneNode = ({ nodes, strict }: NodePreference = NO_NODE_PREFERENCE): boolean => strict && nodes.length === 1;

/** Under HA a guest that can run on no other node only gains the dangers of fencing. */
function assertCanRunElsewhere(guest: GuestDetail, facts: FailoverFacts): void {
  const others = survivalOf(guest, facts).standbys();
  if (others.some(({ lacks }) => !lacks)) return;
  const isUp = (node: string) => facts.nodes.some(({ name, online }) => name === node && online);
  // The advice is for the node that lacks least.
  const nearest =
    others.find(({ lacks }) => lacks?.pending) ??
    others.find(({ lacks }) => lacks?.paused) ??
    others.find(({ node }) => facts.jobs.some((job) => job.guest === guest.vmid && job.target === node)) ??
    others.find(({ node, lacks }) => lacks?.kind === 'disk' && isUp(node)) ??
    others[0];
  if (!nearest?.lacks) return;
  // No replica helps a guest that its node's folder or device ties there.
  const tie = findTieToNode(guest, nearest.node, facts);
  const lack: Lack = tie ? { ...tie, kind: 'tie' } : nearest.lacks;
  const refuse = (next: CardText) =>
    throwRefusal('conflict', { why: `The guest can run only on ${guest.node}: ${lack.why}`, next });
  if (lack.kind !== 'disk' || lack.next) refuse(lack.next ?? 'leave it without HA, or give another node what it lacks');
  if (lack.pending) refuse(waitForFirstCopy(lack.pending));
  if (lack.paused) refuse(adviceToEnableJob(lack.paused, nearest.node));
  refuse(cardText`replicate it first: ${commandText('replication add', { vmid: guest.vmid, target: nearest.node })}`);
}

function findTieToNode(guest: GuestDetail, other: string, facts: FailoverFacts) {
  const node = facts.nodes.find(({ name }) => name === other);
  const arriving = { ...arrivingRestarted(guest, false), mappedOn: facts.mappedOn };
  return node && checkCanRunOn(arriving, node, facts).against.find(({ code }) => /^(mount|device):/.test(code));
}

function failoverDangers(guest: GuestDetail, home: NodePreference, facts: FailoverFacts): readonly PlanDanger[] {
  const { wouldNotStart, wouldNotStartLater, risks, unknown } = survivalOf(guest, facts, home);
  if (unknown)
    return [{ code: 'ha-unknown', says: `It is not known where HA will run the guest, because ${unknown}.` }];
  const [badTarget] = [...wouldNotStart, ...wouldNotStartLater()];
  if (!badTarget?.lacks) return risks;
  const outcome = mayHaveOldDisks(badTarget.lacks) ? STARTS_WITH_OLD_DATA : 'does not start';
  const says = `HA may move the guest to ${badTarget.node} when a node fails, and there it ${outcome}: ${badTarget.lacks.why}.`;
  return [{ code: 'ha-no-disks', says }, ...risks];
}
