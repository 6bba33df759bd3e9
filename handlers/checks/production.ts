import { type ChangeKind, isGuestChange } from '../../src/core/changes/change.ts';
import { defineCheck } from '../../src/core/changes/check.ts';
import { SCHEDULED_SNAPSHOT_NAME } from '../../src/core/site/house-rules.ts';
import { productionTagDangers } from '../guest/ha-and-tags.ts';
import { guestsOfChanges } from './changes/guests.ts';

/** A person who approves an interruption or a loss should know that the guest is tagged as production. */
export const productionCheck = defineCheck<ChangeKind>({
  name: 'production',
  effects: ['interrupts', 'deletes', 'ends-failover'],
  // These interrupt nothing if all goes well, but change where the guest or its data is.
  kinds: ['move', 'recover', 'resize-disk', 'attach-disk', 'move-disk', 'ha'],
  // A rule of the site about this danger must not hold up the expiry of snapshots, or the saving of data.
  concerns: (change) =>
    !change.does.includes('keeps-data') &&
    !(change.kind === 'snapshot' && SCHEDULED_SNAPSHOT_NAME.test(change.snapshot)),
  async inspect(changes, context) {
    const tagged = guestsOfChanges(changes.filter(isGuestChange), context).filter(
      (guest) => productionTagDangers(guest).length > 0,
    );
    const isOnlyTarget = tagged.every(({ vmid }) => vmid === context.plan.target.vmid);
    const names = [...new Set(tagged.map(context.label))];
    const aboutAll = `This affects guests that are tagged as production: ${names.join(', ')}.`;
    const risks = tagged.flatMap((guest) =>
      productionTagDangers(guest).map(({ code, says }) => ({
        code,
        says: isOnlyTarget ? says : aboutAll,
        vmid: guest.vmid,
      })),
    );
    return { risks };
  },
});
