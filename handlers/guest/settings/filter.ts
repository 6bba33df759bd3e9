import type { Guest } from '../../../src/core/cluster/cluster.ts';
import { configAtNextStart, type GuestSettings } from '../../../src/core/cluster/guest-settings.ts';
import type { ParsedOptions, ReadContext } from '../../../src/core/commands/command.ts';
import { type GuestConfig, parseVolume, VOLUME_KEY } from '../../../src/core/pve/guest-config.ts';
import { naturalOrder } from '../../../src/core/text/order.ts';
import { mapWithLimit } from '../../../src/core/waiting/slices.ts';
import { attempt } from '../../cluster/reading/attempt.ts';
import { defineOption, optional, patternReader, storageOption, yesNoOption } from '../../options/index.ts';
import { describeSettingLine, settingValueIn } from './changes.ts';
import type { SettingRow } from './row.ts';
import { describeAllPending, maySeeSettings } from './shown.ts';
import { SETTING_ROWS } from './table.ts';
import { BRIDGE_VALUES, VLAN_VALUES } from './values.ts';

/** Narrows `list` by settings. A filter on free text, such as the notes, would let people guess it, so there is none. */

export const settingFilterOptions = {
  vlan: optional(
    defineOption({
      summary: 'Only guests with a card in this VLAN, or none',
      example: 'vlan:20',
      read: VLAN_VALUES.read,
    }),
  ),
  bridge: optional(
    defineOption({
      summary: 'Only guests with a card on this bridge',
      example: 'bridge:vmbr1',
      read: BRIDGE_VALUES.read,
    }),
  ),
  storage: optional(storageOption, 'Only guests with a disk or an ISO image on this storage'),
  cdrom: optional(
    defineOption<string>({
      summary: 'Only VMs whose ISO image has this in its name; or any, or none',
      example: 'cdrom:any',
      read: patternReader(/^[\w.:/+-]{1,200}$/, 'the name of an ISO image, any or none'),
    }),
  ),
  onboot: optional(yesNoOption('onboot', 'Only guests that start at boot, or that do not')),
  agent: optional(yesNoOption('agent', 'Only VMs whose guest agent is switched on, or off')),
  pending: optional(yesNoOption('pending', 'Only guests with settings that wait for a restart, or without')),
};

export type SettingFilter = Partial<ParsedOptions<typeof settingFilterOptions>>;

/** What fits in a guest's settings, or why they are unknown. */
export interface SettingMatch {
  readonly says: string;
  readonly isUnknown?: true;
}

/** Completes “2 guests …”. It is empty without such a filter. */
export function describeSettingFilter({ vlan, bridge, storage, cdrom, onboot, agent, pending }: SettingFilter): string {
  const having = (isWanted: boolean, what: string) => `${isWanted ? 'with' : 'without'} ${what}`;
  const parts: string[] = [];
  if (vlan !== undefined) parts.push(vlan === '' ? 'with a card in no VLAN' : `in VLAN ${vlan}`);
  if (bridge !== undefined) parts.push(`on bridge ${bridge}`);
  if (storage !== undefined) parts.push(`on storage ${storage}`);
  if (cdrom !== undefined)
    parts.push(
      /^(any|none)$/i.test(cdrom) ? having(/any/i.test(cdrom), 'an ISO image') : `with the ISO image ${cdrom}`,
    );
  if (onboot !== undefined) parts.push(having(onboot, 'start at boot'));
  if (agent !== undefined) parts.push(having(agent, 'guest agent'));
  if (pending !== undefined) parts.push(having(pending, 'pending settings'));
  return parts.join(' and ');
}

/** Says what a list by these settings cannot have found. */
export function describeFilterLimits({ vlan, storage, agent }: SettingFilter): string[] {
  const limits: string[] = [];
  if (vlan !== undefined) limits.push('Only the tags of network cards count: trunks and SDN vnets were not searched.');
  if (storage !== undefined) limits.push('Disks that only a snapshot holds were not searched.');
  if (agent !== undefined) limits.push('This is the setting of a VM. It does not say whether the agent runs.');
  return limits;
}

export const isFilterForVms = ({ agent, cdrom }: SettingFilter): boolean => agent !== undefined || cdrom !== undefined;

/** Gives the guests that fit, by vmid. One that cannot be read may fit too, so it stays. */
export async function filterBySettings(
  guests: readonly Guest[],
  filter: SettingFilter,
  context: Pick<ReadContext, 'reader' | 'may'>,
): Promise<ReadonlyMap<number, SettingMatch>> {
  const offline = new Set((await context.reader.nodes()).flatMap(({ name, online }) => (online ? [] : name)));
  const unknown = (why: string) => ({ says: `UNKNOWN: ${why}`, isUnknown: true }) as const;
  async function judge(guest: Guest): Promise<SettingMatch | undefined> {
    if (!maySeeSettings(context, guest)) return unknown('you may not see its settings');
    if (offline.has(guest.node)) return unknown('its node is unreachable');
    const read = await attempt(() => context.reader.settings(guest));
    if ('failed' in read) return unknown('its settings cannot be read');
    const says = matchSettings(read.value, guest, filter);
    return says === undefined ? undefined : { says };
  }
  const matches = await mapWithLimit(guests, judge);
  return new Map(guests.flatMap(({ vmid }, index) => (matches[index] ? [[vmid, matches[index]] as const] : [])));
}

/** Names what fits, or is undefined unless every filter does. Present and pending values both count. */
export function matchSettings(
  settings: GuestSettings,
  { type }: Pick<Guest, 'type'>,
  filter: SettingFilter,
): string | undefined {
  const present = Object.fromEntries(
    [...settings].flatMap(([key, { now }]) => (now === undefined ? [] : [[key, now]])),
  );
  const next = configAtNextStart(settings);
  const found = searchesOf(filter).map((search) => {
    const now = search(present);
    return [...now, ...search(next).flatMap((says) => (now.includes(says) ? [] : `${says} (pending)`))];
  });
  if (filter.pending !== undefined) {
    const pending = describeAllPending(settings, type);
    if (filter.pending !== pending.length > 0) return undefined;
    found.push(filter.pending ? pending : ['nothing pending']);
  }
  return found.every((parts) => parts.length > 0) ? [...new Set(found.flat())].join('; ') : undefined;
}

/** Names the lines of a configuration that fit. */
type Search = (config: GuestConfig) => readonly string[];

function searchesOf({ vlan, bridge, storage, cdrom, onboot, agent }: SettingFilter): readonly Search[] {
  const isFlag = (wanted: boolean) => (value: string) => value.startsWith('1') === wanted;
  const searches: Search[] = [];
  if (vlan !== undefined) searches.push(searchRow('vlan', (value) => value === vlan));
  if (bridge !== undefined) searches.push(searchRow('bridge', (value) => value.toLowerCase() === bridge.toLowerCase()));
  if (storage !== undefined) searches.push(searchStorage(storage.toLowerCase()));
  if (cdrom !== undefined) searches.push(searchMedium(cdrom.toLowerCase()));
  if (onboot !== undefined) searches.push(searchRow('onboot', isFlag(onboot)));
  if (agent !== undefined) searches.push(searchRow('agent', isFlag(agent)));
  return searches;
}

function searchRow(name: keyof typeof SETTING_ROWS, fits: (value: string) => boolean): Search {
  const row: SettingRow = SETTING_ROWS[name];
  return (config) => {
    const keys = row.owns ? Object.keys(config).filter((key) => row.owns?.(key, config[key] ?? '')) : [name];
    return keys.sort(naturalOrder).flatMap((key) => {
      const value = settingValueIn(config[key] ?? '', row);
      return fits(value) ? describeSettingLine(row, key, value) : [];
    });
  };
}

function searchMedium(wanted: string): Search {
  const anyMedium = searchRow('cdrom', (value) => value !== 'none');
  if (wanted === 'any') return anyMedium;
  if (wanted === 'none') return (config) => (anyMedium(config).length > 0 ? [] : ['no CD medium']);
  return searchRow('cdrom', (value) => value !== 'none' && value.toLowerCase().includes(wanted));
}

const searchStorage =
  (wanted: string): Search =>
  (config) =>
    Object.entries(config)
      .flatMap(([key, line]) => (VOLUME_KEY.test(key) ? parseVolume(key, line) : []))
      .filter(({ storage }) => storage?.toLowerCase() === wanted)
      .map(({ key, size }) => (size ? `${key} (${size})` : key))
      .sort(naturalOrder);
