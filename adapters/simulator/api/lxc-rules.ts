import {
  decimalParam,
  enumParam,
  flagParam,
  formatParam,
  integerParam,
  nodeParam,
  optionalParam,
  type ParamRules,
  propertyStringParam,
  textParam,
  vmidParam,
} from './param-rules.ts';

/** The parameters of a container, as the API schemas of 8.4 and 9.2 have them. */

const mountOptions =
  /^(?:discard|lazytime|noatime|nodev|noexec|nosuid)(?:;(?:discard|lazytime|noatime|nodev|noexec|nosuid))*$/;

const idMap = /^(?:passthrough|[ug]:\d+:\d+:[1-9]\d*(?:;[ug]:\d+:\d+:[1-9]\d*)*)$/;

const mountKeys = {
  volume: formatParam('pve-lxc-mp-string'),
  acl: flagParam,
  mountoptions: optionalParam(textParam({ pattern: mountOptions })),
  quota: flagParam,
  replicate: flagParam,
  ro: flagParam,
  shared: flagParam,
  size: optionalParam(formatParam('disk-size')),
  idmap: { ...optionalParam(textParam({ pattern: idMap })), only: '9.2' as const },
};

const rootfs = optionalParam(propertyStringParam(mountKeys, { defaultKey: 'volume' }));
const mountPoint = optionalParam(
  propertyStringParam(
    {
      ...mountKeys,
      mp: formatParam('pve-lxc-mp-string'),
      backup: flagParam,
      keepattrs: { ...flagParam, only: '9.2' as const },
    },
    { defaultKey: 'volume' },
  ),
);

const networkCard = optionalParam(
  propertyStringParam({
    name: textParam({ pattern: /^[-_.\w\d]+$/ }),
    bridge: optionalParam(textParam({ pattern: /^[-_.\w\d]+$/ })),
    firewall: flagParam,
    gw: optionalParam(formatParam('ipv4')),
    gw6: optionalParam(formatParam('ipv6')),
    'host-managed': flagParam,
    hwaddr: optionalParam(formatParam('mac-addr')),
    ip: optionalParam(formatParam('pve-ipv4-config')),
    ip6: optionalParam(formatParam('pve-ipv6-config')),
    link_down: flagParam,
    mtu: optionalParam(integerParam(64, 65535)),
    rate: optionalParam(decimalParam()),
    tag: optionalParam(integerParam(1, 4094)),
    trunks: optionalParam(textParam({ pattern: /^\d+(?:;\d+)*$/ })),
    type: optionalParam(enumParam('veth')),
  }),
);

const features = optionalParam(
  propertyStringParam({
    force_rw_sys: flagParam,
    fuse: flagParam,
    keyctl: flagParam,
    mknod: flagParam,
    mount: optionalParam(textParam({ pattern: /^[a-zA-Z0-9_; ]+$/ })),
    nesting: flagParam,
  }),
);

export const networkRule = networkCard;

const locks = [
  'backup',
  'create',
  'destroyed',
  'disk',
  'fstrim',
  'migrate',
  'mounted',
  'rollback',
  'snapshot',
  'snapshot-delete',
];
const osTypes = [
  'debian',
  'devuan',
  'ubuntu',
  'centos',
  'fedora',
  'opensuse',
  'archlinux',
  'alpine',
  'gentoo',
  'nixos',
  'unmanaged',
];

const containerSettings: ParamRules = {
  arch: optionalParam(enumParam('amd64', 'i386', 'arm64', 'armhf', 'riscv32', 'riscv64')),
  cmode: optionalParam(enumParam('shell', 'console', 'tty')),
  console: flagParam,
  cores: optionalParam(integerParam(1, 8192)),
  cpulimit: optionalParam(decimalParam(0, 8192)),
  cpuunits: optionalParam(integerParam(0, 500000)),
  debug: flagParam,
  description: optionalParam(textParam({ maxLength: 8192 })),
  entrypoint: { ...optionalParam(textParam()), only: '9.2' },
  env: { ...optionalParam(textParam()), only: '9.2' },
  features,
  hookscript: optionalParam(formatParam('pve-volume-id')),
  hostname: optionalParam(formatParam('dns-name', { maxLength: 255 })),
  lock: optionalParam(enumParam(...locks)),
  memory: optionalParam(integerParam(16)),
  'mp[n]': mountPoint,
  nameserver: optionalParam(formatParam('lxc-ip-with-ll-iface-list')),
  'net[n]': networkCard,
  onboot: flagParam,
  ostype: optionalParam(enumParam(...osTypes)),
  protection: flagParam,
  rootfs,
  searchdomain: optionalParam(formatParam('dns-name-list')),
  startup: optionalParam(formatParam('pve-startup-order')),
  swap: optionalParam(integerParam(0)),
  tags: optionalParam(formatParam('pve-tag-list')),
  template: flagParam,
  timezone: optionalParam(formatParam('pve-ct-timezone')),
  tty: optionalParam(integerParam(0, 6)),
  unprivileged: flagParam,
};

export const containerCreateRules: ParamRules = {
  ...containerSettings,
  node: nodeParam,
  vmid: vmidParam,
  bwlimit: optionalParam(decimalParam(0)),
  force: flagParam,
  'ha-managed': { ...flagParam, only: '9.2' },
  'ignore-unpack-errors': flagParam,
  ostemplate: textParam({ maxLength: 255 }),
  password: optionalParam(textParam({ minLength: 5 })),
  pool: optionalParam(formatParam('pve-poolid')),
  restore: flagParam,
  'ssh-public-keys': optionalParam(textParam()),
  start: flagParam,
  storage: optionalParam(formatParam('pve-storage-id')),
  unique: flagParam,
};

export const containerUpdateRules: ParamRules = {
  ...containerSettings,
  node: nodeParam,
  vmid: vmidParam,
  delete: optionalParam(formatParam('pve-configid-list')),
  digest: optionalParam(textParam({ maxLength: 40 })),
  revert: optionalParam(formatParam('pve-configid-list')),
  'unused[n]': optionalParam(propertyStringParam({ volume: formatParam('pve-volume-id') }, { defaultKey: 'volume' })),
};

/** Which privilege on the guest a configuration key needs. */
export function privilegeForSetting(key: string): string {
  if (key === 'rootfs' || /^(mp|unused)\d+$/.test(key)) return 'VM.Config.Disk';
  if (/^(cores|cpulimit|cpuunits)$/.test(key)) return 'VM.Config.CPU';
  if (/^(memory|swap)$/.test(key)) return 'VM.Config.Memory';
  if (/^(net\d+|nameserver|searchdomain|hostname)$/.test(key)) return 'VM.Config.Network';
  return 'VM.Config.Options';
}
