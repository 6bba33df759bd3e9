import type { Card, CardText } from '../chat/card.ts';
import type { Clock } from '../clock.ts';
import { asCode, cardText } from '../text/card-text.ts';
import { countOf } from '../text/format.ts';
import { namesOfGuests } from '../text/stated.ts';
import { adviceOf } from './advice.ts';
import { ALERT_KEYS } from './alert-keys.ts';
import { isOver } from './closing.ts';
import { applyExceptions } from './exceptions.ts';
import { type AlertReader, type Incident, withoutAges } from './incident.ts';
import { guestsWithProblem, openMembers } from './members.ts';
import type { News } from './news.ts';
import { kindHasTrait, kindInfo } from './news-kinds.ts';
import { readOpenAlerts } from './open-alerts.ts';
import { exceeds, isError } from './severity.ts';
import type { Scope, Subject } from './subjects.ts';

/** No summary is calmer than the open alerts. This step follows each answer, reads only the store, and says what they cost. */

/** A summary names this many alerts, and counts the rest. */
export const MAX_NAMED_ALERTS = 5;

/** What an answer tells this step about itself. No reader sees it. */
export interface SummaryNotes extends Scope {
  /** A title that says OK needs this one, which stands while a problem of its subject is open. */
  readonly titleWithoutOk?: string | undefined;
  /** It is about one guest, and claims nothing about the rest of its cluster. */
  readonly ignoresOtherErrors?: true;
  /** The ids of alerts that the card tells in its own words. They are named under Details. */
  readonly folded?: readonly string[];
  /** So many lines of the card come before the alerts. */
  readonly alertsAt?: number;
  /** These words stand before the first alert. */
  readonly lead?: string;
}

export interface SummaryCard extends Card {
  readonly summary?: SummaryNotes;
  /** Among the answers of several clusters, only these lines stand beside the title. */
  readonly headlines?: readonly CardText[];
}

type Cost = 'nothing' | 'the-tick' | 'a-warning';
type OpenAlerts = Awaited<ReturnType<typeof readOpenAlerts>>;

interface Sources {
  readonly alerts: AlertReader;
  readonly clock: Pick<Clock, 'now'>;
  readonly root: string;
  readonly clusters: readonly string[];
}

/** Names the open alerts of the subject, and lowers the tone. Without a cluster, every alert counts that the reader may see. */
export async function withOpenAlerts<C extends SummaryCard>(
  { summary = {}, ...answer }: C,
  subject: Subject,
  cluster: string | undefined,
  { alerts, clock, root, clusters }: Sources,
): Promise<Omit<C, 'summary'>> {
  const found = await readOpenAlerts(alerts, cluster === undefined ? clusters : [cluster], { cluster });
  const own = found.all.filter((alert) => currentNews(alert).some((news) => subject(news, summary)));
  const costs = own.map((alert) => costOf(alert, found, clock.now()));
  const problems = costs.filter((cost) => cost !== 'nothing').length;

  let card = own.length > 0 ? await withNames(answer, own, summary, alerts) : answer;
  if (problems > 0) {
    const isCalm = answer.tone === 'good' || answer.tone === 'plain';
    const title = summary.titleWithoutOk ?? card.title;
    const tone = costs.includes('a-warning') ? 'warning' : 'plain';
    card = isCalm ? { ...card, tone, title: withProblemCount(title, problems, cluster) } : { ...card, title };
  }
  const errors = summary.ignoresOtherErrors ? 0 : found.all.filter(isError).length;
  if (card.tone !== 'good' || errors === 0) return card;
  const line = cardText`See ${asCode(`${root}alert list`)} for ${countOf(errors, 'open error')}.`;
  return { ...card, tone: 'plain', lines: [...(card.lines ?? []), line] };
}

/** The alert of a node tells its whole outage under one key, so its earlier news still hold. */
export function currentNews({ key, news }: Incident): readonly News[] {
  const said = news.filter(({ severity, phase }) => phase === 'ends' || (phase !== 'note' && severity !== 'info'));
  const members = openMembers({ news: said });
  return ALERT_KEYS.node.matches(key) || members.length === 0 ? news : members;
}

/** Red stays with the alert, which says what to do. A summary that copied it would be red for a guest that runs again. */
function costOf(alert: Incident, { exceptions, keepOff }: OpenAlerts, now: number): Cost {
  if (keepOff.some((order) => order.alert === alert.id)) return 'a-warning';
  if (!exceeds(alert.severity, 'notice')) return 'nothing';
  const inForce = exceptions.filter(({ shownCluster }) => shownCluster === alert.cluster);
  const news = currentNews(alert);
  if (applyExceptions(inForce, alert) || news.every(isOver)) return 'the-tick';
  if (isError(alert)) return 'a-warning';
  const isSnoozed = (alert.snoozed?.until ?? 0) > now;
  return isSnoozed || news.every(({ kind }) => kindHasTrait(kind, 'chore')) ? 'the-tick' : 'a-warning';
}

/** The name of the cluster stays at the end. */
function withProblemCount(title: string, problems: number, cluster = ''): string {
  const end = title.endsWith(`: cluster ${cluster}`) ? `: cluster ${cluster}` : '';
  return `${title.slice(0, title.length - end.length)}, with ${countOf(problems, 'open problem')}${end}`;
}

/** The first lines of a red card may save data, so there the alerts stand just before its next step. */
function usualPlace({ tone, lines = [] }: Pick<Card, 'tone' | 'lines'>): number {
  if (tone !== 'bad') return 0;
  const step = lines.findIndex(adviceOf);
  return step < 0 ? lines.length : step;
}

async function withNames<C extends Omit<SummaryCard, 'summary'>>(
  card: C,
  worstFirst: readonly Incident[],
  { folded = [], alertsAt = usualPlace(card), lead = '' }: SummaryNotes,
  alerts: AlertReader,
): Promise<C> {
  const linesOf = async (some: readonly Incident[]): Promise<CardText[]> => {
    const lines = await Promise.all(
      some.slice(0, MAX_NAMED_ALERTS).map(async (alert) => {
        const { title } = await alerts.card(withoutAges(alert));
        const link = alert.isOfHiddenCluster ? title : { says: title, to: { alert: alert.id } };
        const whyNotPosted = alert.held && alert.heldFor !== 'existing' ? ` (${alert.held})` : '';
        return cardText`${link}${unnamedGuests(alert, title) ?? ''}${whyNotPosted}`;
      }),
    );
    const more = some.length - lines.length;
    return more > 0 ? [...lines, `and ${countOf(more, 'more alert')}`] : lines;
  };
  const named = await linesOf(worstFirst.filter(({ id }) => !folded.includes(id)));
  const inDetails = await linesOf(worstFirst.filter(({ id }) => folded.includes(id)));
  const led = named.map((line, index) => (index === 0 ? cardText`${lead}${line}` : line));
  return {
    ...card,
    lines: (card.lines ?? []).toSpliced(alertsAt, 0, ...led),
    headlines: [...(card.headlines ?? []), ...named],
    ...(inDetails.length > 0 && { details: [...inDetails, ...(card.details ?? [])] }),
  };
}

/** Where the title of an alert only counts its guests, these words follow it and name them. */
export function unnamedGuests(alert: Incident, title: string): CardText | undefined {
  const isOfGuests = ({ guest, kind }: News) => guest || ['guest', 'backup'].includes(kindInfo(kind).topic);
  const all = ALERT_KEYS.node.matches(alert.key)
    ? []
    : openMembers(alert).filter(isOfGuests).flatMap(guestsWithProblem);
  const guests = [...new Map(all.map((guest) => [guest.vmid, guest])).values()];
  const numbers = new Set(title.match(/\d+/g));
  const rest = guests.filter(({ vmid }) => !numbers.has(String(vmid)));
  if (rest.length === 0) return undefined;
  if (rest.length === guests.length) return cardText`: ${namesOfGuests(rest)}`;
  // A guest that is down is always named, but the table of a backup alert has the others.
  return kindInfo(alert.kind).topic === 'guest' ? cardText`. The others: ${namesOfGuests(rest)}` : undefined;
}
