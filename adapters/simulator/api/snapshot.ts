import type { Guest } from '../cluster/state.ts';
import type { TaskRun } from '../cluster/tasks.ts';
import { guestDigest } from '../cluster/world.ts';
import {
  type ApiRow,
  broken,
  type Call,
  guestInTask,
  guestOf,
  needAny,
  onGuest,
  type Route,
  taskSpec,
} from './call.ts';
import { needWritableConfig } from './guest.ts';
import { canSnapshot, createSnapshot, deleteSnapshot, rollBack } from './snapshot-work.ts';
import { flag, format, node, oneOf, optional, text, vmid } from './verify.ts';

/** The routes of snapshots. Their failures show up in the task, not in the answer. */

function listSnapshots(call: Call, kind: Guest['kind']): unknown[] {
  const guest = guestOf(call, kind);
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

type SnapshotWork = (call: Call, guest: Guest, name: string, run: TaskRun) => Promise<void>;

/** Starts the task; everything that can go wrong with a snapshot goes wrong in there, a missing guest included. */
function startSnapshotTask(call: Call, kind: Guest['kind'], verb: string, work: SnapshotWork): string {
  const { vmid = '', snapname = '' } = call.params;
  const prefix = kind === 'lxc' ? 'vz' : 'qm';
  return call.tasks.start(taskSpec(call, `${prefix}${verb}`, vmid), async (run) => {
    const guest = guestInTask(call, kind);
    needWritableConfig(call, kind, guest.vmid);
    await work(call, guest, snapname, run);
  });
}

function startCreate(call: Call, kind: Guest['kind']): string {
  const { snapname: name = '' } = call.params;
  if (name === 'current' || (kind === 'lxc' && name === 'vzdump'))
    throw broken(`unable to use snapshot name '${name}' (reserved name)`);
  if (kind === 'qemu') guestOf(call, kind);
  return startSnapshotTask(call, kind, 'snapshot', createSnapshot);
}

const hasLocalImages = (call: Call, guest: Guest): boolean =>
  call.world.volumes.some(
    ({ vmid, node, content }) => vmid === guest.vmid && node !== undefined && content === 'images',
  );

/** A linked clone needs a template; a full copy is always possible. */
function getFeature(call: Call, kind: Guest['kind']): unknown {
  const guest = guestOf(call, kind);
  const snapshot = canSnapshot(call, guest);
  const features = { snapshot, clone: snapshot && guest.template, copy: true };
  const hasFeature = Number(features[call.params.feature as keyof typeof features]);
  if (kind === 'lxc') return { hasFeature };
  if (hasLocalImages(call, guest)) return { hasFeature, nodes: [guest.node] };
  return { hasFeature, nodes: [...call.world.nodes.keys()] };
}

function snapshotConfig(call: Call, kind: Guest['kind']): unknown {
  const guest = guestOf(call, kind);
  const snapshot = guest.snapshots.find((each) => each.name === call.params.snapname);
  if (!snapshot) throw broken(`snapshot '${call.params.snapname}' does not exist`);
  return { ...snapshot.config, snaptime: snapshot.snaptime };
}

const ids = { node, vmid };
const snapname = format('pve-configid', { maxLength: 40 });
const snapshotIds = { ...ids, snapname };
const createRules = { ...snapshotIds, description: optional(text()) };

export const snapshotRoutes: Route[] = (['lxc', 'qemu'] as const).flatMap((kind): Route[] => {
  const path = `/nodes/{node}/${kind}/{vmid}/snapshot`;
  return [
    { method: 'GET', path, rules: ids, may: onGuest('VM.Audit'), run: (call) => listSnapshots(call, kind) },
    {
      method: 'POST',
      path,
      rules: kind === 'lxc' ? createRules : { ...createRules, vmstate: flag },
      may: onGuest('VM.Snapshot'),
      run: (call) => startCreate(call, kind),
    },
    {
      method: 'DELETE',
      path: `${path}/{snapname}`,
      rules: { ...snapshotIds, force: flag },
      may: onGuest('VM.Snapshot'),
      run: (call) => startSnapshotTask(call, kind, 'delsnapshot', deleteSnapshot),
    },
    {
      method: 'GET',
      path: `${path}/{snapname}/config`,
      rules: snapshotIds,
      may: (call) => needAny(call, `/vms/${call.params.vmid}`, 'VM.Snapshot', 'VM.Snapshot.Rollback', 'VM.Audit'),
      run: (call) => snapshotConfig(call, kind),
    },
    {
      method: 'POST',
      path: `${path}/{snapname}/rollback`,
      rules: { ...snapshotIds, start: flag },
      may: (call) => needAny(call, `/vms/${call.params.vmid}`, 'VM.Snapshot', 'VM.Snapshot.Rollback'),
      run: (call) => startSnapshotTask(call, kind, 'rollback', rollBack),
    },
    {
      method: 'GET',
      path: `/nodes/{node}/${kind}/{vmid}/feature`,
      rules: { ...ids, feature: oneOf('snapshot', 'clone', 'copy'), snapname: optional(snapname) },
      may: onGuest('VM.Audit'),
      run: (call) => getFeature(call, kind),
    },
  ];
});
