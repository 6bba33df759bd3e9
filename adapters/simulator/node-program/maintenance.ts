import { alreadyOrAbsent } from './answer.ts';
import type { ProgramCall, ProgramVerbs } from './call.ts';
import { beginClusterChange } from './guest.ts';

/** node.maintenance switches HA's maintenance mode of this node. */

/** The newest request counts, whether HA's manager has taken it up or not. */
function maintenanceAsked({ program: { node, world } }: ProgramCall): boolean {
  const { orders, requests } = world.viewFrom(node).ha.manager;
  return orders.findLast((order) => order.node === node)?.maintenance ?? requests[node]?.maintenance === 1;
}

export const maintenanceVerbs = {
  'node.maintenance': {
    run({ on }, call) {
      const { node, world } = call.program;
      if (maintenanceAsked(call) === on) return { node, on, changed: false };
      beginClusterChange(call, 'node.maintenance', `${node} ${on ? 'on' : 'off'}`);
      world.state.ha.manager.orders.push({ node, maintenance: on });
      return { node, on, changed: true };
    },
    probe({ on }, call) {
      const isOn = maintenanceAsked(call);
      return alreadyOrAbsent(isOn === on, `maintenance mode of ${call.program.node} is ${isOn ? 'on' : 'off'}`);
    },
  },
} satisfies Partial<ProgramVerbs>;
