import type { Card, CardText, Fact } from '../../src/core/card.ts';
import type { Guest } from '../../src/core/cluster.ts';
import type { Plan, PlanTarget } from '../../src/core/plan.ts';
import type { RunRecord } from '../../src/core/request.ts';

/** Most changes share this preview. The pipeline adds the risks, and what the request still waits for. */
export function previewCard(plan: Plan, lines: readonly CardText[], facts: readonly Fact[] = plan.observations): Card {
  const factsThatStand = (where: Fact['stands']) =>
    facts.filter(({ stands }) => stands === where).map(({ label, value }) => `${label}: ${value}`);
  const card: Card = {
    title: plan.title,
    tone: plan.risks.length > 0 ? 'warning' : 'plain',
    lines: [...lines, ...factsThatStand('in-summary').map((line) => `${line}.`)],
    facts: facts.filter(({ stands }) => stands !== 'in-summary' && stands !== 'in-details'),
  };
  const details = factsThatStand('in-details');
  return details.length > 0 ? { ...card, details } : card;
}

export function resultCard(title: string, run: RunRecord, lines: readonly CardText[] = []): Card {
  return { title, tone: 'good', lines, footer: `Run ${run.id}` };
}

/** Describes a guest as the target of a plan. `identity` is its MAC address, where it has one. */
export function guestTarget(
  guest: Guest,
  extra: { readonly identity?: string; readonly protected?: boolean } = {},
): PlanTarget {
  let target: PlanTarget = {
    kind: 'guest',
    id: String(guest.vmid),
    name: guest.name,
    node: guest.node,
    vmid: guest.vmid,
    tags: [...guest.tags].sort(),
  };
  // An empty pool or identity stays out, since it would change the fingerprint.
  if (guest.pool) target = { ...target, pool: guest.pool };
  if (extra.identity) target = { ...target, identity: extra.identity };
  if (extra.protected !== undefined) target = { ...target, protected: extra.protected };
  return target;
}

/** A preview shows this line when the change leaves the guest running or stopped, as it finds it. */
export const POWER_UNCHANGED_LINE = 'It is not stopped or started for this.';
