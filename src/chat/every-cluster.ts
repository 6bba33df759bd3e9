import type { Card } from '../core/card.ts';
import { type Clock, systemClock } from '../core/clock.ts';
import { type Answered, type ReadCommand, shownName } from '../core/command.ts';
import { Failed } from '../core/failure.ts';
import { count } from '../core/text/format.ts';

/** Milliseconds that one cluster may keep the answer of the others waiting. */
const LIMIT = 6000;
/** Buttons of one card; the footer says how to see any other. */
const MOST_BUTTONS = 5;

/** What one cluster says: the title and the tone of its own answer. */
interface Line {
  readonly cluster: string;
  readonly tone: Card['tone'];
  readonly says: string;
}

/** One question to several clusters at once: a line for each, the worst first, and a button for the whole answer. */
export async function askEvery(
  command: ReadCommand,
  clusters: readonly string[],
  answer: (cluster: string) => Promise<Answered>,
  root: string,
  // What a network may take is real time.
  clock: Clock = systemClock,
): Promise<Answered> {
  const lines = await Promise.all(clusters.map((cluster) => lineOf(cluster, () => answer(cluster), clock)));
  const sorted = lines.toSorted((a, b) => rank(b) - rank(a) || a.cluster.localeCompare(b.cluster, 'en'));
  const bad = sorted.filter((line) => rank(line) > 0).map(({ cluster }) => cluster);
  const name = shownName(command);
  return {
    title:
      bad.length === 0
        ? `No problem on ${count(lines.length, 'cluster')}: ${name}`
        : `Problems on ${bad.length} of ${count(lines.length, 'cluster')}: ${bad.join(', ')}`,
    tone: sorted[0]?.tone ?? 'plain',
    lines: sorted.map(({ cluster, says }) => `Cluster ${cluster}: ${says}`),
    footer: `One cluster in full: ${root}${name} cluster:${sorted[0]?.cluster ?? 'NAME'}`,
    offers: sorted.slice(0, MOST_BUTTONS).map(({ cluster }) => ({
      label: `Cluster ${cluster}`,
      command: command.name,
      options: { cluster },
    })),
  };
}

const RANKS: Readonly<Record<Card['tone'], number>> = { bad: 2, warning: 1, busy: 0, plain: 0, good: 0 };
const rank = ({ tone }: Line): number => RANKS[tone];

async function lineOf(cluster: string, answer: () => Promise<Answered>, clock: Clock): Promise<Line> {
  const silent = (why: string): Line => ({ cluster, tone: 'bad', says: `NO answer. ${why}` });
  const answered = new AbortController();
  const late = clock.wait(LIMIT, answered.signal).then(() => silent(`It took longer than ${LIMIT / 1000} s`));
  try {
    return await Promise.race([
      late,
      answer().then(({ title, tone }) => ({ cluster, tone, says: bare(title, cluster) })),
    ]);
  } catch (error) {
    if (!(error instanceof Failed)) throw error;
    return silent(error.failure.why);
  } finally {
    answered.abort();
  }
}

/** Titles name their cluster, and here it stands in front. */
const bare = (title: string, cluster: string): string => title.replace(`: cluster ${cluster}`, '');
