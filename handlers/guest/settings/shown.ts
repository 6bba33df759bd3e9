import type { Fact } from '../../../src/core/chat/card.ts';
import type { Guest, GuestDetail, GuestType } from '../../../src/core/cluster/cluster.ts';
import type { GuestSetting, GuestSettings } from '../../../src/core/cluster/guest-settings.ts';
import type { ReadContext } from '../../../src/core/commands/command.ts';
import { parsePropertyString } from '../../../src/core/pve/guest-config.ts';
import { GUEST_NOUN } from '../../../src/core/pve/type-words.ts';
import { naturalOrder } from '../../../src/core/text/order.ts';
import { isMemoryEncryption } from '../placement/hardware.ts';
import { describeSettingChange, describeSettingLine, settingChangesOf, settingValueIn } from './changes.ts';
import { settingRowsFor } from './table.ts';

/** Only the values of these settings are shown, with their units. Any other may hold a password, as `args` can. */
export const SHOWN_NUMBERS: ReadonlyMap<string, string> = new Map([
  ['balloon', ' MiB'],
  ['cores', ''],
  ['memory', ' MiB'],
  ['sockets', ''],
  ['swap', ' MiB'],
  ['vcpus', ''],
]);

/** The card has these among the options, and in the line of each network card or drive. */
const SHOWN_ELSEWHERE = new Set(['onboot', 'bridge', 'vlan', 'cdrom']);

/**
 * `show` names the settings that differ from their defaults, and pending changes. Details has every setting. `saidAlready`
 * are the settings that this card shows in other words.
 */
export function showSettings(
  settings: GuestSettings,
  guest: Pick<GuestDetail, 'type' | 'devices' | 'rawLines'>,
  saidAlready: readonly string[] = [],
) {
  const shownElsewhere = SHOWN_ELSEWHERE.union(new Set(saidAlready));
  const { type, devices = [], rawLines = [] } = guest;
  const lineOf = (key: string) => settings.get(key)?.now ?? '';
  const keys = [...settings.keys()].filter(lineOf).sort(naturalOrder);
  const rows = settingRowsFor(type).flatMap(([name, row]) =>
    (row.owns ? keys.filter((key) => row.owns?.(key, lineOf(key))) : [name]).map((key) => ({
      says: describeSettingLine(row, key, settingValueIn(lineOf(key), row)),
      isOnCard: !shownElsewhere.has(name) && settingValueIn(lineOf(key), row) !== settingValueIn('', row),
    })),
  );
  const passed = devices.flatMap((device) => (isMemoryEncryption(device) ? [] : `${device.key} ${lineOf(device.key)}`));
  for (const { key, value } of rawLines)
    if (key === 'lxc.mount.entry') passed.push(...(/^\/dev\/\S+/.exec(value) ?? []));
  const facts: Fact[] = [
    { label: 'Passed through', value: passed.join('; ') },
    { label: 'Settings', value: rows.flatMap(({ says, isOnCard }) => (isOnCard ? says : [])).join('; ') },
    { label: 'Pending until its next start', value: describeAllPending(settings, type).join('; ') },
  ];
  return { facts: facts.filter(({ value }) => value !== ''), details: rows.map(({ says }) => says) };
}

/** Whatever tells a guest's settings is for those who may `show` it. */
export const maySeeSettings = ({ may }: Pick<ReadContext, 'may'>, guest: Guest): boolean =>
  may(`${GUEST_NOUN[guest.type]}.show`, guest);

export const describeAllPending = (settings: GuestSettings, type: GuestType): string[] =>
  [...settings].flatMap(([key, setting]) => describePending(key, setting, type)).sort(naturalOrder);

function describePending(key: string, { now, next }: GuestSetting, type: GuestType): string[] {
  if (next === undefined) return [];
  const changes = /^(net|ipconfig)\d+$/.test(key)
    ? describeCardChanges(key, { now, next })
    : settingChangesOf({ [key]: next ?? '' }, { [key]: now ?? '' }, type).map(describeSettingChange);
  return changes.length > 0 ? changes : [describePendingSetting(key, { now, next })];
}

export function describePendingSetting(key: string, { now, next }: GuestSetting): string {
  if (next === null || next === undefined) return `${key} removed`;
  const unit = SHOWN_NUMBERS.get(key);
  const areNumbers = [now ?? '0', next].every((value) => /^\d+$/.test(value));
  if (unit !== undefined && areNumbers) return `${key} ${now ?? 'default'} → ${next}${unit}`;
  return now === undefined ? `${key} added` : `${key} changed`;
}

/** A network card has more properties than rows, such as its address, and none of them is secret. */
function describeCardChanges(key: string, { now, next }: GuestSetting): string[] {
  if (!now || !next) return [];
  const [from, to] = [parsePropertyString(now), parsePropertyString(next)];
  const changed = Object.keys({ ...from, ...to }).filter((name) => from[name] !== to[name]);
  return changed.map((name) => `${key} ${name} ${from[name] ?? 'none'} → ${to[name] ?? 'none'}`);
}
