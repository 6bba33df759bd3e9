import type { GuestName } from '../../../../core/news.ts';
import { ignoringTag } from '../../by-tag.ts';
import { guestName } from '../../guest-names.ts';
import type { Scene } from '../system.ts';
import type { Failing, Site } from './memory.ts';

/** Why the sites of a guest may be down without an alarm, and how long a site must fail before there is one. */

/**
 * off: that is wanted, so an open alert ends. busy: it passes, so an open alert stays and no new one opens.
 * node: the same, and the card of that node tells of it.
 */
export type Excuse =
  | { readonly sort: 'off'; readonly says: string; readonly state: string }
  | { readonly sort: 'busy'; readonly state: string }
  | { readonly sort: 'node'; readonly state: string; readonly node: string };

/** Seconds that a site must fail, and that a guest has to start its services. */
const PATIENCE = 120;
const STARTING = 300;

const shortened = (seconds: number, { world }: Scene): number =>
  Math.min(seconds, world.limits.systemSeconds ?? seconds);

/** A lock that was left behind by a snapshot keeps no guest from serving. */
const BUSY_LOCKS = /^(backup|migrate|rollback|create|suspending)$/;
const HA_MOVES = /^(migrate|relocate|fence|recovery)$/;
const HA_STOPS = /^(stopped|disabled|request_stop)$/;

export function excuseOf(guest: GuestName, scene: Scene): Excuse | undefined {
  const { world, at } = scene;
  const now = world.guests[guest.vmid];
  const off = (what: string, state: string): Excuse => ({ sort: 'off', says: `${guestName(guest)} ${what}`, state });
  if (!now) return off('was removed', 'guest removed');
  const tag = ignoringTag('web', guest.vmid, world);
  if (tag) return off(`has the tag ${tag}`, 'ignored');
  const { node, status, lock = '', hastate = '' } = now;
  const isStopped = status === 'stopped' && (world.power.ran[guest.vmid] === undefined || HA_STOPS.test(hastate));
  const isJustStopped = at - (world.power.stops[guest.vmid] ?? -Infinity) < shortened(STARTING, scene);
  if (node in world.trouble) return { sort: 'node', node, state: 'node away' };
  if (status === 'unknown' || world.nodes[node]?.online === false) return { sort: 'busy', state: 'node away' };
  if (BUSY_LOCKS.test(lock) || HA_MOVES.test(hastate)) return { sort: 'busy', state: 'guest busy' };
  // A reboot looks like a stop at first.
  if (isJustStopped) return { sort: 'busy', state: status === 'stopped' ? 'guest stopped' : 'guest busy' };
  if (isStopped) return off('was stopped', 'guest stopped');
  return /^(paused|suspended)$/.test(status) ? off('was paused', 'guest paused') : undefined;
}

/** One missed answer is nothing, however long ago the one before it was. */
export function hasLasted(failing: Failing | undefined, at: number, excusedAt: number | undefined, scene: Scene) {
  if (!failing || failing.count < 2 || at - failing.since < shortened(PATIENCE, scene)) return false;
  return hasStarted(excusedAt, at, scene);
}

/** Whether a guest that was away until then has had its time to start its services. */
export const hasStarted = (awayAt: number | undefined, at: number, scene: Scene): boolean =>
  at - (awayAt ?? -Infinity) >= shortened(STARTING, scene);

/** Seconds. Its sites are told before the lesser alert that the guest is down, which then joins their card quietly. */
const CRASHED = 60;

/** Of a guest that nothing excuses: whether it has been stopped for longer than HA takes to start it again. */
export function hasCrashed({ vmid }: GuestName, scene: Scene): boolean {
  const { guests, power } = scene.world;
  return guests[vmid]?.status === 'stopped' && scene.at - (power.ran[vmid] ?? scene.at) >= shortened(CRASHED, scene);
}

/** A restored copy has the address of its original. Of several guests, the one that runs is behind the site. */
export function guestBehind({ owners = [], guest }: Site, { world }: Scene): GuestName | undefined {
  const there = owners.flatMap((vmid) => world.guests[vmid] ?? []);
  const [only, ...others] = there.length > 1 ? there.filter(({ status }) => status === 'running') : there;
  if (others.length > 0) return undefined;
  return only ? named(only) : guest;
}

export const named = ({ vmid, name, type }: GuestName): GuestName => ({
  vmid,
  ...(name ? { name } : {}),
  ...(type ? { type } : {}),
});
