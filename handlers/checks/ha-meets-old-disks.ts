import { defineCheck } from '../../src/core/changes/check.ts';
import { throwRefusal } from '../../src/core/failure.ts';
import { haSid } from '../../src/core/ha/ha.ts';
import { isSameVolume } from '../../src/core/pve/volume-use.ts';
import { isAttachedDisk } from '../../src/core/pve/volumes.ts';
import { cardText, commandText } from '../../src/core/text/card-text.ts';
import { readKeptElsewhere } from '../guest/recover/newer-kept-disks.ts';

/**
 * A restored guest's disks have the names of its old ones. HA takes only the config to another node, so there it would
 * start the guest from the old disks, and nobody would notice.
 */
export const haMeetsOldDisksCheck = defineCheck({
  name: 'ha-meets-old-disks',
  kinds: ['ha'],
  concerns: ({ how, state }) => how === 'add' || (how === 'set' && state !== undefined && state !== 'ignored'),
  async inspect(changes, context) {
    const services = await context.everything.haServices();
    for (const { vmid } of changes) {
      const guest = context.configured(vmid);
      if (!guest) continue;
      const service = services.find(({ sid }) => sid === haSid(guest));
      if (service && service.requested !== 'ignored') continue;
      const present = guest.volumes.filter(isAttachedDisk);
      for (const { aside, volids } of await readKeptElsewhere(guest, context, 'also-unchecked')) {
        const twin = volids.find((volid) => present.some((disk) => isSameVolume(disk.volid, volid)));
        if (twin === undefined) continue;
        throwRefusal('conflict', {
          why: `${aside.node} keeps an old ${twin} of the guest. After a failover to ${aside.node}, HA would start it from that old data`,
          next: cardText`once ${aside.node} is up, delete its old disks as their alert in ${commandText('alert list')} shows, then ask again`,
        });
      }
    }
    return {};
  },
});
