import type { Card } from '../core/card.ts';
import { type Clock, systemClock } from '../core/clock.ts';
import { type CardWithOffers, type ReadCommand, shownCommandName } from '../core/command.ts';
import { Failed } from '../core/failure.ts';
import { countOf } from '../core/text/format.ts';
import { toMs } from '../core/time-units.ts';

/** One cluster may keep the answers of the others waiting for this many seconds. */
const TIMEOUT = 6;
/** The card has buttons for this many clusters. Its footer says how to see any other. */
const MAX_BUTTONS = 5;

/** The title and tone of one cluster's own answer. */
interface ClusterSummary {
  readonly cluster: string;
  readonly tone: Card['tone'];
  readonly text: string;
}

/** Asks several clusters at once. The card has a line for each, the worst first, and buttons for their whole answers. */
export async function askEveryCluster(
  command: ReadCommand,
  clusters: readonly string[],
  answer: (cluster: string) => Promise<CardWithOffers>,
  root: string,
  // The timeout is for the network, so it runs in real time.
  clock: Clock = systemClock,
): Promise<CardWithOffers> {
  const summaries = await Promise.all(clusters.map((cluster) => summarize(cluster, () => answer(cluster), clock)));
  const sorted = summaries.toSorted((a, b) => rank(b) - rank(a) || a.cluster.localeCompare(b.cluster, 'en'));
  const troubled = sorted.filter((summary) => rank(summary) > 0).map(({ cluster }) => cluster);
  const name = shownCommandName(command);
  const total = countOf(summaries.length, 'cluster');
  let title = `No problem on ${total}: ${name}`;
  if (troubled.length > 0) title = `Problems on ${troubled.length} of ${total}: ${troubled.join(', ')}`;
  return {
    title,
    tone: sorted[0]?.tone ?? 'plain',
    lines: sorted.map(({ cluster, text }) => `Cluster ${cluster}: ${text}`),
    footer: `One cluster in full: ${root}${name} cluster:${sorted[0]?.cluster ?? 'NAME'}`,
    offers: sorted.slice(0, MAX_BUTTONS).map(({ cluster }) => ({
      label: `Cluster ${cluster}`,
      command: command.name,
      options: { cluster },
    })),
  };
}

const RANK_OF_TONE: Readonly<Record<Card['tone'], number>> = { bad: 2, warning: 1, busy: 0, plain: 0, good: 0 };
const rank = ({ tone }: ClusterSummary): number => RANK_OF_TONE[tone];

async function summarize(
  cluster: string,
  answer: () => Promise<CardWithOffers>,
  clock: Clock,
): Promise<ClusterSummary> {
  const noAnswer = (why: string): ClusterSummary => ({ cluster, tone: 'bad', text: `NO answer. ${why}` });
  const timer = new AbortController();
  const timedOut = clock.wait(toMs(TIMEOUT), timer.signal).then(() => noAnswer(`It took longer than ${TIMEOUT} s`));
  try {
    const answered = answer().then(({ title, tone }) => ({ cluster, tone, text: withoutClusterName(title, cluster) }));
    return await Promise.race([timedOut, answered]);
  } catch (error) {
    if (!(error instanceof Failed)) throw error;
    return noAnswer(error.failure.why);
  } finally {
    timer.abort();
  }
}

/** Titles name their cluster, but here the line already begins with it. */
const withoutClusterName = (title: string, cluster: string): string => title.replace(`: cluster ${cluster}`, '');
