import type { SimulatedTask } from '../cluster/types.ts';
import { simulatedTaskType } from '../cluster/world.ts';
import {
  type ApiRoute,
  badParameters,
  hasPrivilege,
  PagedRows,
  pageOfLog,
  permissionDenied,
  type RouteCall,
} from './call.ts';
import { splitList } from './formats.ts';
import {
  enumParam,
  flagParam,
  formatParam,
  integerParam,
  nodeParam,
  optionalParam,
  textParam,
  vmidParam,
} from './param-rules.ts';

const UPID_PATTERN =
  /^UPID:[a-zA-Z0-9](?:[a-zA-Z0-9-]*[a-zA-Z0-9])?:[0-9A-Fa-f]{8}:[0-9A-Fa-f]{8,9}:[0-9A-Fa-f]{8}:[^:\s]+:[^:\s]*:[^:\s]+:$/;

export const taskRow = (task: SimulatedTask) => ({
  upid: task.upid,
  node: task.node,
  pid: task.pid,
  pstart: task.pstart,
  starttime: task.starttime,
  type: task.type,
  id: task.id,
  user: task.user,
  tokenid: task.tokenid,
  endtime: task.endtime,
  status: task.status === 'running' ? 'RUNNING' : task.exitstatus,
});

/** A token's own tasks are those it started itself; a user's own include those of all their tokens. */
export function isOwnTask(call: RouteCall, task: SimulatedTask): boolean {
  if (task.user !== call.caller.user) return false;
  return call.caller.tokenid === undefined || task.tokenid === call.caller.tokenid;
}

const mayAuditNode = (call: RouteCall) => hasPrivilege(call, `/nodes/${call.node.name}`, 'Sys.Audit');

const statusClass = (task: SimulatedTask): string => {
  if (task.exitstatus === 'OK') return 'ok';
  if (task.exitstatus?.startsWith('WARNINGS: ')) return 'warning';
  return task.exitstatus === 'unexpected status' ? 'unknown' : 'error';
};

/** Running tasks are shown only with `source=active` or `all`: the default is the archive. */
function matchesFilters(task: SimulatedTask, params: RouteCall['params']): boolean {
  const { source = 'archive', vmid, typefilter, userfilter, since, until, errors, statusfilter } = params;
  const isRunning = task.status === 'running';
  if (source === 'archive' && isRunning) return false;
  if (source === 'active' && !isRunning) return false;
  if (vmid !== undefined && task.id !== vmid) return false;
  if (typefilter !== undefined && task.type !== typefilter) return false;
  if (userfilter !== undefined && !task.user.toLowerCase().includes(userfilter.toLowerCase())) return false;
  if (since !== undefined && task.starttime < Number(since)) return false;
  if (until !== undefined && task.starttime > Number(until)) return false;
  if (errors === '1' && (isRunning || statusClass(task) === 'ok')) return false;
  if (statusfilter === undefined) return true;
  return !isRunning && splitList(statusfilter.toLowerCase()).includes(statusClass(task));
}

function pastShutdownOf({ state, params, node }: RouteCall): SimulatedTask[] {
  const guest = state.guests.get(Number(params.vmid));
  if (guest?.shutDownAt === undefined || guest.node !== node.name) return [];
  const { shutDownAt: starttime, vmid } = guest;
  const [type, user] = [simulatedTaskType(guest, 'shutdown'), 'root@pam'];
  const upid = `UPID:${node.name}:00000400:00000001:${starttime.toString(16).toUpperCase()}:${type}:${vmid}:${user}:`;
  const task = { upid, node: node.name, pid: 1024, pstart: 1, starttime, type, id: String(vmid), user, log: [] };
  return [{ ...task, status: 'stopped', endtime: starttime + 4, exitstatus: 'OK' }];
}

function listTasks(call: RouteCall): PagedRows {
  const seesAll = mayAuditNode(call);
  const visibleTasks = [...call.tasks.of(call.node.name), ...pastShutdownOf(call)].filter(
    (task) => seesAll || isOwnTask(call, task),
  );
  const tasks = visibleTasks.filter((task) => matchesFilters(task, call.params));
  const start = Number(call.params.start ?? 0);
  const limit = Number(call.params.limit ?? 50);
  return new PagedRows(tasks.slice(start, start + limit).map(taskRow), tasks.length);
}

function requireTask(call: RouteCall): SimulatedTask {
  const upid = call.params.upid ?? '';
  if (!UPID_PATTERN.test(upid)) throw badParameters({ upid: 'unable to parse worker upid' });
  const task = call.tasks.of(call.node.name).find((each) => each.upid === upid);
  const fields = upid.split(':');
  const user = fields[7] ?? '';
  const isOwn =
    user === call.caller.full || (call.caller.tokenid === undefined && user.startsWith(`${call.caller.user}!`));
  if (!isOwn && !mayAuditNode(call)) throw permissionDenied(`/nodes/${call.node.name}, Sys.Audit`);
  if (!task) throw badParameters({ upid: 'no such task' });
  return task;
}

function getStatus(call: RouteCall): unknown {
  const task = requireTask(call);
  const { status: _status, endtime: _endtime, ...row } = taskRow(task);
  if (task.status === 'running') return { ...row, status: task.status };
  return { ...row, status: task.status, exitstatus: task.exitstatus };
}

/** Proxmox answers an empty log with the one line `no content`. */
function getLog(call: RouteCall): PagedRows {
  const task = requireTask(call);
  const lines = task.log.length > 0 ? task.log : ['no content'];
  return pageOfLog(call, lines);
}

function stopTask(call: RouteCall): null {
  const task = requireTask(call);
  const isOwn = isOwnTask(call, task);
  if (!isOwn && !hasPrivilege(call, `/nodes/${call.node.name}`, 'Sys.Modify'))
    throw permissionDenied(`/nodes/${call.node.name}, Sys.Modify`);
  call.tasks.interrupt(task.upid);
  return null;
}

const taskIds = { node: nodeParam, upid: textParam() };

export const taskRoutes: ApiRoute[] = [
  {
    method: 'GET',
    path: '/nodes/{node}/tasks',
    run: listTasks,
    rules: {
      node: nodeParam,
      start: optionalParam(integerParam(0)),
      limit: optionalParam(integerParam(0)),
      since: optionalParam(integerParam()),
      until: optionalParam(integerParam()),
      source: optionalParam(enumParam('archive', 'active', 'all')),
      vmid: optionalParam(vmidParam),
      typefilter: optionalParam(textParam()),
      userfilter: optionalParam(textParam()),
      statusfilter: optionalParam(formatParam('pve-task-status-type-list')),
      errors: flagParam,
    },
  },
  { method: 'GET', path: '/nodes/{node}/tasks/{upid}/status', rules: taskIds, run: getStatus },
  {
    method: 'GET',
    path: '/nodes/{node}/tasks/{upid}/log',
    run: getLog,
    rules: {
      ...taskIds,
      start: optionalParam(integerParam(0)),
      limit: optionalParam(integerParam(0)),
      download: flagParam,
    },
  },
  { method: 'DELETE', path: '/nodes/{node}/tasks/{upid}', rules: taskIds, run: stopTask },
];
