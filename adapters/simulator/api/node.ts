import { seconds } from '../cluster/clock.ts';
import { hostOf } from '../systems/hosts.ts';
import { type Call, needs, type Route } from './call.ts';
import { versions } from './cluster.ts';
import { sdnRoutes, seesBridge, vnetRows } from './networks.ts';
import { nodeRow, nodeStatus } from './node-rows.ts';
import { node, oneOf, type Rule } from './verify.ts';

const common = ['bridge', 'bond', 'eth', 'alias', 'vlan'];
const ovs = ['OVSBridge', 'OVSBond', 'OVSPort', 'OVSIntPort', 'vnet', 'any_bridge', 'any_local_bridge'];
const interfaceType: Rule = {
  type: 'string',
  optional: true,
  valuesIn: { '8.4': [...common, ...ovs], '9.2': [...common, 'fabric', ...ovs, 'include_sdn'] },
};

/** One bridge per entry of the world, and the card behind it. */
function network(call: Call): unknown[] {
  const bridges = call.node.bridges
    .filter(({ iface }) => seesBridge(call, iface))
    .map(({ iface, cidr }) => ({
      iface,
      type: 'bridge',
      active: 1,
      autostart: 1,
      bridge_fd: '0',
      bridge_ports: 'eth0',
      bridge_stp: 'off',
      families: ['inet'],
      method: cidr ? 'static' : 'manual',
      method6: 'manual',
      priority: 4,
      ...(cidr && { cidr, address: cidr.split('/')[0], netmask: cidr.split('/')[1] }),
    }));
  const card = {
    iface: 'eth0',
    type: 'eth',
    active: 1,
    families: ['inet'],
    method: 'manual',
    method6: 'manual',
    priority: 3,
  };
  const wanted = call.params.type;
  const own = [...bridges, card].filter(
    (each) => wanted === undefined || each.type === wanted || (wanted.startsWith('any_') && each.type === 'bridge'),
  );
  return wanted === 'any_bridge' || wanted === 'vnet' ? [...own, ...vnetRows(call)] : own;
}

/** Of every guest that really runs there, wherever its configuration is. Numbers are texts, as in Proxmox. */
function cards({ node: { name, strays }, world }: Call): unknown[] {
  return [...world.state.guests.values()]
    .filter(({ node: home, running, vmid }) => strays.has(vmid) || (home === name && running))
    .flatMap(({ config, vmid }) =>
      Object.keys(config)
        .filter((key) => /^net\d+$/.test(key))
        .map((dev) => ({ vmid: String(vmid), dev, in: String(vmid * 9973), out: String(vmid * 7919) })),
    );
}

const SERVICES = [
  'chrony',
  'corosync',
  'pve-cluster',
  'pve-ha-lrm',
  'pvedaemon',
  'pveproxy',
  'pvescheduler',
  'pvestatd',
];

function services({ world, node: of }: Call): unknown[] {
  return SERVICES.map((name) => {
    const [active, state] = hostOf(world, of.name).failed.includes(`${name}.service`)
      ? ['failed', 'failed']
      : ['active', 'running'];
    return { name, service: name, desc: `${name}.service`, state, 'active-state': active, 'unit-state': 'enabled' };
  });
}

/** No task, and an answer before anything happens: the node begins two seconds later. */
function powerCommand({ caller, effects, node: to, params, world }: Call): null {
  const command = params.command === 'reboot' ? 'reboot' : 'shutdown';
  effects.add({ kind: `node.${command}`, id: to.name, node: to.name, by: caller.full, at: world.clock.now() });
  for (const told of world.onPowerCommand) told(to, command);
  return null;
}

export const nodeRoutes = (fingerprint: () => string): Route[] => [
  ...sdnRoutes,
  {
    method: 'GET',
    path: '/nodes',
    rules: {},
    run: (call) => [...call.world.nodes.values()].map((each) => nodeRow(call, each, 'nodes', fingerprint())),
  },
  {
    method: 'GET',
    path: '/nodes/{node}/status',
    rules: { node },
    run: nodeStatus,
    may: needs((params) => `/nodes/${params.node}`, 'Sys.Audit'),
  },
  {
    method: 'POST',
    path: '/nodes/{node}/status',
    rules: { node, command: oneOf('reboot', 'shutdown') },
    may: needs((params) => `/nodes/${params.node}`, 'Sys.PowerMgmt'),
    run: powerCommand,
  },
  {
    method: 'GET',
    path: '/nodes/{node}/capabilities/qemu/migration',
    only: '9.2',
    rules: { node },
    run: () => ({ 'has-dbus-vmstate': 1 }),
    may: needs((params) => `/nodes/${params.node}`, 'Sys.Audit'),
  },
  {
    method: 'GET',
    path: '/nodes/{node}/time',
    rules: { node },
    run: ({ world: { clock } }) => ({ timezone: 'UTC', time: seconds(clock), localtime: seconds(clock) }),
    may: needs((params) => `/nodes/${params.node}`, 'Sys.Audit'),
  },
  {
    method: 'GET',
    path: '/nodes/{node}/services',
    rules: { node },
    run: services,
    may: needs((params) => `/nodes/${params.node}`, 'Sys.Audit'),
  },
  { method: 'GET', path: '/nodes/{node}/version', rules: { node }, run: (call) => versions[call.world.pve] },
  {
    method: 'GET',
    path: '/nodes/{node}/netstat',
    rules: { node },
    run: cards,
    may: needs((params) => `/nodes/${params.node}`, 'Sys.Audit'),
  },
  {
    method: 'GET',
    path: '/nodes/{node}/network',
    rules: { node, type: interfaceType },
    run: network,
  },
];
