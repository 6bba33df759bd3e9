import type { EffectLog, Faults } from '../cluster/faults.ts';
import type { AccessControl } from '../cluster/privileges.ts';
import type { ClusterState, NodeState, SimulatedGuest, SimulatedStorage } from '../cluster/state.ts';
import type { SimulatedTasks } from '../cluster/tasks.ts';
import type { ApiCaller, SimulatedApiVersion } from '../cluster/types.ts';
import type { World } from '../cluster/world.ts';
import type { SimulatedDisks } from '../disks/index.ts';
import { utf8Bytes } from '../node-program/answer.ts';
import type { ParamRules } from './param-rules.ts';

/** What every route works with: the call, Proxmox's errors, and the checks of rights, quorum and guest. */

/** An answer that is not 200, in Proxmox's shape. */
export class ApiError extends Error {
  readonly status: number;
  readonly errors: Record<string, string> | undefined;
  /** The answer has no JSON body, as with 401 and 595 to 599. */
  readonly bare: boolean;

  constructor(status: number, message: string, more: { errors?: Record<string, string>; bare?: boolean } = {}) {
    super(message);
    this.status = status;
    this.errors = more.errors;
    this.bare = more.bare ?? false;
  }
}

export const serverError = (message: string): ApiError => new ApiError(500, message);
export const badParameters = (errors: Record<string, string>): ApiError =>
  new ApiError(400, 'Parameter verification failed.', { errors });
export function permissionDenied(detail?: string): ApiError {
  if (detail === undefined) return new ApiError(403, 'Permission check failed');
  return new ApiError(403, `Permission check failed (${detail})`);
}

/** An object in an answer. It is sent as JSON, so a key whose value is undefined is left out. */
export type ApiRow = Record<string, unknown>;

export interface RouteCall {
  world: World;
  tasks: SimulatedTasks;
  access: AccessControl;
  faults: Faults;
  effects: EffectLog;
  disks: SimulatedDisks;
  /** The node whose listener was asked. */
  entry: string;
  /** The node that does the work: the one named in the path, else the entry. */
  node: NodeState;
  /** /etc/pve as the working node has it. */
  state: ClusterState;
  caller: ApiCaller;
  params: Record<string, string>;
}

/** One page of a list. Its answer carries `total` beside `data`, as task lists do. */
export class PagedRows {
  readonly data: unknown[];
  readonly total: number;
  constructor(data: unknown[], total: number) {
    this.data = data;
    this.total = total;
  }
}

/** The lines that `start` and `limit` select. The default is 50 lines, and `limit=0` means all. */
export function pageOfLog({ params }: RouteCall, lines: readonly string[]): PagedRows {
  const start = Number(params.start ?? 0);
  const limit = Number(params.limit ?? 50);
  const end = limit === 0 ? lines.length : start + limit;
  const rows = lines.slice(start, end).map((line, index) => ({ n: start + index + 1, t: utf8Bytes(line) }));
  return new PagedRows(rows, lines.length);
}

export interface ApiRoute {
  method: 'GET' | 'POST' | 'PUT' | 'DELETE';
  /** `/nodes/{node}/lxc/{vmid}/config` */
  path: string;
  /** The one version that has this route; by default both have it. */
  only?: SimulatedApiVersion;
  /** Parameters, those of the path included. */
  rules: ParamRules;
  /**
   * Throws unless the caller has the rights. As in Proxmox, it runs before proxying and before the parameters are
   * checked.
   */
  checkRights?: (call: RouteCall) => void;
  /** The route answers without a login. */
  isPublic?: boolean;
  run: (call: RouteCall) => unknown;
}

/** Throws 403 unless the caller has every privilege on the path. */
export function requirePrivileges(call: RouteCall, path: string, ...privs: string[]): void {
  for (const priv of privs) {
    if (!call.access.has(call.state, call.caller, path, priv)) throw permissionDenied(`${path}, ${priv}`);
  }
}

export function requireAnyPrivilege(call: RouteCall, path: string, ...privs: string[]): void {
  if (!privs.some((priv) => call.access.has(call.state, call.caller, path, priv)))
    throw permissionDenied(`${path}, ${privs.join('|')}`);
}

export const hasPrivilege = (call: RouteCall, path: string, priv: string): boolean =>
  call.access.has(call.state, call.caller, path, priv);

/** Makes a route's check of rights on a path that depends on the parameters. */
export const privilegeCheck =
  (path: (params: Record<string, string>) => string, ...privs: string[]) =>
  (call: RouteCall): void =>
    requirePrivileges(call, path(call.params), ...privs);

export const requireSysAudit = privilegeCheck(() => '/', 'Sys.Audit');
export const guestPrivilegeCheck = (...privs: string[]) => privilegeCheck((params) => `/vms/${params.vmid}`, ...privs);

/** Writes need quorum. The error depends on what was written (docs/internals/proxmox-behaviour.md, Quorum). */
export function requireQuorumToWrite(call: RouteCall, complaint = 'cluster not ready - no quorum?'): void {
  if (!call.world.quorate(call.node.name)) throw serverError(complaint);
}

/** The guest as configured on the working node, or Proxmox's complaint about the missing file. */
export function requireGuestOnNode(call: RouteCall, kind: SimulatedGuest['kind']): SimulatedGuest {
  const vmid = Number(call.params.vmid);
  const guest = call.state.guests.get(vmid);
  if (!guest || guest.node !== call.node.name || guest.kind !== kind)
    throw serverError(missingConfigMessage(call.node.name, kind, vmid));
  return guest;
}

/** The same for use inside a task, where a missing configuration fails the task and not the call. */
export function requireGuestInTask(call: RouteCall, kind: SimulatedGuest['kind']): SimulatedGuest {
  try {
    return requireGuestOnNode(call, kind);
  } catch (error) {
    throw new Error((error as Error).message);
  }
}

/** Where a guest's configuration lies, relative to /etc/pve. */
export function guestConfigPath(node: string, kind: SimulatedGuest['kind'], vmid: number): string {
  const folder = kind === 'lxc' ? 'lxc' : 'qemu-server';
  return `nodes/${node}/${folder}/${vmid}.conf`;
}

export const missingConfigMessage = (node: string, kind: SimulatedGuest['kind'], vmid: number): string =>
  `Configuration file '${guestConfigPath(node, kind, vmid)}' does not exist`;

/** Throws unless the storage exists and the working node has it. */
export function requireStorageOnNode(call: RouteCall, id: string): SimulatedStorage {
  const storage = call.state.storages.get(id);
  if (!storage) throw serverError(`storage '${id}' does not exist`);
  if (storage.nodes && !storage.nodes.includes(call.node.name))
    throw serverError(`storage '${id}' is not available on node '${call.node.name}'`);
  return storage;
}

/** Describes a task that the caller starts on the working node. */
export function taskSpec(call: RouteCall, type: string, id: string | number) {
  return { node: call.node.name, type, id: String(id), caller: call.caller };
}

/** Notes a change by the caller in the log with which tests show that nothing was done twice. */
export function recordEffect(
  call: RouteCall,
  kind: string,
  id: string | number,
  where: { node?: string; upid?: string } = {},
): void {
  call.effects.add({
    kind,
    id: String(id),
    node: call.node.name,
    by: call.caller.full,
    at: call.world.clock.now(),
    ...where,
  });
}

export const guestKindLabel = (kind: SimulatedGuest['kind']): 'CT' | 'VM' => (kind === 'lxc' ? 'CT' : 'VM');

export const hasParam = (call: RouteCall, name: string): boolean => Object.hasOwn(call.params, name);
export const isParamOn = (call: RouteCall, name: string): boolean => call.params[name] === '1';
