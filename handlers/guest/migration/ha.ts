import type { CardText } from '../../../src/core/chat/card.ts';
import type { GuestDetail, HaPlacement, Node } from '../../../src/core/cluster/cluster.ts';
import type { HaMoveReason } from '../../../src/core/ha/ha.ts';
import {
  type HaView,
  haAllowsNode,
  haCarriesOnTo,
  haMovesBecause,
  haMoveTo,
  haPlacementOf,
  haPriorityOf,
  haStartsGuestsOn,
  nodesAvailableToHa,
} from '../../../src/core/ha/ha-moves.ts';
import type { PlanDanger } from '../../../src/core/plans/plan.ts';
import { asCode, cardText, commandText } from '../../../src/core/text/card-text.ts';
import { whyNodesAreFixed } from '../../ha/survival/ha-forecast.ts';
import { hasHaGivenUp } from '../../ha/survival/stranded.ts';
import { findHaService } from '../ha-and-tags.ts';
import type { PlacementObstacle } from '../placement/verdict.ts';
import type { MigrationFacts } from './facts.ts';

/**
 * These checks say what HA makes of a move. Proxmox ignores node rules when it is asked to move a guest: it moves it,
 * and then HA carries it back, which is two interruptions (Proxmox VE 9.2).
 */

type HaFacts = Pick<
  MigrationFacts,
  'nodes' | 'emptied' | 'ha' | 'services' | 'visibleSids' | 'objections' | 'ifStranded'
>;

const haRulesOf = (guest: GuestDetail, facts: HaFacts): HaPlacement | undefined =>
  findHaService(guest, facts.services) && haPlacementOf(facts.ha, guest.vmid);

export const haViewOfFacts = ({ ha, nodes }: HaFacts): HaView => ({ ...ha, available: nodesAvailableToHa(nodes) });

/** Says how much HA prefers a node for this guest. Without a rule all nodes are equal. */
export function haPreferenceFor(guest: GuestDetail, node: string, facts: HaFacts): number {
  const home = haRulesOf(guest, facts);
  if (!home || home.unknown || home.nodes.length === 0) return 0;
  return haPriorityOf(home, node);
}

export function haObstacles(guest: GuestDetail, node: Node, facts: HaFacts): readonly PlacementObstacle[] {
  const service = findHaService(guest, facts.services);
  if (!service) return [];
  const { sid } = service;
  if (hasHaGivenUp(service)) {
    const next =
      facts.ifStranded ??
      cardText`find the cause, then on ${guest.node}: ${asCode(`ha-manager set ${sid} --state disabled`)}, which stops it if it runs, and then --state started`;
    return [{ code: 'ha-error', why: 'HA gave up on the guest (state "error") and ignores every command', next }];
  }
  if (!haStartsGuestsOn(node)) {
    const why = `HA starts nothing on ${node.name} now (state "${node.hastate ?? 'unknown'}")`;
    const next = facts.emptied.get(node.name)?.next ?? 'wait until that has ended';
    return [{ code: 'ha-node', why, next }];
  }
  const home = haRulesOf(guest, facts);
  if (home && !home.unknown) {
    const obstacles = [
      ...nodeRuleObstacles(guest, home, node.name, facts),
      ...keepApartObstacles(home, node.name, facts),
    ];
    if (obstacles.length > 0) return obstacles;
  }
  return reportedObstacles(guest, node.name, facts);
}

/** Proxmox answers for the cluster as it is, and not for a maintenance that is about to begin. */
function reportedObstacles(
  { node: from }: GuestDetail,
  node: string,
  { nodes, objections }: HaFacts,
): readonly PlacementObstacle[] {
  const isEmptied = nodes.some((candidate) => candidate.name === from && !haStartsGuestsOn(candidate));
  if (isEmptied || !objections?.nodes.get(node)?.ha) return [];
  return [{ code: 'ha-rule', why: `Proxmox says that an HA rule keeps the guest from ${node}`, next: CHANGE_RULE }];
}

const CHANGE_RULE = 'change that rule first, in Proxmox: Datacenter → HA';

function nodeRuleObstacles(
  guest: GuestDetail,
  home: HaPlacement,
  node: string,
  facts: HaFacts,
): readonly PlacementObstacle[] {
  if (home.nodes.length === 0 && !home.strict) return [];
  const rule = home.rule === undefined ? 'The HA rule of a guest that it is kept with' : `HA rule ${home.rule}`;
  const obstacle = (why: string) => [{ code: 'ha-rule', why, next: howToAllow(guest, home, node) }];
  if (!haAllowsNode(home, node)) {
    const limit = home.avoids ? `forbids ${node}` : `allows only ${home.nodes.map(({ name }) => name).join(' and ')}`;
    return obstacle(`${rule} ${limit}: HA would move the guest back, interrupting it twice`);
  }
  const [best] = haCarriesOnTo(haViewOfFacts(facts), guest.vmid, node);
  // Among equal nodes only a rival drives it away, which is an obstacle of its own.
  if (best === undefined || haPriorityOf(home, best) <= haPriorityOf(home, node)) return [];
  if (home.avoids)
    return obstacle(`${rule} avoids ${node}: HA would move the guest away at once, interrupting it twice`);
  return obstacle(`${rule} prefers ${best}: HA would move the guest back there at once, interrupting it twice`);
}

/** The offered command puts the node among the best ones, and leaves the rest of the rule as it is. */
function howToAllow({ vmid }: GuestDetail, home: HaPlacement, node: string): CardText {
  if (whyNodesAreFixed(home)) return CHANGE_RULE;
  const others = home.nodes.filter(({ name }) => name !== node).toSorted((a, b) => b.priority - a.priority);
  const [best = [], ...lower] = [...Map.groupBy(others, ({ priority }) => priority).values()].map((rank) =>
    rank.map(({ name }) => name),
  );
  const nodes = [[...best, node], ...lower].map((rank) => rank.join('+')).join();
  return cardText`change that rule first: ${commandText('ha set', { vmid, nodes, strict: home.strict ? 'yes' : 'no' })}`;
}

/** A guest that the asker may not see is not named. */
function nameVisible(sids: readonly string[], { visibleSids }: HaFacts): string {
  const names = sids.map((sid) => (visibleSids.has(sid) ? sid : 'another guest'));
  return [...new Set(names)].join(' and ');
}

function keepApartObstacles({ apart }: HaPlacement, node: string, facts: HaFacts): readonly PlacementObstacle[] {
  const { services } = facts;
  const conflicting = apart.filter((sid) => services.some((service) => service.sid === sid && service.node === node));
  if (conflicting.length === 0) return [];
  const are = conflicting.length === 1 ? 'is' : 'are';
  const why = `An HA rule keeps it apart from ${nameVisible(conflicting, facts)}, which ${are} on ${node}`;
  return [{ code: 'ha-apart', why }];
}

/** Names what HA does of its own accord after such a move. */
export function haSideEffectDangers(guest: GuestDetail, node: Node, facts: HaFacts): readonly PlanDanger[] {
  const home = haRulesOf(guest, facts);
  if (!home) return [];
  if (home.unknown) return [{ code: 'ha-unknown', says: `HA may refuse this move or undo it: ${home.unknown}.` }];
  const others = home.together.filter((sid) =>
    facts.services.some((service) => service.sid === sid && service.node !== node.name),
  );
  const view = haViewOfFacts(facts);
  const isDrawnTo = (other: string, ...reasons: HaMoveReason[]) =>
    haMovesBecause(haMoveTo(view, guest.vmid, other, node.name), ...reasons);
  const away = facts.nodes.filter((other) => !haStartsGuestsOn(other)).map(({ name }) => name);
  const returning = away.filter((other) => isDrawnTo(other, 'failback', 'maintenance')).join(' or ');
  const risks: PlanDanger[] = [];
  if (others.length > 0) {
    risks.push({ code: 'ha-together', says: `HA moves ${nameVisible(others, facts)} along with this guest.` });
  }
  if (isDrawnTo(guest.node, 'balancer'))
    risks.push({ code: 'ha-balancer', says: "HA's load balancer may move the guest again." });
  if (returning)
    risks.push({ code: 'ha-failback', says: `When ${returning} is back, HA moves the guest there again.` });
  return risks;
}
