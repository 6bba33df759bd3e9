import type { Pool } from '../cluster/state.ts';
import { broken, type Call, may, needQuorum, needs, on, type Route } from './call.ts';
import { splitList } from './formats.ts';
import { resourceRow, visible } from './guest-rows.ts';
import { flag, format, oneOf, optional, text } from './verify.ts';

const noQuorumMessage = (action: string) => `${action} failed: cfs-lock 'file-user_cfg' error: no quorum!`;

const poolRow = (pool: Pool) => ({ poolid: pool.id, comment: pool.comment });

/** Without `poolid` it lists the pools that the caller may see. With it, it shows that pool and its members. */
function listPools(call: Call): unknown[] {
  const wanted = call.params.poolid;
  if (wanted === undefined) {
    return [...call.state.pools.values()].filter((pool) => may(call, `/pool/${pool.id}`, 'Pool.Audit')).map(poolRow);
  }
  const pool = call.state.pools.get(wanted);
  if (!pool) throw broken(`pool '${wanted}' does not exist`);
  const members = pool.vms.flatMap((vmid) => call.state.guests.get(vmid) ?? []).filter((guest) => visible(call, guest));
  const ofWantedType = members.filter((guest) => (call.params.type ?? guest.kind) === guest.kind);
  return [{ ...poolRow(pool), members: ofWantedType.map((guest) => withoutPool(resourceRow(call, guest))) }];
}

const withoutPool = ({ pool: _pool, ...row }: Record<string, unknown>) => row;

function createPool(call: Call): null {
  const { poolid = '', comment } = call.params;
  if (call.state.pools.has(poolid)) throw broken(`create pool failed: pool '${poolid}' already exists`);
  needQuorum(call, noQuorumMessage('create pool'));
  call.state.pools.set(poolid, { id: poolid, comment, vms: [] });
  return null;
}

/** If one guest cannot be added, none is. A vmid that no guest has is accepted. */
function updatePool(call: Call): null {
  const pool = call.state.pools.get(call.params.poolid as string);
  if (!pool) throw broken(`update pools failed: pool '${call.params.poolid}' does not exist`);
  const vms = splitList(call.params.vms ?? '').map(Number);
  needQuorum(call, noQuorumMessage('update pools'));
  for (const vmid of vms) {
    const currentPool = [...call.state.pools.values()].find((each) => each.vms.includes(vmid));
    if (on(call, 'delete')) {
      if (!pool.vms.includes(vmid)) throw broken(`update pools failed: VM ${vmid} is not a pool member`);
      continue;
    }
    if (!may(call, `/vms/${vmid}`, 'VM.Allocate') && !may(call, `/vms/${vmid}`, 'Permissions.Modify')) {
      throw broken(`update pools failed: 403 Permission check failed (/vms/${vmid}, Permissions.Modify|VM.Allocate)`);
    }
    if (currentPool === pool) throw broken(`update pools failed: VM ${vmid} is already a pool member`);
    if (currentPool && !on(call, 'allow-move'))
      throw broken(
        `update pools failed: VM ${vmid} belongs already to pool '${currentPool.id}' and allow-move is not set`,
      );
  }
  for (const each of call.state.pools.values()) each.vms = each.vms.filter((vmid) => !vms.includes(vmid));
  if (!on(call, 'delete')) pool.vms.push(...vms);
  if (call.params.comment !== undefined) pool.comment = call.params.comment;
  return null;
}

function deletePool(call: Call): null {
  const pool = call.state.pools.get(call.params.poolid as string);
  if (!pool) throw broken(`delete pool failed: pool '${call.params.poolid}' does not exist`);
  needQuorum(call, noQuorumMessage('delete pool'));
  if (pool.vms.length > 0)
    throw broken(`delete pool failed: pool '${pool.id}' is not empty (contains VM ${pool.vms[0]})`);
  call.state.pools.delete(pool.id);
  return null;
}

const poolid = format('pve-poolid');
const requirePoolAllocate = needs((params) => `/pool/${params.poolid}`, 'Pool.Allocate');

export const poolRoutes: Route[] = [
  {
    method: 'GET',
    path: '/pools',
    rules: { poolid: optional(poolid), type: optional(oneOf('qemu', 'lxc', 'storage')) },
    run: listPools,
  },
  {
    method: 'POST',
    path: '/pools',
    rules: { poolid, comment: optional(text()) },
    may: requirePoolAllocate,
    run: createPool,
  },
  {
    method: 'PUT',
    path: '/pools',
    may: requirePoolAllocate,
    run: updatePool,
    rules: {
      poolid,
      comment: optional(text()),
      vms: optional(format('pve-vmid-list')),
      delete: flag,
      'allow-move': flag,
    },
  },
  { method: 'DELETE', path: '/pools', rules: { poolid }, may: requirePoolAllocate, run: deletePool },
];
