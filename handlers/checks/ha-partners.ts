import { type ChangeOf, isGuestChange } from '../../src/core/changes/change.ts';
import { defineCheck } from '../../src/core/changes/check.ts';
import { throwRefusal } from '../../src/core/failure.ts';
import { haServiceFor, haSid } from '../../src/core/ha/ha.ts';
import { haPlacementOf, readHaView } from '../../src/core/ha/ha-moves.ts';

/** HA rules keep guests together or apart. That matters where one request has several of them. */
export const haPartnersCheck = defineCheck({
  name: 'ha-partners',
  kinds: ['move', 'stop'],
  concerns: (change: ChangeOf<'move' | 'stop'>) => change.kind === 'move' || change.how === 'shutdown',
  async inspect([own], { joint, everything, label }) {
    if (!joint || !own) return {};
    const [changes, guests, ha] = await Promise.all([joint.changes, everything.guests(), readHaView(everything)]);
    const { together = [], apart = [] } = haPlacementOf(ha, own.vmid) ?? {};
    if (together.length + apart.length === 0) return {};
    const managed = changes.filter(isGuestChange).flatMap((change) => {
      const guest = guests.find(({ vmid }) => vmid === change.vmid);
      return guest && haServiceFor(guest, ha.services) ? [{ change, sid: haSid(guest), name: label(guest) }] : [];
    });
    if (own.kind === 'stop') {
      const stopsAll = apart.length > 0 && apart.every((rival) => managed.some(({ sid }) => sid === rival));
      const says = 'An HA rule keeps these guests apart so that one stays up, but all of them will be off.';
      return { risks: stopsAll ? [{ code: 'ha-all-down', says, vmid: own.vmid }] : [] };
    }
    const place = managed.findIndex(({ change }) => change.vmid === own.vmid);
    for (const { change, sid, name } of managed.filter((_, index) => index < place)) {
      if (together.includes(sid))
        throwRefusal('conflict', {
          why: `HA moves it along with ${name}`,
          next: 'leave it out: it moves all the same',
        });
      if (apart.includes(sid) && change.kind === 'move' && change.target === own.target) {
        const why = `An HA rule keeps it apart from ${name}, which would move to ${own.target ?? 'that node'} too`;
        throwRefusal('conflict', { why, next: 'move it to another node' });
      }
    }
    return {};
  },
});
