import { STATS_STALE_AFTER_MS } from '../cluster/guest-reports.ts';
import type { NodeState, SimulatedPool, SimulatedStorage } from '../cluster/state.ts';
import type { SimulatedTask } from '../cluster/types.ts';
import { PVE_VERSION_ROWS } from '../cluster/versions.ts';
import { type ApiRoute, type ApiRow, hasPrivilege, type RouteCall, requireSysAudit } from './call.ts';
import { guestResourceRow, maySeeGuest } from './guest-rows.ts';
import { nextId } from './next-id.ts';
import { nodeRow } from './node-rows.ts';
import { enumParam, optionalParam, vmidParam } from './param-rules.ts';
import { allowedTags } from './tags.ts';
import { taskRow } from './task.ts';

/** The routes about the whole cluster: its status, resources, tasks and corosync. */

function clusterStatus(call: RouteCall): unknown[] {
  const { world, entry } = call;
  const isStandalone = world.cluster === undefined;
  // A node knows the addresses of only those members that it has met since its boot.
  const knowsAddress = ({ name, lost }: NodeState) =>
    world.reaches(entry, name) || !lost || lost.at >= world.node(entry).bootedAt;
  const nodes = [...world.nodes.values()].map((node) => ({
    type: 'node',
    id: `node/${node.name}`,
    name: node.name,
    nodeid: isStandalone ? 0 : node.nodeid,
    ip: knowsAddress(node) ? node.ip : undefined,
    level: '',
    local: Number(node.name === entry),
    online: Number(world.reaches(entry, node.name)),
  }));
  if (isStandalone) return nodes;
  const clusterRow = {
    type: 'cluster',
    id: 'cluster',
    name: world.cluster,
    version: corosyncConfigVersion(call),
    nodes: nodes.length,
    quorate: Number(world.listsQuorum(entry)),
  };
  // Proxmox lists the nodes in the order of a hash, so no client may take them for sorted.
  return [clusterRow, ...nodes.slice(1), ...nodes.slice(0, 1)];
}

/** The last report of a pool stands for five minutes, like that of any storage (PVE 9.2). */
function poolUnreportedSince({ world }: RouteCall, name: string, id: string): number | undefined {
  const node = world.node(name);
  const isDown = node.exported?.has(id) || node.slowPools?.has(id) || world.thinPools.activationError(name, id);
  if (!isDown) node.unreportedSince?.delete(id);
  else if (!node.unreportedSince?.has(id))
    node.unreportedSince = new Map(node.unreportedSince).set(id, world.clock.now());
  return node.unreportedSince?.get(id);
}

function storageRow(call: RouteCall, node: string, storage: SimulatedStorage): Record<string, unknown> {
  const since = storage.offlineSince ?? poolUnreportedSince(call, node, storage.id);
  const isStale = since !== undefined && call.world.clock.now() - since > STATS_STALE_AFTER_MS;
  const reachable = call.world.reaches(call.entry, node) && !isStale && !call.world.node(node).hasNoReports;
  const row = {
    id: `storage/${node}/${storage.id}`,
    type: 'storage',
    storage: storage.id,
    node,
    plugintype: storage.type,
    content: storage.content.join(','),
    shared: Number(storage.shared),
    status: reachable ? 'available' : 'unknown',
  };
  if (!reachable) return row;
  const disk = call.world.reports.outdatedUse(node, storage) ?? call.world.thinPools.reportedUse(node, storage);
  return { ...row, disk, maxdisk: storage.total };
}

function poolRow(call: RouteCall, pool: SimulatedPool): ApiRow {
  const row = { id: `/pool/${pool.id}`, pool: pool.id, type: 'pool' };
  const guests = pool.vms.flatMap((id) => call.state.guests.get(id) ?? []);
  if (guests.length === 0) return row;
  const members = guests.map((guest) => guestResourceRow(call, guest));
  const sum = (key: string) => members.reduce((total, member) => total + Number(member[key] ?? 0), 0);
  const uptime = Math.max(...members.map((member) => Number(member.uptime ?? 0)));
  return { ...row, cpu: sum('cpu'), maxcpu: sum('maxcpu'), mem: sum('mem'), maxmem: sum('maxmem'), uptime };
}

/** Rows that the caller may not see are left out without an error. */
function listResources(call: RouteCall): ApiRow[] {
  const { type } = call.params;
  const isWanted = (kind: string) => type === undefined || type === kind;
  const nodes = [...call.world.nodes.values()];
  const rows: ApiRow[] = [];
  if (type === undefined) {
    for (const pool of call.state.pools.values()) {
      if (hasPrivilege(call, `/pool/${pool.id}`, 'Pool.Audit')) rows.push(poolRow(call, pool));
    }
  }
  if (isWanted('vm')) {
    const guests = [...call.state.guests.values()].filter((guest) => maySeeGuest(call, guest));
    for (const guest of guests.sort((a, b) => a.vmid - b.vmid)) rows.push(guestResourceRow(call, guest));
  }
  if (isWanted('node')) {
    for (const node of nodes) rows.push(nodeRow(call, node, 'resources'));
  }
  if (isWanted('storage')) {
    for (const storage of call.state.storages.values()) {
      if (!hasPrivilege(call, `/storage/${storage.id}`, 'Datastore.Audit')) continue;
      if (storage.isDisabled) continue;
      for (const node of storage.nodes ?? nodes.map(({ name }) => name)) rows.push(storageRow(call, node, storage));
    }
  }
  if (isWanted('sdn') && hasPrivilege(call, '/sdn/zones/localnetwork', 'SDN.Audit')) {
    for (const node of nodes) rows.push(zoneRow(call, node.name));
  }
  return rows;
}

function zoneRow(call: RouteCall, node: string): ApiRow {
  const status = call.world.reaches(call.entry, node) ? 'ok' : 'unknown';
  if (call.world.pve === '8.4')
    return { id: `sdn/${node}/localnetwork`, node, sdn: 'localnetwork', status, type: 'sdn' };
  return {
    id: `network/${node}/zone/localnetwork`,
    network: 'localnetwork',
    'network-type': 'zone',
    node,
    status,
    type: 'network',
  };
}

/** Lists the last 25 tasks of each node, running ones and then the newest first. It is empty without Sys.Audit on /. */
function clusterTasks(call: RouteCall): ApiRow[] {
  if (!hasPrivilege(call, '/', 'Sys.Audit')) return [];
  const endOf = (task: SimulatedTask) => task.endtime ?? Number.MAX_SAFE_INTEGER;
  const tasks = [...call.world.nodes.values()].flatMap((node) =>
    call.tasks.of(node.name).filter(({ status }, index) => index < 25 || status === 'running'),
  );
  tasks.sort((a, b) => endOf(b) - endOf(a) || b.starttime - a.starttime);
  return tasks.map(clusterTaskRow);
}

function clusterTaskRow(task: SimulatedTask): ApiRow {
  const { pstart: _pstart, pid, status: _status, ...row } = taskRow(task);
  if (task.status === 'running') return { ...row, saved: '0', pid };
  return { ...row, saved: '1', status: task.exitstatus };
}

function clusterOptions(call: RouteCall): ApiRow {
  if (!hasPrivilege(call, '/', 'Sys.Audit')) return { 'allowed-tags': allowedTags(call) };
  return { 'allowed-tags': allowedTags(call), description: '', mac_prefix: 'BC:24:11', ...call.world.state.options };
}

const firewallOptions = ({ world }: RouteCall): ApiRow => (world.state.isFirewallOn ? { enable: 1 } : {});

const listCorosyncNodes = (call: RouteCall) =>
  [...call.world.nodes.values()].map((node) => ({
    node: node.name,
    name: node.name,
    nodeid: String(node.nodeid),
    quorum_votes: String(node.votes),
    ring0_addr: node.ip,
  }));

/** The keys are corosync's own, with their blanks. Where the service does not run, the answer is `{}`. */
function qdeviceStatus(call: RouteCall): Record<string, string> {
  const { qdevice } = call.world;
  const connection = call.world.qdeviceConnection(call.entry);
  if (!qdevice || connection === 'stopped') return {};
  const settings = {
    Model: 'Net',
    Algorithm: 'Fifty-Fifty split',
    'Tie-breaker': 'Node with lowest node ID',
    'QNetd host': qdevice.host,
  };
  if (connection === 'disconnected') return { ...settings, State: 'Connect failed' };
  const time = new Date(call.world.clock.now()).toISOString().slice(0, 19);
  const vote = call.world.quorate(call.entry) ? 'cast vote' : 'no change';
  return { ...settings, State: 'Connected', 'Echo reply': 'Enabled', 'Last poll call': `${time} (${vote})` };
}

/** It changes when a node or the QDevice is added or removed. */
const corosyncConfigVersion = ({ world }: RouteCall) => world.nodes.size + (world.qdevice ? 1 : 0);

const totemConfig = (call: RouteCall) => ({
  cluster_name: call.world.cluster,
  config_version: String(corosyncConfigVersion(call)),
  interface: { 0: { linknumber: '0' } },
  ip_version: 'ipv4-6',
  link_mode: 'passive',
  secauth: 'on',
  version: '2',
});

export const clusterRoutes: ApiRoute[] = [
  { method: 'GET', path: '/version', rules: {}, run: (call) => PVE_VERSION_ROWS[call.world.node(call.entry).pve] },
  { method: 'GET', path: '/cluster/status', rules: {}, checkRights: requireSysAudit, run: clusterStatus },
  {
    method: 'GET',
    path: '/cluster/resources',
    rules: { type: optionalParam(enumParam('vm', 'storage', 'node', 'sdn')) },
    run: listResources,
  },
  { method: 'GET', path: '/cluster/nextid', rules: { vmid: optionalParam(vmidParam) }, run: nextId },
  { method: 'GET', path: '/cluster/tasks', rules: {}, run: clusterTasks },
  { method: 'GET', path: '/cluster/options', rules: {}, run: clusterOptions },
  { method: 'GET', path: '/cluster/firewall/options', rules: {}, checkRights: requireSysAudit, run: firewallOptions },
  { method: 'GET', path: '/cluster/config/nodes', rules: {}, checkRights: requireSysAudit, run: listCorosyncNodes },
  { method: 'GET', path: '/cluster/config/qdevice', rules: {}, checkRights: requireSysAudit, run: qdeviceStatus },
  { method: 'GET', path: '/cluster/config/totem', rules: {}, checkRights: requireSysAudit, run: totemConfig },
];
