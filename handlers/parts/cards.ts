import type { Card, Fact, Text } from '../../src/core/card.ts';
import type { Guest } from '../../src/core/cluster.ts';
import type { Plan, Target } from '../../src/core/plan.ts';
import type { RunRecord } from '../../src/core/request.ts';

/** A preview that most changes share: title, lines, what was seen. The pipeline adds the dangers and what is missing. */
export function previewCard(plan: Plan, lines: readonly string[], facts: readonly Fact[] = plan.observations): Card {
  return {
    title: plan.title,
    tone: plan.risks.length > 0 ? 'warning' : 'plain',
    lines,
    facts,
  };
}

export function resultCard(title: string, run: RunRecord, lines: readonly Text[] = []): Card {
  return { title, tone: 'good', lines, footer: `Run ${run.id}` };
}

/** A guest as the target of a plan; `identity` is its MAC where it has one. */
export function guestTarget(
  guest: Guest,
  more: { readonly identity?: string; readonly protected?: boolean } = {},
): Target {
  return {
    kind: 'guest',
    id: String(guest.vmid),
    name: guest.name,
    node: guest.node,
    vmid: guest.vmid,
    tags: [...guest.tags].sort(),
    ...(guest.pool ? { pool: guest.pool } : {}),
    ...(more.identity ? { identity: more.identity } : {}),
    ...(more.protected === undefined ? {} : { protected: more.protected }),
  };
}

/** Of a change that leaves a guest as it finds it, running or not. */
export const STAYS_AS_IT_IS = 'It is not stopped or started for this.';
