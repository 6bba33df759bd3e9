import { hasNewestRules } from '../cluster/versions.ts';
import { type RouteCall, requirePrivileges } from './call.ts';
import { randomMacAddress, storedConfigValue } from './lxc-create.ts';
import { requireBridgeUse } from './networks.ts';
import {
  decimalParam,
  enumParam,
  flagParam,
  formatParam,
  integerParam,
  optionalParam,
  type ParamRules,
  propertyStringParam,
  textParam,
} from './param-rules.ts';

/** These settings of a VM can be given at its creation, and changed later. */
export const cloudInitRules: ParamRules = {
  ciuser: optionalParam(textParam()),
  ciupgrade: flagParam,
  'ipconfig[n]': optionalParam(formatParam('pve-qm-ipconfig')),
  nameserver: optionalParam(formatParam('address-list')),
  'net[n]': optionalParam(textParam()),
  searchdomain: optionalParam(textParam()),
  // The keys are percent-encoded once more than the form that carries them, and a `+` is refused.
  sshkeys: optionalParam(formatParam('urlencoded')),
};

const agentKeys: ParamRules = {
  enabled: { type: 'boolean' },
  'freeze-fs': { ...flagParam, only: '9.2' },
  'freeze-fs-on-backup': flagParam,
  fstrim_cloned_disks: flagParam,
  type: optionalParam(enumParam('virtio', 'isa')),
};

const SYSTEMS = 'other wxp w2k w2k3 w2k8 wvista win7 win8 win10 win11 l24 l26 solaris'.split(' ');
const CONTROLLERS = 'lsi lsi53c810 virtio-scsi-pci virtio-scsi-single megasas pvscsi'.split(' ');

export const CPU_TYPES = 'host max kvm64 qemu64 x86-64-v2 x86-64-v2-AES x86-64-v3 x86-64-v4'.split(' ');

export const hardwareRules: ParamRules = {
  agent: optionalParam(propertyStringParam(agentKeys, { defaultKey: 'enabled' })),
  balloon: optionalParam(integerParam(0)),
  boot: optionalParam(formatParam('pve-qm-boot')),
  cores: optionalParam(integerParam(1)),
  cpu: optionalParam(formatParam('pve-vm-cpu-conf')),
  cpulimit: optionalParam(decimalParam(0, 128)),
  cpuunits: optionalParam(integerParam(1, 262_144)),
  hotplug: optionalParam(formatParam('pve-hotplug-features')),
  numa: flagParam,
  sockets: optionalParam(integerParam(1)),
  startup: optionalParam(formatParam('pve-startup-order')),
  memory: optionalParam(propertyStringParam({ current: integerParam(16) }, { defaultKey: 'current' })),
  ostype: optionalParam(enumParam(...SYSTEMS)),
  scsihw: optionalParam(enumParam(...CONTROLLERS)),
  'serial[n]': optionalParam(textParam({ pattern: /^(?:\/dev\/[^,]+|socket)$/ })),
};

/** The card of a VM begins with its model, and gets a MAC address if it names none. */
export function storedVmValue(key: string, value: string): string | number {
  if (!/^net\d+$/.test(key)) return storedConfigValue(key, value);
  const [model, ...others] = value.replace(/^(\w+)(?=,|$)/, `$1=${randomMacAddress()}`).split(',');
  return [model, ...others.sort()].join(',');
}

const PRIVILEGE_BY_KEY: readonly (readonly [RegExp, string])[] = [
  [/^(cores|cpu|cpulimit|cpuunits|numa|sockets)$/, 'VM.Config.CPU'],
  [/^(balloon|memory)$/, 'VM.Config.Memory'],
  [/^(hotplug|scsihw|serial\d)$/, 'VM.Config.HWType'],
  [/^boot$/, 'VM.Config.Disk'],
  [/^(ipconfig\d+|ci\w+|sshkeys)$/, 'VM.Config.Cloudinit'],
  [/^(net\d+|nameserver|searchdomain)$/, 'VM.Config.Network'],
  [/^(agent|description|name|onboot|ostype|protection|startup|tags)$/, 'VM.Config.Options'],
];

/** Setting a key and deleting it take the same rights. */
export function requireVmSettingRights(call: RouteCall, key: string, requireOnVm: (privilege: string) => void): void {
  const privilege = PRIVILEGE_BY_KEY.find(([keys]) => keys.test(key))?.[1];
  const isCoveredByNetwork = privilege === 'VM.Config.Cloudinit' && !hasNewestRules(call.world, call.node);
  if (privilege) requireOnVm(isCoveredByNetwork ? 'VM.Config.Network' : privilege);
  if (/^(none|[\w.-]+:iso\/[^,]+),media=cdrom/.test(call.params[key] ?? '')) requireOnVm('VM.Config.CDROM');
  if (key === 'cpu') requireCpuTypeUse(call, call.params.cpu ?? '');
  if (key === 'startup') requirePrivileges(call, '/', 'Sys.Modify');
  if (/^net\d+$/.test(key)) requireBridgeUse(call, call.params[key] ?? '');
}

export function requireCpuTypeUse(call: RouteCall, cpu: string): void {
  const name = /\bcustom-([^,]+)/.exec(cpu)?.[1];
  if (name && call.world.pve !== '8.4') requirePrivileges(call, `/mapping/cpu/${name}`, 'Mapping.Use');
}
