import { expect } from 'vitest';
import { proposeHabits } from '../../../../../src/cli/init/habits/propose.ts';
import { parseContainerHabits } from '../../../../../src/cli/init/habits/settings.ts';
import type { SettledHabits, SiteSurvey, SurveyedNode } from '../../../../../src/cli/init/habits/types.ts';
import type { GuestDetail, Storage } from '../../../../../src/core/cluster/cluster.ts';
import { parseGuestSetup } from '../../../../../src/core/pve/guest-config.ts';

export const storage = (id: string, type: string, content = 'rootdir'): Storage => ({
  id,
  type,
  content: content.split(','),
  shared: false,
  active: true,
});

export const node = (name: string, more: Partial<SurveyedNode> = {}): SurveyedNode => ({
  name,
  storages: [storage('local', 'dir', 'vztmpl,rootdir'), storage('tank', 'zfspool')],
  bridges: [{ name: 'vmbr0', cidrs: ['192.168.1.10/24'], gateways: ['192.168.1.1'] }],
  templates: ['debian-13-standard_13.1-2_amd64'],
  ...more,
});

export function guestOf(vmid: number, config: Record<string, unknown>, on = 'a'): GuestDetail {
  const texts = Object.fromEntries(Object.entries(config).map(([key, value]) => [key, String(value)]));
  const type = 'rootfs' in config ? 'lxc' : 'qemu';
  return {
    vmid,
    type,
    name: `g${vmid}`,
    node: on,
    status: 'running',
    tags: [],
    template: false,
    ...parseGuestSetup(texts),
  };
}

export const ct = (vmid: number, card: string, on = 'a', more = {}) =>
  guestOf(vmid, { rootfs: `tank:subvol-${vmid}-disk-0,size=8G`, net0: `name=eth0,bridge=vmbr0,${card}`, ...more }, on);

export function siteOf(guests: readonly GuestDetail[], more: Partial<SiteSurvey> = {}): SiteSurvey {
  const nodes = more.nodes ?? [node('a')];
  const storages = new Map(nodes.map(({ name, storages: own }) => [name, own]));
  const empty = { unread: 0, services: [], jobs: [], backups: [], newest: [], offered: [], zones: new Map() };
  return { ...empty, guests, nodes, storages, members: nodes.map(({ name }) => name), ...more };
}

/** Whatever is proposed as a whole must also be a config that the bot takes. */
export function proposed(site: SiteSurvey, settled: SettledHabits = {}) {
  const values = Object.fromEntries([...proposeHabits(site, settled)].map(([habit, { value }]) => [habit, value]));
  if (!Object.values(values).includes(undefined))
    expect(parseContainerHabits({ ...settled, ...values }).error).toBeUndefined();
  return values;
}
