import { LOST_CHANGES } from '../../../src/core/changes/common-changes.ts';
import { changesOfPlan } from '../../../src/core/changes/step-changes.ts';
import type { CardText } from '../../../src/core/chat/card.ts';
import type { CardWithOffers } from '../../../src/core/commands/command.ts';
import { guestsNotMovedBack } from '../../../src/core/operations/node/power.ts';
import { wasLeftAlone } from '../../../src/core/plans/own-work.ts';
import type { Plan } from '../../../src/core/plans/plan.ts';
import type { RunRecord } from '../../../src/core/plans/request.ts';
import { asCode, cardText } from '../../../src/core/text/card-text.ts';
import { countOf, listFirstNames } from '../../../src/core/text/format.ts';
import { nameGuests } from '../../../src/core/text/say-once.ts';
import { dangersOf, previewCard, resultCard } from '../../cards/change-cards.ts';
import { describeConcurrency } from '../../guest/migration/downtime.ts';
import { type RoomToMake, wordRoomToMake } from './make-room.ts';

export type ReturnIntent = {
  readonly node: string;
  /** The run that emptied it. */
  readonly drain: string | null;
  /** The steps that undo that drain. Any others are there because of an outage. */
  readonly steps: readonly string[];
  /** The guests that HA moves home by itself, with their names. */
  readonly byHa?: readonly { readonly vmid: number; readonly guest: string }[];
  readonly room?: RoomToMake;
};

export function previewReturn(plan: Plan<ReturnIntent>) {
  const changes = changesOfPlan(plan);
  const guestsOf = (some: readonly { vmid?: number }[]) =>
    (plan.guests ?? []).filter((guest) => some.some(({ vmid }) => vmid === guest.vmid));
  const named = (some: readonly { vmid?: number }[]) =>
    guestsOf(some).flatMap((guest) => (guest.isHidden ? [] : nameGuests([guest])));
  const moves = changes.filter((change) => change.kind === 'move');
  const running = guestsOf(moves.filter(({ running }) => running));
  const offline = running.filter(({ type }) => type === 'lxc');
  const losing = named(plan.risks.filter(({ code }) => LOST_CHANGES.includes(code))).join(', ');

  const lines: CardText[] = [];
  if (changes.some(({ kind }) => kind === 'replication')) lines.push('Bascule enables replication again.');
  if (moves.length === 0) lines.push(plan.isPartial ? 'This moves no guest.' : 'No guest has to move.');
  if (named(moves).length > 0) lines.push(`To ${plan.intent.node}: ${listFirstNames(named(moves), 6)}`);
  if (running.length > offline.length) lines.push('VMs keep running.');
  if (plan.intent.byHa?.length) lines.push('HA moves its own guests back as soon as the maintenance ends.');
  if (changes.some(({ kind }) => kind === 'ha')) lines.push('The HA settings from before the outage are restored.');
  if (losing) lines.push('To keep the changes of a guest, ask again with except: and its name.');
  const room = wordRoomToMake(plan.intent.room);
  lines.push(...room.lines);
  const steps = ownMoves(plan);
  const pace = describeConcurrency({ ...plan, steps }, 'Bascule moves the guests back');
  const containers = listFirstNames(named(offline), 6) || 'containers';
  const card = previewCard(plan, lines, {
    summary: losing ? `Deletes the lost changes of ${losing}.` : undefined,
    dangers: dangersOf('interrupts', offline.length > 0 ? [`Offline while moving: ${containers}.`] : []),
    details: steps.length > 0 ? [...pace, 'You can stop the run at any time.'] : [],
  });
  // A button here would take the place of this plan, so the result has them.
  return room.code ? { ...card, code: room.code } : card;
}

const ownMoves = ({ steps }: Plan) => steps.filter(({ probe }) => probe.kind === 'guest-moved');

export function returnResult(plan: Plan<ReturnIntent>, run: RunRecord): CardWithOffers {
  const { node, byHa = [] } = plan.intent;
  const done = new Set(run.steps.filter((row) => row.state === 'done' && !wasLeftAlone(row)).map(({ name }) => name));
  const movedCount = ownMoves(plan).filter(({ name }) => done.has(name)).length;
  const stayedVmids = run.steps.flatMap((step) => guestsNotMovedBack(step.result));
  const namesOf = (guests: typeof byHa) => [...new Set(guests.map(({ guest }) => guest))].join(', ');
  const arrived = namesOf(byHa.filter(({ vmid }) => !stayedVmids.includes(vmid)));
  const stayed = namesOf(byHa.filter(({ vmid }) => stayedVmids.includes(vmid)));
  const lines: CardText[] = [];
  if (movedCount > 0) lines.push(`${countOf(movedCount, 'guest')} moved back.`);
  if (arrived) lines.push(`HA moved back: ${arrived}.`);
  if (stayed)
    lines.push(cardText`HA did not move back: ${stayed}. An HA rule may prevent that: ${asCode('{root}ha list')}`);
  if (movedCount + byHa.length === 0) lines.push('Bascule moved no guest.');
  for (const { label, value, isInResult } of plan.observations) if (isInResult) lines.push(`${label}: ${value}.`);
  const isWhole = !plan.isPartial && !stayed && movedCount === ownMoves(plan).length;
  const title =
    plan.intent.steps.length === plan.steps.length
      ? `Returned: ${node} takes guests again${isWhole ? '' : ', but NOT all are back'}`
      : `${node} is ${isWhole ? '' : 'only PARTLY '}back to normal`;
  const { lines: toMakeRoom, ...deletions } = wordRoomToMake(plan.intent.room);
  return { ...resultCard(title, run, [...lines, ...toMakeRoom]), ...deletions, tone: isWhole ? 'good' : 'warning' };
}
