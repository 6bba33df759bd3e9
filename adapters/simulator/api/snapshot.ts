import type { SimulatedGuest } from '../cluster/state.ts';
import type { TaskRun } from '../cluster/tasks.ts';
import { hasNewestRules } from '../cluster/versions.ts';
import { guestDigest } from '../cluster/world.ts';
import {
  type ApiRoute,
  type ApiRow,
  guestPrivilegeCheck,
  isParamOn,
  type RouteCall,
  requireAnyPrivilege,
  requireGuestInTask,
  requireGuestOnNode,
  requirePrivileges,
  serverError,
  taskSpec,
} from './call.ts';
import { requireWritableConfig } from './guest.ts';
import { enumParam, flagParam, formatParam, nodeParam, optionalParam, textParam, vmidParam } from './param-rules.ts';
import { canSnapshot, createSnapshot, deleteSnapshot, rollBackToSnapshot } from './snapshot-tasks.ts';

/** The routes of snapshots. Their failures show up in the task, not in the answer. */

function listSnapshots(call: RouteCall, kind: SimulatedGuest['kind']): unknown[] {
  const guest = requireGuestOnNode(call, kind);
  const rows = guest.snapshots.map(({ config: _config, vmstate, snapstate, ...fields }) => {
    const row: ApiRow = { ...fields, snapstate };
    if (kind === 'qemu') row.vmstate = vmstate ? 1 : 0;
    return row;
  });
  const current = {
    name: 'current',
    description: 'You are here!',
    digest: guestDigest(guest),
    running: Number(guest.running),
    parent: guest.parent,
  };
  return [...rows, current];
}

type SnapshotWork = (call: RouteCall, guest: SimulatedGuest, name: string, run: TaskRun) => Promise<void>;

/** Starts the task; everything that can go wrong with a snapshot goes wrong in there, a missing guest included. */
function startSnapshotTask(call: RouteCall, kind: SimulatedGuest['kind'], verb: string, work: SnapshotWork): string {
  const { vmid = '', snapname = '' } = call.params;
  const prefix = kind === 'lxc' ? 'vz' : 'qm';
  return call.tasks.start(taskSpec(call, `${prefix}${verb}`, vmid), async (run) => {
    const guest = requireGuestInTask(call, kind);
    requireWritableConfig(call, kind, guest.vmid);
    await work(call, guest, snapname, run);
  });
}

/** Since qemu-server 9.2.16 and pve-container 6.1.21, a rollback that stops or starts a guest takes the right to do that (source). */
function requireRollbackRights(call: RouteCall): void {
  const path = `/vms/${call.params.vmid}`;
  requireAnyPrivilege(call, path, 'VM.Snapshot', 'VM.Snapshot.Rollback');
  if (!hasNewestRules(call.world, call.node)) return;
  const isRunning = call.world.state.guests.get(Number(call.params.vmid))?.running;
  if (isRunning || isParamOn(call, 'start')) requirePrivileges(call, path, 'VM.PowerMgmt');
}

function startCreate(call: RouteCall, kind: SimulatedGuest['kind']): string {
  const { snapname: name = '' } = call.params;
  if (name === 'current' || (kind === 'lxc' && name === 'vzdump'))
    throw serverError(`unable to use snapshot name '${name}' (reserved name)`);
  if (kind === 'qemu') requireGuestOnNode(call, kind);
  return startSnapshotTask(call, kind, 'snapshot', createSnapshot);
}

const hasLocalImages = (call: RouteCall, guest: SimulatedGuest): boolean =>
  call.world.volumes.some(
    ({ vmid, node, content }) => vmid === guest.vmid && node !== undefined && content === 'images',
  );

/** A linked clone needs a template; a full copy is always possible. */
function getFeature(call: RouteCall, kind: SimulatedGuest['kind']): unknown {
  const guest = requireGuestOnNode(call, kind);
  const snapshot = canSnapshot(call, guest);
  const features = { snapshot, clone: snapshot && guest.template, copy: true };
  const hasFeature = Number(features[call.params.feature as keyof typeof features]);
  if (kind === 'lxc') return { hasFeature };
  if (hasLocalImages(call, guest)) return { hasFeature, nodes: [guest.node] };
  return { hasFeature, nodes: [...call.world.nodes.keys()] };
}

function snapshotConfig(call: RouteCall, kind: SimulatedGuest['kind']): unknown {
  const guest = requireGuestOnNode(call, kind);
  const snapshot = guest.snapshots.find((each) => each.name === call.params.snapname);
  if (!snapshot) throw serverError(`snapshot '${call.params.snapname}' does not exist`);
  return { ...snapshot.config, snaptime: snapshot.snaptime };
}

/** It starts no task. Only for a VM does a lock prevent it. */
function describeSnapshot(call: RouteCall, kind: SimulatedGuest['kind']): null {
  const guest = requireGuestOnNode(call, kind);
  const { description, snapname } = call.params;
  if (description === undefined) return null;
  if (kind === 'qemu' && guest.lock) throw serverError(`VM is locked (${guest.lock})`);
  const index = guest.snapshots.findIndex(({ name }) => name === snapname);
  const snapshot = guest.snapshots[index];
  if (!snapshot) throw serverError(`snapshot '${snapname}' does not exist`);
  requireWritableConfig(call, kind, guest.vmid);
  guest.snapshots[index] = { ...snapshot, description: `${description.trimEnd()}\n` };
  return null;
}

const ids = { node: nodeParam, vmid: vmidParam };
const snapname = formatParam('pve-configid', { maxLength: 40 });
const snapshotIds = { ...ids, snapname };
const createRules = { ...snapshotIds, description: optionalParam(textParam()) };

export const snapshotRoutes: ApiRoute[] = (['lxc', 'qemu'] as const).flatMap((kind): ApiRoute[] => {
  const path = `/nodes/{node}/${kind}/{vmid}/snapshot`;
  return [
    {
      method: 'GET',
      path,
      rules: ids,
      checkRights: guestPrivilegeCheck('VM.Audit'),
      run: (call) => listSnapshots(call, kind),
    },
    {
      method: 'POST',
      path,
      rules: kind === 'lxc' ? createRules : { ...createRules, vmstate: flagParam },
      checkRights: guestPrivilegeCheck('VM.Snapshot'),
      run: (call) => startCreate(call, kind),
    },
    {
      method: 'DELETE',
      path: `${path}/{snapname}`,
      rules: { ...snapshotIds, force: flagParam },
      checkRights: guestPrivilegeCheck('VM.Snapshot'),
      run: (call) => startSnapshotTask(call, kind, 'delsnapshot', deleteSnapshot),
    },
    {
      method: 'GET',
      path: `${path}/{snapname}/config`,
      rules: snapshotIds,
      checkRights: (call) =>
        requireAnyPrivilege(call, `/vms/${call.params.vmid}`, 'VM.Snapshot', 'VM.Snapshot.Rollback', 'VM.Audit'),
      run: (call) => snapshotConfig(call, kind),
    },
    {
      method: 'PUT',
      path: `${path}/{snapname}/config`,
      rules: createRules,
      checkRights: guestPrivilegeCheck('VM.Snapshot'),
      run: (call) => describeSnapshot(call, kind),
    },
    {
      method: 'POST',
      path: `${path}/{snapname}/rollback`,
      rules: { ...snapshotIds, start: flagParam },
      checkRights: (call) => requireRollbackRights(call),
      run: (call) => startSnapshotTask(call, kind, 'rollback', rollBackToSnapshot),
    },
    {
      method: 'GET',
      path: `/nodes/{node}/${kind}/{vmid}/feature`,
      rules: { ...ids, feature: enumParam('snapshot', 'clone', 'copy'), snapname: optionalParam(snapname) },
      checkRights: guestPrivilegeCheck('VM.Audit'),
      run: (call) => getFeature(call, kind),
    },
  ];
});
