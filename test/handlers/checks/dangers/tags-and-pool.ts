import { defaults } from '../../../support/commands/call-command.ts';
import { changeGuest, type Danger } from '../danger.ts';

/** A pager takes the alerts of the guest by a tag or a pool that the change takes away. */
export const danger: Danger = {
  arrange({ around, change, guest, world }) {
    if (!guest) return false;
    changeGuest(world, guest.vmid, change.kind === 'pool' ? { pool: 'paged' } : { tags: ['paged'] });
    const alertChoices = { byTag: {}, serviceTags: [], routes: [{ tags: ['paged'], pools: ['paged'] }] };
    return { defaults: { ...(around.defaults ?? defaults), alertChoices } };
  },
  said: /no longer gets the guest’s alerts/,
};
