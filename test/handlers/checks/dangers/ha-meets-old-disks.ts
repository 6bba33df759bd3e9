import { keeping, setAside } from '../../../support/commands/set-aside.ts';
import type { Danger } from '../danger.ts';

export const danger: Danger = {
  arrange({ change, guest, world }) {
    if (!guest || change.kind !== 'ha' || change.how !== 'add') return false;
    const { vmid, type = 'lxc' } = guest;
    world.nodes = world.nodes.map((node) => (node.name === 'ovh4' ? { ...node, online: false } : node));
    const volumes = [guest.volumes?.[0]?.volid ?? `local-zfs:subvol-${vmid}-disk-0`];
    return { kept: keeping([setAside({ vmid, type, node: 'ovh4', volumes })]) };
  },
  said: /ovh4 keeps an old/,
};
