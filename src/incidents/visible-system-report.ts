import type { CardText } from '../core/chat/card.ts';
import { type GuestVisibility, redactText, revealsHidden, visibleAdvice } from '../core/people/guest-visibility.ts';
import type { SystemName, SystemReport, SystemTrouble } from '../core/systems/systems.ts';
import { cardTextParts } from '../core/text/card-text.ts';
import { countOf } from '../core/text/format.ts';

/** The summaries of these systems count everybody's guests. */
const SYSTEMS_ABOUT_GUESTS: readonly SystemName[] = ['space', 'web', 'services', 'copies'];

/** Trims the report of a system for a person who may see only some guests. */
export function visibleSystemReport(report: SystemReport, sight: GuestVisibility): SystemReport {
  if (!sight.isLimited) return report;
  const { table, copies, vmSpace } = report;
  const isHidden = (vmid: number | undefined) => vmid !== undefined && sight.hides(vmid);
  const mayShow = (text: CardText) => !revealsHidden(text, sight);
  const troubles = report.troubles
    .filter(({ guest }) => !isHidden(guest?.vmid))
    .map((trouble) => withoutHiddenGuests(trouble, sight));
  const visibleCopies = Object.entries(copies?.guests ?? {}).filter(([vmid]) => !sight.hides(Number(vmid)));
  const needsOwnSummary = SYSTEMS_ABOUT_GUESTS.includes(report.system) || troubles.length < report.troubles.length;
  return {
    ...report,
    state: needsOwnSummary ? summarize(troubles) : report.state,
    troubles,
    copies: copies && { ...copies, guests: Object.fromEntries(visibleCopies) },
    vmSpace: vmSpace && Object.fromEntries(Object.entries(vmSpace).filter(([vmid]) => !sight.hides(Number(vmid)))),
    lines: report.lines?.filter(mayShow),
    // What is unknown stays so, even if its error names a hidden guest.
    unknown: report.unknown?.filter((line) => mayShow(withoutQuotes(line))).map((line) => redactText(line, sight)),
    advice: report.advice?.filter(({ vmid }) => !isHidden(vmid)),
    table: table && { ...table, rows: table.rows.filter((row) => row.every(mayShow)) },
  };
}

const withoutQuotes = (text: CardText): CardText =>
  cardTextParts(text).filter((part) => typeof part === 'string' || !('isQuoted' in part));

const summarize = (troubles: readonly SystemTrouble[]): string =>
  troubles.length > 0 ? countOf(troubles.length, 'problem') : 'OK';

/** Everybody may see the problem of a pool or node, but its lines may name guests. */
function withoutHiddenGuests(trouble: SystemTrouble, sight: GuestVisibility): SystemTrouble {
  const { title, means, next, guests } = trouble;
  return {
    ...trouble,
    title: redactText(title, sight),
    means: means.filter((line) => !revealsHidden(line, sight)),
    next: visibleAdvice(next, sight),
    guests: guests && { ...guests, all: guests.all.filter(({ vmid }) => !sight.hides(vmid)) },
  };
}
