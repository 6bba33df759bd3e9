import { namesHidden, type Sight, withoutHidden } from '../core/sight.ts';
import type { GuestMarks, SystemName, SystemReport, SystemTrouble } from '../core/systems.ts';
import { count } from '../core/text/format.ts';

/** The report of a system as it is for somebody who may see only some guests. */

/** These speak of guests throughout. In the others a number such as 104 is more likely a disk or a count. */
const ABOUT_GUESTS: readonly SystemName[] = ['space', 'web', 'services', 'copies'];

export function visibleReport(report: SystemReport, sight: Sight): SystemReport {
  if (!sight.isLimited) return report;
  const { marks = {}, table, copies, ...rest } = report;
  const copied = Object.entries(copies?.guests ?? {});
  const isAboutGuests = ABOUT_GUESTS.includes(report.system);
  const isHidden = (vmid: number | null | undefined) => typeof vmid === 'number' && sight.hides(vmid);
  const isFree = (text: string) => !isAboutGuests || !namesHidden(text, sight);
  const own = (texts: readonly string[] | undefined, whose: GuestMarks = []) =>
    texts?.filter((text, n) => (whose[n] ? !isHidden(whose[n]) : isFree(text)));
  const troubles = report.troubles
    .filter(({ guest }) => !isHidden(guest?.vmid))
    .map((trouble) => (isAboutGuests ? withOwnGuests(trouble, sight) : trouble));
  const isStateOfAll = isAboutGuests || troubles.length < report.troubles.length;
  const rows = table?.rows.filter((_, n) => !isHidden(marks.rows?.[n])) ?? [];
  return {
    ...rest,
    state: isStateOfAll ? stateOf(troubles) : report.state,
    troubles,
    copies: copies && { ...copies, guests: Object.fromEntries(copied.filter(([vmid]) => !sight.hides(Number(vmid)))) },
    lines: own(report.lines, marks.lines),
    unknown: own(report.unknown, marks.unknown),
    recovery: own(report.recovery, marks.recovery),
    commands: own(report.commands),
    advice: report.advice?.filter(({ vmid, says }) => (vmid ? !isHidden(vmid) : isFree(says))),
    table: table && { ...table, rows: isAboutGuests ? rows.filter((row) => !isRest(row)) : rows },
  };
}

/** The last row of a table that was cut says how many there are. */
const isRest = ([first = '']: readonly string[]): boolean => first.startsWith('… ');

/** The system’s own words count the guests of everybody. */
const stateOf = (troubles: readonly SystemTrouble[]): string =>
  troubles.length > 0 ? count(troubles.length, 'problem') : 'OK';

/** The trouble of a pool or node is everybody's, but its lines may name guests. */
function withOwnGuests(trouble: SystemTrouble, sight: Sight): SystemTrouble {
  const { title, means, next, commands, guests } = trouble;
  const isFree = (text: string) => !namesHidden(text, sight);
  return {
    ...trouble,
    title: withoutHidden(title, sight),
    means: means.filter(isFree),
    next: withoutHidden(next, sight),
    commands: commands?.filter(isFree),
    guests: guests && { ...guests, all: guests.all.filter(({ vmid }) => !sight.hides(vmid)) },
  };
}
