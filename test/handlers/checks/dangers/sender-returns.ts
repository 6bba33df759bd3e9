import { changesOfPlan } from '../../../../src/core/changes/step-changes.ts';
import { parseGuestSetup } from '../../../../src/core/pve/guest-config.ts';
import { standbyReport } from '../../../support/commands/fake-copies.ts';
import { changeGuest, type Danger, isRecovery } from '../danger.ts';

export const danger: Danger = {
  arrange({ guest, plan, world }) {
    // A guest that gets other disks first is no standby then, and one that is only started again has run before.
    const others = changesOfPlan(plan).filter((one) => 'vmid' in one && one.vmid === guest?.vmid);
    if (!guest || isRecovery(plan) || others.some(({ kind }) => ['create', 'replace', 'stop'].includes(kind)))
      return false;
    const { node, vmid } = guest;
    const volid = `local-zfs:subvol-${vmid}-disk-0`;
    changeGuest(world, vmid, { volumes: parseGuestSetup({ rootfs: `${volid},size=8G` }).volumes });
    world.foreignCopies = standbyReport(vmid, node);
    return undefined;
  },
  said: /Stop the sender first/,
};
