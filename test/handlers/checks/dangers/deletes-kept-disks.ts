import { keeping, setAside } from '../../../support/commands/set-aside.ts';
import { type Danger, isRecovery } from '../danger.ts';

export const danger: Danger = {
  arrange({ change, guest, plan }) {
    // A recovery restores under a config without disks, and deletes none.
    if (!guest || isRecovery(plan)) return false;
    const { vmid, volumes = [] } = guest;
    const volid = change.kind === 'remove-disk' ? change.volid : `local-zfs:subvol-${vmid}-disk-7`;
    const unused = { key: 'unused7', storage: 'local-zfs', volid, replicate: true };
    if (change.kind !== 'remove-disk') Object.assign(guest, { volumes: [...volumes, unused] });
    return { kept: keeping([setAside({ vmid, node: guest.node, volumes: [volid] })]) };
  },
  said: /kept since the guest’s restore/,
};
