import { describe, expect, test } from 'vitest';
import { linesWithSettings } from '../../../../handlers/guest/settings/changes.ts';
import { settingOptions } from '../../../../handlers/guest/settings/options.ts';
import { NEVER_SET, placeOfSetting, refuseOtherSetting } from '../../../../handlers/guest/settings/other-settings.ts';
import { SETTINGS_BY_NAME, type SettingName } from '../../../../handlers/guest/settings/table.ts';
import { refusingAs } from '../../../../src/core/failure.ts';
import { complaints, facts, factsAreHere } from '../../../support/fakes/proxmox-api-description.ts';

const read = (name: string, text: string) => settingOptions()[name as SettingName].schema.safeParse(text).data;

/** For each row: what people type with the value that Proxmox gets, and what is refused. */
const VALUES: Record<SettingName, [Record<string, string>, string[]]> = {
  onboot: [{ Yes: '1', off: '0' }, ['2']],
  balloon: [{ OFF: '0', 0: '0', on: '', '2 GB': '2048', 512: '512', '4096G': '4194304' }, ['1', '-5', 'half']],
  cpu: [{ host: 'host', 'cputype=x86-64-v3': 'x86-64-v3' }, ['4', 'host,hidden=1']],
  agent: [{ on: '1', 'enabled=0': '0', '1,fstrim_cloned_disks=1': '1,fstrim_cloned_disks=1' }, ['1,type=isa']],
  bridge: [{ vmbr1: 'vmbr1' }, ['vmbr1,link_down=1']],
  vlan: [{ 1: '1', VLAN4094: '4094', none: '' }, ['4095', '20,trunks=1']],
  firewall: [{ enabled: '1', no: '0' }, ['drop']],
  nameserver: [{ '192.0.2.53, FD00:0::1': '192.0.2.53 fd00::1', Default: '' }, ['dns.example.org', '10.0.0.1/8', ',']],
  searchdomain: [{ 'Example.org.;lan': 'example.org lan' }, ['a..b', 'a=b']],
  startup: [{ 0: 'order=0', 'up=30, 2': 'order=2,up=30', none: '' }, ['1,2', 'first', 'up=-1']],
  cpulimit: [{ '1,50': '1.5', '128 cores': '128', 0.01: '0.01', 0: '' }, ['129', '0.001', '50%', '1e-7']],
  sockets: [{ '01': '1', 64: '64' }, ['0', '1.5']],
  rate: [{ '12.5 MB/s': '12.5', unlimited: '' }, ['100Mbit', '100 Mb/s', '1,000', '-1']],
  cpuunits: [{ 1: '1', 10000: '10000' }, ['0', '10001']],
  numa: [{ true: '1', 0: '0' }, ['auto']],
  hotplug: [{ 'Memory, disk': 'disk,memory', off: '0', 1: '' }, ['pci']],
  cdrom: [
    {
      Empty: 'none',
      'none,media=cdrom': 'none',
      'IDE2=no': 'ide2=none',
      'IDE0=local:iso/A.iso,media=cdrom': 'ide0=local:iso/A.iso',
    },
    ['local:vm-100-disk-0', '/dev/sda.img', 'a.iso,import-from=b', 'yes', 'net0=none'],
  ],
  network: [{ on: '1', no: '0' }, ['vmbr1']],
};

test.each(Object.entries(VALUES))('%s takes its values as people type them, and no others', (name, [right, wrong]) => {
  expect(Object.fromEntries(Object.keys(right).map((text) => [text, read(name, text)]))).toEqual(right);
  expect(wrong.filter((text) => read(name, text) !== undefined)).toEqual([]);
});

test('no setting that gives access or reaches the node is a row', () => {
  const never = Object.keys(NEVER_SET).flatMap((names) => names.split(' '));
  expect([...SETTINGS_BY_NAME.keys()].filter((name) => never.includes(name.replace(/\d+$/, '#')))).toEqual([]);
  for (const name of ['sshkeys', 'cipassword', 'cicustom', 'hookscript', 'args', 'hostpci0', 'dev1', 'mp12'])
    expect(() => refuseOtherSetting(name)).toThrow(/never changed from chat/);
});

test('a row is not also listed as a setting that only Proxmox changes, except for the other type of guest or a new VM', () => {
  expect([...SETTINGS_BY_NAME.keys()].filter(placeOfSetting)).toEqual(['nameserver', 'searchdomain', 'cdrom']);
});

const CARDS = { lxc: 'name=eth0,bridge=vmbr0', qemu: 'model=virtio,bridge=vmbr0' };

describe.skipIf(!factsAreHere).each([
  ['8.4', 'lxc'],
  ['8.4', 'qemu'],
  ['9.2', 'lxc'],
  ['9.2', 'qemu'],
] as const)('the API schema of %s for %s', (version, type) => {
  const methodOf = () => facts(version).paths[`/nodes/{node}/${type}/{vmid}/config`]!['PUT']!;

  test('accepts every value, and has the privilege and the default of every row', () => {
    const [schema, method] = [facts(version), methodOf()];
    for (const [name, row] of [...SETTINGS_BY_NAME].filter(([, { types }]) => types.includes(type))) {
      for (const value of [read(name, row.values.example)!, ...Object.values(VALUES[name as SettingName][0])]) {
        const params =
          name === 'cdrom'
            ? { ide2: 'none,media=cdrom' }
            : linesWithSettings(new Map([[name, value]]), { net0: CARDS[type] }, 'net0');
        expect(complaints(schema, { method: 'PUT', path: `/nodes/a/${type}/100/config`, params })).toEqual([]);
      }
      expect(JSON.stringify(Reflect.get(method, 'permissions'))).toContain(`"${row.privilege}"`);
      const stated = Reflect.get(method.parameters?.properties?.[name] ?? {}, 'default');
      if (row.default !== undefined && stated !== undefined) expect(row.default).toBe(String(stated));
    }
  });

  test('has no other setting for which the refusal lacks a place', () => {
    const noSettings = ['node', 'vmid', 'delete', 'digest', 'revert', 'force', 'skiplock'];
    for (const key of Object.keys(methodOf().parameters?.properties ?? {})) {
      if (noSettings.includes(key) || key === 'tags' || SETTINGS_BY_NAME.get(key)?.types.includes(type)) continue;
      expect(() => refusingAs('Not run', () => refuseOtherSetting(key.replace('[n]', '3'))), key).toThrow('Not run');
    }
  });
});

test.each([
  ['0', '', ',link_down=1'],
  ['0', ',link_down=0', ',link_down=1'],
  ['1', ',link_down=1', ''],
])('network:%s is the opposite of link_down, in a card with "%s"', (value, before, after) => {
  const lines = linesWithSettings(new Map([['network', value]]), { net0: CARDS.lxc + before }, 'net0');
  expect(lines).toEqual({ net0: CARDS.lxc + after });
});
