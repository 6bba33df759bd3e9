import type { World } from './world.ts';

/** The HA manager takes up the queued maintenance orders, and each node follows them (measured on PVE 9.2). */
export function applyMaintenanceOrders({ nodes, state }: World): void {
  const { orders, requests, disarm } = state.ha.manager;
  for (const { node: name, maintenance } of orders.splice(0)) {
    if (maintenance && disarm) continue;
    requests[name] = maintenance ? { maintenance: 1 } : {};
    const node = nodes.get(name);
    if (node?.lrmMode === 'maintenance' && !maintenance) node.lrmMode = undefined;
  }
  for (const [name, { maintenance }] of Object.entries(requests)) {
    const node = nodes.get(name);
    if (maintenance && node?.powered) node.lrmMode ??= 'maintenance';
  }
}
