import { cachePerObject } from './cache-per-object.ts';
import type { Guest } from './guests.ts';
import { GUEST_NOUN } from './pve/type-words.ts';
import { naturalOrder } from './text/order.ts';

/**
 * Where HA lets one guest run, and next to which others. It comes from a node rule in Proxmox VE 9, or a group in 8.
 */
export interface HaPlacement {
  /** The service id: `ct:103`, `vm:200`. */
  readonly sid: string;
  /** The name of that rule or group. Without one, HA takes any node. */
  readonly rule?: string;
  /** HA prefers the nodes with the higher priority. */
  readonly nodes: readonly { readonly name: string; readonly priority: number }[];
  /** The guest runs on no other node, even when all of these are down. */
  readonly strict: boolean;
  /** HA moves the guest back to the best node that is online. */
  readonly failback: boolean;
  /** The guests that HA keeps on the same node as this one, and those that it keeps away (only in Proxmox VE 9). */
  readonly together: readonly string[];
  readonly apart: readonly string[];
}

/** All the configuration that tells HA where guests may run. */
export interface HaSetup {
  /**
   * `migrating` is a cluster in the middle of its upgrade from 8 to 9, which accepts neither new rules nor new groups.
   */
  readonly kind: 'rules' | 'groups' | 'migrating';
  readonly rules: readonly HaRule[];
}

/** A node rule (Proxmox VE 9) or a group (8) as it is configured, with all its guests. */
export interface HaRule {
  readonly name: string;
  readonly nodes: HaPlacement['nodes'];
  readonly strict: boolean;
  /** It applies to a group. With rules, every guest has its own setting. */
  readonly failback: boolean;
  /** These are service ids: `ct:103`, `vm:200`. */
  readonly guests: readonly string[];
  readonly disabled: boolean;
}

/** The state of HA's daemons. One that has not reported for 30 s has the state `old timestamp - dead?`. */
export interface HaManager {
  /** The daemon that decides for all nodes. It is undefined if HA has never been used. */
  readonly master?: HaDaemon;
  /** What HA does on each node: `active`, `idle`, `maintenance mode` … */
  readonly nodes: readonly HaDaemon[];
  /** HA is switched off for the whole cluster (possible from 9.2 on), so no node is fenced and nothing is restarted. */
  readonly disarmed: boolean;
}

export interface HaDaemon {
  readonly node: string;
  readonly state: string;
}

export interface HaService {
  /** The service id: `ct:103`, `vm:200`. */
  readonly sid: string;
  readonly node: string;
  /** These are the raw CRM state, the state that Proxmox displays, and the requested state. */
  readonly crmState?: string;
  readonly state?: string;
  readonly requested?: string;
}

/** A guest that HA is told to ignore behaves as if HA did not manage it (seen in the source of pve-ha-manager 5.2). */
export function haServiceFor(
  guest: Pick<Guest, 'type' | 'vmid'>,
  services: readonly HaService[],
): HaService | undefined {
  const candidates = bySid(services).get(haSid(guest));
  return candidates?.find(({ requested }) => requested !== 'ignored');
}

const bySid = cachePerObject((services: readonly HaService[]) => Map.groupBy(services, ({ sid }) => sid));

const hasState = (service: HaService | undefined, states: readonly string[]): boolean =>
  states.some((state) => service?.crmState === state || service?.state === state);

export const haGaveUp = (service: HaService | undefined): boolean => hasState(service, ['error']);

/** This is true from before a container is shut down for the move until its configuration is on the target. */
export const haIsMoving = (service: HaService | undefined): boolean =>
  hasState(service, ['migrate', 'relocate', 'request_start_balance']);

/** For a guest that is stopped, this says that HA is going to start it. */
export const haIsStarting = (service: HaService | undefined): boolean =>
  service?.requested === 'started' && !haGaveUp(service);

/**
 * Reads a list such as `ovh1:2,ovh2`, where a missing priority is 0. It sorts the nodes, because Proxmox VE 8.4 lists
 * them in another order each time, and a plan that differs each time could never run.
 */
export const parseRankedNodes = (text = ''): HaPlacement['nodes'] =>
  text
    .split(/[,;\s]+/)
    .filter(Boolean)
    .map((entry) => {
      const [name = '', priority] = entry.split(':');
      return { name, priority: Number(priority ?? 0) || 0 };
    })
    .sort((a, b) => b.priority - a.priority || naturalOrder(a.name, b.name));

/** HA knows a guest by this id: `ct:103`. */
export function haSid(guest: Pick<Guest, 'type' | 'vmid'>): string {
  return `${GUEST_NOUN[guest.type]}:${guest.vmid}`;
}
