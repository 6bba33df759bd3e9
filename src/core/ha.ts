import type { Guest } from './guests.ts';
import { perObject } from './per-object.ts';
import { naturalOrder } from './text/order.ts';

/** Where HA lets one guest run, and beside whom: its node rule (Proxmox VE 9) or its group (8). */
export interface HaHome {
  /** `ct:103`, `vm:200`. */
  readonly sid: string;
  /** Name of that rule or group; undefined: HA takes any node. */
  readonly rule?: string;
  /** The higher the priority, the better. */
  readonly nodes: readonly { readonly name: string; readonly priority: number }[];
  /** On no other node, even when all of these are down. */
  readonly strict: boolean;
  /** HA takes it back to the best node that is there. */
  readonly failback: boolean;
  /** Other guests that HA keeps on the same node, and that it keeps away from it (9 only). */
  readonly together: readonly string[];
  readonly apart: readonly string[];
}

/** Everything by which HA is told where guests may run. */
export interface HaSetup {
  /** `migrating`: a cluster on the way from 8 to 9, which takes neither new rules nor new groups. */
  readonly kind: 'rules' | 'groups' | 'migrating';
  readonly rules: readonly HaRule[];
}

/** A node rule (Proxmox VE 9) or a group (8) as it is configured, with all who are in it. */
export interface HaRule {
  readonly name: string;
  readonly nodes: HaHome['nodes'];
  readonly strict: boolean;
  /** Of a group; with rules every guest has its own. */
  readonly failback: boolean;
  /** `ct:103`, `vm:200`. */
  readonly guests: readonly string[];
  readonly disabled: boolean;
}

/** HA itself, as its parts report. A part that is silent for 30 s has the state `old timestamp - dead?`. */
export interface HaManager {
  /** Decides for all nodes; undefined: HA has never been used. */
  readonly master?: HaPart;
  /** What HA does on each node: `active`, `idle`, `maintenance mode` … */
  readonly nodes: readonly HaPart[];
  /** Switched off for the whole cluster (from 9.2 on): no node is fenced and nothing is restarted. */
  readonly disarmed: boolean;
}

export interface HaPart {
  readonly node: string;
  readonly state: string;
}

export interface HaService {
  /** `ct:103`, `vm:200`. */
  readonly sid: string;
  readonly node: string;
  /** Raw CRM state, display state and requested state. */
  readonly crmState?: string;
  readonly state?: string;
  readonly requested?: string;
}

/** What HA is told to ignore behaves as if HA did not manage it (pve-ha-manager 5.2, source). */
export function haServiceFor(
  guest: Pick<Guest, 'type' | 'vmid'>,
  services: readonly HaService[],
): HaService | undefined {
  return bySid(services)
    .get(`${guest.type === 'lxc' ? 'ct' : 'vm'}:${guest.vmid}`)
    ?.find(({ requested }) => requested !== 'ignored');
}

const bySid = perObject((services: readonly HaService[]) => Map.groupBy(services, ({ sid }) => sid));

const isIn = (service: HaService | undefined, states: readonly string[]): boolean =>
  states.some((state) => service?.crmState === state || service?.state === state);

export const haGaveUp = (service: HaService | undefined): boolean => isIn(service, ['error']);

/** From before a container is shut down for it until its configuration is on the target. */
export const haIsMoving = (service: HaService | undefined): boolean =>
  isIn(service, ['migrate', 'relocate', 'request_start_balance']);

/** Of a guest that is stopped: it will not stay so. */
export const haIsStarting = (service: HaService | undefined): boolean =>
  service?.requested === 'started' && !haGaveUp(service);

/**
 * `ovh1:2,ovh2`: without a number it is 0. Proxmox VE 8.4 tells them in another order each time, and a plan that differs
 * each time could never be carried out.
 */
export const rankedNodes = (text = ''): HaHome['nodes'] =>
  text
    .split(/[,;\s]+/)
    .filter(Boolean)
    .map((each) => {
      const [name = '', priority] = each.split(':');
      return { name, priority: Number(priority ?? 0) || 0 };
    })
    .sort((a, b) => b.priority - a.priority || naturalOrder(a.name, b.name));
