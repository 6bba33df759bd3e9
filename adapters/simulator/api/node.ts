import { toSeconds } from '../../../src/core/basics/time-units.ts';
import { nowInSeconds } from '../cluster/clock.ts';
import { zoneOffsetMs } from '../cluster/time-zone.ts';
import { PVE_VERSION_ROWS, runsPve93 } from '../cluster/versions.ts';
import { hostStateOf } from '../systems/hosts.ts';
import { type ApiRoute, type ApiRow, privilegeCheck, type RouteCall, recordEffect, requireSysAudit } from './call.ts';
import { maySeeBridge, sdnRoutes, vnetRows } from './networks.ts';
import { nodeRow, nodeStatusRow } from './node-rows.ts';
import { enumParam, nodeParam, optionalParam, type ParamRule } from './param-rules.ts';
import { CPU_TYPES } from './qemu-settings.ts';
import { syslogRoute } from './syslog.ts';

const linuxTypes = ['bridge', 'bond', 'eth', 'alias', 'vlan'];
const ovsAndOtherTypes = ['OVSBridge', 'OVSBond', 'OVSPort', 'OVSIntPort', 'vnet', 'any_bridge', 'any_local_bridge'];
const interfaceType: ParamRule = {
  type: 'string',
  optional: true,
  valuesIn: {
    '8.4': [...linuxTypes, ...ovsAndOtherTypes],
    '9.2': [...linuxTypes, 'fabric', ...ovsAndOtherTypes, 'include_sdn'],
  },
};

/** Lists the node's bridges, and the one network card behind them. */
function listInterfaces(call: RouteCall): unknown[] {
  const bridges = call.node.bridges
    .filter(({ iface }) => maySeeBridge(call, iface))
    .map(({ iface, cidr, gateway, cidr6, gateway6, vlanAware, vlans = '2-4094', ports = 'eth0', isUnapplied }) => ({
      iface,
      type: 'bridge',
      active: isUnapplied ? undefined : 1,
      autostart: 1,
      bridge_fd: '0',
      bridge_ports: ports,
      bridge_vlan_aware: vlanAware ? 1 : undefined,
      bridge_vids: vlanAware ? vlans : undefined,
      bridge_stp: 'off',
      families: cidr6 ? ['inet', 'inet6'] : ['inet'],
      method: cidr ? 'static' : 'manual',
      method6: cidr6 ? 'static' : 'manual',
      gateway,
      gateway6,
      priority: 4,
      ...addressFields(cidr, ''),
      ...addressFields(cidr6, '6'),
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
  const interfaces = [...bridges, card].filter(
    (row) => wanted === undefined || row.type === wanted || (wanted.startsWith('any_') && row.type === 'bridge'),
  );
  if (wanted === 'any_bridge' || wanted === 'vnet') return [...interfaces, ...vnetRows(call)];
  return interfaces;
}

function addressFields(cidr: string | undefined, suffix: '' | '6'): ApiRow {
  if (!cidr) return {};
  const [address, netmask] = cidr.split('/');
  return { [`cidr${suffix}`]: cidr, [`address${suffix}`]: address, [`netmask${suffix}`]: netmask };
}

/**
 * Lists the cards of every guest that really runs on the node, wherever its configuration is. Numbers are texts, as
 * in Proxmox.
 */
function guestTraffic({ node: { name, strays }, world }: RouteCall): unknown[] {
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

function listServices(call: RouteCall): ApiRow[] {
  const { failed } = hostStateOf(call.world, call.node.name);
  return SERVICES.map((name) => {
    const unit = `${name}.service`;
    const row = {
      name,
      service: name,
      desc: unit,
      state: 'running',
      'active-state': 'active',
      'unit-state': 'enabled',
    };
    if (failed.includes(unit)) return { ...row, state: 'failed', 'active-state': 'failed' };
    // systemd stops it before the guests.
    if (name === 'pvescheduler' && call.node.isGoingDown) return { ...row, state: 'dead', 'active-state': 'inactive' };
    return row;
  });
}

/** There is no task, and the answer comes before anything happens: the node begins two seconds later. */
function rebootOrShutDown(call: RouteCall): null {
  const command = call.params.command === 'reboot' ? 'reboot' : 'shutdown';
  recordEffect(call, `node.${command}`, call.node.name);
  for (const listener of call.world.onPowerCommand) listener(call.node, command);
  return null;
}

const requireNodeAudit = privilegeCheck((params) => `/nodes/${params.node}`, 'Sys.Audit');

export const nodeRoutes = (fingerprint: () => string): ApiRoute[] => [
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
    rules: { node: nodeParam },
    run: nodeStatusRow,
    checkRights: requireNodeAudit,
  },
  {
    method: 'POST',
    path: '/nodes/{node}/status',
    rules: { node: nodeParam, command: enumParam('reboot', 'shutdown') },
    checkRights: privilegeCheck((params) => `/nodes/${params.node}`, 'Sys.PowerMgmt'),
    run: rebootOrShutDown,
  },
  {
    method: 'GET',
    path: '/nodes/{node}/capabilities/qemu/migration',
    only: '9.2',
    rules: { node: nodeParam },
    run: () => ({ 'has-dbus-vmstate': 1 }),
    checkRights: requireNodeAudit,
  },
  {
    method: 'GET',
    path: '/nodes/{node}/capabilities/qemu/cpu',
    rules: { node: nodeParam, arch: { ...optionalParam(enumParam('x86_64', 'aarch64')), only: '9.2' } },
    run: () => CPU_TYPES.map((name) => ({ name, custom: 0, vendor: 'default' })),
  },
  {
    method: 'GET',
    path: '/nodes/{node}/dns',
    rules: { node: nodeParam },
    // Each node searches two domains. Before pve-manager 9.2.35, the answer had only the first (source).
    run: ({ node }) => ({
      search: runsPve93(node) ? 'example.org lab.example.org' : 'example.org',
      dns1: '10.0.0.53',
      dns2: '10.0.0.54',
    }),
    checkRights: requireNodeAudit,
  },
  {
    method: 'GET',
    path: '/nodes/{node}/time',
    rules: { node: nodeParam },
    run: ({ world: { clock, zone } }) => {
      const time = nowInSeconds(clock);
      return { timezone: zone, time, localtime: time + toSeconds(zoneOffsetMs(zone, clock.now())) };
    },
    checkRights: requireNodeAudit,
  },
  syslogRoute,
  {
    method: 'GET',
    path: '/nodes/{node}/services',
    rules: { node: nodeParam },
    run: (call) => call.world.workers.serve(call.node.name, 'services').then(() => listServices(call)),
    checkRights: requireNodeAudit,
  },
  {
    method: 'GET',
    path: '/nodes/{node}/hosts',
    rules: { node: nodeParam },
    run: ({ world, node }) => world.workers.serve(node.name, 'hosts').then(() => ({ data: '127.0.0.1 localhost\n' })),
    checkRights: requireSysAudit,
  },
  {
    method: 'GET',
    path: '/nodes/{node}/version',
    rules: { node: nodeParam },
    run: (call) => PVE_VERSION_ROWS[call.node.pve],
  },
  {
    method: 'GET',
    path: '/nodes/{node}/netstat',
    rules: { node: nodeParam },
    run: guestTraffic,
    checkRights: requireNodeAudit,
  },
  {
    method: 'GET',
    path: '/nodes/{node}/network',
    rules: { node: nodeParam, type: interfaceType },
    run: listInterfaces,
  },
];
