import type { DetectorWorld } from '../../core/news.ts';
import type { GuestCheck, TagSettings } from '../../core/systems.ts';

/** Exceptions for single guests, by their tags in Proxmox. */

type Known = Pick<DetectorWorld, 'guests' | 'limits'>;

const tagsOf = (vmid: number, { guests }: Known): readonly string[] =>
  guests[vmid]?.tags.map((tag) => tag.toLowerCase()) ?? [];

/** The tag that switches this check off for a guest: `ignore-space`, or one that `systems.byTag` gives that meaning. */
export function ignoringTag(check: GuestCheck, vmid: number, world: Known): string | undefined {
  const { byTag = {} } = world.limits.systems;
  return tagsOf(vmid, world).find((tag) => tag === `ignore-${check}` || byTag[tag]?.ignore?.includes(check));
}

/** What `systems.byTag` sets for a guest. Where several of its tags set it, the one that comes first in the config counts. */
export function settingByTag<Name extends keyof TagSettings>(
  name: Name,
  vmid: number,
  world: Known,
): TagSettings[Name] | undefined {
  const tags = tagsOf(vmid, world);
  const all = Object.entries(world.limits.systems.byTag ?? {});
  return all.find(([tag, settings]) => tags.includes(tag) && settings[name] !== undefined)?.[1][name];
}
