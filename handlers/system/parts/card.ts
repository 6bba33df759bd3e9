import type { Card, Table, Text } from '../../../src/core/card.ts';
import type { ReadContext } from '../../../src/core/command.ts';
import { weight } from '../../../src/core/severity.ts';
import type { SystemTrouble } from '../../../src/core/systems.ts';
import { count, span } from '../../../src/core/text/format.ts';
import { momentNear, said } from '../../../src/core/text/said.ts';
import { type Standing, TONES } from './standing.ts';

/** The answer to `system show`: the gravest trouble in full, some more by name, then how the rest is. */

const MOST = { troubles: 6, guests: 8, unknown: 4, lines: 10, advice: 8, rows: 12, commands: 8 };

/** Guests that the asker may see; undefined: the cluster did not list them. */
type Visible = ReadonlySet<number> | undefined;

/** `found`: the reports of one system, the worst first. */
export function cardOf(found: readonly Standing[], visible: Visible, context: ReadContext): Card {
  const { clock, reader, root, zone } = context;
  const worst = found[0]!;
  const reports = found.map(({ report }) => report);
  const troubles = reports.flatMap((report) => report.troubles).sort((a, b) => weight(b.severity) - weight(a.severity));
  const named = troubles.slice(0, MOST.troubles);
  const [first, ...others] = named;
  const left = troubles.length - named.length;
  const since = (one: SystemTrouble) => said`${one.title}, since ${momentNear(one.since * 1000, clock.now(), zone)}`;
  const unknown = reports.flatMap((report) => report.unknown ?? []).map((why) => `UNKNOWN: ${why}`);
  const advice = reports.flatMap((report) => report.advice ?? []);
  const toImprove = some(
    advice.map(({ says, next }) => `To improve: ${says.replace(/\.$/, '')}. To fix: ${next}`),
    MOST.advice,
  );
  const tabled = reports.find(({ table }) => table?.rows.length);
  // A card has room for one table.
  const untabled = reports.flatMap((one) => (one.table && one !== tabled ? some(asLines(one.table), MOST.lines) : []));
  const besides = [...untabled, ...toImprove];
  const commands = [first?.commands ?? [], ...reports.map((report) => report.commands ?? [])];
  const keys = [...named, ...advice.slice(0, MOST.advice)].map(({ key }) => key);
  return {
    title: `${worst.report.title}${worst.says.startsWith('OK') ? '' : ','} ${worst.says}: cluster ${reader.name}`,
    tone: TONES[worst.grade],
    lines: [
      ...found
        .filter(({ isOld }) => isOld)
        .map(({ report, age }) => `Answers about ${report.title} are up to ${span(age)} OLD: it may be different now.`),
      ...(first ? [since(first), ...meaning(first, visible), `Next: ${first.next}`] : []),
      ...others.map((one): Text => said`Also: ${since(one)}`),
      ...(left > 0 ? [`And ${count(left, 'more problem')}: ${root}alert list`] : []),
      ...some(unknown, MOST.unknown),
      ...found.flatMap(({ report, says }) => [
        ...(report === worst.report ? [] : [`${report.title}: ${says}`]),
        ...some(report.lines ?? [], MOST.lines),
      ]),
      ...(first ? [] : besides),
    ],
    ...(tabled?.table ? { table: shortened(tabled.table) } : {}),
    code: commands.filter((lines) => lines.length > 0).map((lines) => some(lines, MOST.commands, '# ').join('\n')),
    details: [
      ...others.map((one) => [`${one.title}.`, ...meaning(one, visible), `Next: ${one.next}`].join(' ')),
      ...(first ? besides : []),
      ...(keys.length > 0 ? [`Wanted so? Keys for systems.ignore in the config: ${keys.join(', ')}`] : []),
    ],
    footer: found.map(({ report, age }) => `${report.title} checked ${span(age)} ago`).join(' · '),
  };
}

function meaning({ means, guests }: SystemTrouble, visible: Visible): readonly string[] {
  if (!guests?.all.length) return means;
  if (!visible) return [...means, `${guests.says}: not shown, the cluster does not list its guests now.`];
  const names = guests.all
    .filter(({ vmid }) => visible.has(vmid))
    .map(({ vmid, name = '' }) => `${vmid} ${name}`.trim());
  return names.length > 0 ? [...means, `${guests.says}: ${some(names, MOST.guests).join(', ')}.`] : means;
}

const some = (all: readonly string[], most: number, mark = ''): readonly string[] =>
  all.length > most ? [...all.slice(0, most), `${mark}… ${all.length - most} more`] : all;

const asLines = ({ columns, rows }: Table): readonly string[] =>
  rows.map((row) =>
    row
      .flatMap((cell, at) => (cell ? [`${(at === 0 ? columns[at] : columns[at]?.toLowerCase()) ?? ''} ${cell}`] : []))
      .join(', '),
  );

/** Without a number: monitoring may have cut it before. */
function shortened({ columns, rows }: Table): Table {
  const more = rows.length > MOST.rows ? [columns.map((_, at) => (at === 0 ? '… more' : ''))] : [];
  return { columns, rows: [...rows.slice(0, MOST.rows), ...more] };
}
