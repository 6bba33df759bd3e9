import { defineCheck } from '../../src/core/changes/check.ts';
import { type BindMountTopic, bindMountWarning, bindMountWarningOfAll } from '../cards/bind-mounts.ts';
import { guestsOfChanges } from './changes/guests.ts';

const TOPIC_BY_KIND = {
  snapshot: 'snapshot',
  rollback: 'rollback',
  'back-up': 'backup',
  'join-backup-job': 'backup',
  replication: 'replication',
  move: 'move',
  recover: 'move',
  'resize-disk': 'size',
  destroy: 'destroy',
} as const satisfies Record<string, BindMountTopic>;

/** People take a guest for one thing, but Proxmox does nothing to the data in its bind mounts or virtiofs shares. */
export const bindMountsCheck = defineCheck({
  name: 'bind-mounts',
  kinds: Object.keys(TOPIC_BY_KIND) as (keyof typeof TOPIC_BY_KIND)[],
  async inspect(changes, context) {
    const notes = [...Map.groupBy(changes, ({ kind }) => TOPIC_BY_KIND[kind])].flatMap(([topic, group]) => {
      const visible = guestsOfChanges(group, context).filter(({ vmid }) => context.sees(vmid));
      const details = visible.flatMap(({ vmid }) => context.configured(vmid) ?? []);
      const [first] = details;
      if (first && details.length === 1 && first.vmid === context.plan.target.vmid)
        return bindMountWarning(first, topic);
      return bindMountWarningOfAll(details, topic);
    });
    return { notes };
  },
});
