import type { Text } from '../../src/core/card.ts';
import { defineCommand } from '../../src/core/command.ts';
import { type Incident, type Silence, silenceText } from '../../src/core/incident.ts';
import { orderLine } from '../../src/core/keep-off.ts';
import type { Severity } from '../../src/core/news.ts';
import { count } from '../../src/core/text/format.ts';
import { endMoment, momentNear, said } from '../../src/core/text/said.ts';
import { cluster, oneOf, optional } from '../parts/options.ts';

const MOST = 50;
/** The end of a longer list may be cut off, so its next step stands below the worst. */
const SHORT = 10;
/** The worst is looked for among so many, however old it is. */
const ALL = 5000;

export const alertList = defineCommand({
  name: 'alert list',
  summary: 'Open problems, and what is silenced',
  examples: ['alert list', 'alert list state:all'],
  options: {
    state: optional(oneOf(['open', 'all'], { summary: 'open (default), or all of the latest', example: 'state:all' })),
    cluster,
  },
  action: 'alert.list',
  risk: 'read',
  needsCluster: false,
  async answer({ state = 'open', cluster: named }, { alerts, clock, clusters, people, root, zone }) {
    const asked = named?.toLowerCase();
    const where = asked === undefined ? {} : { cluster: asked };
    const of = clusters.filter((one) => asked === undefined || one === asked);
    const all = await alerts.list({ ...where, states: ['open'], limit: ALL });
    const keepOff = (await Promise.all(of.map((one) => alerts.orders(one)))).flatMap((orders) => orders.keepOff);
    const open = worstFirst(all, new Set(keepOff.map(({ alert }) => alert)));
    const over = state === 'all' ? await alerts.list({ ...where, states: ['resolved'], limit: MOST }) : [];
    const incidents = [...open, ...over].slice(0, MOST);
    const silences = (await Promise.all(of.map((one) => alerts.silences(one)))).flat();
    const titles = await Promise.all(incidents.map(async (one) => (await alerts.card(one)).title));
    const names = new Map((await people()).map(({ id, name }) => [id, name]));
    const nameOf = (id: string) => names.get(id) ?? id;
    const isEvery = asked === undefined && of.length > 1;
    const bad = open.some(({ severity }) => severity === 'critical' || severity === 'error');
    const lines = incidents.map((one, n) => incidentLine(one, titles[n]!, { isEvery, nameOf, now: clock.now(), zone }));
    const next = incidents[0] ? [`Next: ${root}alert show id:${incidents[0].id}`] : [];
    const isLong = lines.length > SHORT;
    return {
      title: open.length === 0 ? 'No open problems' : count(open.length, 'open problem'),
      tone: bad ? 'bad' : open.length > 0 ? 'warning' : 'good',
      lines: [
        ...lines.slice(0, 1),
        ...keepOff.map(orderLine),
        ...(isLong ? next : []),
        ...lines.slice(1),
        ...(open.length > MOST ? [`and ${open.length - MOST} more, none of them worse`] : []),
        ...(isEvery ? perCluster(of, open) : []),
        ...silences.map((one) => silenceLine(one, clock.now(), zone, nameOf)),
        ...(isLong ? [] : next),
      ],
      ...(isEvery
        ? { footer: `One cluster: ${root}alert list cluster:${incidents[0]?.cluster ?? of[0] ?? 'NAME'}` }
        : {}),
    };
  },
});

interface Around {
  readonly isEvery: boolean;
  readonly nameOf: NameOf;
  readonly now: number;
  readonly zone: string;
}

/** Its title leads to its card, where the buttons are. */
function incidentLine(incident: Incident, title: string, { isEvery, nameOf, now, zone }: Around): Text {
  const { cluster: of, id, openedAt, severity } = incident;
  const state = stateOf(incident, now, nameOf);
  const about = [severity, ...(isEvery ? [`cluster ${of}`] : []), ...(state === 'open' ? [] : [state])].join(', ');
  return said`${{ says: title, to: { alert: id } }}: ${about}, since ${momentNear(openedAt, now, zone)} · ${id}`;
}

const WORST: readonly Severity[] = ['critical', 'error', 'warning', 'notice', 'info'];

/** Of equally grave ones first that which keeps a node off, then those that nobody has taken up, then the newest. */
function worstFirst(open: readonly Incident[], ordering: ReadonlySet<string>): readonly Incident[] {
  const rank = ({ severity, id, acknowledged, snoozed, held }: Incident): number => {
    const isTakenUp = (acknowledged ?? snoozed ?? held) !== undefined;
    const among = ordering.has(id) ? 0 : 1 + Number(isTakenUp);
    return WORST.indexOf(severity) * 3 + among;
  };
  return open.toSorted((a, b) => rank(a) - rank(b) || b.openedAt - a.openedAt);
}

/** A line for each cluster, the worst first. */
function perCluster(clusters: readonly string[], open: readonly Incident[]): readonly string[] {
  const rows = clusters.map((cluster) => {
    const own = open.filter((incident) => incident.cluster === cluster);
    const worst = Math.min(...own.map(({ severity }) => WORST.indexOf(severity)), WORST.length);
    return { cluster, own, worst };
  });
  return rows
    .toSorted((a, b) => a.worst - b.worst || b.own.length - a.own.length || a.cluster.localeCompare(b.cluster, 'en'))
    .map(({ cluster, own, worst }) =>
      own.length === 0
        ? `Cluster ${cluster}: no open problem`
        : `Cluster ${cluster}: ${count(own.length, 'open problem')}, ${WORST[worst]!}`,
    );
}

type NameOf = (id: string) => string;

function stateOf({ state, held, acknowledged, snoozed }: Incident, now: number, nameOf: NameOf): string {
  if (state === 'resolved') return 'resolved';
  if (held !== undefined) return held;
  if (snoozed && snoozed.until > now)
    return `snoozed by ${nameOf(snoozed.by)}${snoozed.reason ? `: ${snoozed.reason}` : ''}`;
  return acknowledged ? `acknowledged by ${nameOf(acknowledged.by)}` : 'open';
}

function silenceLine(silence: Silence, now: number, zone: string, nameOf: NameOf): Text {
  const { id, until, reason, by, cluster } = silence;
  const end = until === undefined ? 'with no end' : said`until ${endMoment(until, now, zone)}`;
  return said`Silenced ${end} on ${cluster}: ${silenceText(silence)} by ${nameOf(by)}: ${reason} (${id})`;
}
