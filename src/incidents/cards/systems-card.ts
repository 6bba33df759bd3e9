import { adviceLines, nextStep } from '../../core/alerts/advice.ts';
import type { News } from '../../core/alerts/news.ts';
import { severityRank } from '../../core/alerts/severity.ts';
import type { Card, CardText, CommandOffer } from '../../core/chat/card.ts';
import { SITE_LINK_CUT, SYSTEM_NAMES, type SystemName } from '../../core/systems/systems.ts';
import { cardText, cardTextAsString } from '../../core/text/card-text.ts';
import { codeBlock, inDetails } from '../../core/text/folded.ts';
import { countOf, listFirstNames } from '../../core/text/format.ts';
import { joinText } from '../../core/text/parts.ts';
import { newsHeadline } from '../grouping/ending.ts';
import { affectsAllNodes, mayBeNetworkFault } from '../grouping/system-groups.ts';
import { shellBlock, titleOf } from '../news-text.ts';
import { describeNewsSubject, endedGroupTitle, isKeptOff, membersTable } from './group-card.ts';

/** Several problems of the systems under the guests share this card: their likely cause, what they mean, and what to do. */

/** Up to this many problems are described one by one. Of more, only the most severe of each kind is. */
const MAX_DESCRIBED = 3;
/** A shorter text may stand once for each problem. */
const LONG_TEXT = 60;

interface LikelyCause {
  readonly title: string;
  readonly explanation: string;
  readonly next: string;
}

export function systemsCard(members: readonly News[]): Pick<Card, 'title' | 'lines' | 'table' | 'code'> {
  const open = sortCausesFirst(members.filter(({ phase }) => phase !== 'ends'));
  const ended = members.filter(({ phase }) => phase === 'ends');
  const { table, headlines } = tableOf([...open, ...ended]);
  if (open.length === 0) return { title: endedTitle(sortCausesFirst(ended)), lines: headlines, table };

  // Guests that went down together would all say the same.
  const isFew = open.length <= MAX_DESCRIBED && open.filter(({ kind }) => kind === 'guest-down').length < 2;
  const described = isFew ? open : firstOfEachKind(open);
  const worst = open.reduce((most, news) => (severityRank(news.severity) > severityRank(most.severity) ? news : most));
  const cause = findLikelyCause(open);
  const withOwnSteps = cause ? urgentProblems(open, worst) : described;
  const steps = withOwnSteps.slice(0, MAX_DESCRIBED).filter(({ advice }) => advice);
  const { orders = [], others = [] } = Object.groupBy(steps, (news) => (isKeptOff(news) ? 'orders' : 'others'));
  // The card has one step, which is that of the likely cause if there is one.
  const shown = [...orders, ...others.slice(0, cause ? 0 : 1)];
  const later = others.filter((news) => !shown.includes(news));

  const alike = groupAlike(described, describeInFull);
  const lines = isFew ? linesOfFew(alike) : described.map((news) => describeKind(news, open));
  if (cause) {
    lines.unshift(`These began together. Likely cause: ${cause.explanation}.`);
    lines.push(nextStep({ id: 'check-network', says: cause.next, needs: [] }));
  }
  lines.push(...shown.flatMap(({ advice }) => adviceLines(advice)));
  lines.push(...later.flatMap(({ advice }) => adviceLines(advice, cause ? 'Then: ' : undefined)).map(inDetails));
  lines.push(...(shellBlock(later) ?? []).map((block) => codeBlock(block)), ...headlines);

  let title = titleOf(worst);
  if (cause && !isSiteLink(worst)) title = `${cause.title}: ${title}`;
  if (open.length > 1) title += `, and ${countOf(open.length - 1, 'more problem')}`;
  return {
    title,
    lines,
    code: shellBlock(shown),
    table: isFew && alike.length === open.length && ended.length === 0 ? undefined : table,
  };
}

function endedTitle(ended: readonly News[]): string {
  if (ended.some(({ unseen }) => unseen)) return endedGroupTitle(ended);
  return `Resolved: ${listFirstNames([...new Set(ended.map(describeNewsSubject))], 2)}`;
}

function firstOfEachKind(problems: readonly News[]): readonly News[] {
  const byKind = Map.groupBy(problems, ({ kind }) => kind);
  return [...byKind.values()].flatMap((sameKind) => sameKind.slice(0, 1));
}

/** These problems keep their own next step beside that of the likely cause. */
function urgentProblems(open: readonly News[], worst: News): readonly News[] {
  const urgent = open.filter(affectsAllNodes);
  if (worst.severity === 'critical') urgent.unshift(worst);
  return [...new Set(urgent)].filter((news) => !isSiteLink(news));
}

type Alike = readonly [first: News, ...others: News[]];

/** Long texts that differ only in their guests and figures, such as the numbers of nodes, say the same. */
function groupAlike(problems: readonly News[], textOf: (news: News) => CardText): Alike[] {
  const groups = Map.groupBy(problems, (news) => {
    const text = cardTextAsString(textOf(news));
    return text.length < LONG_TEXT
      ? news
      : text.replace(/\b\d{3,9} [\w.-]+|\d[\d.:]*(?: (?:s|min|h|days?|[KMGT]iB)\b)?/g, '');
  });
  return [...groups.values()].flatMap(([first, ...others]): Alike[] => (first ? [[first, ...others]] : []));
}

/** A row points to an earlier one that says the same, and Details has its own words. */
function tableOf(members: readonly News[]) {
  const earlier = new Map(
    groupAlike(members, newsHeadline).flatMap(([first, ...others]) => others.map((news) => [news, first] as const)),
  );
  const rows = members.map((news) => {
    const like = earlier.get(news);
    return [describeNewsSubject(news), like ? `like ${describeNewsSubject(like)}` : newsHeadline(news)];
  });
  return { table: membersTable(rows), headlines: [...earlier.keys()].map(newsHeadline).map(inDetails) };
}

const withMore = (title: CardText, moreCount: number): CardText =>
  cardText`${title}${moreCount > 0 ? ` (and ${moreCount} more)` : ''}.`;

const describeInFull = ({ title, lines }: News, moreCount = 0): CardText =>
  joinText([withMore(title, moreCount), ...lines], ' ');

function linesOfFew(groups: readonly Alike[]): CardText[] {
  return groups.flatMap(([first, ...others]) => {
    // The title of the card is that of a single problem.
    if (groups.length === 1 && others.length === 0) return first.lines;
    return [describeInFull(first, others.length), ...others.map((news) => inDetails(describeInFull(news)))];
  });
}

function describeKind({ kind, title, lines }: News, open: readonly News[]): CardText {
  const moreCount = open.filter((news) => news.kind === kind).length - 1;
  return joinText([withMore(title, moreCount), ...lines.slice(0, 1)], ' ');
}

/** Other systems depend on these, so their problems come first. */
const NETWORK_LAYERS: readonly News['kind'][] = [
  'network-trouble',
  'network-ok',
  'vpn-trouble',
  'vpn-ok',
  'link-down',
  'link-up',
];

function layerRank({ kind }: News): number {
  const index = NETWORK_LAYERS.indexOf(kind);
  return index < 0 ? NETWORK_LAYERS.length : index;
}

const sortCausesFirst = (problems: readonly News[]): News[] =>
  problems.toSorted((a, b) => layerRank(a) - layerRank(b) || severityRank(b.severity) - severityRank(a.severity));

const affectedNodes = (problems: readonly News[]): string[] =>
  [...new Set(problems.flatMap(({ node, facts }) => node ?? facts?.nodes ?? []))].sort();

const isSiteLink = ({ incident }: News): boolean => incident === SITE_LINK_CUT;

/** Returns undefined where nothing points at the network: three Ceph disks may as well have one controller. */
function findLikelyCause(open: readonly News[]): LikelyCause | undefined {
  const suspects = open.filter(mayBeNetworkFault);
  const [first] = suspects;
  if (!first || suspects.length < 2) return undefined;
  if (suspects.some(isSiteLink)) {
    return {
      title: 'Likely the site link',
      explanation: 'the link between the sites',
      next: 'check the line between the sites first, or call its provider.',
    };
  }

  // Addresses and links become unreachable behind a cut tunnel too, but the leg of a bond does not.
  const bondLegs = suspects.filter(({ facts }) => facts?.local !== undefined);
  if (bondLegs.length === 0 && suspects.some(({ kind }) => kind === 'vpn-trouble')) {
    return {
      title: 'Likely the VPN',
      explanation: 'the VPN, or the line below it',
      next: 'check the line and the VPN service at both ends first.',
    };
  }

  const nodes = affectedNodes(bondLegs.length > 0 ? bondLegs : suspects);
  const hasNetworkProblem = layerRank(first) < NETWORK_LAYERS.length;
  const isOneKind = suspects.every(({ kind }) => kind === first.kind);
  if (!hasNetworkProblem && (isOneKind || nodes.length < 2)) return undefined;

  const [node] = nodes;
  if (node !== undefined && nodes.length === 1) {
    if (suspects.some(affectsAllNodes)) return undefined;
    return {
      title: `Likely the network of ${node}`,
      explanation: `a cable, network card or switch port of ${node}`,
      next: `check the cables and switch ports of ${node} first.`,
    };
  }
  return {
    title: 'Likely the network',
    explanation: `a switch or line that ${listFirstNames(nodes, 3) || 'the nodes'} share`,
    next: 'check that switch or line first. Do not reboot nodes or replace disks for this.',
  };
}

const LABELS: Partial<Record<SystemName, string>> = { ceph: 'Ceph', san: 'SAN', vpn: 'VPN', kubernetes: 'Kubernetes' };

/** Returns buttons that show the affected systems. They are two at most, and the likely cause comes first. */
export function systemOffers(open: readonly News[]): readonly CommandOffer[] {
  const systems = sortCausesFirst(open).flatMap(({ facts }) => SYSTEM_NAMES.filter((name) => name === facts?.system));
  return [...new Set(systems)]
    .slice(0, 2)
    .map((system) => ({ label: `Show ${LABELS[system] ?? system}`, command: 'system show', options: { system } }));
}
