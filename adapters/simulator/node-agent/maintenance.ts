import { fault } from './answer.ts';
import { type AgentCall, type AgentVerbs, defineVerb } from './call.ts';
import * as field from './fields.ts';
import { runOrRecord } from './guest.ts';

/** node.maintenance switches HA's maintenance mode of this node. */

interface MaintenanceArgs {
  readonly on: boolean;
}

/** The newest request counts, whether HA's manager has taken it up or not. */
function maintenanceAsked({ agent: { node, world } }: AgentCall): boolean {
  const { orders, requests } = world.viewFrom(node).ha.manager;
  return orders.findLast((order) => order.node === node)?.maintenance ?? requests[node]?.maintenance === 1;
}

function maintenance({ on }: MaintenanceArgs, call: AgentCall) {
  const { node, world } = call.agent;
  if (maintenanceAsked(call) === on) return { node, on, changed: false };
  runOrRecord(call, 'ha-manager', ['crm-command', 'node-maintenance', on ? 'enable' : 'disable', node], '', () => {
    if (!world.quorate(node))
      fault(
        'refused',
        `the maintenance mode of ${node} was not changed`,
        "ha-manager said: cfs-lock 'domain-ha' error: no quorum! (exit code 255)",
        'on the node: ha-manager status',
      );
    world.state.ha.manager.orders.push({ node, maintenance: on });
    call.agent.happened('node.maintenance', `${node} ${on ? 'on' : 'off'}`);
  });
  return { node, on, changed: true };
}

function maintenanceProbe({ on }: MaintenanceArgs, call: AgentCall): object {
  const isOn = maintenanceAsked(call);
  const evidence = `maintenance mode of ${call.agent.node} is ${isOn ? 'on' : 'off'}`;
  if (isOn === on) return { state: 'already', evidence };
  return { state: 'absent', evidence };
}

export const maintenanceVerbs = {
  'node.maintenance': defineVerb({
    needs: { on: field.aFlag },
    may: {},
    run: maintenance,
    probe: maintenanceProbe,
  }),
} satisfies Partial<AgentVerbs>;
