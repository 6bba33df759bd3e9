import { expect, test } from 'vitest';
import {
  describeFilterLimits,
  describeSettingFilter,
  filterBySettings,
  isFilterForVms,
  matchSettings,
  type SettingFilter,
} from '../../../../handlers/guest/settings/filter.ts';
import type { GuestSetting } from '../../../../src/core/cluster/guest-settings.ts';
import { fail } from '../../../../src/core/failure.ts';

const settingsOf = (lines: Record<string, string | GuestSetting>) =>
  new Map(Object.entries(lines).map(([key, line]) => [key, typeof line === 'string' ? { now: line } : line]));
const ISO = { ide2: 'nas:iso/Debian.iso,media=cdrom' };

test.each<[SettingFilter, Record<string, string | GuestSetting>, string | undefined]>([
  [{ vlan: '20' }, { net0: 'bridge=a', net1: 'bridge=a,tag=20' }, 'VLAN tag of net1: 20'],
  [{ vlan: '20' }, { net0: 'bridge=a,tag=200' }, undefined],
  [{ vlan: '20' }, { net0: { now: 'bridge=a', next: 'bridge=a,tag=20' } }, 'VLAN tag of net0: 20 (pending)'],
  [{ vlan: '20' }, { net0: { now: 'bridge=a,tag=20', next: null } }, 'VLAN tag of net0: 20'],
  [{ vlan: '' }, { net0: 'bridge=a' }, 'VLAN tag of net0: none'],
  [{ bridge: 'vmbr1' }, { net0: 'bridge=vmbr10' }, undefined],
  [{ storage: 'nas' }, { scsi0: 'nas2:vm-1-disk-0', unused0: 'nas:vm-1-disk-1', ...ISO }, 'ide2; unused0'],
  [{ cdrom: 'any' }, { ide2: 'none,media=cdrom' }, undefined],
  [{ cdrom: 'any' }, { ide2: 'local:vm-100-cloudinit,media=cdrom' }, undefined],
  [{ cdrom: 'debian' }, ISO, 'CD medium of ide2: nas:iso/Debian.iso'],
  [{ cdrom: 'none' }, ISO, undefined],
  [{ onboot: false }, {}, 'Start at boot: no'],
  [{ agent: false }, { agent: 'enabled=1,fstrim_cloned_disks=1' }, undefined],
  [{ pending: true }, { args: { now: 'secret', next: 'other' } }, 'args changed'],
  [{ pending: true }, { cores: '2' }, undefined],
  [{ pending: false }, { cores: { now: '2', next: '4' } }, undefined],
  [{ bridge: 'LAN' }, { net0: 'bridge=Lan' }, 'Bridge of net0: Lan'],
  [{ storage: 'NAS' }, { scsi0: 'Nas:vm-1-disk-0,size=8G' }, 'scsi0 (8G)'],
  [{ storage: 'nas' }, { description: 'nas:secret' }, undefined],
  [{ cdrom: 'ANY' }, ISO, 'CD medium of ide2: nas:iso/Debian.iso'],
  [{ cdrom: 'ubuntu' }, ISO, undefined],
  [{ cdrom: 'non' }, { ide2: 'none,media=cdrom' }, undefined],
  [{ cdrom: 'none' }, { ide2: 'none,media=cdrom' }, 'no CD medium'],
  [{ onboot: true }, { onboot: '1' }, 'Start at boot: yes'],
  [{ onboot: false }, { onboot: '1' }, undefined],
  [{ pending: false }, { cores: '2' }, 'nothing pending'],
  [{ onboot: true, vlan: '20' }, { onboot: '1', net0: 'bridge=a' }, undefined],
])('the filter %j finds in %j: %s', (filter, lines, says) => {
  expect(matchSettings(settingsOf(lines), { type: 'qemu' }, filter)).toBe(says);
});

test('a guest that cannot or may not be read stays as unknown, and only the others are asked for', async () => {
  const guests = [1, 2, 3, 4].map((vmid) => ({ vmid, type: 'qemu', node: vmid === 1 ? 'off' : 'on' }));
  const asked: number[] = [];
  const reader = {
    nodes: async () => [{ name: 'off', online: false }],
    async settings({ vmid }: { vmid: number }) {
      asked.push(vmid);
      return vmid === 3 ? fail('unavailable', { what: 'no', why: 'no', next: '' }) : settingsOf({});
    },
  };
  const may = (_: string, { vmid }: { vmid: number }) => vmid !== 2;
  const found = await filterBySettings(guests as never, { onboot: true }, { reader, may } as never);
  expect([...found].map(([vmid, { isUnknown }]) => `${vmid} ${isUnknown}`)).toEqual(['1 true', '2 true', '3 true']);
  expect(asked).toEqual([3, 4]);
});

// biome-ignore format: this is a table
test.each<[SettingFilter, string, RegExp, boolean]>([
  [{}, '', /^$/, false],
  [{ vlan: '20' }, 'in VLAN 20', /^Only the tags[^|]*$/, false],
  [{ vlan: '' }, 'with a card in no VLAN', /trunks/, false],
  [{ bridge: 'vmbr1', onboot: false }, 'on bridge vmbr1 and without start at boot', /^$/, false],
  [{ storage: 'nas', pending: true }, 'on storage nas and with pending settings', /^Disks that only a snapshot[^|]*$/, false],
  [{ cdrom: 'any' }, 'with an ISO image', /^$/, true],
  [{ cdrom: 'None' }, 'without an ISO image', /^$/, true],
  [{ cdrom: 'company' }, 'with the ISO image company', /^$/, true],
  [{ agent: false }, 'without guest agent', /whether the agent runs/, true],
])('a list by %j is of guests “%s”, and says what it cannot have found', (filter, words, limits, isForVms) => {
  expect(describeSettingFilter(filter)).toBe(words);
  expect(describeFilterLimits(filter).join('|')).toMatch(limits);
  expect(isFilterForVms(filter)).toBe(isForVms);
});
