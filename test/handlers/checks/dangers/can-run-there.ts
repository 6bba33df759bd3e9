import { changeGuest, type Danger } from '../danger.ts';

export const danger: Danger = {
  arrange({ change, guest, world }) {
    if (guest?.networks?.length === 0)
      changeGuest(world, guest.vmid, { networks: [{ name: 'net0', bridge: 'vmbr0' }] });
    const node = 'target' in change ? change.target : undefined;
    const there = node ?? ('node' in change ? change.node : '');
    world.bridges[there] = ['vmbr9'];
    world.permissions = { '/': [...world.permissions['/']!, 'SDN.Audit', 'SDN.Use'] };
  },
  said: /has no bridge vmbr0/,
};
