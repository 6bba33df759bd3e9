import type { Danger } from '../danger.ts';

export const danger: Danger = {
  arrange({ change, world }) {
    // A drain would plan to move it. What only a run can meet is in test/src/runs/guards/part-checks.slow.test.ts.
    if (change.kind !== 'node-off') return false;
    world.guests.push({ vmid: 140, name: 'late', node: change.node, status: 'running' });
    return undefined;
  },
  said: /140 late/,
};
