import { clusterSchema } from '../../../config/schema-cluster.ts';
import { meansNone } from '../../../core/site/address-rule.ts';
import { splitTypedList } from './evidence.ts';
import { HABITS, type Habit, type SettledHabits } from './types.ts';

/** These functions turn habits as people type them into settings of `house.ct`, and back. */

/** Reads `pve1=10.0.0.1, pve2=10.0.0.2`, also as the config has it: `{ pve1: 10.0.0.1 }`. */
function gatewaySettingOf(text: string): string | Record<string, string> {
  const pairs = [...text.matchAll(/([\w.-]+)(?:\s*=\s*|:\s+)([^\s,;}]+)/g)];
  if (pairs.length === 0) return text;
  return Object.fromEntries(pairs.map(([, node = '', gateway = '']) => [node, gateway]));
}

/** Returns undefined for what the config says by leaving the line out. */
function settingOfHabit(habit: Habit, text: string): unknown {
  if (habit === 'replicateTo') return splitTypedList(text);
  if (habit === 'gateway' || habit === 'gateway6') return gatewaySettingOf(text);
  if (['vlan', 'range', 'address6', 'nameserver'].includes(habit) && meansNone(text)) return undefined;
  if (habit === 'range') return text.split(/[\s,–-]+/).map(Number);
  if (habit === 'vlan') return /^\d+$/.test(text) ? Number(text) : text;
  if (habit === 'nameserver') return splitTypedList(text).join(' ');
  return text;
}

export function containerSettingsOf(habits: SettledHabits): Readonly<Record<string, unknown>> {
  const entries = HABITS.filter((habit) => habit !== 'rules').map((habit) => {
    const text = habits[habit];
    return [habit, text === undefined ? undefined : settingOfHabit(habit, text)] as const;
  });
  return Object.fromEntries(entries.filter(([, value]) => value !== undefined));
}

/** Reads the habits with the config's own schema. */
export const parseContainerHabits = (habits: SettledHabits) =>
  clusterSchema.shape.house.safeParse({ ct: containerSettingsOf(habits) });

export function typedFormOf(setting: unknown): string {
  if (Array.isArray(setting)) return setting.join(', ') || 'none';
  if (typeof setting !== 'object' || setting === null) return String(setting);
  return Object.entries(setting)
    .map(([key, value]) => `${key}=${String(value)}`)
    .join(', ');
}
