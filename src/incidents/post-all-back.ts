import { ALERT_KEYS } from '../core/alerts/alert-keys.ts';
import { allowsAbsentNode, applyExceptions, type Exception } from '../core/alerts/exceptions.ts';
import type { Incident } from '../core/alerts/incident.ts';
import { openMembers } from '../core/alerts/members.ts';
import type { News } from '../core/alerts/news.ts';
import type { Card } from '../core/chat/card.ts';
import type { ChatPlace } from '../core/chat/chat.ts';
import { placeKey, sightAt } from '../messages/places.ts';
import { alertThreadName } from './cards/thread-cards.ts';
import { openIncident } from './grouping/grouping.ts';
import { bodyOf, titleOf } from './news-text.ts';
import type { IncidentMessages } from './notifying/messages.ts';
import { findOpenOutage } from './open-outages.ts';
import type { IncidentParts } from './parts.ts';
import { visibleNews } from './visible-incident.ts';

export const nodeBackKeyPrefix = ({ cluster, node = '', startedAt = 0 }: News): string =>
  `back/${cluster}/${node}/${startedAt}/`;

/** Returns where a warning about the same thing would be posted now. */
export function placesForNote(messages: IncidentMessages, note: News, now: number): readonly ChatPlace[] {
  const warning = openIncident([], { ...note, severity: 'warning', phase: 'opens' }, now);
  return messages.routes(warning).flatMap((route) => (messages.reasonToHold(warning, route, now) ? [] : route.place));
}

/** The check of a returned node sees neither its QDevice connection nor restored copies or twins of its guests. */
const isFaultOf = (node: string, alert: Incident): boolean =>
  alert.state === 'open' &&
  alert.heldFor !== 'silenced' &&
  openMembers(alert).some(({ kind, from, parts }) =>
    kind === 'qdevice-lost'
      ? parts?.includes(node)
      : kind === 'guest-twin-runs' || (kind === 'guest-beside-copy' && from === node),
  );

/**
 * That a node is fully back is no alert, but somebody waits to read it. It is posted where a warning about the node would
 * go, and mentions nobody. A check by the API alone adds little to the node's own alert, so it goes into that thread.
 * While an outage is open or has left something to do, good news go into its thread.
 */
export async function postNodeFullyBack(
  parts: IncidentParts,
  messages: IncidentMessages,
  news: News,
  recent: readonly Incident[],
  exceptions: readonly Exception[],
): Promise<void> {
  const mayBeOff = exceptions.some(
    (one) => one.source === 'silence' && one.node === news.node && allowsAbsentNode(one),
  );
  if (mayBeOff || applyExceptions(exceptions, { news: [news] })) return;
  const { cluster, node = '', facts, advice } = news;
  const fault = advice ? undefined : recent.find((alert) => isFaultOf(node, alert));
  const tone = facts?.allBack && !fault ? 'good' : 'plain';
  const post = async (place: ChatPlace, below?: Incident) => {
    const shown = visibleNews(news, [], sightAt(parts, cluster, place));
    if (!shown) return;
    const threadName = below && alertThreadName(messages.visibleAt(below, place));
    const title = fault ? `${node} is up, but NOT back to normal: see alert ${fault.id}` : titleOf(shown);
    const card: Card = { title, lines: bodyOf(shown), tone, footer: `Cluster ${cluster}`, threadName };
    await parts.outbox.show(`${nodeBackKeyPrefix(news)}${placeKey(place)}`, place, await messages.fit(cluster, card));
  };
  const reply = async (alert: Incident | undefined, place: ChatPlace) => {
    const thread = alert && (await messages.threadOf(alert, place));
    if (thread) await post(thread, alert);
    return thread !== undefined;
  };

  if (facts?.overSsh) {
    const leftToDo = recent.find((alert) => alert.key === `failover/${node}` && alert.state === 'open');
    const addsNoStep = !advice || (leftToDo && advice.id === 'see-what-is-left');
    const unfinished = addsNoStep ? (findOpenOutage(recent) ?? leftToDo ?? fault) : undefined;
    for (const place of placesForNote(messages, news, parts.clock.now()))
      if (!(await reply(unfinished, place))) await post(place);
    return;
  }

  const nodeAlert = recent.find((alert) => alert.key === ALERT_KEYS.node.of({ node }));
  for (const { place } of nodeAlert ? messages.routes(nodeAlert) : []) await reply(nodeAlert, place);
}
