import { formatCommandLine, type ParsedCommand } from '../../commands/parse.ts';
import { CLUSTER_OPTION } from '../../commands/registry.ts';
import { toMs } from '../../core/basics/time-units.ts';
import type { Card, CardText, Table } from '../../core/chat/card.ts';
import { type Clock, systemClock } from '../../core/clock.ts';
import { type Answer, type CardWithOffers, type ReadCommand, shownCommandName } from '../../core/commands/command.ts';
import { Failed, plainFailure } from '../../core/failure.ts';
import { asCode, cardText } from '../../core/text/card-text.ts';
import { countOf, linesAtMost, listAtMost } from '../../core/text/format.ts';
import { within } from '../../core/waiting/within.ts';
import { MAX_CLUSTER_BUTTONS } from '../targets/which-cluster.ts';

/** One cluster may keep the answers of the others waiting for this many seconds. */
const TIMEOUT = 6;
/** Up to this many clusters, each has a line of its own. Beyond it, a line is shared, or left to the table. */
const FEW_CLUSTERS = 4;
/** A chat may cut a longer table, so that the last clusters would not be on the card at all without their lines. */
const SHORT_TABLE_ROWS = 50;
const MAX_HEADLINES = 8;

/** What is kept of one cluster's own answer. */
interface ClusterSummary extends Pick<Answer, 'tone' | 'table' | 'private' | 'headlines'> {
  readonly cluster: string;
  readonly text: string;
}

/** Asks several clusters at once. The card has the worst first, and buttons for their whole answers. */
export async function askEveryCluster(
  { command, options }: ParsedCommand & { readonly command: ReadCommand },
  clusters: readonly string[],
  answer: (cluster: string) => Promise<Answer>,
  root: string,
  clock: Clock = systemClock,
): Promise<CardWithOffers> {
  const summaries = await Promise.all(clusters.map((cluster) => summarize(cluster, () => answer(cluster), clock)));
  const sorted = summaries.toSorted(
    (a, b) => rank(b) - rank(a) || a.cluster.localeCompare(b.cluster, 'en', { numeric: true }),
  );
  const troubled = sorted.filter(isTroubled).map(({ cluster }) => cluster);
  const joined = command.everyCluster === 'rows' ? sorted.filter((one) => one.table?.rows.length) : [];
  const table = joinTables(joined);
  const isTableEnough = sorted.length > FEW_CLUSTERS && (table?.rows.length ?? 0) <= SHORT_TABLE_ROWS;
  const isLeftToTable = (one: ClusterSummary) => isTableEnough && !isTroubled(one) && joined.includes(one);
  const name = shownCommandName(command);
  const total = countOf(summaries.length, 'cluster');
  let title = sorted.every(({ tone }) => tone === 'good') ? `No problem on ${total}: ${name}` : `All ${total}: ${name}`;
  if (troubled.length > 0)
    title = `Problems on ${troubled.length} of ${total}: ${listAtMost(troubled, MAX_CLUSTER_BUTTONS)}`;
  const optionsFor = (cluster: string) => ({ ...options, [CLUSTER_OPTION]: cluster });
  const inFull = formatCommandLine(name, optionsFor(sorted[0]?.cluster ?? 'NAME'));
  return {
    title,
    tone: sorted[0]?.tone ?? 'plain',
    lines: [...linesOf(sorted.filter((one) => !isLeftToTable(one))), ...headlinesOf(sorted)],
    table,
    hints: [cardText`One cluster in full: ${asCode(root + inFull)}`],
    offers: sorted.slice(0, MAX_CLUSTER_BUTTONS).map(({ cluster }) => ({
      label: `Cluster ${cluster}`,
      command: command.name,
      options: optionsFor(cluster),
    })),
    private: sorted.some((one) => one.private) || undefined,
  };
}

/** A plain answer is no problem, but it may tell of work, such as updates that wait. */
const RANK_OF_TONE: Readonly<Record<Card['tone'], number>> = { bad: 3, warning: 2, busy: 1, plain: 1, good: 0 };
const rank = ({ tone }: ClusterSummary): number => RANK_OF_TONE[tone];
const isTroubled = ({ tone }: ClusterSummary): boolean => tone === 'bad' || tone === 'warning';

/** Many clusters that say the same share one line. */
function linesOf(summaries: readonly ClusterSummary[]): string[] {
  const byText = Map.groupBy(summaries, ({ text }) => text);
  return summaries.flatMap((summary) => {
    const same = byText.get(summary.text) ?? [];
    if (same.length <= FEW_CLUSTERS) return [`Cluster ${summary.cluster}: ${summary.text}`];
    if (same[0] !== summary) return [];
    return [`Clusters ${same.map(({ cluster }) => cluster).join(', ')}: ${summary.text}`];
  });
}

/** What is wrong in each cluster, as far as there is room. */
function headlinesOf(worstFirst: readonly ClusterSummary[]): readonly CardText[] {
  const lines = worstFirst.flatMap(({ cluster, headlines = [] }) =>
    headlines.map((line) => cardText`${cluster}: ${line}`),
  );
  return linesAtMost(lines, MAX_HEADLINES);
}

/** The cluster is the third column, since the first two are the heading of a row in chat. */
function joinTables(summaries: readonly ClusterSummary[]): Table | undefined {
  const columns = summaries[0]?.table?.columns;
  if (!columns) return undefined;
  const rows = summaries.flatMap(({ cluster, table }) => {
    const problems = new Set(table?.problems);
    return (table?.rows ?? []).map((cells, index) => ({ cluster, cells, isProblem: problems.has(index) }));
  });
  const isDetail = (column: string) => summaries.every(({ table }) => table?.detailColumns?.includes(column));
  return {
    columns: columns.toSpliced(2, 0, 'Cluster'),
    detailColumns: summaries[0]?.table?.detailColumns?.filter(isDetail),
    rows: rows
      .toSorted((a, b) => Number(b.isProblem) - Number(a.isProblem))
      .map(({ cluster, cells }) => cells.toSpliced(2, 0, cluster)),
  };
}

async function summarize(cluster: string, answer: () => Promise<Answer>, clock: Clock): Promise<ClusterSummary> {
  try {
    const card = await within(toMs(TIMEOUT), answer(), clock);
    if (!card) return { cluster, tone: 'bad', text: `No answer. It took longer than ${TIMEOUT} s` };
    const { title, tone, table, headlines } = card;
    return { cluster, tone, table, headlines, private: card.private, text: withoutClusterName(title, cluster) };
  } catch (error) {
    if (!(error instanceof Failed)) throw error;
    const { kind, sent, why } = plainFailure(error.failure);
    // A cluster that lacks what was asked for, such as a proxy or that storage, has no problem.
    if (sent === undefined && kind === 'not-found') return { cluster, tone: 'plain', text: why };
    if (kind === 'unavailable') return { cluster, tone: 'bad', text: `No answer. ${why}` };
    return { cluster, tone: 'warning', text: `Not read. ${why}` };
  }
}

/** Titles name their cluster, but here the line already begins with it. */
const withoutClusterName = (title: string, cluster: string): string => title.replace(`: cluster ${cluster}`, '');
