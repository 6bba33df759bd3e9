import type { GuestDetail, HaPlacement, Node } from '../../../src/core/cluster.ts';
import { haSid } from '../../../src/core/ha.ts';
import { haPriorityOf, haStartsGuestsOn } from '../../../src/core/ha-moves.ts';
import type { PlanRisk } from '../../../src/core/plan.ts';
import { findHaService } from '../ha-and-tags.ts';
import type { PlacementObstacle } from '../placement/verdict.ts';
import type { MigrationFacts } from './facts.ts';

/**
 * These checks say what HA makes of a move. Proxmox ignores node rules when it is asked to move a guest: it moves it,
 * and then HA carries it back, which is two interruptions (Proxmox VE 9.2).
 */

type HaFacts = Pick<MigrationFacts, 'nodes' | 'emptied' | 'homes' | 'services' | 'visibleSids' | 'objections'>;

const haRulesOf = (guest: GuestDetail, facts: HaFacts): HaPlacement | undefined =>
  findHaService(guest, facts.services) && facts.homes.find(({ sid }) => sid === haSid(guest));

/** Says how much HA prefers a node for this guest. Without a rule all nodes are equal. */
export function haPreferenceFor(guest: GuestDetail, node: string, facts: HaFacts): number {
  const home = haRulesOf(guest, facts);
  if (!home || home.nodes.length === 0) return 0;
  return haPriorityOf(home, node);
}

export function haObstacles(guest: GuestDetail, node: Node, facts: HaFacts): readonly PlacementObstacle[] {
  const service = findHaService(guest, facts.services);
  if (!service) return [];
  const { sid } = service;
  if (service.crmState === 'error' || service.state === 'error') {
    const next = `find the cause, then on ${guest.node}: ha-manager set ${sid} --state disabled, which stops it if it runs, and then --state started`;
    return [{ code: 'ha-error', why: 'HA gave up on it (state "error") and ignores every command', next }];
  }
  if (!haStartsGuestsOn(node)) {
    const why = `HA starts nothing on ${node.name} now (state "${node.hastate ?? 'unknown'}")`;
    const next = facts.emptied.get(node.name)?.next ?? 'wait until that has ended';
    return [{ code: 'ha-node', why, next }];
  }
  const home = haRulesOf(guest, facts);
  if (home) {
    const obstacles = [...nodeRuleObstacles(home, node.name, facts), ...keepApartObstacles(home, node.name, facts)];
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
  return [{ code: 'ha-rule', why: `Proxmox says that an HA rule keeps it from ${node}`, next: CHANGE_RULE }];
}

const CHANGE_RULE = 'change that rule first, in Proxmox: Datacenter → HA';

function nodeRuleObstacles(home: HaPlacement, node: string, { nodes }: HaFacts): readonly PlacementObstacle[] {
  const { rule, strict, failback } = home;
  if (rule === undefined) return [];
  const allowed = home.nodes.map(({ name }) => name);
  if (strict && !allowed.includes(node)) {
    const why = `HA rule ${rule} allows only ${allowed.join(' and ')}: HA would carry it back, two interruptions`;
    return [{ code: 'ha-rule', why, next: CHANGE_RULE }];
  }
  const up = nodes.filter(haStartsGuestsOn).map(({ name }) => name);
  const best = up.toSorted((a, b) => haPriorityOf(home, b) - haPriorityOf(home, a))[0];
  if (best === undefined || haPriorityOf(home, node) >= haPriorityOf(home, best)) return [];
  // Without failback it stays wherever the rule lets it be.
  if (!failback) return [];
  const why = `HA rule ${rule} prefers ${best}: HA would carry it back there at once, two interruptions`;
  return [{ code: 'ha-rule', why, next: CHANGE_RULE }];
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
export function haSideEffectRisks(guest: GuestDetail, node: Node, facts: HaFacts): readonly PlanRisk[] {
  const home = haRulesOf(guest, facts);
  if (!home) return [];
  const others = home.together.filter((sid) =>
    facts.services.some((service) => service.sid === sid && service.node !== node.name),
  );
  const preferredButDown = home.nodes.filter(({ name, priority }) => {
    const listed = facts.nodes.find((candidate) => candidate.name === name);
    return listed !== undefined && !haStartsGuestsOn(listed) && priority > haPriorityOf(home, node.name);
  });
  const returning = preferredButDown.map(({ name }) => name).join(' or ');
  const risks: PlanRisk[] = [];
  if (others.length > 0) {
    risks.push({ code: 'ha-together', says: `HA moves ${nameVisible(others, facts)} along with it.` });
  }
  if (home.failback && returning)
    risks.push({ code: 'ha-failback', says: `When ${returning} is back, HA moves it there again.` });
  return risks;
}
