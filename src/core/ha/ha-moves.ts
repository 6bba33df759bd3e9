import { cachePerObject } from '../basics/cache-per-object.ts';
import type { ClusterReader, Node } from '../cluster/cluster.ts';
import {
  describeUnknownHaState,
  type HaArming,
  type HaMoveReason,
  type HaPlacement,
  type HaService,
  haGaveUp,
  isHaDisarmed,
  type NodePreference,
} from './ha.ts';

/**
 * Forecasts where HA takes a guest. Every plan and alert asks here, so that they agree with each other.
 * docs/internals/proxmox-behaviour.md describes how HA chooses.
 */

/** What is known of HA at one moment. */
export interface HaView {
  readonly services: readonly HaService[];
  /** Nothing is forecast for a service that is missing here. */
  readonly placements: readonly HaPlacement[];
  /** HA starts guests on these nodes now. */
  readonly available: readonly string[];
  /** By service id, this holds the node that a guest left for its maintenance. */
  readonly maintenanceOrigins: ReadonlyMap<string, string>;
  readonly arming: HaArming;
}

/** The reader must see every guest, since rules tie guests to each other. */
export async function readHaView(reader: ClusterReader): Promise<HaView> {
  const [services, placements, nodes, maintenanceOrigins, { arming }] = await Promise.all([
    reader.haServices(),
    reader.haPlacements(),
    reader.nodes(),
    reader.haServices().then((all) => (all.length > 0 ? reader.haMaintenanceOrigins() : new Map<string, string>())),
    reader.haManager(),
  ]);
  return { services, placements, available: nodesAvailableToHa(nodes), maintenanceOrigins, arming };
}

export const haStartsGuestsOn = ({ online, hastate }: Node): boolean =>
  online && (hastate === undefined || hastate === 'online');

export const nodesAvailableToHa = (nodes: readonly Node[]): readonly string[] =>
  nodes.filter(haStartsGuestsOn).map(({ name }) => name);

export const vmidOfService = (sid: string): number => Number(sid.slice('ct:'.length));
const indexByVmid = <T extends { readonly sid: string }>(rows: readonly T[]) =>
  new Map(rows.map((row) => [vmidOfService(row.sid), row]));
const placementsByVmid = cachePerObject(indexByVmid<HaPlacement>);
const servicesByVmid = cachePerObject(indexByVmid<HaService>);

export const haPlacementOf = ({ placements }: Pick<HaView, 'placements'>, vmid: number): HaPlacement | undefined =>
  placementsByVmid(placements).get(vmid);

function managedService({ services }: HaView, vmid: number): HaService | undefined {
  const service = servicesByVmid(services).get(vmid);
  return service?.requested === 'ignored' ? undefined : service;
}

export function withHaSettings(view: HaView, vmid: number, settings: Partial<Omit<HaPlacement, 'sid'>>): HaView {
  const current = haPlacementOf(view, vmid);
  return { ...view, placements: view.placements.map((one) => (one === current ? { ...one, ...settings } : one)) };
}

const UNRESTRICTED: HaPlacement = { sid: '', nodes: [], strict: false, failback: true, together: [], apart: [] };

/** Returns the view as it is once HA manages a guest in this state, whether or not it did before. */
export function withHaService(view: HaView, service: HaService): HaView {
  const { sid } = service;
  const services = [...view.services.filter((other) => other.sid !== sid), service];
  if (haPlacementOf(view, vmidOfService(sid))) return { ...view, services };
  // The balancing is the same for all guests, and is read only with them.
  const [{ balancing } = { balancing: { unknown: "the settings of HA's load balancer have not been read" } }] =
    view.placements;
  const placement = { ...UNRESTRICTED, sid, balancing };
  return { ...view, services, placements: [...view.placements, placement] };
}

const prioritiesByNode = cachePerObject(
  (nodes: NodePreference['nodes']) => new Map(nodes.map(({ name, priority }) => [name, priority])),
);

/** Nodes that its rule does not name come last. */
export const haPriorityOf = ({ nodes }: Pick<NodePreference, 'nodes'>, node: string): number =>
  prioritiesByNode(nodes).get(node) ?? -1;

/** A rule that is not understood rules out no node. */
export const haAllowsNode = (home: NodePreference, node: string): boolean =>
  !home.strict || home.unknown !== undefined || haPriorityOf(home, node) >= 0;

/** Of these nodes, HA considers only the allowed ones with the highest priority, whatever they have or lack. */
function haBestNodes(home: NodePreference, nodes: readonly string[]): readonly string[] {
  const allowed = nodes.filter((node) => haAllowsNode(home, node));
  const best = Math.max(...allowed.map((node) => haPriorityOf(home, node)));
  return allowed.filter((node) => haPriorityOf(home, node) === best);
}

const isMeantToRun = ({ requested = 'started' }: HaService): boolean =>
  requested === 'started' || requested === 'enabled';

/** A stopped guest neither attracts nor repels others. */
function nodesUsedBy(view: HaView, sids: readonly string[]): readonly string[] {
  const services = sids.flatMap((sid) => managedService(view, vmidOfService(sid)) ?? []);
  return services.filter(isMeantToRun).map(({ node }) => node);
}

/** Rules between guests only narrow the best nodes. HA does not turn to worse ones when none is left. */
function choicesAmong(view: HaView, placement: HaPlacement, nodes: readonly string[]): readonly string[] {
  const taken = nodesUsedBy(view, placement.apart);
  const free = haBestNodes(placement, nodes).filter((node) => !taken.includes(node));
  const shared = nodesUsedBy(view, placement.together);
  const withPartners = free.filter((node) => shared.includes(node));
  return withPartners.length > 0 ? withPartners : free;
}

/**
 * Returns the nodes among which HA chooses when a guest must leave `from`. With an unknown rule, any may be chosen.
 * `home` takes the place of its present node rule.
 */
export function haChoicesFor(view: HaView, vmid: number, from: string, home?: NodePreference): readonly string[] {
  const others = view.available.filter((node) => node !== from);
  const present = haPlacementOf(view, vmid) ?? UNRESTRICTED;
  return present.unknown || home?.unknown ? others : choicesAmong(view, { ...present, ...home }, others);
}

/** Says why nothing can be promised about where HA puts this guest, in a clause that names no guest. */
export function haDoubtAbout(view: HaView, vmid: number): string | undefined {
  if (view.arming === 'unknown') return UNKNOWN_ARMING;
  const placement = haPlacementOf(view, vmid);
  return describeUnknownHaState(managedService(view, vmid)) ?? (placement ? placement.unknown : RULES_NOT_READ);
}

export const UNKNOWN_ARMING = 'Bascule does not understand whether HA is armed';
const RULES_NOT_READ = 'the HA rules have not been read';

export type HaFailover =
  | { readonly will: 'start-elsewhere'; readonly nodes: readonly string[] }
  | { readonly will: 'not-start'; readonly because: 'unmanaged' | 'disarmed' | 'not-wanted' | 'stuck' | 'no-node' }
  | { readonly will: 'unknown'; readonly why: string };

/** Says what HA does with a guest whose node fails. Whether the new node has its disks is another question. */
export function haFailoverOf(view: HaView, vmid: number): HaFailover {
  const service = managedService(view, vmid);
  if (!service) return { will: 'not-start', because: 'unmanaged' };
  // HA finishes a failover that it has begun before it disarms.
  const hasBegun = service.crmState === 'fence' || service.crmState === 'recovery';
  if (isHaDisarmed(view) && !hasBegun) return { will: 'not-start', because: 'disarmed' };
  if (!isMeantToRun(service) && !describeUnknownHaState(service)) return { will: 'not-start', because: 'not-wanted' };
  if (isStuck(service)) return { will: 'not-start', because: 'stuck' };
  const why = haDoubtAbout(view, vmid);
  if (why) return { will: 'unknown', why };
  const nodes = haChoicesFor(view, vmid, service.node);
  return nodes.length > 0 ? { will: 'start-elsewhere', nodes } : { will: 'not-start', because: 'no-node' };
}

const isStuck = (service: HaService): boolean => haGaveUp(service) || service.crmState === 'freeze';

/** Says in a clause why HA starts a guest nowhere else. */
export const WHY_HA_WAITS = {
  unmanaged: 'HA is set to ignore it',
  disarmed: 'HA is disarmed',
  'not-wanted': 'its wanted state is not "started"',
  stuck: 'it is frozen or in error there',
  'no-node': 'its rules allow no node that is up',
} as const;

export type HaMoveForecast =
  | { readonly moves: 'no' }
  | { readonly moves: 'will' | 'may'; readonly reasons: readonly HaMoveReason[] }
  | { readonly moves: 'unknown'; readonly why: string };

/**
 * Says whether HA by itself takes a guest to `node` once that is available. `from` is where the guest is then, by default
 * its present node. A move that waits until the guest is started or HA is armed only `may` happen.
 */
export function haMoveTo(view: HaView, vmid: number, node: string, from?: string): HaMoveForecast {
  const service = managedService(view, vmid);
  const origin = from ?? service?.node ?? node;
  if (!service || origin === node) return { moves: 'no' };
  const placement = haPlacementOf(view, vmid);
  const why = haDoubtAbout(view, vmid);
  if (why || !placement) return { moves: 'unknown', why: why ?? RULES_NOT_READ };

  const nodes = [...new Set([...view.available, node])];
  const best = haBestNodes(placement, nodes);
  // A rival on a node that is away may have left by the time that the node is back.
  const hasRival = view.available.includes(node) && nodesUsedBy(view, placement.apart).includes(node);
  if (!best.includes(node) || hasRival) return { moves: 'no' };

  const move = { from: origin, to: node };
  const reasons = ownReasons(view, placement, move);
  const choices = choicesAmong(view, placement, nodes);
  const mustLeave = reasons.includes('failback') || reasons.includes('displaced');
  const isChosen = choices.includes(node) && (reasons.includes('maintenance') || (mustLeave && choices.length === 1));
  if (followsPartner(view, service, placement, move)) reasons.push('together');
  const actsNow =
    view.arming === 'armed' && isMeantToRun(service) && !isStuck(service) && view.available.includes(origin);
  if (reasons.length > 0) return { moves: isChosen && actsNow ? 'will' : 'may', reasons };
  const doubt = placement.balancing?.unknown;
  return doubt ? { moves: 'unknown', why: doubt } : { moves: 'no' };
}

interface Move {
  readonly from: string;
  readonly to: string;
}

function ownReasons(view: HaView, placement: HaPlacement, { from, to }: Move): HaMoveReason[] {
  const { sid, failback, balancing, autoRebalance = true } = placement;
  const mayStay =
    view.available.includes(from) &&
    haAllowsNode(placement, from) &&
    !nodesUsedBy(view, placement.apart).includes(from);
  const left = view.maintenanceOrigins.get(sid);
  const reasons: HaMoveReason[] = [];
  if (!mayStay) reasons.push('displaced');
  if (failback && haPriorityOf(placement, to) > haPriorityOf(placement, from)) reasons.push('failback');
  if (failback && left === to) reasons.push('maintenance');
  if (balancing?.whileRunning && autoRebalance) reasons.push('balancer');
  if (balancing?.onStart) reasons.push('on-start');
  return reasons;
}

function followsPartner(view: HaView, service: HaService, { together }: HaPlacement, move: Move): boolean {
  return together.some((sid) => {
    const partner = managedService(view, vmidOfService(sid));
    const placement = haPlacementOf(view, vmidOfService(sid));
    if (!partner || !placement) return false;
    // An order that takes the guest to `from` takes its partners along.
    const from = move.from === service.node ? partner.node : move.from;
    if (from === move.to) return isMeantToRun(partner);
    // A partner that is started anew joins this guest, and so draws it nowhere.
    return (
      placement.unknown !== undefined ||
      ownReasons(view, placement, { ...move, from }).some((reason) => reason !== 'on-start')
    );
  });
}

export const haMovesBecause = (forecast: HaMoveForecast, ...reasons: readonly HaMoveReason[]): boolean =>
  'reasons' in forecast && forecast.reasons.some((reason) => reasons.includes(reason));

/** Returns the nodes to which its rule makes HA take a running guest that is on `from`. With none, it stays. */
export function haCarriesOnTo(view: HaView, vmid: number, from: string): readonly string[] {
  const choices = haChoicesFor(view, vmid, from);
  // They all have the same priority, so one answers for all.
  const [first = from] = choices;
  return haMovesBecause(haMoveTo(view, vmid, first, from), 'failback', 'displaced') ? choices : [];
}
