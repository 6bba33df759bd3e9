import { withNodesOff } from '../../../support/commands/fake-cluster-reader.ts';
import type { Danger } from '../danger.ts';

export const danger: Danger = {
  arrange({ change, world }) {
    // test/handlers/checks/kept-off.test.ts has what depends on jobs and rules.
    if (change.kind === 'maintenance' && change.enable) return false;
    if (change.kind === 'node-off' && !change.reboot) return false;
    const node = ('target' in change && change.target) || ('node' in change && change.node);
    if (!node) return false;
    withNodesOff(world, node);
    return { keptOff: [{ node, alert: 'k3m9x', isSoon: false }] };
  },
  said: /must not be started or reconnected yet|Do not start or reconnect \S+/,
};
