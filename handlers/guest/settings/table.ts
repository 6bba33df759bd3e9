import type { GuestType } from '../../../src/core/cluster/cluster.ts';
import type { PlanDangerCode } from '../../../src/core/plans/danger-codes.ts';
import { isCdDrive, parsePropertyString, volidOfLine } from '../../../src/core/pve/guest-config.ts';
import { listAtMost } from '../../../src/core/text/format.ts';
import { bootsBeforeDisks } from './boot-order.ts';
import type { SettingRow } from './row.ts';
import * as values from './values.ts';

const VM = ['qemu'] as const;
const BOTH = ['lxc', 'qemu'] as const;

const warn = (code: PlanDangerCode, says: string) => ({ code, says });
const isBelow = (limit: number, value: string) => Number(value) > 0 && Number(value) < limit;

const FLAG = { values: values.FLAG_VALUES, default: '0', words: { 0: 'no', 1: 'yes' } };
const isCard = (key: string) => /^net\d+$/.test(key);
const OF_CARD = { types: BOTH, owns: isCard, privilege: 'VM.Config.Network', applies: 'at-once' } as const;
const OF_DNS = {
  types: ['lxc'],
  words: { '': 'as on its node' },
  privilege: 'VM.Config.Network',
  applies: 'at-restart',
  danger: () => warn('other-dns', 'With wrong DNS settings, the container finds no hosts by name, or the wrong ones.'),
  useless: ({ ostype }) =>
    ostype === 'unmanaged' && 'Proxmox does not write the DNS settings of an unmanaged container',
} satisfies Partial<SettingRow>;

const intoOtherNetwork = () =>
  warn(
    'changes-network',
    'The guest joins another network. Other hosts can reach it there, and it is cut off if its address does not fit.',
  );

/**
 * The settings of `set` and `vm create`. Nothing that gives access or reaches the node may become a row. Timing and
 * privileges follow qemu-server 9.2 and pve-container 6.1. Where Discord lacks room, the last rows get no field.
 */
export const SETTING_ROWS = {
  onboot: { ...FLAG, label: 'Start at boot', types: BOTH, privilege: 'VM.Config.Options', applies: 'at-node-boot' },
  balloon: {
    label: 'Ballooning',
    types: VM,
    values: values.BALLOON_VALUES,
    words: { '': 'on, with all its memory', 0: 'off' },
    privilege: 'VM.Config.Memory',
    applies: (from, to) => ([from, to].includes('0') ? 'at-restart' : 'at-once'),
    danger: ({ to }) =>
      isBelow(512, to) && warn('starved', `A busy node may leave the VM only ${to} MiB, which can crash it.`),
  },
  cpu: {
    label: 'CPU type',
    types: VM,
    values: values.CPU_TYPE_VALUES,
    default: 'kvm64',
    mainProperty: 'cputype',
    privilege: 'VM.Config.CPU',
    applies: 'at-restart',
    danger({ to }, { otherNodes }) {
      if (/^(host|max)\b/.test(to) && otherNodes.length > 0)
        return warn(
          'may-not-move',
          'With this CPU type, a live migration to a node with another CPU can fail or crash the VM.',
        );
      return warn(
        'may-not-boot',
        'The VM does not start if its node lacks a feature of this CPU type, or if its system needs more.',
      );
    },
  },
  agent: {
    ...FLAG,
    label: 'Guest agent',
    types: VM,
    values: values.AGENT_VALUES,
    mainProperty: 'enabled',
    privilege: 'VM.Config.Options',
    applies: (from, to) => (from[0] === to[0] ? 'at-once' : 'at-restart'),
    danger: ({ from, to }) =>
      from.startsWith('1') &&
      to.startsWith('0') &&
      warn(
        'loses-agent',
        'Without the agent, backups do not freeze the VM’s file systems, and Bascule cannot end SSH access to it.',
      ),
    note: (to) => to.startsWith('1') && 'qemu-guest-agent must be installed in the VM, or a shutdown may time out.',
  },
  bridge: {
    ...OF_CARD,
    label: 'Bridge',
    cardProperty: 'bridge',
    values: values.BRIDGE_VALUES,
    danger: intoOtherNetwork,
  },
  // Proxmox's name would be confused with `tag:`, which selects guests.
  vlan: { ...OF_CARD, label: 'VLAN tag', cardProperty: 'tag', values: values.VLAN_VALUES, danger: intoOtherNetwork },
  firewall: {
    ...OF_CARD,
    ...FLAG,
    label: 'Firewall',
    cardProperty: 'firewall',
    danger: ({ to }) =>
      to === '1'
        ? warn('firewall-on', 'The firewall cuts off all incoming connections that its rules do not allow.')
        : warn('firewall-off', 'The guest’s firewall rules no longer protect this network card.'),
    note: (to) =>
      to === '1' &&
      'The firewall filters only if it is also on for the datacenter and the guest, which was not checked.',
  },
  nameserver: { ...OF_DNS, label: 'DNS servers', values: values.NAMESERVER_VALUES },
  searchdomain: { ...OF_DNS, label: 'DNS domain', values: values.DOMAIN_VALUES },
  startup: {
    label: 'Start order',
    types: BOTH,
    values: values.STARTUP_VALUES,
    privilege: 'VM.Config.Options',
    needsSysModify: true,
    applies: 'at-node-boot',
    danger({ to }) {
      const { up = '', down } = parsePropertyString(to);
      const harms: string[] = [];
      if (Number(up) > 600) harms.push(`At a boot of the node, all later guests wait ${up} s.`);
      if (down && Number(down) < 30)
        harms.push(`At a shutdown of the node, the guest is stopped by force after ${down} s.`);
      return harms.length > 0 && warn('boot-delays', harms.join(' '));
    },
  },
  cpulimit: {
    label: 'CPU limit',
    types: BOTH,
    // The limit of VMs. Containers may have more.
    values: values.limitValues('CPUs', /(cpu|core)s?$/i, 128, '1.5'),
    words: { 1: '1 CPU' },
    privilege: 'VM.Config.CPU',
    applies: 'at-once',
    danger: ({ to }) => isBelow(0.5, to) && warn('starved', `With ${to} CPUs, the guest may be too slow to answer.`),
  },
  sockets: {
    label: 'Sockets',
    types: VM,
    values: values.wholeValues(1, 64, '2'),
    default: '1',
    privilege: 'VM.Config.CPU',
    applies: 'at-restart',
    danger({ from, to }, { config, otherNodes }) {
      const total = Number(to) * Number(config['cores'] ?? 1);
      const small = otherNodes.filter(({ cores = 0 }) => cores < total).map(({ name }) => name);
      if (Number(to) < Number(from) || small.length === 0) return false;
      return warn('may-not-move', `With ${total} cores in all, the VM may be too large for ${listAtMost(small, 4)}.`);
    },
  },
  rate: {
    ...OF_CARD,
    label: 'Rate limit',
    cardProperty: 'rate',
    // `Mb/s` and `Mbps` are bits, and must not pass for bytes.
    values: values.limitValues('MB/s', /(Mi?B|mb)(\/s)?$/, 100_000, '12.5'),
    danger: ({ from, to }) =>
      isBelow(Number(from) || Infinity, to)
        ? warn('other-rate', 'A guest that needs more than this rate is slowed down or cut off.')
        : warn('other-rate', 'The guest can take more bandwidth from the others on its node.'),
  },
  cpuunits: {
    label: 'CPU weight',
    types: BOTH,
    // The API takes more, and silently stores 10000.
    values: values.wholeValues(1, 10_000, '200'),
    words: { '': 'default' },
    privilege: 'VM.Config.CPU',
    applies: 'at-once',
    danger: ({ to }) => isBelow(10, to) && warn('starved', 'On a busy node, the guest gets almost no CPU time.'),
  },
  numa: { ...FLAG, label: 'NUMA', types: VM, privilege: 'VM.Config.CPU', applies: 'at-restart' },
  hotplug: {
    label: 'Hotplug',
    types: VM,
    values: values.HOTPLUG_VALUES,
    default: 'network,disk,usb',
    words: { 0: 'off' },
    privilege: 'VM.Config.HWType',
    applies: (from, to) => (/cpu|memory/.test(from + to) ? 'at-restart' : 'at-once'),
    danger: ({ from, to }) =>
      to.includes('memory') &&
      !from.includes('memory') &&
      warn('may-not-boot', 'A system that does not take up hotplugged memory boots with 1 GiB, or not at all.'),
  },
  network: {
    ...OF_CARD,
    ...FLAG,
    label: 'Connection',
    cardProperty: 'link_down',
    isInverted: true,
    default: '1',
    danger: ({ to }) =>
      to === '1'
        ? warn('network', 'If the guest is a copy, it may use its original’s address, or send its mail a second time.')
        : warn('disconnected', 'The guest loses all connections over this network card.'),
  },
  cdrom: {
    label: 'CD medium',
    types: VM,
    values: values.CD_VALUES,
    owns: isCdDrive,
    valueIn: (line) => volidOfLine(line) || 'none',
    privilege: 'VM.Config.CDROM',
    applies: 'at-once',
    danger({ key, from, to }, { config }) {
      const harms: string[] = [];
      if (from !== 'none') harms.push('A VM that runs from its CD fails without it.');
      if (to !== 'none' && bootsBeforeDisks(key, config))
        harms.push(
          `${key} comes before the disks in the boot order, so the VM boots from this image at its next start.`,
        );
      return harms.length > 0 && warn('may-not-boot', harms.join(' '));
    },
  },
} satisfies Record<string, SettingRow>;

export type SettingName = keyof typeof SETTING_ROWS;

export const SETTINGS_BY_NAME: ReadonlyMap<string, SettingRow> = new Map(Object.entries(SETTING_ROWS));

/** Without a type, all rows. */
export const settingRowsFor = (type?: GuestType) =>
  [...SETTINGS_BY_NAME].filter(([, { types }]) => type === undefined || types.includes(type));

/** A released row is never removed, so a stored plan finds its rows too. */
export const rowOfSetting = ({ name }: { readonly name: string }): SettingRow => SETTINGS_BY_NAME.get(name)!;

export const rowOfLine = (key: string, line: unknown): SettingRow | undefined =>
  SETTINGS_BY_NAME.get(key) ?? [...SETTINGS_BY_NAME.values()].find(({ owns }) => owns?.(key, String(line)));
