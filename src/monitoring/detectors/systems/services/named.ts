import type { DetectorWorld } from '../../../../core/news.ts';
import type { ServiceRule } from '../../../../core/services.ts';
import { ignoringTag } from '../../by-tag.ts';
import { guestName } from '../../guest-names.ts';
import { type Marked, ofGuest } from '../of-guest.ts';

/** Picks the services that the config names. All others fail all the time in containers, and mean nothing. */

export type Guest = DetectorWorld['guests'][number];

const isCalled = ({ vmid, name }: Guest, nameOrVmid: number | string): boolean =>
  nameOrVmid === name || String(nameOrVmid) === String(vmid);

const hasTag = (guest: Guest, tag: string): boolean => guest.tags.some((own) => own.toLowerCase() === tag);

const covers = ({ guests, tags }: ServiceRule, guest: Guest): boolean =>
  guests.some((nameOrVmid) => isCalled(guest, nameOrVmid)) || tags.some((tag) => hasTag(guest, tag));

export function unitsNamedFor(guest: Guest, world: DetectorWorld): string[] {
  if (guest.type !== 'lxc') return [];
  const rules = world.limits.systems.services?.filter((rule) => covers(rule, guest)) ?? [];
  if (rules.length === 0 || ignoringTag('services', guest.vmid, world)) return [];
  return [...new Set(rules.flatMap(({ units }) => units.map((unit) => unit.replace(/\.service$/, ''))))];
}

export function namedContainers(world: DetectorWorld): { guest: Guest; units: string[] }[] {
  if (!world.limits.systems.services?.length) return [];
  return Object.values(world.guests).flatMap((guest) => {
    const units = unitsNamedFor(guest, world);
    return units.length > 0 ? [{ guest, units }] : [];
  });
}

/** A misspelt name or tag would leave a service unmonitored without a word. */
export function unmatchedNames(world: DetectorWorld): Marked<string>[] {
  const rules = world.limits.systems.services ?? [];
  if (rules.length === 0) return [];
  const all = Object.values(world.guests);
  if (all.length === 0) return [];
  const guestLines = [...new Set(rules.flatMap(({ guests }) => guests))].flatMap((nameOrVmid) => {
    const found = all.filter((guest) => isCalled(guest, nameOrVmid));
    if (found.length === 0) return [`systems.services names the guest ${nameOrVmid}, and there is none`];
    const vms = found.filter(({ type }) => type !== 'lxc');
    return vms.map((vm) => ofGuest(vm.vmid, `${guestName(vm)} is a VM: services are read only in containers`));
  });
  const tagLines = [...new Set(rules.flatMap(({ tags }) => tags))]
    .filter((tag) => !all.some((guest) => guest.type === 'lxc' && hasTag(guest, tag)))
    .map((tag) => `systems.services names the tag ${tag}, and no container has it`);
  return [...guestLines, ...tagLines];
}

/** Of a guest that the cluster has not listed yet, only the number is known. */
export function containerOf(vmid: number, { guests }: DetectorWorld) {
  const name = guests[vmid]?.name;
  const container = { vmid, type: 'lxc' as const };
  return name ? { ...container, name } : container;
}

export function isRemoved(vmid: number, { guests }: DetectorWorld): boolean {
  return guests[vmid] === undefined && Object.keys(guests).length > 0;
}
