import type { Guest, HaService } from '../cluster.ts';
import { haIsMoving, haIsStarting, haServiceFor } from '../ha.ts';

/** A guest that would suffer if its node went off now. */
export interface StillThere {
  readonly guest: Guest;
  readonly because: 'ha-moves' | 'locked' | 'runs' | 'ha-starts';
}

/**
 * Stopped does not mean at rest. HA shuts a container down before it copies it, and for a moment nothing but HA's own
 * state shows that (pve-ha-manager 5.2, source).
 */
export function stillThere(guests: readonly Guest[], services: readonly HaService[]): readonly StillThere[] {
  return guests.flatMap((guest) => {
    const because = reasonOf(guest, haServiceFor(guest, services));
    return because ? [{ guest, because }] : [];
  });
}

function reasonOf({ lock, status }: Guest, service: HaService | undefined): StillThere['because'] | undefined {
  if (haIsMoving(service)) return 'ha-moves';
  // A hibernated VM keeps its lock for as long as it sleeps.
  if (lock !== undefined && lock !== 'suspended') return 'locked';
  if (status !== 'stopped') return 'runs';
  return haIsStarting(service) ? 'ha-starts' : undefined;
}

/** Proxmox does not say where such a guest goes. */
export const isOnItsWay = (guest: Guest, services: readonly HaService[]): boolean =>
  guest.lock === 'migrate' || haIsMoving(haServiceFor(guest, services));

/** One sentence for each reason, without a full stop. */
export function whyStillThere(
  node: string,
  there: readonly StillThere[],
  named: (guests: readonly Guest[]) => string,
): readonly string[] {
  return [...Map.groupBy(there, ({ because }) => because)].map(([because, some]) => {
    const guests = some.map(({ guest }) => guest);
    const locks = [...new Set(guests.map(({ lock }) => lock))].join(', ');
    return {
      'ha-moves': `HA is still moving ${named(guests)} off ${node}`,
      locked: `Proxmox is working on ${named(guests)} there (${locks})`,
      runs: `${named(guests)} ${guests.length === 1 ? 'runs' : 'run'} on ${node}`,
      'ha-starts': `HA is about to start ${named(guests)} on ${node}`,
    }[because];
  });
}
