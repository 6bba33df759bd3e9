import type { GuestName } from '../../../src/core/alerts/news.ts';
import { LOST_CHANGES } from '../../../src/core/changes/common-changes.ts';
import { changesOfPlan } from '../../../src/core/changes/step-changes.ts';
import type { CardText, CommandOffer } from '../../../src/core/chat/card.ts';
import type { CardWithOffers } from '../../../src/core/commands/command.ts';
import { goBackAdvice } from '../../../src/core/old-disks/offers.ts';
import { guestsNotMovedBack } from '../../../src/core/operations/node/power.ts';
import { wasLeftAlone } from '../../../src/core/plans/own-work.ts';
import type { Plan } from '../../../src/core/plans/plan.ts';
import type { RunRecord } from '../../../src/core/plans/request.ts';
import { GUEST_NOUN } from '../../../src/core/pve/type-words.ts';
import { asCode, cardText, commandText } from '../../../src/core/text/card-text.ts';
import { countOf } from '../../../src/core/text/format.ts';
import { type GuestOutcome, outcomeRows } from '../../../src/core/text/outcome-rows.ts';
import { nameGuests } from '../../../src/core/text/say-once.ts';
import { namesOfGuests } from '../../../src/core/text/stated.ts';
import { dangersOf, previewCard, resultCard } from '../../cards/change-cards.ts';
import { describeConcurrency } from '../../guest/migration/downtime.ts';
import { describeFact, type OldDisksOfGuest, type ReturnFact, rootBlocksOf } from './facts.ts';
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

/** The guests that the plan moves, as far as the asker may see them, and how each fares meanwhile. */
function movesOf(plan: Plan<ReturnIntent>): readonly GuestOutcome[] {
  const facts: readonly ReturnFact[] = plan.observations;
  const seconds = new Map(facts.flatMap(({ downtime }) => (downtime ? [[downtime.vmid, downtime.seconds]] : [])));
  const moves = changesOfPlan(plan).flatMap((change) => {
    const guest = change.kind === 'move' && plan.guests?.find(({ vmid }) => vmid === change.vmid);
    return guest && !guest.isHidden ? { guest, running: change.running } : [];
  });
  // One figure stands for all containers, so each must have its own.
  const isTimed = moves.every(({ guest, running }) => !running || guest.type !== 'lxc' || seconds.has(guest.vmid));
  return moves.map(({ guest, running }): GuestOutcome => {
    if (!running) return { guest, outcome: { is: 'moves', as: 'stopped' } };
    if (guest.type !== 'lxc') return { guest, outcome: { is: 'moves', as: 'running' } };
    return { guest, outcome: { is: 'moves', as: 'offline', ...(isTimed && { downtime: seconds.get(guest.vmid) }) } };
  });
}

const movesAs =
  (how: string) =>
  ({ outcome }: GuestOutcome) =>
    outcome.is === 'moves' && outcome.as === how;

/** Sorts the facts of a plan into the rows of the guests that stay, the old disks, and the rest. */
function sortFacts({ observations }: Plan<ReturnIntent>) {
  const facts: readonly ReturnFact[] = observations;
  const stays = facts.flatMap(({ stay, value }) => (stay ? { ...stay, why: `${value}.` } : []));
  const kept = facts.flatMap(({ oldDisks }) => oldDisks ?? []);
  const rowsOf = (some: typeof stays) =>
    outcomeRows(
      some.map(({ cause, guest, isDown, on, why }) => ({
        guest,
        outcome: isDown ? { is: 'stays-down' } : { is: 'stays', on },
        cause,
        why,
      })),
    );
  // Those that wait for their old disks keep a row of their own, since that cause must not go to Details.
  const rows = [rowsOf(stays.filter(({ goesBack }) => goesBack)), rowsOf(stays.filter(({ goesBack }) => !goesBack))];
  return {
    stays,
    kept,
    others: facts.filter(({ stay, oldDisks }) => !stay && !oldDisks),
    lines: rows.flatMap(({ lines }) => lines),
    details: [
      ...rows.flatMap(({ details }) => details),
      ...facts.filter(({ oldDisks }) => oldDisks).map((fact) => `${describeFact(fact)}.`),
      ...rootBlocksOf(facts),
    ],
  };
}

const namesOf = (some: readonly { readonly guest: GuestName }[]) => namesOfGuests(some.map(({ guest }) => guest));

function oldDisksLines(node: string, kept: readonly OldDisksOfGuest[]): CardText[] {
  if (kept.length === 0) return [];
  const holding = (what: OldDisksOfGuest['holds']) => kept.filter(({ holds }) => holds === what);
  const whose = kept.length > 2 ? `${kept.length} restored guests` : namesOf(kept);
  const changes = holding('nothing-more').length < kept.length ? ', with changes that no backup has' : '';
  const [only, maybe] = [holding('only-copy'), holding('maybe-only-copy')];
  return [
    cardText`${node} keeps the old disks of ${whose}${changes}.`,
    ...(only.length > 0 ? [cardText`Among them is the only copy of a disk of ${namesOf(only)}.`] : []),
    ...(maybe.length > 0 ? [cardText`Those of ${namesOf(maybe)} may be the only copy of their data.`] : []),
  ];
}

/** Plans of 0.16.0 name these guests in none of their dangers. */
function summarizeUnnamedLosses({ guests = [], risks }: Plan<ReturnIntent>): string | undefined {
  const unnamed = risks.filter(({ code, brief }) => LOST_CHANGES.includes(code) && brief === undefined);
  const losing = guests.filter(({ vmid, isHidden }) => !isHidden && unnamed.some((danger) => danger.vmid === vmid));
  return losing.length > 0 ? `Deletes the lost changes of ${nameGuests(losing)}.` : undefined;
}

export function previewReturn(plan: Plan<ReturnIntent>) {
  const { byHa = [], node, room } = plan.intent;
  const changes = changesOfPlan(plan);
  const has = (kind: string) => changes.some((change) => change.kind === kind);
  const moves = movesOf(plan);
  const offline = outcomeRows(moves.filter(movesAs('offline')));
  const online = outcomeRows(moves.filter((move) => !movesAs('offline')(move)));
  const facts = sortFacts(plan);
  const isHiddenContainer = (vmid: number) =>
    plan.guests?.some((guest) => guest.vmid === vmid && guest.isHidden && guest.type === 'lxc');
  const interruptsHidden = changes.some((one) => one.kind === 'move' && one.running && isHiddenContainer(one.vmid));

  const lines = [...online.lines, ...facts.lines];
  if (!has('move')) lines.unshift(plan.isPartial ? 'This moves no guest.' : 'No guest has to move.');
  if (byHa.length > 0) lines.push('HA moves its own guests back as soon as the maintenance ends.');
  lines.push(...oldDisksLines(node, facts.kept));
  const closing = facts.kept.filter(
    ({ guest, hasReadableFiles }) => hasReadableFiles && moves.some((move) => move.guest.vmid === guest.vmid),
  );
  if (closing.length > 0)
    lines.push(
      cardText`After the move, ${asCode(`from:${node}:live`)} no longer reads the old files of ${namesOf(closing)}. Copy what you need first.`,
    );

  const details: CardText[] = [];
  if (has('replication')) details.push('Bascule enables replication again.');
  if (has('ha')) details.push('The HA settings from before the outage are restored.');
  if (plan.risks.some(({ code }) => LOST_CHANGES.includes(code)))
    details.push('To keep the changes of a guest, ask again with except: and its name.');
  // A button to make room would take the place of this plan, so only the result has them.
  details.push(...offline.details, ...online.details, ...facts.details, ...wordRoomToMake(room).lines);
  const steps = ownMoves(plan);
  if (steps.length > 0)
    details.push(
      ...describeConcurrency({ ...plan, steps }, 'Bascule moves the guests back'),
      'You can stop the run at any time.',
    );
  const hidden = interruptsHidden ? ['Containers that you may not see are offline while they move.'] : [];
  return previewCard(plan, lines, {
    summary: summarizeUnnamedLosses(plan),
    dangers: dangersOf('interrupts', [...offline.lines, ...hidden]),
    facts: facts.others,
    details,
  });
}

const ownMoves = ({ steps }: Plan) => steps.filter(({ probe }) => probe.kind === 'guest-moved');

export function returnResult(plan: Plan<ReturnIntent>, run: RunRecord): CardWithOffers {
  const { node, byHa = [] } = plan.intent;
  const done = new Set(run.steps.filter((row) => row.state === 'done' && !wasLeftAlone(row)).map(({ name }) => name));
  const moved = ownMoves(plan).filter(({ name }) => done.has(name));
  const movedVmids = changesOfPlan({ steps: moved }).flatMap((change) => (change.kind === 'move' ? change.vmid : []));
  const off = movesOf(plan).filter((move) => movesAs('stopped')(move) && movedVmids.includes(move.guest.vmid));
  const stayedVmids = run.steps.flatMap((step) => guestsNotMovedBack(step.result));
  const listOf = (guests: typeof byHa) => [...new Set(guests.map(({ guest }) => guest))].join(', ');
  const arrived = listOf(byHa.filter(({ vmid }) => !stayedVmids.includes(vmid)));
  const stayed = listOf(byHa.filter(({ vmid }) => stayedVmids.includes(vmid)));
  const facts = sortFacts(plan);

  const lines: CardText[] = [];
  if (moved.length > 0)
    lines.push(
      cardText`${countOf(moved.length, 'guest')} moved back.${off.length > 0 ? cardText` Still off: ${namesOf(off)}` : ''}`,
    );
  if (arrived) lines.push(`HA moved back: ${arrived}.`);
  if (stayed)
    lines.push(cardText`HA did not move back: ${stayed}. An HA rule may prevent that: ${asCode('{root}ha list')}`);
  if (moved.length + byHa.length === 0) lines.push('Bascule moved no guest.');
  lines.push(...facts.lines);
  for (const fact of facts.others) if (fact.isInResult) lines.push(`${describeFact(fact)}.`);
  lines.push(...oldDisksLines(node, facts.kept));

  const isWhole = !plan.isPartial && !stayed && moved.length === ownMoves(plan).length;
  const title =
    plan.intent.steps.length === plan.steps.length
      ? `Returned: ${node} takes guests again${isWhole ? '' : ', but NOT all are back'}`
      : `${node} is ${isWhole ? '' : 'only PARTLY '}back to normal`;
  const next = nextAfterReturn(node, facts);
  const room = wordRoomToMake(plan.intent.room);
  const deletions = (room.offers ?? []).map((offer): CommandOffer => ({ ...offer, isInDetails: true }));
  const offers = [...(next?.offers ?? []), ...deletions];
  const details = [...facts.details, ...room.lines];
  return {
    ...resultCard(title, run, next ? [...lines, next.says] : lines),
    ...(details.length > 0 && { details }),
    ...(offers.length > 0 && { offers }),
    tone: isWhole ? 'good' : 'warning',
  };
}

/** A guest that is down comes first. Freeing space is never the step while old disks are there: they may be what fills it. */
function nextAfterReturn(node: string, { kept, stays }: ReturnType<typeof sortFacts>) {
  const waiting = stays.find(({ goesBack }) => goesBack)?.guest;
  if (waiting) {
    const { says, command } = goBackAdvice({ ...waiting, node });
    return { says: cardText`Next: ${says}`, offers: [command] };
  }
  const stranded = stays.find(({ isStranded }) => isStranded)?.guest;
  if (stranded) {
    const { type, vmid } = stranded;
    const [command, options] = [`${GUEST_NOUN[type]} recover`, { vmid: String(vmid) }];
    const offer: CommandOffer = { label: `Start ${vmid} where its disks are`, style: 'primary', command, options };
    return {
      says: cardText`Next: start ${vmid} where its disks are: ${commandText(command, options)}`,
      offers: [offer],
    };
  }
  if (kept[0]) {
    const { alert } = kept[0];
    const where = alert
      ? [{ says: `alert ${alert}`, to: { alert } }]
      : cardText`their alert, from ${commandText('alert list')}`;
    return { says: cardText`Next: decide about those disks in ${where}.`, offers: [] };
  }
  if (stays.length === 0) return undefined;
  return { says: cardText`Next: resolve what Details names, then ${commandText('node return', { node })}`, offers: [] };
}
