import { noteConfigWrite } from '../cluster/identity.ts';
import { setGuestSetting } from '../cluster/pending-settings.ts';
import type { SimulatedGuest } from '../cluster/state.ts';
import type { TaskRun } from '../cluster/tasks.ts';
import { guestDigest, haSidOf } from '../cluster/world.ts';
import {
  type ApiRoute,
  badParameters,
  guestConfigPath,
  guestKindLabel,
  guestPrivilegeCheck,
  hasParam,
  isParamOn,
  missingConfigMessage,
  type RouteCall,
  recordEffect,
  requireAnyPrivilege,
  requireGuestOnNode,
  requireQuorumToWrite,
  serverError,
  taskSpec,
} from './call.ts';
import { asksForNewDisk, asksForUnusedDisk, attachNewDisk, attachUnusedDisk, isInSnapshot } from './disks.ts';
import { splitList, volidIn } from './formats.ts';
import { listContainerInterfaces } from './guest-interfaces.ts';
import { guestConfigRow, guestListRow, guestStatusRow, maySeeGuest, pendingSettingRows } from './guest-rows.ts';
import { requireConfigRights, storedConfigValue } from './lxc-create.ts';
import { containerUpdateRules } from './lxc-rules.ts';
import { flagParam, formatParam, nodeParam, optionalParam, ruleFor, vmidParam } from './param-rules.ts';
import { requireTagRights, storedTags } from './tags.ts';

/** Lists, status, configuration and removal of guests. */

const ids = { node: nodeParam, vmid: vmidParam };
const NOT_SETTINGS = new Set(['node', 'vmid', 'delete', 'digest', 'revert']);

const listGuests = (kind: SimulatedGuest['kind']) => (call: RouteCall) =>
  [...call.state.guests.values()]
    .filter((guest) => guest.kind === kind && guest.node === call.node.name && maySeeGuest(call, guest))
    .map((guest) => guestListRow(guest, call.world.clock.now(), call.node.cores));

function getConfig(call: RouteCall, kind: SimulatedGuest['kind']): unknown {
  const guest = requireGuestOnNode(call, kind);
  const name = call.params.snapshot;
  if (name === undefined) return guestConfigRow(guest, isParamOn(call, 'current'));
  const snapshot = guest.snapshots.find((each) => each.name === name);
  if (!snapshot) throw serverError(`snapshot '${name}' does not exist`);
  return { ...snapshot.config, snaptime: snapshot.snaptime };
}

/** Without quorum /etc/pve is read-only, and Proxmox fails to open its temporary file there. */
export function requireWritableConfig(call: RouteCall, kind: SimulatedGuest['kind'], vmid: number): void {
  const file = `/etc/pve/${guestConfigPath(call.node.name, kind, vmid)}.tmp.${call.tasks.nextPid()}`;
  requireQuorumToWrite(call, `unable to open file '${file}' - Permission denied`);
}

function checkDigest(call: RouteCall, guest: SimulatedGuest): void {
  if (hasParam(call, 'digest') && call.params.digest !== guestDigest(guest)) {
    throw serverError('detected modified configuration - file changed by other user? Try again.');
  }
}

/** PUT …/lxc/ID/config takes effect at once, without a task. */
function updateContainerConfig(call: RouteCall): null {
  const keys = Object.keys(call.params).filter((key) => !NOT_SETTINGS.has(key));
  const removals = splitList(call.params.delete ?? '');
  if (keys.length === 0 && removals.length === 0 && !hasParam(call, 'revert'))
    throw serverError('no options specified');
  const unknown = removals.find((key) => !ruleFor(containerUpdateRules, key) && !/^unused\d+$/.test(key));
  if (unknown !== undefined) throw badParameters({ delete: `unknown option '${unknown}'` });
  requireConfigRights(call, [...keys, ...removals]);
  const guest = requireGuestOnNode(call, 'lxc');
  requireTagRights(call, guest);
  for (const key of removals) {
    if (guest.config.protection === 1 && /^(mp|unused)\d+$/.test(key))
      throw serverError(`can't remove CT ${guest.vmid} drive '${key}' - protection mode enabled`);
    if (key === 'rootfs' || key === 'memory') throw serverError(`unable to delete required option '${key}'`);
    if (keys.includes(key))
      throw badParameters({ delete: `you can't use '-${key}' and -delete ${key}' at the same time` });
  }
  checkDigest(call, guest);
  if (guest.lock !== undefined) throw serverError(`CT is locked (${guest.lock})`);
  requireWritableConfig(call, 'lxc', guest.vmid);
  const drive = keys.find((key) => /^(mp\d+|rootfs)$/.test(key));
  if (drive !== undefined && guest.config.protection === 1)
    throw serverError(`can't update CT ${guest.vmid} drive '${drive}' - protection mode enabled`);
  if (keys.includes('hostname')) call.world.reports.beforeChange(guest);
  for (const key of keys) {
    if (asksForNewDisk(key, call.params[key])) attachNewDisk(call, guest, key);
    else if (asksForUnusedDisk(guest, key, call.params[key])) attachUnusedDisk(call, guest, key);
    else if (key === 'tags') setGuestSetting(guest, key, storedTags(call, call.params[key] as string));
    else setGuestSetting(guest, key, storedConfigValue(key, call.params[key] as string, guest.config[key]));
  }
  for (const key of splitList(call.params.revert ?? '')) setGuestSetting(guest, key, guest.config[key] ?? null);
  for (const key of removals) deleteSetting(call, guest, key);
  noteConfigWrite(call.world, guest);
  recordEffect(call, 'config', guest.vmid, { node: guest.node });
  return null;
}

/** Deleting a mount point leaves its volume as an unused disk. Deleting that unused disk destroys the volume. */
function deleteSetting(call: RouteCall, guest: SimulatedGuest, key: string): void {
  const volid = volidIn(guest.config[key] ?? '');
  call.world.data.flush(guest);
  if (/^(mp|unused)\d+$/.test(key)) delete guest.config[key];
  // A key that is only pending stays so (VE 9.2.11).
  else if (key in guest.config) setGuestSetting(guest, key, null);
  if (/^unused\d+$/.test(key) && !isInSnapshot(guest, volid)) call.world.dropVolume(volid, guest.node);
  if (!/^mp\d+$/.test(key) || volid.startsWith('/') || volid === '') return;
  let freeIndex = 0;
  while (guest.config[`unused${freeIndex}`] !== undefined) freeIndex++;
  guest.config[`unused${freeIndex}`] = volid;
}

/** It is refused while the guest is protected, running or locked, and without `purge` while HA or replication names it. */
function destroyGuest(call: RouteCall, kind: SimulatedGuest['kind']): string {
  const guest = requireGuestOnNode(call, kind);
  const guestLabel = `${guestKindLabel(kind)} ${guest.vmid}`;
  if (guest.config.protection === 1) throw serverError(`can't remove ${guestLabel} - protection mode enabled`);
  const force = kind === 'lxc' && isParamOn(call, 'force');
  if (guest.lock !== undefined) throw serverError(`${guestKindLabel(kind)} is locked (${guest.lock})`);
  if (!isParamOn(call, 'purge')) checkNotReferenced(call, guest, guestLabel);
  if (guest.running && !force) {
    if (kind === 'lxc') throw serverError(`unable to destroy ${guestLabel} - container is running`);
    throw serverError(`${guestLabel} is running - destroy failed`);
  }
  requireQuorumToWrite(call);
  const type = kind === 'lxc' ? 'vzdestroy' : 'qmdestroy';
  return call.tasks.start(taskSpec(call, type, guest.vmid), async (run) => {
    await run.pass(0.2, 'destroying');
    if (call.state.guests.get(guest.vmid) !== guest)
      throw new Error(missingConfigMessage(guest.node, kind, guest.vmid));
    if (guest.running && !force) throw new Error(`unable to destroy ${guestLabel} - container is running`);
    await run.pass(0.5, 'removing');
    if (isParamOn(call, 'purge')) run.log(`purging ${guestLabel} from related configurations..`);
    removeGuest(call, guest, isParamOn(call, 'destroy-unreferenced-disks'));
    if (isParamOn(call, 'purge')) purgeReferences(call, guest, run);
    recordEffect(call, 'destroy', guest.vmid, { node: guest.node, upid: run.upid });
  });
}

function checkNotReferenced(call: RouteCall, guest: SimulatedGuest, guestLabel: string): void {
  if (call.state.ha.resources.has(haSidOf(guest)))
    throw serverError(`unable to remove ${guestLabel} - used in HA resources and purge parameter not set.`);
  const job = [...call.state.jobs.values()].find((each) => each.guest === guest.vmid);
  if (job)
    throw serverError(`There is a replication job '${job.id}' for guest '${guest.vmid}' - Please remove that first.`);
}

/** Takes the guest, its volumes, its access entries and its pool membership away. */
function removeGuest(call: RouteCall, guest: SimulatedGuest, withUnreferencedDisks: boolean): void {
  const { world, state } = call;
  const configs = [guest.config, ...guest.snapshots.map(({ config }) => config)];
  const referenced = configs.flatMap((config) => Object.values(config).map(String)).join('\n');
  for (const volume of [...world.volumes]) {
    const isOnOtherNode = volume.node !== undefined && volume.node !== guest.node;
    if (volume.vmid !== guest.vmid || volume.content === 'backup' || isOnOtherNode) continue;
    if (withUnreferencedDisks || referenced.includes(volume.volid)) world.dropVolume(volume.volid, volume.node);
  }
  world.reports.beforeDestruction(guest);
  state.guests.delete(guest.vmid);
  state.firewalls.delete(guest.vmid);
  state.acl = state.acl.filter((entry) => entry.path !== `/vms/${guest.vmid}`);
  for (const pool of state.pools.values()) pool.vms = pool.vms.filter((id) => id !== guest.vmid);
}

/** Takes the guest out of replication jobs, backup jobs and HA. */
function purgeReferences({ state }: RouteCall, guest: SimulatedGuest, run: TaskRun): void {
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
  if (!state.ha.resources.delete(haSidOf(guest))) return;
  delete state.ha.manager.services[haSidOf(guest)];
  run.log(`NOTE: removed ${guestKindLabel(guest.kind)} ${guest.vmid} from HA resource configuration.`);
}

const destroyRules = { ...ids, purge: flagParam, 'destroy-unreferenced-disks': flagParam };
const destroyRulesByKind = {
  lxc: { ...destroyRules, force: flagParam },
  qemu: { ...destroyRules, skiplock: flagParam },
};
const configQuery = {
  ...ids,
  current: flagParam,
  snapshot: optionalParam(formatParam('pve-configid', { maxLength: 40 })),
};

const configPrivileges = [
  'VM.Config.Disk',
  'VM.Config.CPU',
  'VM.Config.Memory',
  'VM.Config.Network',
  'VM.Config.Options',
];

export const guestRoutes: ApiRoute[] = [
  { method: 'GET', path: '/nodes/{node}/lxc', rules: { node: nodeParam }, run: listGuests('lxc') },
  { method: 'GET', path: '/nodes/{node}/qemu', rules: { node: nodeParam, full: flagParam }, run: listGuests('qemu') },
  ...(['lxc', 'qemu'] as const).flatMap((kind): ApiRoute[] => [
    {
      method: 'GET',
      path: `/nodes/{node}/${kind}/{vmid}/status/current`,
      rules: ids,
      checkRights: guestPrivilegeCheck('VM.Audit'),
      run: (call) => guestStatusRow(call, requireGuestOnNode(call, kind)),
    },
    {
      method: 'GET',
      path: `/nodes/{node}/${kind}/{vmid}/config`,
      rules: configQuery,
      checkRights: guestPrivilegeCheck('VM.Audit'),
      run: (call) => getConfig(call, kind),
    },
    {
      method: 'GET',
      path: `/nodes/{node}/${kind}/{vmid}/pending`,
      rules: ids,
      checkRights: guestPrivilegeCheck('VM.Audit'),
      run: (call) => pendingSettingRows(requireGuestOnNode(call, kind)),
    },
    {
      method: 'DELETE',
      path: `/nodes/{node}/${kind}/{vmid}`,
      rules: destroyRulesByKind[kind],
      checkRights: guestPrivilegeCheck('VM.Allocate'),
      run: (call) => destroyGuest(call, kind),
    },
  ]),
  {
    method: 'PUT',
    path: '/nodes/{node}/lxc/{vmid}/config',
    rules: containerUpdateRules,
    run: updateContainerConfig,
    checkRights: (call) => requireAnyPrivilege(call, `/vms/${call.params.vmid}`, ...configPrivileges),
  },
  {
    method: 'GET',
    path: '/nodes/{node}/lxc/{vmid}/interfaces',
    rules: ids,
    checkRights: guestPrivilegeCheck('VM.Audit'),
    run: listContainerInterfaces,
  },
];
