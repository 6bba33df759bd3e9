import type { GuestType } from '../../../src/core/cluster/cluster.ts';
import type { CommandOption } from '../../../src/core/commands/command.ts';
import { defineOption, optional, quoteTyped } from '../../options/define.ts';
import type { SettingRow } from './row.ts';
import { type SettingName, settingRowsFor } from './table.ts';

export type TypedSettings = { readonly [K in SettingName]?: string | undefined };

export function settingOptions(type?: GuestType) {
  const options = Object.fromEntries(settingRowsFor(type).map(([name, row]) => [name, optionOfRow(name, row)]));
  return options as Record<SettingName, CommandOption<string | undefined>>;
}

const ONLY_FOR = { lxc: ' of a container', qemu: ' of a VM' } as const;

function optionOfRow(name: string, { label, types, values }: SettingRow): CommandOption<string | undefined> {
  const option = defineOption({
    ...values,
    summary: `${label}${types.length === 1 ? ONLY_FOR[types[0]!] : ''}: ${values.hint}`,
    example: `${name}:${values.example}`,
    read: (text) => (/^default$/i.test(text) ? { value: '' } : values.read(text)),
  });
  return { ...optional(option), mayLackField: true };
}

/** A `--net0` line repeats what the card has, such as its model. Such properties follow the key, and must be true. */
export const networkCardOption = defineOption({
  summary: 'Network card that the address, bridge, vlan, firewall, rate or network is for; default: net0',
  example: 'card:net1',
  read(text) {
    const [first = '', ...has] = text.split(',');
    const [, number] = /^(?:net)?(\d{1,2})$/i.exec(first) ?? [];
    if (number === undefined) return { problem: `${quoteTyped(text)} is not the key of a network card` };
    return { value: { key: `net${Number(number)}`, has } };
  },
});
