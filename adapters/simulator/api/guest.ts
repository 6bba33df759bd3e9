import { setConfig } from '../cluster/pending.ts';
import type { Guest } from '../cluster/state.ts';
import type { TaskRun } from '../cluster/tasks.ts';
import { guestDigest, sidOf } from '../cluster/world.ts';
import {
  badParameters,
  broken,
  type Call,
  configPath,
  guestOf,
  has,
  label,
  missingConfig,
  needAny,
  needQuorum,
  on,
  onGuest,
  type Route,
  recordEffect,
  taskSpec,
} from './call.ts';
import { splitList, volidIn } from './formats.ts';
import { listContainerInterfaces } from './guest-interfaces.ts';
import { listRow, pendingRows, shownConfig, statusRow, visible } from './guest-rows.ts';
import { configValue, needConfigRights } from './lxc-create.ts';
import { updateRules } from './lxc-rules.ts';
import { flag, format, node, optional, ruleFor, vmid } from './verify.ts';

/** Lists, status, configuration and removal of guests. */

const ids = { node, vmid };
const NOT_SETTINGS = new Set(['node', 'vmid', 'delete', 'digest', 'revert']);

const listGuests = (kind: Guest['kind']) => (call: Call) =>
  [...call.state.guests.values()]
    .filter((guest) => guest.kind === kind && guest.node === call.node.name && visible(call, guest))
    .map((guest) => listRow(guest, call.world.clock.now(), call.node.cores));

function getConfig(call: Call, kind: Guest['kind']): unknown {
  const guest = guestOf(call, kind);
  const name = call.params.snapshot;
  if (name === undefined) return shownConfig(guest, on(call, 'current'));
  const snapshot = guest.snapshots.find((each) => each.name === name);
  if (!snapshot) throw broken(`snapshot '${name}' does not exist`);
  return { ...snapshot.config, snaptime: snapshot.snaptime };
}

/** Without quorum /etc/pve is read-only, and Proxmox fails to open its temporary file there. */
export function needWritableConfig(call: Call, kind: Guest['kind'], vmid: number): void {
  const file = `/etc/pve/${configPath(call.node.name, kind, vmid)}.tmp.${call.tasks.nextPid()}`;
  needQuorum(call, `unable to open file '${file}' - Permission denied`);
}

function checkDigest(call: Call, guest: Guest): void {
  if (has(call, 'digest') && call.params.digest !== guestDigest(guest)) {
    throw broken('detected modified configuration - file changed by other user? Try again.');
  }
}

/** PUT …/lxc/ID/config takes effect at once, without a task. */
function updateContainerConfig(call: Call): null {
  const keys = Object.keys(call.params).filter((key) => !NOT_SETTINGS.has(key));
  const removals = splitList(call.params.delete ?? '');
  if (keys.length === 0 && removals.length === 0 && !has(call, 'revert')) throw broken('no options specified');
  const unknown = removals.find((key) => !ruleFor(updateRules, key) && !/^unused\d+$/.test(key));
  if (unknown !== undefined) throw badParameters({ delete: `unknown option '${unknown}'` });
  needConfigRights(call, [...keys, ...removals]);
  const guest = guestOf(call, 'lxc');
  for (const key of removals) {
    if (guest.config.protection === 1 && /^(mp|unused)\d+$/.test(key))
      throw broken(`can't remove CT ${guest.vmid} drive '${key}' - protection mode enabled`);
    if (key === 'rootfs' || key === 'memory') throw broken(`unable to delete required option '${key}'`);
    if (keys.includes(key))
      throw badParameters({ delete: `you can't use '-${key}' and -delete ${key}' at the same time` });
  }
  checkDigest(call, guest);
  if (guest.lock !== undefined) throw broken(`CT is locked (${guest.lock})`);
  needWritableConfig(call, 'lxc', guest.vmid);
  for (const key of keys) setConfig(guest, key, configValue(key, call.params[key] as string, guest.config[key]));
  for (const key of removals) deleteSetting(call, guest, key);
  recordEffect(call, 'config', guest.vmid, { node: guest.node });
  return null;
}

/** Deleting a mount point leaves its volume as an unused disk. Deleting that unused disk destroys the volume. */
function deleteSetting(call: Call, guest: Guest, key: string): void {
  const volid = volidIn(guest.config[key] ?? '');
  delete guest.config[key];
  if (/^unused\d+$/.test(key)) call.world.dropVolume(volid, guest.node);
  if (!/^mp\d+$/.test(key) || volid.startsWith('/') || volid === '') return;
  let freeIndex = 0;
  while (guest.config[`unused${freeIndex}`] !== undefined) freeIndex++;
  guest.config[`unused${freeIndex}`] = volid;
}

/** It is refused while the guest is protected, running or locked, and without `purge` while HA or replication names it. */
function destroyGuest(call: Call, kind: Guest['kind']): string {
  const guest = guestOf(call, kind);
  const guestLabel = `${label(kind)} ${guest.vmid}`;
  if (guest.config.protection === 1) throw broken(`can't remove ${guestLabel} - protection mode enabled`);
  const force = kind === 'lxc' && on(call, 'force');
  if (guest.lock !== undefined) throw broken(`${label(kind)} is locked (${guest.lock})`);
  if (!on(call, 'purge')) checkNotReferenced(call, guest, guestLabel);
  if (guest.running && !force) {
    if (kind === 'lxc') throw broken(`unable to destroy ${guestLabel} - container is running`);
    throw broken(`${guestLabel} is running - destroy failed`);
  }
  needQuorum(call);
  const type = kind === 'lxc' ? 'vzdestroy' : 'qmdestroy';
  return call.tasks.start(taskSpec(call, type, guest.vmid), async (run) => {
    await run.pass(0.2, 'destroying');
    if (call.state.guests.get(guest.vmid) !== guest) throw new Error(missingConfig(guest.node, kind, guest.vmid));
    if (guest.running && !force) throw new Error(`unable to destroy ${guestLabel} - container is running`);
    await run.pass(0.5, 'removing');
    if (on(call, 'purge')) run.log(`purging ${guestLabel} from related configurations..`);
    removeGuest(call, guest, on(call, 'destroy-unreferenced-disks'));
    if (on(call, 'purge')) purgeReferences(call, guest, run);
    recordEffect(call, 'destroy', guest.vmid, { node: guest.node, upid: run.upid });
  });
}

function checkNotReferenced(call: Call, guest: Guest, guestLabel: string): void {
  if (call.state.ha.resources.has(sidOf(guest)))
    throw broken(`unable to remove ${guestLabel} - used in HA resources and purge parameter not set.`);
  const job = [...call.state.jobs.values()].find((each) => each.guest === guest.vmid);
  if (job) throw broken(`There is a replication job '${job.id}' for guest '${guest.vmid}' - Please remove that first.`);
}

/** Takes the guest, its volumes, its access entries and its pool membership away. */
function removeGuest(call: Call, guest: Guest, withUnreferencedDisks: boolean): void {
  const { world, state } = call;
  const configs = [guest.config, ...guest.snapshots.map(({ config }) => config)];
  const referenced = configs.flatMap((config) => Object.values(config).map(String)).join('\n');
  for (const volume of [...world.volumes]) {
    const isOnOtherNode = volume.node !== undefined && volume.node !== guest.node;
    if (volume.vmid !== guest.vmid || volume.content === 'backup' || isOnOtherNode) continue;
    if (withUnreferencedDisks || referenced.includes(volume.volid)) world.dropVolume(volume.volid, volume.node);
  }
  state.guests.delete(guest.vmid);
  state.acl = state.acl.filter((entry) => entry.path !== `/vms/${guest.vmid}`);
  for (const pool of state.pools.values()) pool.vms = pool.vms.filter((id) => id !== guest.vmid);
}

/** Takes the guest out of replication jobs, backup jobs and HA. */
function purgeReferences({ state }: Call, guest: Guest, run: TaskRun): void {
  // Its replicas stay on their targets.
  for (const job of state.jobs.values()) if (job.guest === guest.vmid) state.jobs.delete(job.id);
  const withoutGuest = (list: string) =>
    splitList(list)
      .filter((id) => id !== String(guest.vmid))
      .join(',');
  for (const job of state.backupJobs.values()) {
    if (job.exclude !== undefined) job.exclude = withoutGuest(job.exclude) || undefined;
    if (job.pool !== undefined) continue;
    job.vmid = withoutGuest(job.vmid);
    // A job whose list is now empty is deleted.
    if (job.vmid === '') state.backupJobs.delete(job.id);
  }
  if (!state.ha.resources.delete(sidOf(guest))) return;
  delete state.ha.manager.services[sidOf(guest)];
  run.log(`NOTE: removed ${label(guest.kind)} ${guest.vmid} from HA resource configuration.`);
}

const destroyRules = { ...ids, purge: flag, 'destroy-unreferenced-disks': flag };
const destroyRulesByKind = { lxc: { ...destroyRules, force: flag }, qemu: { ...destroyRules, skiplock: flag } };
const configQuery = { ...ids, current: flag, snapshot: optional(format('pve-configid', { maxLength: 40 })) };

const configPrivileges = [
  'VM.Config.Disk',
  'VM.Config.CPU',
  'VM.Config.Memory',
  'VM.Config.Network',
  'VM.Config.Options',
];

export const guestRoutes: Route[] = [
  { method: 'GET', path: '/nodes/{node}/lxc', rules: { node }, run: listGuests('lxc') },
  { method: 'GET', path: '/nodes/{node}/qemu', rules: { node, full: flag }, run: listGuests('qemu') },
  ...(['lxc', 'qemu'] as const).flatMap((kind): Route[] => [
    {
      method: 'GET',
      path: `/nodes/{node}/${kind}/{vmid}/status/current`,
      rules: ids,
      may: onGuest('VM.Audit'),
      run: (call) => statusRow(call, guestOf(call, kind)),
    },
    {
      method: 'GET',
      path: `/nodes/{node}/${kind}/{vmid}/config`,
      rules: configQuery,
      may: onGuest('VM.Audit'),
      run: (call) => getConfig(call, kind),
    },
    {
      method: 'GET',
      path: `/nodes/{node}/${kind}/{vmid}/pending`,
      rules: ids,
      may: onGuest('VM.Audit'),
      run: (call) => pendingRows(guestOf(call, kind)),
    },
    {
      method: 'DELETE',
      path: `/nodes/{node}/${kind}/{vmid}`,
      rules: destroyRulesByKind[kind],
      may: onGuest('VM.Allocate'),
      run: (call) => destroyGuest(call, kind),
    },
  ]),
  {
    method: 'PUT',
    path: '/nodes/{node}/lxc/{vmid}/config',
    rules: updateRules,
    run: updateContainerConfig,
    may: (call) => needAny(call, `/vms/${call.params.vmid}`, ...configPrivileges),
  },
  {
    method: 'GET',
    path: '/nodes/{node}/lxc/{vmid}/interfaces',
    rules: ids,
    may: onGuest('VM.Audit'),
    run: listContainerInterfaces,
  },
];
