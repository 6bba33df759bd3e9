import {
  type GuestVisibility,
  mentionsHiddenGuest,
  redactText,
  revealsHidden,
  visibleAdvice,
} from '../core/guest-visibility.ts';
import type { GuestOfEachEntry, SystemName, SystemReport, SystemTrouble } from '../core/systems.ts';
import { countOf } from '../core/text/format.ts';

/** The reports of these systems speak of guests throughout. In others, a number such as 104 is more likely a disk or a count. */
const SYSTEMS_ABOUT_GUESTS: readonly SystemName[] = ['space', 'web', 'services', 'copies'];

/** Trims the report of a system for a person who may see only some guests. */
export function visibleSystemReport(report: SystemReport, sight: GuestVisibility): SystemReport {
  if (!sight.isLimited) return report;
  const { marks = {}, table, copies, ...rest } = report;
  const isAboutGuests = SYSTEMS_ABOUT_GUESTS.includes(report.system);
  const isHidden = (vmid: number | null | undefined) => typeof vmid === 'number' && sight.hides(vmid);
  /** A text that is marked with a guest is judged by that guest, and any other by its words. */
  const mayShow = (text: string, vmid: number | null | undefined): boolean => {
    if (vmid) return !isHidden(vmid);
    return !isAboutGuests || !mentionsHiddenGuest(text, sight);
  };
  const visibleTexts = (texts: readonly string[] | undefined, vmids: GuestOfEachEntry = []) =>
    texts?.filter((text, index) => mayShow(text, vmids[index]));

  const troubles = report.troubles
    .filter(({ guest }) => !isHidden(guest?.vmid))
    .map((trouble) => withoutHiddenGuests(trouble, sight));
  let rows = table?.rows.filter((_, index) => !isHidden(marks.rows?.[index])) ?? [];
  if (isAboutGuests) rows = rows.filter((row) => !isOverflowRow(row));
  const visibleCopies = Object.entries(copies?.guests ?? {}).filter(([vmid]) => !sight.hides(Number(vmid)));
  // The system's own summary counts everybody's guests.
  const needsOwnSummary = isAboutGuests || troubles.length < report.troubles.length;
  return {
    ...rest,
    state: needsOwnSummary ? summarize(troubles) : report.state,
    troubles,
    copies: copies && { ...copies, guests: Object.fromEntries(visibleCopies) },
    lines: visibleTexts(report.lines, marks.lines),
    unknown: visibleTexts(report.unknown, marks.unknown),
    recovery: visibleTexts(report.recovery, marks.recovery),
    commands: visibleTexts(report.commands),
    advice: report.advice?.filter(({ vmid, says }) => mayShow(says, vmid)),
    table: table && { ...table, rows },
  };
}

/** The last row of a table that was cut says how many more there are. */
const isOverflowRow = ([first = '']: readonly string[]): boolean => first.startsWith('… ');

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
