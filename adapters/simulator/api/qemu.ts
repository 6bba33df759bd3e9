import { setConfig } from '../cluster/pending.ts';
import type { Guest } from '../cluster/state.ts';
import { hotplugged, mebibytesIn, plugsMemory } from '../cluster/vm-memory.ts';
import { guestDigest } from '../cluster/world.ts';
import { badParameters, broken, type Call, guestOf, has, needAny, type Route, recordEffect, taskSpec } from './call.ts';
import { splitList } from './formats.ts';
import { needWritableConfig } from './guest.ts';
import { configValue } from './lxc-create.ts';
import { flag, format, integer, node, optional, properties, type Rules, text, vmid } from './verify.ts';

/** Changing a VM's settings. Only those that the commands use are imitated. */

const settings: Rules = {
  node,
  vmid,
  cores: optional(integer(1)),
  description: optional(text({ maxLength: 8192 })),
  memory: optional(properties({ current: integer(16) }, { defaultKey: 'current' })),
  name: optional(format('dns-name')),
  onboot: flag,
  protection: flag,
  sockets: optional(integer(1)),
  tags: optional(format('pve-tag-list')),
  delete: optional(format('pve-configid-list')),
  revert: optional(format('pve-configid-list')),
  digest: optional(text({ maxLength: 40 })),
};

const settingNames = (call: Call) =>
  Object.keys(call.params).filter((key) => !['node', 'vmid', 'delete', 'revert', 'digest'].includes(key));

function checkUpdate(call: Call): Guest {
  const guest = guestOf(call, 'qemu');
  if (settingNames(call).length === 0 && !has(call, 'delete') && !has(call, 'revert'))
    throw broken('no options specified');
  if (has(call, 'digest') && call.params.digest !== guestDigest(guest)) {
    throw broken('detected modified configuration - file changed by other user? Try again.');
  }
  if (guest.lock !== undefined) throw broken(`VM is locked (${guest.lock})`);
  const memory = Number(/\d+/.exec(call.params.memory ?? '')?.[0] ?? Number.NaN);
  if (Number(guest.pending?.balloon || guest.config.balloon) > memory)
    throw broken('balloon value too large (must be smaller than assigned memory)');
  needWritableConfig(call, 'qemu', guest.vmid);
  return guest;
}

function applyUpdate(call: Call, guest: Guest): void {
  for (const key of splitList(call.params.revert ?? '')) setConfig(guest, key, guest.config[key] ?? null);
  const hotplugsMemory = guest.running && plugsMemory(guest) && has(call, 'memory');
  for (const key of settingNames(call).filter((name) => !(hotplugsMemory && name === 'memory')))
    setConfig(guest, key, configValue(key, call.params[key] as string));
  for (const key of splitList(call.params.delete ?? '')) setConfig(guest, key, null);
  recordEffect(call, 'config', guest.vmid, { node: guest.node });
  if (hotplugsMemory) hotplugMemory(guest, mebibytesIn(call.params.memory));
}

/** A value that cannot be plugged in is refused, and stays pending all the same. The other values of the call hold. */
function hotplugMemory(guest: Guest, mib: number): void {
  try {
    setConfig(guest, 'memory', hotplugged(guest, mib));
  } catch (error) {
    guest.pending = { ...guest.pending, memory: mib };
    throw badParameters({ memory: `hotplug problem - ${(error as Error).message}` });
  }
}

const updateNow = (call: Call): null => {
  applyUpdate(call, checkUpdate(call));
  return null;
};

function updateInTask(call: Call): string {
  const guest = checkUpdate(call);
  return call.tasks.start(taskSpec(call, 'qmconfig', guest.vmid), async (run) => {
    const options = settingNames(call).map((key) => `-${key} ${call.params[key]}`);
    run.log(`update VM ${guest.vmid}: ${options.join(' ')}`);
    await run.pass(0.1);
    applyUpdate(call, guest);
  });
}

const requireAnyConfigRight = (call: Call) =>
  needAny(
    call,
    `/vms/${call.params.vmid}`,
    ...['Disk', 'CDROM', 'CPU', 'Memory', 'Network', 'HWType', 'Options', 'Cloudinit'].map((key) => `VM.Config.${key}`),
  );

export const qemuRoutes: Route[] = [
  {
    method: 'PUT',
    path: '/nodes/{node}/qemu/{vmid}/config',
    rules: settings,
    may: requireAnyConfigRight,
    run: updateNow,
  },
  {
    method: 'POST',
    path: '/nodes/{node}/qemu/{vmid}/config',
    rules: settings,
    may: requireAnyConfigRight,
    run: updateInTask,
  },
];
