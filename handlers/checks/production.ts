import { defineCheck } from '../../src/core/changes/check.ts';
import { productionTagRisks } from '../guest/ha-and-tags.ts';
import { guestsOfChanges } from './changes/guests.ts';

/** A person who approves an interruption or a loss should know that the guest is tagged as production. */
export const productionCheck = defineCheck({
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
    'attach-disk',
    'move-disk',
    'remove-disk',
    'ha',
    'replication',
  ],
  concerns: (change) => change.kind !== 'replication' || change.how === 'remove',
  async inspect(changes, context) {
    const tagged = guestsOfChanges(changes, context).filter((guest) => productionTagRisks(guest).length > 0);
    const isOnlyTarget = tagged.every(({ vmid }) => vmid === context.plan.target.vmid);
    const names = [...new Set(tagged.map(context.label))];
    const aboutAll = `People depend on what is tagged as production: ${names.join(', ')}.`;
    const risks = tagged.flatMap((guest) =>
      productionTagRisks(guest).map(({ code, says }) => ({
        code,
        says: isOnlyTarget ? says : aboutAll,
        vmid: guest.vmid,
      })),
    );
    return { risks };
  },
});
