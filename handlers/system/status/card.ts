import { adviceLines, nextStep } from '../../../src/core/alerts/advice.ts';
import { severityRank } from '../../../src/core/alerts/severity.ts';
import { toMs } from '../../../src/core/basics/time-units.ts';
import type { Card, CardText, Table } from '../../../src/core/chat/card.ts';
import type { ReadContext } from '../../../src/core/commands/command.ts';
import type { ReportTable, SystemTrouble } from '../../../src/core/systems/systems.ts';
import { improvementText } from '../../../src/core/systems/systems.ts';
import { asCode, cardText, cardTextAsString, cardTimeNear, untyped } from '../../../src/core/text/card-text.ts';
import { countOf, formatAge, linesAtMost, listAtMost } from '../../../src/core/text/format.ts';
import { joinText } from '../../../src/core/text/parts.ts';
import { GRADE_TONES, needsAttention, type SystemStatus, systemStatusLine } from './grades.ts';
import { SYSTEM_DESCRIPTIONS } from './names.ts';

/** The card of `system show`: the gravest trouble in full, some more by name, then the state of the rest. */

const MAX = { troubles: 6, guests: 8, unknown: 4, lines: 10, advice: 8, rows: 12, commands: 8 };

/** The vmids that the asker may see, or undefined where the cluster did not list its guests. */
type Visible = ReadonlySet<number> | undefined;

/** `statuses` are the reports of one system, the worst first. */
export function systemCard(statuses: readonly SystemStatus[], visible: Visible, context: ReadContext): Card {
  const [worst] = statuses;
  if (!worst) throw new Error('The card of a system needs at least one report');
  const reports = statuses.map(({ report }) => report);
  const troubles = reports
    .flatMap((report) => report.troubles)
    .sort((a, b) => severityRank(b.severity) - severityRank(a.severity));
  const named = troubles.slice(0, MAX.troubles);
  const [gravest, ...others] = named;

  // Somebody who asks about pools is not answered with the title of the shares.
  const isJoint = statuses.length > 1 && statuses.every(({ says }) => says.startsWith('OK'));
  const title = isJoint ? SYSTEM_DESCRIPTIONS[worst.report.system].title : worst.report.title;
  const lines: CardText[] = [];
  for (const { report, age, isOld } of statuses) {
    if (isOld) lines.push(`Answers about ${report.title} are up to ${formatAge(age)} old: it may be different now.`);
  }
  lines.push(...troubleLines(troubles, visible, context));
  const unknown = reports.flatMap((report) => report.unknown ?? []).map((why) => cardText`Unknown: ${untyped(why)}`);
  lines.push(...linesAtMost(unknown, MAX.unknown));
  for (const status of statuses) {
    const { report } = status;
    if (isJoint || report !== worst.report) lines.push(systemStatusLine(status));
    lines.push(...linesAtMost(report.lines ?? [], MAX.lines));
  }

  // A card has room for one table, so the others become lines.
  const withTable = reports.find(({ table }) => table?.rows.length);
  const background: CardText[] = [];
  for (const report of reports) {
    if (report.table && report !== withTable) background.push(...linesAtMost(asLines(report.table), MAX.lines));
  }
  const advice = reports.flatMap((report) => report.advice ?? []);
  const improvements = advice.map((item) => cardText`To improve: ${improvementText(item)}`);
  background.push(...linesAtMost(improvements, MAX.advice));

  const details = others.map((trouble) =>
    joinText([cardText`${trouble.title}.`, ...meaningLines(trouble, visible), nextStep(trouble.next)], ' '),
  );
  if (gravest) details.push(...background);
  else lines.push(...background);
  const keys = [...named, ...advice.slice(0, MAX.advice)].map(({ key }) => key);
  if (keys.length > 0)
    details.push(`If this is intended, add these keys to systems.ignore in the config: ${keys.join(', ')}`);

  const commands = [
    gravest?.next.shell?.map(cardTextAsString) ?? [],
    ...reports.map((report) => report.commands ?? []),
  ];
  const flaw = needsAttention(worst.grade) ? undefined : worst.report.flaw;
  const says = flaw ?? (isJoint ? 'OK' : worst.says);
  const separator = says.startsWith('OK') ? ' ' : ', ';
  return {
    title: `${title}${separator}${says}: cluster ${context.reader.name}`,
    tone: flaw ? 'warning' : GRADE_TONES[worst.grade],
    nodes: troubles.flatMap(({ nodes = [] }) => nodes),
    lines,
    table: withTable?.table && shortenTable(withTable.table),
    code: commands
      .filter((block) => block.length > 0)
      .map((block) => linesAtMost(block, MAX.commands, (more) => `# ${more}`).join('\n')),
    details,
    footer: statuses.map(({ report, age }) => `${report.title} checked ${formatAge(age)} ago`).join(' · '),
  };
}

function troubleLines(
  troubles: readonly SystemTrouble[],
  visible: Visible,
  { clock, root, zone }: ReadContext,
): CardText[] {
  const [gravest, ...others] = troubles.slice(0, MAX.troubles);
  if (!gravest) return [];
  const headline = ({ title, since }: SystemTrouble) =>
    cardText`${title}, since ${cardTimeNear(toMs(since), clock.now(), zone)}`;
  const lines: CardText[] = [headline(gravest), ...meaningLines(gravest, visible), ...adviceLines(gravest.next)];
  for (const trouble of others) lines.push(cardText`Also: ${headline(trouble)}`);
  const unnamed = troubles.length - MAX.troubles;
  if (unnamed > 0) lines.push(cardText`And ${countOf(unnamed, 'more problem')}: ${asCode(`${root}alert list`)}`);
  return lines;
}

function meaningLines({ means, guests }: SystemTrouble, visible: Visible): readonly CardText[] {
  if (!guests?.all.length) return means;
  if (!visible) return [...means, `${guests.says}: not shown, the cluster does not list its guests now.`];
  const names = guests.all
    .filter(({ vmid }) => visible.has(vmid))
    .map(({ vmid, name = '' }) => `${vmid} ${name}`.trim());
  if (names.length === 0) return means;
  return [...means, `${guests.says}: ${listAtMost(names, MAX.guests)}.`];
}

function asLines({ columns, rows }: ReportTable): readonly string[] {
  const labels = columns.map((column, index) => (index === 0 ? column : column.toLowerCase()));
  return rows.map((row) => {
    const cells: string[] = [];
    for (const [index, cell] of row.entries()) {
      if (cell) cells.push(`${labels[index] ?? ''} ${cardTextAsString(cell)}`);
    }
    return cells.join(', ');
  });
}

/** The last row does not say how many are left out, since monitoring may have cut the table before. */
function shortenTable({ columns, rows }: ReportTable): Table {
  const shownRows = rows.slice(0, MAX.rows).map((row) => row.map(cardTextAsString));
  if (rows.length > MAX.rows) shownRows.push(columns.map((_, index) => (index === 0 ? '… more' : '')));
  return { columns, rows: shownRows };
}
