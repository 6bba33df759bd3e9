import { defineCheck } from '../../src/core/changes/check.ts';
import { outsideOf, outsideOfAll, type Subject } from '../parts/outside.ts';
import { guestsOf } from './parts/guests.ts';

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
} as const satisfies Record<string, Subject>;

/** People take a container for one thing, but Proxmox does nothing to the data in its bind mounts. */
export const bindMounts = defineCheck({
  name: 'bind-mounts',
  kinds: Object.keys(TOPIC_BY_KIND) as (keyof typeof TOPIC_BY_KIND)[],
  async look(changes, context) {
    const notes = [...Map.groupBy(changes, ({ kind }) => TOPIC_BY_KIND[kind])].flatMap(([topic, group]) => {
      const visible = guestsOf(group, context).filter(({ vmid }) => context.sees(vmid));
      const details = visible.flatMap(({ vmid }) => context.configured(vmid) ?? []);
      const [first] = details;
      if (first && details.length === 1 && first.vmid === context.plan.target.vmid) return outsideOf(first, topic);
      return outsideOfAll(details, topic);
    });
    return { notes };
  },
});
