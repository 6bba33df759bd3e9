import { cachePerObject } from '../basics/cache-per-object.ts';
import type { Guest } from '../cluster/guests.ts';
import { GUEST_NOUN } from '../pve/type-words.ts';
import { naturalOrder } from '../text/order.ts';

/** The nodes on which HA may run a guest. They come from a node rule in Proxmox VE 9, or a group in 8. */
export interface NodePreference {
  /** HA prefers the nodes with the higher priority. */
  readonly nodes: readonly { readonly name: string; readonly priority: number }[];
  /** The guest runs on no other node, even when all of these are down. */
  readonly strict: boolean;
  /** The rule is written as these nodes to avoid, and `nodes` holds all the others. */
  readonly avoids?: readonly string[];
  /** What was not understood. The other fields may then mean something else, so nothing is promised. */
  readonly unknown?: string;
}

/** Where HA lets one guest run, and next to which others. */
export interface HaPlacement extends NodePreference {
  /** The service id: `ct:103`, `vm:200`. */
  readonly sid: string;
  /** The name of its own rule or group. Without one, it has the nodes of the guests in `together`, or any node. */
  readonly rule?: string;
  /** When the cluster moves guests to even out its load. It is undefined if it never does. */
  readonly balancing?: { readonly whileRunning?: boolean; readonly onStart?: boolean; readonly unknown?: string };
  /** False exempts the guest from the load balancer. Early versions of 9.2 lack this setting. */
  readonly autoRebalance?: boolean;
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
  /** The rules in force that keep guests together or apart. */
  readonly guestRules?: readonly Pick<HaRule, 'name' | 'guests'>[];
  /** What was not understood of a rule that may concern any guest, also a new one. */
  readonly unknown?: string;
}

/** A node rule (Proxmox VE 9) or a group (8) as it is configured, with all its guests. */
export interface HaRule extends NodePreference {
  readonly name: string;
  /** It applies to a group. With rules, every guest has its own setting. */
  readonly failback: boolean;
  /** Service ids: `ct:103`, `vm:200`. */
  readonly guests: readonly string[];
  readonly disabled: boolean;
}

/** The state of HA's daemons. One that has not reported for 30 s has the state `old timestamp - dead?`. */
export interface HaManager {
  /** The daemon that decides for all nodes. It is undefined if HA has never been used. */
  readonly master?: HaDaemon;
  /** What HA does on each node: `active`, `idle`, `maintenance mode` … */
  readonly nodes: readonly HaDaemon[];
  readonly arming: HaArming;
}

/**
 * From 9.2 on, HA can be disarmed for the whole cluster, and then fences no node and restarts nothing. With `freeze` it
 * carries out no order for its guests. With `ignore` they are started, stopped and moved as if it did not manage them.
 */
export type HaArming = 'armed' | 'freeze' | 'ignore' | 'unknown';

export const isHaDisarmed = ({ arming }: { readonly arming: HaArming }): boolean =>
  arming === 'freeze' || arming === 'ignore';

export const ARM_HA = 'ha-manager crm-command arm-ha';
/** The key of the alert that is open while HA is disarmed. */
export const HA_DISARMED_KEY = 'ha/armed';

export interface HaDaemon {
  readonly node: string;
  readonly state: string;
  /** From 9.3 on, Proxmox says that the node's maintenance was asked for, or that HA has yet to read such an order. */
  readonly maintenance?: 'requested' | 'queued' | undefined;
}

/** In these states the daemon of a node works as it should. Any other is a trouble, or is not known. */
export const isHaDaemonWorking = ({ state }: HaDaemon): boolean =>
  /^(active|idle|wait_for_agent_lock|maintenance( mode)?|disarm mode|detected time drift!)$/.test(state);

export interface HaService {
  /** The service id: `ct:103`, `vm:200`. */
  readonly sid: string;
  readonly node: string;
  /** The raw CRM state, the state that Proxmox displays, and the requested state. */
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

/** The states of the CRM, those that Proxmox displays, and those that can be requested (pve-ha-manager 5.2). */
const SERVICE_STATES = new Set([
  ...['started', 'stopped', 'request_start', 'request_start_balance', 'request_stop', 'migrate', 'relocate'],
  ...['fence', 'recovery', 'freeze', 'error', 'queued', 'starting', 'stopping', 'deleting', 'not found'],
  ...['clearing error flag', 'ignore', 'ignored', 'enabled', 'disabled'],
]);

/** Returns a sentence without a full stop if HA uses a word for this guest whose meaning is not known. */
export function describeUnknownHaState({ crmState, state, requested }: Partial<HaService> = {}): string | undefined {
  const word = [crmState, state, requested].find((one) => one !== undefined && !SERVICE_STATES.has(one));
  return word && `Bascule does not know the HA state "${word}"`;
}

export const haGaveUp = (service: HaService | undefined): boolean => hasState(service, ['error']);

/** True from before a container is shut down for the move until its configuration is on the target. */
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

/**
 * - `failback`: the node has a higher priority. `maintenance`: the guest left it for that. Both need failback on.
 * - `balancer`: the load balancer may choose the node, whatever failback says.
 * - `on-start`: HA chooses a node anew when the guest is next started.
 * - `together`: the guest follows one that a rule keeps it with.
 * - `displaced`: it cannot stay where it is, because a rule forbids that or its node is away.
 */
export type HaMoveReason = 'failback' | 'maintenance' | 'balancer' | 'on-start' | 'together' | 'displaced';
