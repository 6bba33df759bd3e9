import { defineCheck } from '../../src/core/changes/check.ts';
import { prodTag } from '../parts/risks.ts';
import { guestsOf } from './parts/guests.ts';

/** A person who approves an interruption or a loss should know that the guest is tagged as production. */
export const production = defineCheck({
  name: 'production',
  kinds: [
    'replace',
    'destroy',
    'stop',
    'move',
    'recover',
    'rollback',
    'delete-backup',
    'resize-disk',
    'ha',
    'replication',
  ],
  concerns: (change) => change.kind !== 'replication' || change.how === 'remove',
  async look(changes, context) {
    const tagged = guestsOf(changes, context).filter((guest) => prodTag(guest).length > 0);
    const isOnlyTarget = tagged.every(({ vmid }) => vmid === context.plan.target.vmid);
    const names = [...new Set(tagged.map(context.label))];
    const aboutAll = `People depend on what is tagged as production: ${names.join(', ')}.`;
    const risks = tagged.flatMap((guest) =>
      prodTag(guest).map(({ code, says }) => ({ code, says: isOnlyTarget ? says : aboutAll, vmid: guest.vmid })),
    );
    return { risks };
  },
});
