import { type CheckContext, defineCheck } from '../../src/core/changes/check.ts';
import { fromConfig } from '../../src/core/pve/guest-config.ts';
import { noOldDisks } from '../parts/newer-data.ts';

/** A new replication job finds no disks of the guest's number on its target: they may be all that is left of something. */
export const oldDisks = defineCheck({
  name: 'old-disks',
  kinds: ['replication'],
  concerns: ({ how }) => how === 'add',
  async look(changes, context) {
    const removed = new Set(
      context.changes.flatMap((change) => (change.kind === 'replication' && change.how === 'remove' ? change.job : [])),
    );
    const looks = changes.map(async ({ vmid, job, target }) => {
      if (target === undefined || removed.has(job)) return;
      await noOldDisks({ vmid, node: target }, storagesOf(vmid, context), context.everything, context.what);
    });
    await Promise.all(looks);
    return {};
  },
});

function storagesOf(vmid: number, { changes, configured }: CheckContext): readonly string[] {
  const made = changes.find((change) => change.kind === 'create' && change.vmid === vmid);
  const setup = made?.kind === 'create' ? fromConfig(made.given) : configured(vmid);
  return (setup?.volumes ?? []).flatMap(({ storage, replicate }) => (replicate && storage) || []);
}
