import type { GuestType } from '../../../src/core/cluster/cluster.ts';
import type { PlanDanger } from '../../../src/core/plans/plan.ts';
import { type GuestConfig, parsePropertyString, withProperties } from '../../../src/core/pve/guest-config.ts';
import type { SettingChange, SettingRow, SettingSurroundings, SettingTiming } from './row.ts';
import { rowOfSetting, settingRowsFor } from './table.ts';

/** Translates between the rows of the table and the lines of a guest's configuration. */

/** The value of a row in one spelling. Proxmox keeps most values as they were sent. */
export function settingValueIn(line: string, { cardProperty, mainProperty, values, ...row }: SettingRow): string {
  if (row.valueIn) return row.valueIn(line);
  const spell = (text = '') => {
    const reading = values.read(text);
    return ('value' in reading ? reading.value : text) || (row.default ?? '');
  };
  if (cardProperty && row.isInverted) return spell(parsePropertyString(line)[cardProperty] ?? '0') === '1' ? '0' : '1';
  if (cardProperty) return spell(parsePropertyString(line)[cardProperty]);
  if (!mainProperty) return spell(line);
  const { '': bare, [mainProperty]: named, ...others } = parsePropertyString(line);
  return withProperties(spell(named ?? bare), others);
}

/** The lines that differ once the guest has these values. An empty line is to be removed. */
export function linesWithSettings(typed: ReadonlyMap<string, string>, config: GuestConfig, card: string): GuestConfig {
  const lines: Record<string, string> = {};
  for (const [name, value] of typed) {
    const row = rowOfSetting({ name });
    const key = row.cardProperty ? card : name;
    const old = lines[key] ?? config[key] ?? '';
    let line = value;
    if (row.isInverted) line = value === '0' ? '1' : '';
    if (row.cardProperty) line = withProperties(old, { [row.cardProperty]: line });
    if (row.mainProperty && value) line = withProperties(settingValueIn(old, row), parsePropertyString(value));
    if (settingValueIn(line, row) !== settingValueIn(old, row)) lines[key] = line;
  }
  return lines;
}

/** The rows to which these lines give another value. */
export function settingChangesOf(lines: GuestConfig, config: GuestConfig, type: GuestType): readonly SettingChange[] {
  return settingRowsFor(type).flatMap(([name, row]) =>
    Object.entries(lines)
      .filter(([key, line]) => row.owns?.(key, line) ?? key === name)
      .map(([key, line]) => ({
        name,
        key,
        from: settingValueIn(config[key] ?? '', row),
        to: settingValueIn(line, row),
      }))
      .filter(({ from, to }) => from !== to),
  );
}

export function timingOfSetting(change: SettingChange): SettingTiming {
  const { applies } = rowOfSetting(change);
  return typeof applies === 'string' ? applies : applies(change.from, change.to);
}

export const dangersOfSettings = (changes: readonly SettingChange[], around: SettingSurroundings): PlanDanger[] =>
  changes.flatMap((change) => rowOfSetting(change).danger?.(change, around) || []);

export const notesOfSettings = (changes: readonly SettingChange[]): string[] =>
  changes.flatMap((change) => rowOfSetting(change).note?.(change.to) || []);

function describeSettingValue({ words = {}, values: { unit } }: SettingRow, value: string): string {
  const [first = '', ...properties] = value.split(',');
  if (Object.hasOwn(words, first)) return [words[first], ...properties].join(', ');
  if (value === '') return 'none';
  return unit ? `${value} ${unit}` : value;
}

export const describeSettingLine = (row: SettingRow, key: string, value: string): string =>
  `${row.label}${row.owns ? ` of ${key}` : ''}: ${describeSettingValue(row, value)}`;

/** Gives `VLAN tag of net0: 10 → 20`. */
export function describeSettingChange(change: SettingChange): string {
  const row = rowOfSetting(change);
  return `${describeSettingLine(row, change.key, change.from)}${change.wasPending ? ' (pending)' : ''} → ${describeSettingValue(row, change.to)}`;
}

/** A new guest has no old values. */
export function describeNewSettings(changes: readonly SettingChange[]): string[] {
  const lines = changes.map(
    (change) => `${rowOfSetting(change).label}: ${describeSettingValue(rowOfSetting(change), change.to)}`,
  );
  return [...lines, ...notesOfSettings(changes)];
}
