import { noteConfigWrite } from '../cluster/identity.ts';
import { setGuestSetting } from '../cluster/pending-settings.ts';
import type { SimulatedGuest } from '../cluster/state.ts';
import { hasMemoryHotplug, mebibytesIn, memoryAfterHotplug } from '../cluster/vm-memory.ts';
import { guestDigest } from '../cluster/world.ts';
import {
  type ApiRoute,
  badParameters,
  hasParam,
  type RouteCall,
  recordEffect,
  requireAnyPrivilege,
  requireGuestOnNode,
  requirePrivileges,
  serverError,
  taskSpec,
} from './call.ts';
import { asksForNewDisk, asksForUnusedDisk, attachNewDisk, attachUnusedDisk, deleteUnusedVmDisk } from './disks.ts';
import { splitList } from './formats.ts';
import { requireWritableConfig } from './guest.ts';
import {
  flagParam,
  formatParam,
  nodeParam,
  optionalParam,
  type ParamRules,
  textParam,
  vmidParam,
} from './param-rules.ts';
import { cloudInitRules, hardwareRules, requireVmSettingRights, storedVmValue } from './qemu-settings.ts';
import { diskSizeText } from './resize.ts';
import { requireTagRights, storedTags } from './tags.ts';

/** Changing a VM's settings. Only those that the commands use are imitated. */

const settings: ParamRules = {
  node: nodeParam,
  vmid: vmidParam,
  ...cloudInitRules,
  ...hardwareRules,
  description: optionalParam(textParam({ maxLength: 8192 })),
  name: optionalParam(formatParam('dns-name')),
  onboot: flagParam,
  protection: flagParam,
  'ide[n]': optionalParam(textParam()),
  'sata[n]': optionalParam(textParam()),
  'scsi[n]': optionalParam(textParam()),
  'virtio[n]': optionalParam(textParam()),
  tags: optionalParam(formatParam('pve-tag-list')),
  delete: optionalParam(formatParam('pve-configid-list')),
  revert: optionalParam(formatParam('pve-configid-list')),
  digest: optionalParam(textParam({ maxLength: 40 })),
};

const settingNames = (call: RouteCall) =>
  Object.keys(call.params).filter((key) => !['node', 'vmid', 'delete', 'revert', 'digest'].includes(key));

function checkUpdate(call: RouteCall): SimulatedGuest {
  const guest = requireGuestOnNode(call, 'qemu');
  if (settingNames(call).length === 0 && !hasParam(call, 'delete') && !hasParam(call, 'revert'))
    throw serverError('no options specified');
  if (hasParam(call, 'digest') && call.params.digest !== guestDigest(guest)) {
    throw serverError('detected modified configuration - file changed by other user? Try again.');
  }
  if (guest.lock !== undefined) throw serverError(`VM is locked (${guest.lock})`);
  requireTagRights(call, guest);
  for (const key of [...settingNames(call), ...splitList(call.params.delete ?? '')])
    requireVmSettingRights(call, key, (privilege) => requirePrivileges(call, `/vms/${guest.vmid}`, privilege));
  const next = (key: string) => call.params[key] ?? (guest.pending?.[key] || guest.config[key]);
  if ((hasParam(call, 'memory') || hasParam(call, 'balloon')) && Number(next('balloon')) > mebibytesIn(next('memory')))
    throw serverError('balloon value too large (must be smaller than assigned memory)');
  requireWritableConfig(call, 'qemu', guest.vmid);
  return guest;
}

function applyUpdate(call: RouteCall, guest: SimulatedGuest): void {
  if (hasParam(call, 'name')) call.world.reports.beforeChange(guest);
  for (const key of splitList(call.params.revert ?? '')) setGuestSetting(guest, key, guest.config[key] ?? null);
  const hotplugsMemory = guest.running && hasMemoryHotplug(guest) && hasParam(call, 'memory');
  for (const key of settingNames(call).filter((name) => !(hotplugsMemory && name === 'memory'))) {
    if (asksForNewDisk(key, call.params[key])) attachNewDisk(call, guest, key);
    else if (asksForUnusedDisk(guest, key, call.params[key])) attachUnusedDisk(call, guest, key);
    else if (isCdWithImage(call.params[key])) setGuestSetting(guest, key, withSizeOfImage(call, call.params[key]));
    else if (key === 'tags') setGuestSetting(guest, key, storedTags(call, call.params[key] as string));
    else setGuestSetting(guest, key, storedVmValue(key, call.params[key] as string));
  }
  for (const key of splitList(call.params.delete ?? '')) {
    if (/^unused\d+$/.test(key)) deleteUnusedVmDisk(call, guest, key);
    else setGuestSetting(guest, key, null);
  }
  noteConfigWrite(call.world, guest);
  recordEffect(call, 'config', guest.vmid, { node: guest.node });
  if (hotplugsMemory) hotplugMemory(guest, mebibytesIn(call.params.memory));
}

const isCdWithImage = (line = ''): boolean => /^[\w.-]+:iso\/[^,]+,media=cdrom/.test(line);

/** Proxmox looks the image up, and writes its size into the line. */
function withSizeOfImage({ world }: RouteCall, line = ''): string {
  const [volid] = line.split(',');
  const image = world.volumes.find((volume) => volume.volid === volid);
  return image ? `${volid},media=cdrom,size=${diskSizeText(image.size)}` : line;
}

/** A value that cannot be plugged in is refused, and stays pending all the same. The other values of the call hold. */
function hotplugMemory(guest: SimulatedGuest, mib: number): void {
  try {
    setGuestSetting(guest, 'memory', memoryAfterHotplug(guest, mib));
  } catch (error) {
    guest.pending = { ...guest.pending, memory: mib };
    throw badParameters({ memory: `hotplug problem - ${(error as Error).message}` });
  }
}

const updateNow = (call: RouteCall): null => {
  applyUpdate(call, checkUpdate(call));
  return null;
};

function updateInTask(call: RouteCall): string {
  const guest = checkUpdate(call);
  return call.tasks.start(taskSpec(call, 'qmconfig', guest.vmid), async (run) => {
    const options = settingNames(call).map((key) => `-${key} ${call.params[key]}`);
    run.log(`update VM ${guest.vmid}: ${options.join(' ')}`);
    await run.pass(0.1);
    applyUpdate(call, guest);
  });
}

const requireAnyConfigRight = (call: RouteCall) =>
  requireAnyPrivilege(
    call,
    `/vms/${call.params.vmid}`,
    ...['Disk', 'CDROM', 'CPU', 'Memory', 'Network', 'HWType', 'Options', 'Cloudinit'].map((key) => `VM.Config.${key}`),
  );

export const qemuRoutes: ApiRoute[] = [
  {
    method: 'PUT',
    path: '/nodes/{node}/qemu/{vmid}/config',
    rules: settings,
    checkRights: requireAnyConfigRight,
    run: updateNow,
  },
  {
    method: 'POST',
    path: '/nodes/{node}/qemu/{vmid}/config',
    rules: settings,
    checkRights: requireAnyConfigRight,
    run: updateInTask,
  },
];
