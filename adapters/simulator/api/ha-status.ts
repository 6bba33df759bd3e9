import { toMs, toSeconds } from '../../../src/core/basics/time-units.ts';
import type { HaResource } from '../cluster/state.ts';
import { type ApiRoute, type ApiRow, type RouteCall, requireSysAudit } from './call.ts';

/** The status of HA: its master, its nodes, and the state of each resource. */

/** A manager or LRM that has written nothing for more seconds than this is shown as possibly dead. */
const STALE_AFTER = 30;

const isStale = ({ world }: RouteCall, timestamp: number) => toSeconds(world.clock.now()) - timestamp > STALE_AFTER;

/** Writes a time as ctime does, in UTC: `Sat Nov 21 00:33:14 2026`. */
const ctimeText = (seconds: number): string => {
  const [weekday, day, month, year, clock] = new Date(toMs(seconds)).toUTCString().replace(',', '').split(' ');
  return `${weekday} ${month} ${String(Number(day)).padStart(2, ' ')} ${clock} ${year}`;
};

function masterRows(call: RouteCall): unknown[] {
  const { manager } = call.state.ha;
  if (manager.master === undefined || manager.timestamp === undefined) return [];
  const state = isStale(call, manager.timestamp) ? 'old timestamp - dead?' : 'active';
  const { disarm } = manager;
  const scheduler = call.state.options.crs?.ha ?? 'basic';
  const parts = [`${manager.master} (${state}, ${ctimeText(manager.timestamp)})`];
  if (disarm) parts.push(`${disarm.state}, resource mode: ${disarm.mode}`);
  if (scheduler !== 'basic') parts.push(`${scheduler} load CRS`);
  return [
    {
      type: 'master',
      id: 'master',
      node: manager.master,
      timestamp: manager.timestamp,
      status: parts.join(' - '),
    },
  ];
}

function fencingRows(call: RouteCall): unknown[] {
  const { manager } = call.state.ha;
  if (call.world.pve === '8.4' || manager.master === undefined) return [];
  const row = { type: 'fencing', id: 'fencing', node: manager.master };
  if (manager.disarm) {
    const { state, mode } = manager.disarm;
    const status = `${state}, resource mode: ${mode} (CRM watchdog ${state === 'disarmed' ? 'released' : 'active'})`;
    return [{ ...row, 'armed-state': state, resource_mode: mode, status }];
  }
  if (isStale(call, manager.timestamp ?? 0))
    return [{ ...row, 'armed-state': 'standby', status: 'standby (CRM watchdog standby)' }];
  return [{ ...row, 'armed-state': 'armed', status: 'armed (CRM watchdog active)' }];
}

function describeLrm(call: RouteCall, name: string, lrm: { state: string; mode: string; timestamp: number }): string {
  const isFresh = !isStale(call, lrm.timestamp);
  const hasServices = Object.values(call.state.ha.manager.services).some(({ node }) => node === name);
  let state = lrm.state === 'active' || hasServices ? lrm.state : 'idle';
  if (lrm.mode !== 'active') state = `${lrm.mode} mode`;
  if (!isFresh && lrm.mode !== 'maintenance' && lrm.mode !== 'disarm') state = 'old timestamp - dead?';
  if (call.world.pve === '8.4') return state;
  if (lrm.mode === 'disarm') return `${state}, watchdog released`;
  const holdsLock = isFresh && lrm.state !== 'wait_for_agent_lock';
  return `${state}, watchdog ${holdsLock ? 'active' : 'standby'}`;
}

function lrmRows(call: RouteCall): unknown[] {
  return Object.entries(call.state.ha.manager.lrm).map(([name, lrm]) => ({
    type: 'lrm',
    id: `lrm:${name}`,
    node: name,
    timestamp: lrm.timestamp,
    status: `${name} (${describeLrm(call, name, lrm)}, ${ctimeText(lrm.timestamp)})`,
  }));
}

function requestedState({ state = 'started' }: HaResource): string {
  return state === 'enabled' ? 'started' : state;
}

/** A service that is `started`, but that the LRM has not confirmed yet, is shown as `starting`. */
function displayState(crmState: string | undefined, running: boolean, request: string): string {
  if (request === 'ignored') return 'ignored';
  if (crmState === undefined) return 'queued';
  if (crmState === 'started' || crmState === 'request_start') return running ? 'started' : 'starting';
  if (crmState === 'request_stop') return 'stopping';
  if (crmState === 'stopped' && request === 'disabled') return 'disabled';
  return crmState;
}

function serviceRow(call: RouteCall, resource: HaResource): unknown {
  const service = call.state.ha.manager.services[resource.sid];
  const guest = call.state.guests.get(Number(resource.sid.split(':')[1]));
  const request = requestedState(resource);
  const isIgnored = call.state.ha.manager.disarm?.mode === 'ignore';
  const state = isIgnored ? 'ignore' : displayState(service?.state, service?.running === 1, request);
  const node = service?.node ?? guest?.node ?? '';
  const row: ApiRow = {
    type: 'service',
    id: `service:${resource.sid}`,
    sid: resource.sid,
    node,
    state,
    request_state: request,
    status: `${resource.sid} (${node}, ${state})`,
    max_restart: resource.max_restart ?? 1,
    max_relocate: resource.max_relocate ?? 1,
    crm_state: service?.state,
    group: resource.group,
  };
  if (call.world.pve === '9.2') row.failback = resource.failback ?? 1;
  // The recordings are of a version without this setting, so it appears only once the balancer has been configured.
  if (call.state.options.crs) row['auto-rebalance'] = resource['auto-rebalance'] ?? 1;
  row.comment = resource.comment;
  return row;
}

function currentStatus(call: RouteCall): unknown[] {
  const quorate = call.world.quorate(call.entry);
  const quorum = {
    type: 'quorum',
    id: 'quorum',
    node: call.entry,
    quorate: Number(quorate),
    status: quorate ? 'OK' : `No quorum on node '${call.entry}'!`,
  };
  const services = [...call.state.ha.resources.values()].map((resource) => serviceRow(call, resource));
  return [quorum, ...masterRows(call), ...fencingRows(call), ...lrmRows(call), ...services];
}

/** Answers with the manager's raw state. Here `quorate` is a text, which is empty without quorum. */
function managerStatus(call: RouteCall): unknown {
  const { manager } = call.state.ha;
  const services = Object.entries(manager.services).map(([sid, { failedNodes, ...service }]) => [
    sid,
    { ...service, failed_nodes: failedNodes },
  ]);
  const quorum = { node: call.entry, quorate: call.world.quorate(call.entry) ? '1' : '' };
  if (manager.master === undefined) return { manager_status: { node_status: {} }, quorum };
  const lrm = Object.entries(manager.lrm).map(([name, status]) => [
    name,
    { ...status, results: lrmResults(call, name) },
  ]);
  const hasRequests = Object.keys(manager.requests).length > 0;
  return {
    manager_status: {
      master_node: manager.master,
      timestamp: manager.timestamp,
      disarm: manager.disarm,
      node_status: manager.nodeStatus,
      node_request: hasRequests ? manager.requests : undefined,
      service_status: Object.fromEntries(services),
    },
    lrm_status: Object.fromEntries(lrm),
    quorum,
  };
}

const lrmResults = (call: RouteCall, name: string) =>
  Object.fromEntries(
    Object.entries(call.state.ha.manager.services)
      .filter(([, { node, running, target }]) => node === name && (running === 1 || target !== undefined))
      .map(([sid, service]) => [service.uid, { sid, state: 'started', exit_code: 0 }]),
  );

export const haStatusRoutes: ApiRoute[] = [
  { method: 'GET', path: '/cluster/ha/status/current', rules: {}, checkRights: requireSysAudit, run: currentStatus },
  {
    method: 'GET',
    path: '/cluster/ha/status/manager_status',
    rules: {},
    checkRights: requireSysAudit,
    run: managerStatus,
  },
];
