import type { SimulatedPool } from '../cluster/state.ts';
import {
  type ApiRoute,
  hasPrivilege,
  isParamOn,
  privilegeCheck,
  type RouteCall,
  requireQuorumToWrite,
  serverError,
} from './call.ts';
import { splitList } from './formats.ts';
import { guestResourceRow, maySeeGuest } from './guest-rows.ts';
import { enumParam, flagParam, formatParam, optionalParam, textParam } from './param-rules.ts';

const noQuorumMessage = (action: string) => `${action} failed: cfs-lock 'file-user_cfg' error: no quorum!`;

const poolRow = (pool: SimulatedPool) => ({ poolid: pool.id, comment: pool.comment });

/** Without `poolid` it lists the pools that the caller may see. With it, it shows that pool and its members. */
function listPools(call: RouteCall): unknown[] {
  const wanted = call.params.poolid;
  if (wanted === undefined) {
    return [...call.state.pools.values()]
      .filter((pool) => hasPrivilege(call, `/pool/${pool.id}`, 'Pool.Audit'))
      .map(poolRow);
  }
  const pool = call.state.pools.get(wanted);
  if (!pool) throw serverError(`pool '${wanted}' does not exist`);
  const members = pool.vms
    .flatMap((vmid) => call.state.guests.get(vmid) ?? [])
    .filter((guest) => maySeeGuest(call, guest));
  const ofWantedType = members.filter((guest) => (call.params.type ?? guest.kind) === guest.kind);
  return [{ ...poolRow(pool), members: ofWantedType.map((guest) => withoutPool(guestResourceRow(call, guest))) }];
}

const withoutPool = ({ pool: _pool, ...row }: Record<string, unknown>) => row;

function createPool(call: RouteCall): null {
  const { poolid = '', comment } = call.params;
  if (call.state.pools.has(poolid)) throw serverError(`create pool failed: pool '${poolid}' already exists`);
  requireQuorumToWrite(call, noQuorumMessage('create pool'));
  call.state.pools.set(poolid, { id: poolid, comment, vms: [] });
  return null;
}

/** If one guest cannot be added, none is. A vmid that no guest has is accepted. */
function updatePool(call: RouteCall): null {
  const pool = call.state.pools.get(call.params.poolid as string);
  if (!pool) throw serverError(`update pools failed: pool '${call.params.poolid}' does not exist`);
  const vms = splitList(call.params.vms ?? '').map(Number);
  requireQuorumToWrite(call, noQuorumMessage('update pools'));
  for (const vmid of vms) {
    const currentPool = [...call.state.pools.values()].find((each) => each.vms.includes(vmid));
    if (
      !hasPrivilege(call, `/vms/${vmid}`, 'VM.Allocate') &&
      !hasPrivilege(call, `/vms/${vmid}`, 'Permissions.Modify')
    ) {
      throw serverError(
        `update pools failed: 403 Permission check failed (/vms/${vmid}, Permissions.Modify|VM.Allocate)`,
      );
    }
    if (isParamOn(call, 'delete')) {
      if (!pool.vms.includes(vmid)) throw serverError(`update pools failed: VM ${vmid} is not a pool member`);
      continue;
    }
    if (currentPool === pool) throw serverError(`update pools failed: VM ${vmid} is already a pool member`);
    if (currentPool && !isParamOn(call, 'allow-move'))
      throw serverError(
        `update pools failed: VM ${vmid} belongs already to pool '${currentPool.id}' and allow-move is not set`,
      );
    if (currentPool && !hasPrivilege(call, `/pool/${currentPool.id}`, 'Pool.Allocate'))
      throw serverError(`update pools failed: 403 Permission check failed (/pool/${currentPool.id}, Pool.Allocate)`);
  }
  for (const each of call.state.pools.values()) each.vms = each.vms.filter((vmid) => !vms.includes(vmid));
  if (!isParamOn(call, 'delete')) pool.vms.push(...vms);
  if (call.params.comment !== undefined) pool.comment = call.params.comment;
  return null;
}

function deletePool(call: RouteCall): null {
  const pool = call.state.pools.get(call.params.poolid as string);
  if (!pool) throw serverError(`delete pool failed: pool '${call.params.poolid}' does not exist`);
  requireQuorumToWrite(call, noQuorumMessage('delete pool'));
  if (pool.vms.length > 0)
    throw serverError(`delete pool failed: pool '${pool.id}' is not empty (contains VM ${pool.vms[0]})`);
  call.state.pools.delete(pool.id);
  return null;
}

const poolid = formatParam('pve-poolid');
const requirePoolAllocate = privilegeCheck((params) => `/pool/${params.poolid}`, 'Pool.Allocate');

export const poolRoutes: ApiRoute[] = [
  {
    method: 'GET',
    path: '/pools',
    rules: { poolid: optionalParam(poolid), type: optionalParam(enumParam('qemu', 'lxc', 'storage')) },
    run: listPools,
  },
  {
    method: 'POST',
    path: '/pools',
    rules: { poolid, comment: optionalParam(textParam()) },
    checkRights: requirePoolAllocate,
    run: createPool,
  },
  {
    method: 'PUT',
    path: '/pools',
    checkRights: requirePoolAllocate,
    run: updatePool,
    rules: {
      poolid,
      comment: optionalParam(textParam()),
      vms: optionalParam(formatParam('pve-vmid-list')),
      delete: flagParam,
      'allow-move': flagParam,
    },
  },
  { method: 'DELETE', path: '/pools', rules: { poolid }, checkRights: requirePoolAllocate, run: deletePool },
];
