import { defineCheck } from '../../src/core/changes/check.ts';
import { lostClusterOf } from '../../src/core/recovery/lost-cluster.ts';

const UNREAD =
  'Not checked: another cluster, which does not answer. If it has the same backup storage, it may use this number too.';

/**
 * Commands choose no vmid that another cluster uses on a shared backup storage. Where a person asks for one, the card
 * warns. It names neither that cluster nor its guest, which the asker may not be allowed to see.
 */
export const sharedNumberCheck = defineCheck({
  name: 'shared-number',
  kinds: ['create'],
  async inspect(changes, { everything, plan }) {
    // On a spare it is the same guest. The check of pruning says what a job here would delete.
    if (lostClusterOf(plan)) return {};
    const shared = await everything.sharedVmids?.();
    const risks = changes.flatMap(({ vmid }) => {
      const storage = shared?.storageByVmid.get(vmid);
      if (storage === undefined) return [];
      const says = `Another cluster uses the number ${vmid} and shares storage ${storage}. The backups of both guests get mixed there, and each job may delete those of the other.`;
      return [{ code: 'shared-number' as const, vmid, says }];
    });
    // Not a danger, since a cluster that answers only now and then would void approvals.
    return { risks, notes: shared?.hasGap ? [UNREAD] : [] };
  },
});
