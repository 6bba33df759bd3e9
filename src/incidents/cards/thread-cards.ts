import { createHash } from 'node:crypto';
import { worded } from '../../core/alerts/advice.ts';
import { type AdviceLine, type Incident, withoutAge } from '../../core/alerts/incident.ts';
import type { News } from '../../core/alerts/news.ts';
import { isKind, kindHasTrait } from '../../core/alerts/news-kinds.ts';
import type { Card } from '../../core/chat/card.ts';
import { canonicalJson } from '../../core/plans/plan.ts';
import { cardTextAsString } from '../../core/text/card-text.ts';
import { isReversalInOutage, splitOffRecovery, subjectInOutage } from '../failover/thread.ts';
import { ENDING_LABELS, newsHeadline } from '../grouping/ending.ts';
import { isNetworkFault } from '../grouping/system-groups.ts';
import { groupOfKind } from '../kinds.ts';
import { isAboutLinks } from '../muting/mutes.ts';
import { bodyOf } from '../news-text.ts';
import type { AlertCardContext } from '../subjects/subject.ts';
import { incidentTone } from './card.ts';
import { currentThreadLines, showsOnlyTitle, withAdvisingLines } from './thread-lines.ts';

/** This file says which news go into the thread of an alert, and how they look there. */

/** News after the first go into the thread. Problems that come and go in numbers stand in the card's table instead. */
export function newsForThread(incident: Incident, news: readonly News[]): readonly News[] {
  const isSharedNetworkCard =
    incident.news.some(isNetworkFault) && incident.news.some((item) => item.incident !== incident.key);
  if (groupOfKind(incident.kind) !== undefined || isSharedNetworkCard || incident.kind === 'ha-may-not-start')
    return [];
  // The card of a link that is known to drop says all there is to say.
  if (incident.repeats && isAboutLinks(incident)) return [];
  const [first] = incident.news;
  const isFirst = (item: News) => first !== undefined && threadLineHash(item) === threadLineHash(first);
  // The card has the latest forecast for the guests, and an escalation says when the outage has become critical.
  const isStillUnreachable = (item: News) => first !== undefined && [first, item].every(isOnlyUnreachable);
  return news
    .flatMap(splitOffRecovery)
    .filter(
      (item) =>
        !isFirst(item) &&
        !isReversalInOutage(item) &&
        !isAboutToRun(item) &&
        !isStillUnreachable(item) &&
        !isSaidAgain(incident, item) &&
        !isRedundantFencingMail(incident, item),
    );
}

const isOnlyUnreachable = ({ kind, facts }: News): boolean =>
  kind === 'node-lost' && (facts?.state === 'silent' || facts?.state === 'lost');

/** The card shows that a guest is starting. The thread gets the outcome, which mostly follows within seconds. */
const isAboutToRun = ({ kind, endedAt, facts }: News): boolean =>
  kind === 'ha-failover' && endedAt === undefined && !facts?.error && !facts?.missingDisks;

/** A problem that has only lasted longer reads as it did before. If that makes it worse, an escalation says so. */
function isSaidAgain({ news: history }: Incident, news: News): boolean {
  if (news.phase !== 'goes-on') return false;
  const ofMember = history.filter(({ incident }) => incident === news.incident);
  const hash = threadLineHash(news);
  const before = ofMember[ofMember.findLastIndex((item) => item.at === news.at && threadLineHash(item) === hash) - 1];
  const shown = (item: News) => JSON.stringify([newsHeadline(withoutAge(item)), bodyOf(item)]);
  return before !== undefined && shown(before) === shown(news);
}

export function threadLineCard(incident: Incident, line: Omit<AdviceLine, 'print'>, scene: AlertCardContext): Card {
  const lines = currentThreadLines(incident, line, scene);
  // This end names only what is over, since the same words also follow “No longer seen”.
  const isProvenEndOfTwins = incident.kind === 'guest-twin-runs' && line.phase === 'ends' && !line.unseen;
  return {
    title: isProvenEndOfTwins ? `${ENDING_LABELS.resolved}: ${newsHeadline(line)}` : newsHeadline(line),
    tone: threadLineTone(line),
    lines: lines.length > 0 ? lines : undefined,
    threadName: alertThreadName(incident),
  };
}

/** The card of an alert changes with its news, while its thread is named after what began it. */
export const alertThreadName = ({ news: [first] }: Incident): string | undefined => first && newsHeadline(first);

function threadLineTone({ phase, severity, unseen }: Omit<AdviceLine, 'print'>): Card['tone'] {
  if (phase !== 'ends') return incidentTone({ state: 'open', severity, news: [] });
  return unseen ? 'plain' : 'good';
}

/** A line with the same hash is edited, not posted again. A guest's line keeps its hash when its times are known better. */
export function threadLineHash({ title, lines: _lines, advice: _advice, ...news }: News): string {
  const { kind, incident, guest, from, to, endedAt, startedAt } = news;
  const hash = (value: unknown) => createHash('sha256').update(canonicalJson(value)).digest('hex').slice(0, 12);
  if (showsOnlyTitle(news)) return hash([incident, cardTextAsString(title)]);
  const subject = subjectInOutage(news);
  if (subject) return hash(subject);
  if (!kindHasTrait(kind, 'failover') && kind !== 'replication-followup-of-failover') return hash(news);
  // A start that HA gives up on takes the place of the line that said that it had failed once.
  const subjectKind = kind === 'ha-failover-failed' ? 'ha-failover' : kind;
  return hash(
    [subjectKind, incident, guest?.vmid, from, to, endedAt === undefined, startedAt].map((part) => part ?? null),
  );
}

/** Proxmox sends mails about a fencing, but monitoring reports that itself, with more detail. */
const isRedundantFencingMail = ({ news }: Incident, { kind }: News): boolean =>
  isKind(kind, 'node-fencing-started', 'node-fenced') && news.some((item) => item.kind === 'node-lost');

/** Returns the incident with the advice that its thread is about to give, so that this can be corrected later. */
export function withThreadAdvice(incident: Incident, news: readonly News[]): Incident {
  const lines = newsForThread(incident, news).map((line) => {
    const { title, advice, severity, phase, unseen } = line;
    return { print: threadLineHash(line), ...worded(title, line.lines, advice), severity, phase, unseen };
  });
  return withAdvisingLines(incident, lines);
}
