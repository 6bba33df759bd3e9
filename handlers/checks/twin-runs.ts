import { type CheckContext, defineCheck } from '../../src/core/changes/check.ts';
import { keptOn } from '../../src/core/chat/sole-copies.ts';
import type { Guest } from '../../src/core/cluster/cluster.ts';
import { capitalize } from '../../src/core/text/format.ts';
import { networkMarksOf } from '../../src/core/twins/history.ts';
import { type Twin, wouldRunTwice } from '../../src/core/twins/twin.ts';
import { mapWithLimit } from '../../src/core/waiting/slices.ts';
import { answerOf, attempt } from '../cluster/reading/attempt.ts';
import { readStartingGuest } from './network/starting-guest.ts';
import { START_ACTION, sameAddressCheck } from './same-address.ts';

/**
 * Nothing in Proxmox keeps a guest from running in two clusters. A plan is shown to more people than its asker, so it
 * does not name the other cluster.
 */
export const twinRunsCheck = defineCheck({
  name: 'twin-runs',
  kinds: ['start', 'stop', 'ha', 'configure', 'create', 'replace', 'rollback', 'recover'],
  concerns: (change) => sameAddressCheck.concerns?.(change) ?? true,
  async inspect(changes, context) {
    const { twinsOf } = context.everything;
    if (!twinsOf) return {};
    const found = await mapWithLimit([...Map.groupBy(changes, ({ vmid }) => vmid).values()], async (ofGuest) => {
      // The check of addresses says so where the settings cannot be read.
      const starting = answerOf(await attempt(() => readStartingGuest(ofGuest, context)));
      if (!starting) return [];
      const twins = (await twinsOf({ ...starting.guest, network: networkMarksOf(starting) })).filter(wouldRunTwice);
      return [{ guest: starting.guest, twins }];
    });
    const dangers = found.flat().filter(({ twins }) => twins.length > 0);
    // What was approved as no routine stays so, also if the twin has stopped meanwhile.
    const wasApproved = ({ vmid }: Guest) =>
      context.previous?.risks.some((one) => one.code === 'runs-twice' && one.vmid === vmid);
    const noRoutine = found.flat().filter(({ guest, twins }) => twins.length > 0 || wasApproved(guest));
    return {
      risks: dangers.map(({ guest, twins }) => ({
        code: 'runs-twice',
        says: describeRunningTwice(guest, twins, context),
        vmid: guest.vmid,
        // A recovery has its own danger for that data, with a period.
        ...(!context.plan.recovery && { claims: twins.map(({ node }) => keptOn(node, { vmid: guest.vmid })) }),
        ...(twins.length === 1 && twins[0]?.state !== 'runs' && { isOfSilentCluster: true as const }),
      })),
      actions: noRoutine.map(({ guest }) => ({ action: START_ACTION[guest.type], risk: 'disruptive', guest })),
    };
  },
});

function describeRunningTwice(guest: Guest, twins: readonly Twin[], { label }: CheckContext): string {
  const where = twins.some(({ state }) => state === 'runs')
    ? 'it runs in another cluster'
    : 'it ran in another cluster when that last answered, and may run there now or at its next boot';
  return `${capitalize(label(guest))} would run TWICE: ${where}. The copies take each other’s traffic, and each lacks what the other has written.`;
}
