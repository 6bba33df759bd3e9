import type { NodeReader } from '../../../../src/core/node-program/nodes.ts';
import type { Danger } from '../danger.ts';

export const danger: Danger = {
  arrange({ around, world, guest }) {
    const nodes = around.nodes!;
    const vmid = 190;
    world.guests = [...world.guests, { ...guest!, vmid, name: 'sharer' }];
    const versions: NodeReader['versions'] = async (...asked) => ({
      ...(await nodes.versions(...asked)),
      sharers: [{ vmid, path: '/mnt/shared/x' }],
    });
    return { nodes: { ...nodes, versions } };
  },
  said: /This also changes CT \d+.*\/mnt\/shared\/x/,
};
