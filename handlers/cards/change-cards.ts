import type { Card, CardText, Fact } from '../../src/core/chat/card.ts';
import type { Guest } from '../../src/core/cluster/cluster.ts';
import type { PlanPreview } from '../../src/core/commands/command.ts';
import type { DangerCode } from '../../src/core/plans/danger-codes.ts';
import type { Danger } from '../../src/core/plans/dangers.ts';
import type { Plan, PlanTarget } from '../../src/core/plans/plan.ts';
import type { RunRecord } from '../../src/core/plans/request.ts';
import { codeBlock } from '../../src/core/text/folded.ts';

/** What a preview has besides its lines. By default its facts are the observations of the plan. */
export interface PreviewParts
  extends Pick<PlanPreview, 'lead' | 'summary' | 'dangers' | 'details' | 'expected' | 'states'> {
  readonly facts?: readonly Fact[];
}

/**
 * Most changes share this preview. The pipeline adds the dangers, and what the request still waits for. `lines` stand
 * above the buttons, so what can hurt belongs to `dangers`, and what only informs to `details`.
 */
export function previewCard(plan: Plan, lines: readonly CardText[], parts: PreviewParts = {}): PlanPreview {
  const { summary, dangers = [], details = [], facts: all = plan.observations, ...rest } = parts;
  const facts = all.filter(({ isShell }) => !isShell);
  const blocks = all.filter(({ isShell }) => isShell).map(({ label, value }) => codeBlock(`# ${label}:`, value));
  const factsThatStand = (where: Fact['stands']) =>
    facts.filter(({ stands }) => stands === where).map(({ label, value }) => `${label}: ${value}`);
  const allDetails = [...details, ...factsThatStand('in-details'), ...blocks];
  return {
    ...rest,
    title: plan.title,
    tone: plan.risks.length > 0 ? 'warning' : 'plain',
    summary,
    dangers: dangers.length > 0 ? dangers : undefined,
    lines: [...lines, ...factsThatStand('in-summary').map((line) => `${line}.`)],
    facts: facts.filter(({ stands }) => stands !== 'in-summary' && stands !== 'in-details'),
    details: allDetails.length > 0 ? allDetails : undefined,
  };
}

export const dangersOf = (code: DangerCode, lines: readonly CardText[]): readonly Danger[] =>
  lines.map((says) => ({ code, says }));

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
export const POWER_UNCHANGED_LINE = 'The guest is not stopped or started for this.';
