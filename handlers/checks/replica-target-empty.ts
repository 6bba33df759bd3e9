import { type CheckContext, defineCheck } from '../../src/core/changes/check.ts';
import { parseGuestSetup } from '../../src/core/pve/guest-config.ts';
import { assertNoOldDisks } from '../replication/safeguards/newer-data.ts';

/** A new replication job must find no disks with the guest's vmid on its target: they may be all that is left of something. */
export const replicaTargetEmptyCheck = defineCheck({
  name: 'replica-target-empty',
  kinds: ['replication'],
  concerns: ({ how }) => how === 'add',
  async inspect(changes, context) {
    const jobChanges = context.changes.filter((change) => change.kind === 'replication');
    const removed = new Set(jobChanges.filter(({ how }) => how === 'remove').map(({ job }) => job));
    const pending = changes.map(async ({ vmid, job, target }) => {
      if (target === undefined || removed.has(job)) return;
      await assertNoOldDisks({ vmid, node: target }, replicatedStorages(vmid, context), context.everything);
    });
    await Promise.all(pending);
    return {};
  },
});

function replicatedStorages(vmid: number, { changes, configured }: CheckContext): readonly string[] {
  const creation = changes.filter((change) => change.kind === 'create').find((change) => change.vmid === vmid);
  const setup = creation ? parseGuestSetup(creation.given) : configured(vmid);
  const replicated = (setup?.volumes ?? []).filter(({ replicate }) => replicate);
  return replicated.flatMap(({ storage }) => storage ?? []);
}
