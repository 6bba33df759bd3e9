import type { Change } from '../../../src/core/changes/change.ts';
import type { GuestDetail, HaHome, HaRule, HaSetup } from '../../../src/core/cluster.ts';
import { fail } from '../../../src/core/failure.ts';
import type { PlannedStep, Risk } from '../../../src/core/plan.ts';
import {
  type GroupWish,
  type HaDoer,
  type HaSettings,
  haStep,
  type RuleWish,
  setHaGroup,
  setHaRule,
} from '../../../src/core/pve/ha-operations.ts';
import { knownNode } from '../../parts/checks.ts';
import { ANYWHERE, type Holdings, type Home, isSameHome, landings, priorityOn } from '../../parts/failover.ts';
import { commandToCopy } from '../../parts/replication-state.ts';
import { haSid } from '../../parts/risks.ts';

/** Where HA may run a guest: a rule of Proxmox VE 9, a group of 8, the same to people. */

export type HaIntent = {
  readonly node: string;
  readonly vmid: number;
  /** What HA keeps it in. */
  readonly state: string;
  /** Where it may run, in words. */
  readonly home: string;
  readonly failback: boolean;
};

export interface HomeWish {
  /** Ranks of equal nodes, the best first. Empty: any. */
  readonly nodes?: readonly (readonly string[])[] | undefined;
  readonly strict?: boolean | undefined;
  readonly failback?: boolean | undefined;
}

function ranked(ranks: readonly (readonly string[])[], strict: boolean): Home {
  const all = ranks.flatMap((names, index) => names.map((name) => ({ name, priority: ranks.length - index })));
  return { nodes: all.filter(({ name }, at) => all.findIndex((other) => other.name === name) === at), strict };
}

/** Proxmox VE 9 lets a rule keep guests together or apart only if all their nodes are equal. */
export const mustBeEqual = (now: HaHome | undefined): boolean =>
  now !== undefined && now.together.length + now.apart.length > 0;

/**
 * What was wished for; by itself only nodes on which the guest would start. With rules these are equal, unless it is to
 * move back: so an admin can still keep it apart from others. `now`: where it may run so far.
 */
export function homeFor(
  guest: GuestDetail,
  { nodes, strict, failback }: HomeWish,
  { holdings, setup, now }: { readonly holdings: Holdings; readonly setup: HaSetup; readonly now?: HaHome },
  what: string,
): Home {
  const all = landings(guest, holdings);
  const fitting = all.filter(({ lacks }) => !lacks).map(({ node }) => node);
  const isFree = fitting.length === all.length;
  if (nodes === undefined) {
    if (now && now.nodes.length > 0) return { nodes: now.nodes, strict: strict ?? now.strict };
    if (isFree && !strict) return ANYWHERE;
    const areEqual = mustBeEqual(now) || (setup.kind === 'rules' && !failback);
    return ranked(areEqual ? [fitting] : fitting.map((name) => [name]), strict ?? true);
  }
  if (nodes.length === 0) {
    if (!strict) return ANYWHERE;
    return fail('bad-input', {
      what,
      why: 'strict:yes does not go with nodes:any',
      next: 'name the nodes, or leave strict out',
    });
  }
  const ranks = nodes.map((rank) => rank.map((name) => knownNode(holdings.nodes, name, what, 'nodes').name));
  return ranked(mustBeEqual(now) ? [ranks.flat()] : ranks, strict ?? !isFree);
}

/** What Proxmox VE 9 would refuse of a new rule, after the approval (pve-ha-manager 5.2, source). */
export function agreesWithNeighbours(home: Home, now: HaHome, homes: readonly HaHome[], what: string): void {
  if (home.nodes.length === 0 || isSameHome(home, now)) return;
  const withRule = (sids: readonly string[]) =>
    homes.filter(({ sid, rule }) => sids.includes(sid) && rule !== undefined);
  if (withRule(now.together).length > 0) {
    const why = 'HA keeps it together with other guests, and Proxmox allows only one rule of nodes for all of them';
    fail('conflict', { what, why, next: 'change their rule in Proxmox: Datacenter → HA' });
  }
  // Guests that are each kept apart from this one may still share a node, so only pairs are sure to collide.
  const isCramped = ({ nodes }: Home) => new Set([...home.nodes, ...nodes].map(({ name }) => name)).size < 2;
  if (withRule(now.apart).some(isCramped)) {
    const why = `HA keeps it apart from a guest that has only ${home.nodes[0]!.name} in its rule too`;
    fail('conflict', { what, why, next: 'name more nodes' });
  }
}

/** The move that HA makes as soon as it knows, as a danger and as a change. */
export function moveByHa(
  guest: GuestDetail,
  home: Home,
  holdings: Holdings,
  failback: boolean,
): { readonly risks: readonly Risk[]; readonly causes: readonly Change[] } {
  const best = bestNodes(guest, home, holdings, failback);
  if (best.length === 0 || guest.status === 'stopped') return { risks: [], causes: [] };
  const how = guest.type === 'lxc' ? 'It is down until it has arrived.' : 'It goes on running.';
  return {
    risks: [{ code: `ha-moves:${best[0]!}`, says: `HA moves it to ${best.join(' or ')} at once. ${how}` }],
    causes: best.map((target) => ({ kind: 'move', vmid: guest.vmid, target, running: true })),
  };
}

/** They follow from the last step, with which HA knows everything. */
export const causing = (steps: readonly PlannedStep[], causes: readonly Change[]): readonly PlannedStep[] =>
  steps.map((step) => (causes.length > 0 && step === steps.at(-1) ? { ...step, causes } : step));

/**
 * HA moves a guest by replicating it there first, as people do, and even by a disabled job. After a failover that deletes
 * what only the node that failed still has (Proxmox VE 9.2). So no node may draw it there before its job has run once.
 */
export function sparesNewerData(
  guest: GuestDetail,
  home: Home,
  { jobs, synced }: Holdings,
  failback: boolean,
  what: string,
): void {
  const here = priorityOn(home, guest.node);
  const drawn = home.nodes.filter(({ priority }) => priority > here && (failback || here < 0)).map(({ name }) => name);
  const job = jobs.find(({ id, guest: of, target }) => of === guest.vmid && drawn.includes(target) && !synced.has(id));
  if (!job) return;
  fail('conflict', {
    what,
    why: `HA would move it to ${job.target}. ${job.id} has not run from ${guest.node} yet, so that deletes what only ${job.target} has`,
    next: `put ${guest.node} first in nodes:, or, if nobody needs that data, replicate it first: ${commandToCopy(job)}`,
  });
}

/** The nodes among which HA chooses as soon as it knows; none: the guest stays. */
function bestNodes({ node }: GuestDetail, home: Home, holdings: Holdings, failback: boolean): readonly string[] {
  const up = home.nodes.filter(({ name }) => holdings.nodes.some((each) => each.name === name && each.online));
  const top = Math.max(...up.map(({ priority }) => priority));
  const here = home.nodes.find(({ name }) => name === node);
  const stays = here ? !failback || here.priority >= top : !home.strict && !failback;
  return stays ? [] : up.filter(({ priority }) => priority === top).map(({ name }) => name);
}

const nodesText = ({ nodes }: Home): string =>
  nodes.map(({ name, priority }) => (priority > 0 ? `${name}:${priority}` : name)).join(',');

const freeName = ({ rules }: HaSetup, vmid: number): string =>
  [`home-${vmid}`, ...rules.map((_rule, index) => `home-${vmid}-${index + 2}`)].find(
    (name) => !rules.some((rule) => rule.name === name),
  )!;

export const currentRule = ({ rules }: HaSetup, sid: string): HaRule | undefined =>
  rules.find(({ disabled, guests }) => !disabled && guests.includes(sid));

/**
 * Steps of Proxmox VE 9. A guest has one node rule, and the list of a rule is replaced as a whole: one that others share
 * is left to them, and the guest gets its own.
 */
export function ruleSteps(guest: GuestDetail, home: Home, setup: HaSetup, doer: HaDoer): readonly PlannedStep[] {
  const sid = haSid(guest);
  const now = currentRule(setup, sid);
  if (now ? isSameHome(now, home) : home.nodes.length === 0) return [];
  const wish = (rule: HaRule, guests: readonly string[], there = true): RuleWish => ({
    ...{ name: rule.name, guests, nodes: nodesText(rule), strict: rule.strict, there },
  });
  const own: HaRule = { ...home, name: freeName(setup, guest.vmid), guests: [sid], failback: true, disabled: false };
  const others = now?.guests.filter((each) => each !== sid) ?? [];
  const step = (name: string, says: string, to: RuleWish, back: RuleWish) =>
    haStep(name, says, setHaRule(to, doer), { says: `Restoring HA rule ${back.name}`, work: setHaRule(back, doer) });
  if (now && others.length === 0) {
    const changed = { ...now, ...home };
    return home.nodes.length === 0
      ? [step('rule', `Removing HA rule ${now.name}`, wish(now, []), wish(now, now.guests, false))]
      : [step('rule', `Changing HA rule ${now.name}`, wish(changed, now.guests), wish(now, now.guests))];
  }
  return [
    ...(now
      ? [step('leave', `Taking ${guest.vmid} out of HA rule ${now.name}`, wish(now, others), wish(now, now.guests))]
      : []),
    ...(home.nodes.length > 0
      ? [step('rule', `Adding HA rule ${own.name}`, wish(own, own.guests, false), wish(own, []))]
      : []),
  ];
}

/**
 * The group of Proxmox VE 8 that says the same, made or changed first where it must be; null: none. Groups that others
 * use are never changed.
 */
export function groupFor(
  guest: GuestDetail,
  home: Home,
  failback: boolean,
  setup: HaSetup,
  doer: HaDoer,
): { readonly settings: Pick<HaSettings, 'group'>; readonly steps: readonly PlannedStep[] } {
  const now = currentRule(setup, haSid(guest));
  if (home.nodes.length === 0) return { settings: now ? { group: null } : {}, steps: [] };
  const like = setup.rules.find((group) => isSameHome(group, home) && group.failback === failback);
  if (like) return { settings: like === now ? {} : { group: like.name }, steps: [] };
  const wish = (name: string, { nodes, strict }: Home, back: boolean, there: boolean): GroupWish => ({
    ...{ name, nodes: nodesText({ nodes, strict }), strict, failback: back, there },
  });
  const isOwn = now !== undefined && now.guests.length === 1;
  const name = isOwn ? now.name : freeName(setup, guest.vmid);
  const before: GroupWish = isOwn
    ? wish(name, now, now.failback, true)
    : { name, strict: false, failback: true, there: true };
  const step = haStep(
    'group',
    `${isOwn ? 'Changing' : 'Adding'} HA group ${name}`,
    setHaGroup(wish(name, home, failback, isOwn), doer),
    { says: `Restoring HA group ${name}`, work: setHaGroup(before, doer) },
  );
  return { settings: isOwn ? {} : { group: name }, steps: [step] };
}
