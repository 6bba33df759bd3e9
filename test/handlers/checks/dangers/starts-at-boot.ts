import type { Danger } from '../danger.ts';

export const danger: Danger = {
  arrange({ world, change }) {
    if (change.kind !== 'node-off') return false;
    const retired = {
      vmid: 190,
      name: 'retired',
      node: change.node,
      status: 'stopped',
      onboot: true,
      networks: [],
    } as const;
    world.guests = [...world.guests, { ...world.guests[0]!, ...retired }];
    return undefined;
  },
  said: /will start when \w+ boots: .*190 retired/,
};
