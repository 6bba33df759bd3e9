import { adviceOf, nextStep } from '../../../src/core/alerts/advice.ts';
import { ALERT_KEYS } from '../../../src/core/alerts/alert-keys.ts';
import type { Incident } from '../../../src/core/alerts/incident.ts';
import { type KeepOffOrder, keepOffText } from '../../../src/core/alerts/keep-off.ts';
import { isKind, kindHasTrait } from '../../../src/core/alerts/news-kinds.ts';
import { isAboutWholeQuestion, type ShownOutcome } from '../../../src/core/alerts/outcome.ts';
import { type Problem, problemsOfAlert } from '../../../src/core/alerts/problems.ts';
import { guestsOfNews } from '../../../src/core/alerts/subjects.ts';
import type { SummaryCard } from '../../../src/core/alerts/summary.ts';
import { toMs } from '../../../src/core/basics/time-units.ts';
import type { Card, CardText } from '../../../src/core/chat/card.ts';
import type { Guest } from '../../../src/core/cluster/cluster.ts';
import type { ReadContext } from '../../../src/core/commands/command.ts';
import { cardText, cardTimeNear } from '../../../src/core/text/card-text.ts';
import { belongsInDetails } from '../../../src/core/text/folded.ts';
import { countOf, listFirstNames } from '../../../src/core/text/format.ts';
import { type GuestOutcome, outcomeRows } from '../../../src/core/text/outcome-rows.ts';
import { isKeepOffOrder, joinText } from '../../../src/core/text/parts.ts';
import { namesOfGuests } from '../../../src/core/text/stated.ts';

/** While a node has failed, `status` names it, the guests that are down and the alert. What follows from them is folded. */

const MAX_NODES = 4;

export interface Outage {
  /** The alerts of the nodes that have failed, the worst first. */
  readonly alerts: readonly Incident[];
  /** All open problems of the cluster. */
  readonly open: readonly Incident[];
  readonly keepOff: readonly KeepOffOrder[];
  readonly judged: readonly ShownOutcome[];
  readonly guests: readonly Guest[];
  /** It includes the nodes that are off on purpose. */
  readonly unreachable: ReadonlySet<string>;
  /** How many more nodes may fail. */
  readonly spare: number;
  /** These lines do not follow from the outage, and stay on the card. */
  readonly otherTroubles: readonly CardText[];
}

/** `whole` is the card of an ordinary day, which goes under Details. */
export async function outageCard(outage: Outage, whole: Card, context: ReadContext): Promise<SummaryCard> {
  const { clock, reader, zone } = context;
  const nodes = outage.alerts.flatMap(nodeOf).sort();
  const { down, starting, unknown } = sortGuests(outage, nodes);
  const times = down.flatMap(({ lastSuccessAt }) => lastSuccessAt ?? []);
  const since = times.length > 0 ? [cardTimeNear(toMs(Math.min(...times)), clock.now(), zone)] : undefined;
  const rowsOf = (some: readonly ShownOutcome[], outcome: GuestOutcome['outcome']) =>
    some.flatMap(({ guest }) => (guest ? { guest, outcome } : []));
  const rows = outcomeRows([...rowsOf(down, { is: 'down', since }), ...rowsOf(starting, { is: 'starting' })]);

  const lines = [...outage.keepOff.map((order) => keepOffText(order)), ...rows.lines];
  if (unknown.length > 0) lines.push(cardText`These may still run, or be down: ${namesOfGuests(unknown)}`);
  const states = [`${listFirstNames(nodes, MAX_NODES)} UNREACHABLE`];
  if (down.length > 0) states.push(`${countOf(down.length, 'guest')} DOWN`);
  if (unknown.length > 0) states.push(`${countOf(unknown.length, 'guest')} UNKNOWN`);
  const vmids = new Set([
    ...[...down, ...starting].map(({ guest }) => guest?.vmid),
    ...unknown.map(({ vmid }) => vmid),
  ]);
  const folded = outage.open.filter((alert) => outage.alerts.includes(alert) || followsFrom(alert, nodes, vmids));
  const toSee = folded.filter((alert) => outage.alerts.includes(alert) || alert.severity === 'critical');
  lines.push(quorumLine(outage.spare), ...runningLines(outage), ...outage.otherTroubles);
  lines.push(...(await stepLines(toSee, context)));
  return {
    title: `${states.join(', ')}: cluster ${reader.name}`,
    tone: down.length > 0 ? 'bad' : 'warning',
    lines,
    details: [
      ...rows.details,
      whole.title,
      ...(whole.lines ?? []).filter((line) => !outage.otherTroubles.includes(line)),
      ...(whole.facts ?? []).map(({ label, value }) => cardText`${label}: ${value}`),
      ...(whole.details ?? []),
    ],
    nodes: whole.nodes,
    summary: { folded: folded.map(({ id }) => id), alertsAt: lines.length, lead: 'Apart from this outage: ' },
  };
}

/** The step is that of the alert, unless several alerts have one each, or it makes sense only beside the alert's other lines. */
async function stepLines(toSee: readonly Incident[], { alerts }: ReadContext): Promise<CardText[]> {
  const links = toSee.slice(0, MAX_NODES).map(({ id }) => [{ says: `alert ${id}`, to: { alert: id } }]);
  const names = joinText(links, ' and ');
  const [only, ...others] = toSee;
  const card = only && others.length === 0 ? await alerts.card(only) : undefined;
  const step = card?.lines?.find((line) => !belongsInDetails(line) && adviceOf(line));
  // An order to keep the node off is the first line already.
  if (!step || card?.code?.length || isKeepOffOrder(step) || adviceOf(step)?.id === 'keep-off')
    return [nextStep({ id: 'see-alert', says: cardText`see ${names}.`, needs: [] })];
  return [step, cardText`Go on in ${names}, which stays up to date.`];
}

/** HA may have taken a guest to another node, where only the alert still connects it with the outage. */
function sortGuests({ alerts, guests, judged }: Outage, nodes: readonly string[]) {
  const named = new Set(alerts.flatMap(({ news }) => news.flatMap(guestsOfNews)));
  const ofRunning = judged.filter(({ question, isAccepted }) => question === 'guest-runs' && !isAccepted);
  const hit = ofRunning.filter(({ guest, node = '' }) => guest && (nodes.includes(node) || named.has(guest.vmid)));
  const inState = (wanted: ShownOutcome['state']) => hit.filter(({ state }) => state === wanted);
  // Monitoring may not have missed the node yet, and then still calls its guests good.
  const unseen = [...inState('unknown'), ...inState('good')].filter(({ node = '' }) => nodes.includes(node));
  const offNodes = alerts.filter(saysNodeIsOff).flatMap(nodeOf);
  const isOnOffNode = ({ node = '' }: ShownOutcome) => offNodes.includes(node);
  const unknown = ofRunning.some(isAboutWholeQuestion)
    ? guests.filter(({ node }) => nodes.includes(node))
    : unseen.filter((one) => !isOnOffNode(one)).flatMap(({ guest }) => guest ?? []);
  return { down: [...inState('bad'), ...unseen.filter(isOnOffNode)], starting: inState('excused'), unknown };
}

const nodeOf = ({ key }: Incident) => ALERT_KEYS.node.read(key)?.node ?? [];

/** Once HA or a person has started one of its guests elsewhere, the alert calls the others down. */
const saysNodeIsOff = ({ news }: Incident): boolean =>
  news.some(
    ({ kind, facts }) => kindHasTrait(kind, 'failover') || facts?.fencedAt !== undefined || facts?.recovered?.length,
  );

const quorumLine = (spare: number): string =>
  `The cluster has quorum, ${spare === 0 ? 'but can lose no more nodes' : `and can lose ${countOf(spare, 'more node')}`}.`;

function runningLines({ guests, unreachable }: Outage): string[] {
  const running = guests.filter(({ node, status }) => status === 'running' && !unreachable.has(node));
  if (running.length === 0) return [];
  const nodes = listFirstNames([...new Set(running.map(({ node }) => node))].sort(), MAX_NODES);
  return [`${countOf(running.length, 'guest')} ${running.length === 1 ? 'runs' : 'run'} on ${nodes}.`];
}

/** A critical alert is folded only if the rows tell it, since it says that one of their guests is down. */
function followsFrom(alert: Incident, nodes: readonly string[], hit: ReadonlySet<number | undefined>): boolean {
  const problems = problemsOfAlert(alert, []);
  const isInRows = ({ kind, vmid }: Problem) =>
    hit.has(vmid) && isKind(kind, 'guest-down', 'service-error', 'ha-may-not-start');
  if (alert.severity === 'critical') return problems.every(isInRows);
  return (
    alert.follows !== undefined ||
    problems.every((one) => isInRows(one) || nodes.some((node) => one.needs.includes(node)))
  );
}
