import { defineCheck } from '../../src/core/changes/check.ts';
import { outsideOf, outsideOfAll, type Subject } from '../parts/outside.ts';
import { guestsOf } from './parts/guests.ts';

const SUBJECTS = {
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
  kinds: Object.keys(SUBJECTS) as (keyof typeof SUBJECTS)[],
  async look(changes, context) {
    const notes = [...Map.groupBy(changes, ({ kind }) => SUBJECTS[kind])].flatMap(([subject, same]) => {
      const visible = guestsOf(same, context).filter(({ vmid }) => context.sees(vmid));
      const details = visible.flatMap(({ vmid }) => context.configured(vmid) ?? []);
      const [only] = details;
      const isAboutIt = details.length === 1 && only?.vmid === context.plan.target.vmid;
      return only && isAboutIt ? outsideOf(only, subject) : outsideOfAll(details, subject);
    });
    return { notes };
  },
});
