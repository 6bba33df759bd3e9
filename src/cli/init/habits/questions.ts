import { issuesOfClosestForm } from '../../../config/value-problems.ts';
import { parseIpAddress } from '../../../core/network/ip-addresses.ts';
import { checkCalendarEvent } from '../../../core/pve/calendar-event.ts';
import { addressRuleOf, meansNone } from '../../../core/site/address-rule.ts';
import { GUEST_RULES, NODE_RULES } from '../../../core/site/house-rules.ts';
import { splitTypedList } from './evidence.ts';
import { containerStoragesOf, nodesThatCanReplicate } from './propose-disks-and-template.ts';
import { bridgeNamesOf } from './propose-network.ts';
import { containerSettingsOf, parseContainerHabits } from './settings.ts';
import type { Habit, SettledHabits, SiteSurvey } from './types.ts';

/** This file has the question about each habit, and checks its answer against the cluster and the config's schema. */

export const ALL_HOUSE_RULES = [...GUEST_RULES, ...NODE_RULES] as const;

// biome-ignore format: this is a table
export const HABIT_QUESTIONS = {
  storage: { flag: 'ct-storage', label: 'Storage', asks: 'Storage for the disks of new containers' },
  bridge: { flag: 'ct-bridge', label: 'Network', asks: 'Bridge or vnet' },
  vlan: { flag: 'ct-vlan', label: 'VLAN', asks: 'VLAN tag, or none' },
  address: { flag: 'ct-address', label: 'IPv4', asks: 'IPv4: dhcp, a free range FIRST-LAST/PREFIX, an address with {vmid}, or none' },
  range: { flag: 'ct-range', label: 'Numbers', asks: 'Numbers of new guests: FIRST-LAST, or none for any' },
  gateway: { flag: 'ct-gateway', label: 'Gateway', asks: 'Gateway: an address, NODE=ADDRESS for each node, or none' },
  address6: { flag: 'ct-address6', label: 'IPv6', asks: 'IPv6: auto, dhcp, a free range, an address with {vmid}, or none' },
  gateway6: { flag: 'ct-gateway6', label: 'IPv6 gateway', asks: 'IPv6 gateway: an address, NODE=ADDRESS for each node, or none' },
  nameserver: { flag: 'ct-nameserver', label: 'DNS', asks: 'DNS servers, or none for those of the node' },
  template: { flag: 'ct-template', label: 'Template', asks: 'Template, or the beginning of its name' },
  replicateTo: { flag: 'ct-replicate-to', label: 'Replicate to', asks: 'Nodes to replicate to, or none' },
  replicateSchedule: { flag: 'ct-replicate-schedule', label: 'Replicate at', asks: 'Schedule of the replication' },
  rules: { flag: 'rules', label: 'House rules', asks: `House rules to check (${ALL_HOUSE_RULES.join(', ')}), or none` },
} as const satisfies Record<Habit, { flag: string; label: string; asks: string }>;

type ReadAnswer = { readonly value: string } | { readonly problem: string };

/** Returns the answer in the spelling of Proxmox and the config, or says in a sentence what is wrong with it. */
export function readHabitAnswer(habit: Habit, typed: string, site: SiteSurvey, settled: SettledHabits): ReadAnswer {
  const text = typed.trim();
  const storages = containerStoragesOf(site).map(({ id }) => id);
  switch (habit) {
    case 'storage':
      return readNames([text], storages, 'storage for containers');
    case 'bridge':
      return readNames([text], bridgeNamesOf(site), 'bridge or vnet');
    case 'rules':
      return readNames(splitTypedList(text), ALL_HOUSE_RULES, 'house rule');
    case 'replicateTo':
      return readReplicationTargets(text, site, settled);
    case 'replicateSchedule':
      return checkCalendarEvent(text);
    case 'template':
      return /^[\w.:/+-]+$/.test(text) ? { value: text } : { problem: 'A template is named like debian-13-standard.' };
    case 'nameserver':
      if (splitTypedList(text).every((address) => parseIpAddress(address))) return { value: text };
      return { problem: 'Type the addresses of the DNS servers, with spaces between them.' };
    default:
      return readNetworkAnswer(habit, text, site, settled);
  }
}

function readNames(typed: readonly string[], known: readonly string[], noun: string): ReadAnswer {
  const names: string[] = [];
  for (const text of typed) {
    const name = known.find((candidate) => candidate.toLowerCase() === text.toLowerCase());
    if (!name)
      return { problem: `There is no ${noun} ${text}. Choose from: ${[...new Set(known)].join(', ') || 'none'}.` };
    names.push(name);
  }
  return { value: [...new Set(names)].join(', ') || 'none' };
}

function readReplicationTargets(text: string, site: SiteSurvey, { storage }: SettledHabits): ReadAnswer {
  const targets = splitTypedList(text);
  const able = nodesThatCanReplicate(site, storage);
  if (targets.length > 0 && able.length < 2)
    return {
      problem: `Proxmox replicates only a ZFS storage that two nodes have, and ${storage ?? 'this'} is none. Type none.`,
    };
  return readNames(targets, able, `node with ${storage ?? 'ZFS'} named`);
}

function readNetworkAnswer(habit: Habit, text: string, site: SiteSurvey, settled: SettledHabits): ReadAnswer {
  let habits: SettledHabits = { ...settled, [habit]: text };
  // Without IPv4 there must be IPv6, which is asked afterwards.
  if (habit === 'address') habits = { address6: 'auto', ...habits };
  const issues = parseContainerHabits(habits).error?.issues.flatMap(issuesOfClosestForm) ?? [];
  const concerns = habit === 'address6' ? ['address6', 'address'] : [habit];
  const issue = issues.find(({ path }) => concerns.includes(String(path[1])));
  if (issue && habit === 'range') return { problem: 'Type two rising numbers from 100 up, such as 150-254, or none.' };
  if (issue) return { problem: `${text}: ${issue.message.replace('remove the line', 'type none')}.` };
  if (meansNone(text)) return { value: 'none' };
  if (habit === 'address' || habit === 'address6') {
    const rule = addressRuleOf(text, habit === 'address' ? 4 : 6);
    const isOneAddress = rule.kind === 'pattern' && !rule.text.includes('{vmid}');
    if (isOneAddress)
      return { problem: `${text} would give every container the same address. Type a range: FIRST-LAST/PREFIX.` };
    return { value: rule.text };
  }
  const byNode = containerSettingsOf(habits)[habit];
  const nodes = habit !== 'range' && typeof byNode === 'object' && byNode !== null ? Object.keys(byNode) : [];
  const named = readNames(nodes, site.members, 'node');
  return 'problem' in named ? named : { value: text };
}
