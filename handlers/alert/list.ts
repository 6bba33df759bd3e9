import { exceptionLines } from '../../src/core/alerts/exception-text.ts';
import { expectedOffersInAnswer, offersForEach } from '../../src/core/alerts/expected-offer.ts';
import { alertSince, type Incident, withoutAges } from '../../src/core/alerts/incident.ts';
import { keepOffText } from '../../src/core/alerts/keep-off.ts';
import { readOpenAlerts, SEVERITIES_WORST_FIRST } from '../../src/core/alerts/open-alerts.ts';
import { checkedLines, type OutcomeSummary, summarizeOutcomes } from '../../src/core/alerts/outcome-text.ts';
import { isError } from '../../src/core/alerts/severity.ts';
import type { CardText, Tone } from '../../src/core/chat/card.ts';
import { ALL_CLUSTERS, defineCommand } from '../../src/core/commands/command.ts';
import { asCode, cardText, cardTimeNear } from '../../src/core/text/card-text.ts';
import { countOf } from '../../src/core/text/format.ts';
import { inQuotes } from '../../src/core/text/parts.ts';
import { choiceOption, clusterOption, optional } from '../options/index.ts';

const MAX_LISTED = 50;
/** The end of a list longer than this may be cut off, so its next step stands right below the worst problem. */
const SHORT_LIST = 10;

export const alertList = defineCommand({
  name: 'alert list',
  summary: 'Open problems, and what is silenced',
  examples: ['alert list', 'alert list state:all'],
  options: {
    state: optional(
      choiceOption(['open', 'all'], { summary: 'open (default), or all of the latest', example: 'state:all' }),
    ),
    cluster: clusterOption,
  },
  action: 'alert.list',
  risk: 'read',
  needsCluster: false,
  async answer(options, { alerts, clock, clusters: configured, mayRun, people, root, zone }) {
    const typed = options.cluster?.toLowerCase();
    const named = typed === ALL_CLUSTERS && !configured.includes(typed) ? undefined : typed;
    const filter = named === undefined ? {} : { cluster: named };
    const clusters = configured.filter((name) => named === undefined || name === named);
    const { all, open, keepOff, expected, exceptions } = await readOpenAlerts(alerts, clusters, filter);
    const resolved =
      options.state === 'all' ? await alerts.list({ ...filter, states: ['resolved'], limit: MAX_LISTED + 1 }) : [];
    const incidents = [...all, ...resolved].slice(0, MAX_LISTED);
    const titled = await Promise.all(
      incidents.map(async (incident) => ({ incident, title: (await alerts.card(withoutAges(incident))).title })),
    );
    const names = new Map((await people()).map(({ id, name }) => [id, name]));
    const nameOf = (id: string) => names.get(id) ?? id;
    const showsAllClusters = named === undefined && clusters.length > 1;

    const isListed = (alert: string) => incidents.some(({ id }) => id === alert);
    const judged = await Promise.all(
      clusters.map(async (cluster) => ({
        cluster,
        ...summarizeOutcomes(await alerts.outcomes(cluster), { now: clock.now(), zone }, isListed),
      })),
    );

    const listed = titled.map(({ incident, title }) =>
      incidentLine(incident, title, { showsAllClusters, nameOf, now: clock.now(), zone }),
    );
    const worst = incidents.find(({ isOfHiddenCluster }) => !isOfHiddenCluster);
    const next = worst ? [cardText`Next: ${asCode(`${root}alert show id:${worst.id}`)}`] : [];
    const isLong = listed.length > SHORT_LIST;
    const lines = [...listed.slice(0, 1), ...keepOff.map((order) => keepOffText(order))];
    if (isLong) lines.push(...next);
    lines.push(...listed.slice(1));
    if (all.length > MAX_LISTED) lines.push(`and ${all.length - MAX_LISTED} more, none of them worse`);
    if (resolved.some((one) => !incidents.includes(one))) lines.push('Older resolved alerts are not shown.');
    lines.push(...(showsAllClusters ? clusterSummaryLines(judged, all) : judged.flatMap(({ doubts }) => doubts)));
    lines.push(...checkedLines(judged.map(({ counts }) => counts)));
    lines.push(...expected, ...exceptionLines(exceptions, { now: clock.now(), zone, nameOf }));
    if (!isLong) lines.push(...next);

    const offers = mayRun('alert silence') ? offersForEach(open, expectedOffersInAnswer) : [];
    const details = judged.flatMap(({ unchecked, uncompared }) => [...unchecked, ...uncompared]);
    const card = {
      ...(details.length > 0 && { details }),
      title: titleOf(all, judged),
      tone: toneOf(all, judged),
      lines,
      ...(offers.length > 0 && { offers }),
    };
    if (!showsAllClusters) return card;
    return {
      ...card,
      hints: [cardText`One cluster: ${asCode(`${root}alert list cluster:${worst?.cluster ?? clusters[0] ?? 'NAME'}`)}`],
    };
  },
});

type JudgedCluster = OutcomeSummary & { readonly cluster: string };

function titleOf(open: readonly Incident[], judged: readonly JudgedCluster[]): string {
  if (open.length > 0) return countOf(open.length, 'open problem');
  const headlines = judged.flatMap(({ headline }) => headline ?? []);
  if (headlines.length === 0) return 'No open problems';
  if (judged.length === 1) return `No open alerts, but ${headlines.join()}`;
  return `No open alerts, but ${countOf(headlines.length, 'cluster')} NOT confirmed OK`;
}

function toneOf(open: readonly Incident[], judged: readonly JudgedCluster[]): Tone {
  if (open.some(isError)) return 'bad';
  if (open.length > 0 || judged.some(({ tone }) => tone === 'warning')) return 'warning';
  return judged.every(({ tone }) => tone === 'good') ? 'good' : 'plain';
}

interface LineContext {
  readonly showsAllClusters: boolean;
  readonly nameOf: NameOf;
  readonly now: number;
  readonly zone: string;
}

/** The title is a link to the card of the incident, where the buttons are. */
function incidentLine(
  incident: Incident,
  title: string,
  { showsAllClusters, nameOf, now, zone }: LineContext,
): CardText {
  const { id, severity } = incident;
  if (incident.isOfHiddenCluster) return `${title}: ${severity}`;
  const state = describeState(incident, now, nameOf);
  const about: string[] = [severity];
  if (showsAllClusters) about.push(`cluster ${incident.cluster}`);
  if (state !== 'open') about.push(state);
  return cardText`${{ says: title, to: { alert: id } }}: ${about.join(', ')}, since ${cardTimeNear(alertSince(incident), now, zone)} · ${id}`;
}

/** A line for each cluster, the worst first. `open` must be sorted that way too. */
function clusterSummaryLines(judged: readonly JudgedCluster[], open: readonly Incident[]): readonly CardText[] {
  const rows = judged.map(({ cluster, doubts }) => {
    const own = open.filter((incident) => incident.cluster === cluster);
    const worst = own[0]?.severity;
    const rank = worst ? SEVERITIES_WORST_FIRST.indexOf(worst) : SEVERITIES_WORST_FIRST.length;
    return { cluster, doubts, problems: own.length, worst, rank };
  });
  return rows
    .toSorted((a, b) => a.rank - b.rank || b.problems - a.problems || a.cluster.localeCompare(b.cluster, 'en'))
    .flatMap(({ cluster, doubts, problems, worst }) => {
      const states = worst ? [`${countOf(problems, 'open problem')}, ${worst}`, ...doubts] : doubts;
      return (states.length > 0 ? states : ['no open problem']).map((state) => cardText`Cluster ${cluster}: ${state}`);
    });
}

type NameOf = (id: string) => string;

function describeState({ state, held, acknowledged, snoozed }: Incident, now: number, nameOf: NameOf): string {
  if (state === 'resolved') return 'resolved';
  if (held !== undefined) return held;
  if (snoozed && snoozed.until > now)
    return `snoozed by ${nameOf(snoozed.by)}${snoozed.reason ? `: ${inQuotes(snoozed.reason)}` : ''}`;
  return acknowledged ? `acknowledged by ${nameOf(acknowledged.by)}` : 'open';
}
