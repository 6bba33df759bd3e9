import { randomMacAddress, storedConfigValue } from './lxc-create.ts';
import {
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

/** This is the hardware that a new VM can be given. */
export const hardwareRules: ParamRules = {
  agent: optionalParam(propertyStringParam(agentKeys, { defaultKey: 'enabled' })),
  boot: optionalParam(formatParam('pve-qm-boot')),
  cores: optionalParam(integerParam(1)),
  cpu: optionalParam(formatParam('pve-vm-cpu-conf')),
  memory: optionalParam(propertyStringParam({ current: integerParam(16) }, { defaultKey: 'current' })),
  ostype: optionalParam(enumParam(...SYSTEMS)),
  scsihw: optionalParam(enumParam(...CONTROLLERS)),
  'serial[n]': optionalParam(textParam({ pattern: /^(?:\/dev\/[^,]+|socket)$/ })),
};

/** The card of a VM begins with its model, and gets a MAC address if it names none. */
export function storedVmValue(key: string, value: string): string | number {
  if (!/^net\d+$/.test(key)) return storedConfigValue(key, value);
  return value.replace(/^(\w+)(?=,|$)/, `$1=${randomMacAddress()}`);
}
