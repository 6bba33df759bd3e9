import { defineCheck } from '../../src/core/changes/check.ts';
import { GUEST_NOUN } from '../../src/core/pve/type-words.ts';

/** Protection exists to keep disks. So only a person who may lift it may delete a disk of a protected guest. */
export const protectedDiskCheck = defineCheck({
  name: 'protected-disk',
  kinds: ['remove-disk'],
  async inspect(changes, context) {
    const guests = changes.flatMap(({ vmid }) => context.configured(vmid) ?? []).filter(({ protection }) => protection);
    return {
      risks: guests.map(({ vmid }) => ({
        code: 'protected',
        says: 'The guest is protected against the loss of disks.',
        vmid,
      })),
      actions: guests.map((guest) => ({ guest, action: `${GUEST_NOUN[guest.type]}.unprotect`, risk: 'destructive' })),
    };
  },
});
