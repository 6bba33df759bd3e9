import type { GuestDetail, HaHome, Node } from '../../../src/core/cluster.ts';
import type { Risk } from '../../../src/core/plan.ts';
import { priorityOn, takesGuests } from '../failover.ts';
import type { Obstacle } from '../fit/verdict.ts';
import { haSid, serviceOf } from '../risks.ts';
import type { Surroundings } from './parts.ts';

/**
 * What HA has to say of a move. Proxmox does not look at node rules when it is asked to move a guest: it moves it, and
 * then HA carries it back, which is two interruptions (Proxmox VE 9.2).
 */

type Around = Pick<Surroundings, 'nodes' | 'homes' | 'services' | 'seen' | 'objections'>;

const homeOf = (guest: GuestDetail, around: Around): HaHome | undefined =>
  serviceOf(guest, around.services) && around.homes.find(({ sid }) => sid === haSid(guest));

/** How much HA likes a node for this guest; the same for all without a rule. */
export function preference(guest: GuestDetail, node: string, around: Around): number {
  const home = homeOf(guest, around);
  return home && home.nodes.length > 0 ? priorityOn(home, node) : 0;
}

export function byHa(guest: GuestDetail, node: Node, around: Around): readonly Obstacle[] {
  const service = serviceOf(guest, around.services);
  if (!service) return [];
  const { sid } = service;
  if (service.crmState === 'error' || service.state === 'error') {
    const next = `find the cause, then on ${guest.node}: ha-manager set ${sid} --state disabled, and then --state started`;
    return [{ code: 'ha-error', why: 'HA gave up on it (state "error") and ignores every command', next }];
  }
  if (!takesGuests(node)) {
    const why = `HA starts nothing on ${node.name} now (state "${node.hastate ?? 'unknown'}")`;
    const isEmptied = node.hastate === 'maintenance';
    const next = isEmptied ? `end its maintenance: {root}node return node:${node.name}` : 'wait until that has ended';
    return [{ code: 'ha-node', why, next }];
  }
  const home = homeOf(guest, around);
  const known = home ? [...byRule(home, node.name, around), ...byNeighbours(home, node.name, around)] : [];
  return known.length > 0 ? known : byProxmox(guest, node.name, around);
}

/** Proxmox answers for the cluster as it is, and not for a maintenance that is about to begin. */
function byProxmox({ node: from }: GuestDetail, node: string, { nodes, objections }: Around): readonly Obstacle[] {
  const isEmptied = nodes.some((each) => each.name === from && !takesGuests(each));
  if (isEmptied || !objections?.nodes.get(node)?.ha) return [];
  return [{ code: 'ha-rule', why: `Proxmox says that an HA rule keeps it from ${node}`, next: CHANGE_RULE }];
}

const CHANGE_RULE = 'change that rule first, in Proxmox: Datacenter → HA';

function byRule(home: HaHome, node: string, { nodes }: Around): readonly Obstacle[] {
  const { rule, strict, failback } = home;
  if (rule === undefined) return [];
  const allowed = home.nodes.map(({ name }) => name);
  if (strict && !allowed.includes(node)) {
    const why = `HA rule ${rule} allows only ${allowed.join(' and ')}: HA would carry it back, two interruptions`;
    return [{ code: 'ha-rule', why, next: CHANGE_RULE }];
  }
  const up = nodes.filter(takesGuests).map(({ name }) => name);
  const best = up.toSorted((a, b) => priorityOn(home, b) - priorityOn(home, a))[0];
  const stays = priorityOn(home, node) >= (best === undefined ? 0 : priorityOn(home, best));
  // Without failback it stays wherever the rule lets it be.
  if (stays || best === undefined || (!failback && (!strict || allowed.includes(node)))) return [];
  const why = `HA rule ${rule} prefers ${best}: HA would carry it back there at once, two interruptions`;
  return [{ code: 'ha-rule', why, next: CHANGE_RULE }];
}

const told = (sids: readonly string[], { seen }: Around): string =>
  [...new Set(sids.map((sid) => (seen.has(sid) ? sid : 'another guest')))].join(' and ');

function byNeighbours({ apart }: HaHome, node: string, around: Around): readonly Obstacle[] {
  const { services } = around;
  const there = apart.filter((sid) => services.some((service) => service.sid === sid && service.node === node));
  if (there.length === 0) return [];
  const why = `An HA rule keeps it apart from ${told(there, around)}, which ${there.length === 1 ? 'is' : 'are'} on ${node}`;
  return [{ code: 'ha-apart', why }];
}

/** What HA does of its own accord with such a move. */
export function comesAlong(guest: GuestDetail, node: Node, around: Around): readonly Risk[] {
  const home = homeOf(guest, around);
  if (!home) return [];
  const others = home.together.filter((sid) =>
    around.services.some((service) => service.sid === sid && service.node !== node.name),
  );
  const better = home.nodes.filter(({ name, priority }) => {
    const known = around.nodes.find((each) => each.name === name);
    return known !== undefined && !takesGuests(known) && priority > priorityOn(home, node.name);
  });
  const back = better.map(({ name }) => name).join(' or ');
  return [
    ...(others.length > 0 ? [{ code: 'ha-together', says: `HA moves ${told(others, around)} along with it.` }] : []),
    ...(home.failback && back ? [{ code: 'ha-failback', says: `When ${back} is back, HA moves it there again.` }] : []),
  ];
}
