import type { Card, Fact } from '../../../src/core/card.ts';
import type { Answered } from '../../../src/core/command.ts';
import type { Plan } from '../../../src/core/plan.ts';
import type { RunRecord } from '../../../src/core/request.ts';
import { count } from '../../../src/core/text/format.ts';
import { previewCard, resultCard } from '../../parts/cards.ts';
import { paceOf } from '../../parts/migration/time.ts';
import { offer, returnOffer } from './drained.ts';

export type DrainIntent = {
  readonly node: string;
  /** `pinned`: it leaves with the maintenance mode. `guest`: its name, or null where it is hidden; earlier versions left it out. */
  readonly moves: readonly {
    readonly vmid: number;
    readonly to: string;
    readonly pinned: boolean;
    readonly guest?: string | null;
  }[];
  /** Guests that are shut down instead. */
  readonly down: readonly number[];
  /** Until when its absence raises no alarm: `for 4 h`. */
  readonly quiet: string | null;
};

export function drainPreview(plan: Plan<DrainIntent>): Card {
  const { moves, node, quiet } = plan.intent;
  const which = moves.some(({ guest }) => guest === null) ? 'its guests' : count(moves.length, 'guest');
  const [how, ...why] = paceOf(plan, `Moves ${which}`);
  return previewCard(plan, [
    ...(moves.length > 0 ? [`${how ?? ''} You can stop it at any time.`, ...why] : ['No guest has to move.']),
    quiet === null
      ? `Alerts about ${node} are not silenced: switching it off raises one.`
      : `While ${node} is off, that raises no alarm ${quiet}. If it is still off then, it alarms.`,
  ]);
}

/** Dangers by which others depend on the node although no guest runs there. */
const STILL_NEEDED = new Set(['gateway', 'jump-host', 'carries-bot']);

export function drainResult(plan: Plan<DrainIntent>, run: RunRecord): Answered {
  const { node } = plan.intent;
  if (run.over) {
    const lines = [`Guests may run there: before it goes off, {root}node drain ${node}`];
    return { ...resultCard(`In use again: ${node}, which was emptied before`, run, lines), tone: 'plain' };
  }
  const needs = plan.risks.filter(({ code, vmid }) => vmid === undefined && STILL_NEEDED.has(code));
  const goOff = `{root}node reboot ${node}, or {root}node shutdown ${node}`;
  const home = `Afterwards {root}node return ${node} brings its guests home.`;
  const more = {
    facts: whereTo(plan),
    offers: [offer('Reboot', 'node reboot', node), offer('Shut down', 'node shutdown', node), returnOffer(node)],
  };
  if (needs.length === 0) {
    const lines = ['No guest runs there, and all that moved have arrived.', `Next: ${goOff}`, home];
    return { ...resultCard(`Empty, may go off: ${node}`, run, lines), ...more };
  }
  const lines = [...needs.map(({ says }) => says), `Next: change that, or accept the outage: ${goOff}`, home];
  return { ...resultCard(`Empty, but STILL NEEDED: ${node}`, run, lines), tone: 'warning', ...more };
}

/** Where HA takes a guest when the maintenance begins, HA decides. Earlier plans name their moves as their first facts. */
const whereTo = ({ intent, observations }: Plan<DrainIntent>): readonly Fact[] =>
  intent.moves.flatMap(({ guest, pinned, to }, at) => {
    if (guest === null) return [];
    return [{ label: guest ?? observations[at]?.label ?? '', value: pinned ? 'moved by HA' : `now on ${to}` }];
  });
