import { expect, test } from 'vitest';
import { linesWithSettings, settingChangesOf, timingOfSetting } from '../../../../handlers/guest/settings/changes.ts';
import { settingOptions } from '../../../../handlers/guest/settings/options.ts';
import { type SettingName, settingRowsFor } from '../../../../handlers/guest/settings/table.ts';
import { openTestWorld } from '../../../support/fakes/test-world.ts';

const asText = (config: object) => Object.fromEntries(Object.entries(config).map(([key, line]) => [key, `${line}`]));

test.each([
  ['lxc', 110],
  ['qemu', 200],
] as const)(
  'every row for %s can be set on the simulator, and waits for a restart if it says so',
  async (type, vmid) => {
    // The usual token may not change a VM's start order.
    const world = await openTestWorld({ token: 'root@pam!root' });
    const guest = world.guest(vmid)!;
    for (const node of world.simulator.nodes) world.simulator.world.node(node).bridges.push({ iface: 'vmbr1' });
    // Memory can be hotplugged only with NUMA.
    const original = { ...guest.config, ...(type === 'qemu' && { memory: 4096, numa: 1, sockets: 1, cores: 1 }) };
    const before = asText(original);

    // CD drives have their own test.
    for (const [name, row] of settingRowsFor(type).filter(([name]) => name !== 'cdrom')) {
      Object.assign(guest, { config: { ...original }, pending: undefined });
      const { schema } = settingOptions()[name as SettingName];
      const changesBy = (typed: string) =>
        settingChangesOf(linesWithSettings(new Map([[name, `${schema.parse(typed)}`]]), before, 'net0'), before, type);
      const typed = [row.values.example, 'yes', 'no'].find((value) => changesBy(value).length > 0)!;
      const [change] = changesBy(typed);

      await world.oscar.says(`set ${vmid} ${name}:"${typed}"`);
      const { id } = await world.becomes('waiting');
      const card = await world.oscar.reads(id);
      await (card.includes('[Approve]') ? world.nina.clicks('Approve', id) : world.oscar.runsIt(id));
      await world.becomes('done');

      expect(settingChangesOf(asText({ ...guest.config, ...guest.pending }), before, type), name).toEqual([change]);
      expect(change!.key in (guest.pending ?? {}), `${name} is pending`).toBe(
        timingOfSetting(change!) === 'at-restart',
      );
    }
  },
);
