import type { DetectorWorld } from '../../core/alerts/news.ts';
import { findIgnoringTag, type GuestCheck, type TagSettings } from '../../core/systems/systems.ts';

/** A guest's tags in Proxmox can switch checks off for it, or give it other limits. */

type GuestsAndLimits = Pick<DetectorWorld, 'guests' | 'limits'>;

export const tagIgnoringCheck = (check: GuestCheck, vmid: number, { guests, limits }: GuestsAndLimits) =>
  findIgnoringTag(check, guests[vmid]?.tags ?? [], limits.systems.byTag);

/** Returns what `systems.byTag` sets for a guest. Where several of its tags set it, the first in the config counts. */
export function settingByTag<Name extends keyof TagSettings>(
  name: Name,
  vmid: number,
  world: GuestsAndLimits,
): TagSettings[Name] | undefined {
  const tags = world.guests[vmid]?.tags.map((tag) => tag.toLowerCase()) ?? [];
  for (const [tag, settings] of Object.entries(world.limits.systems.byTag ?? {})) {
    if (tags.includes(tag) && settings[name] !== undefined) return settings[name];
  }
  return undefined;
}
