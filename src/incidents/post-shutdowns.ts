import { worded } from '../core/alerts/advice.ts';
import { ALERT_KEYS } from '../core/alerts/alert-keys.ts';
import { LONGEST_REBOOT, type NodePresence } from '../core/alerts/exception-record.ts';
import { applyExceptions, type Exception } from '../core/alerts/exceptions.ts';
import type { News } from '../core/alerts/news.ts';
import { MINUTE, toSeconds } from '../core/basics/time-units.ts';
import type { Card } from '../core/chat/card.ts';
import { listFirstNames } from '../core/text/format.ts';
import { placeKey } from '../messages/places.ts';
import { readExceptions } from './muting/exception-sources.ts';
import { readShutdownOrder } from './muting/planned-downtime.ts';
import type { IncidentMessages } from './notifying/messages.ts';
import type { IncidentParts } from './parts.ts';
import { placesForNote } from './post-all-back.ts';

/** Shutdowns that begin within this time of each other, as by one UPS, share a line. Times are epoch seconds. */
const TOGETHER_WITHIN = 2 * MINUTE;
const MAX_NAMED = 8;

type Shutdown = NodePresence & { readonly shutDownAt: number; readonly shutdownSeenAt: number };

const isUnderWay = ({ shutDownAt, backAt }: Shutdown): boolean => shutDownAt > backAt;

/**
 * The alert about a node that was shut down waits for its return, but a UPS may be about to switch the bot off too. So a
 * shutdown that no run or silence explains gets a line as soon as it begins, which mentions nobody.
 */
export async function postShutdowns(parts: IncidentParts, messages: IncidentMessages, cluster: string): Promise<void> {
  const { clock, outbox, store } = parts;
  const now = clock.now();
  const recent = (parts.presence?.(cluster) ?? []).filter(
    (node): node is Shutdown =>
      node.shutdownSeenAt !== undefined && toSeconds(now) - (node.shutDownAt ?? 0) < LONGEST_REBOOT,
  );
  if (!recent.some(isUnderWay)) return;

  const exceptions = await readExceptions(parts, cluster);
  const unexplained: Shutdown[] = [];
  for (const shutdown of recent) {
    const orderedAt = await readShutdownOrder(store, cluster, shutdown.name, now, ['off', 'rebooted']);
    const isOrdered = orderedAt !== undefined && orderedAt >= shutdown.backAt;
    if (!isOrdered && !isExpected(noteOf(cluster, shutdown), exceptions)) unexplained.push(shutdown);
  }

  const firstSeenWith = ({ shutdownSeenAt: own }: Shutdown) =>
    Math.min(...recent.map(({ shutdownSeenAt }) => shutdownSeenAt).filter((at) => own - at <= TOGETHER_WITHIN));
  for (const [since, together] of Map.groupBy(unexplained, firstSeenWith)) {
    const first = together.find(isUnderWay);
    if (!first) continue;
    // Proxmox's Bulk Shutdown begins in the same way, so this does not say that a node goes off.
    const names = listFirstNames(together.map(({ name }) => name).sort(), MAX_NAMED);
    const title = `Shutdown started on ${names}: guests are being stopped`;
    const card: Card = { title, tone: 'plain', footer: `Cluster ${cluster}` };
    for (const place of placesForNote(messages, noteOf(cluster, first), now)) {
      const key = `shutdown/${cluster}/${since}/${placeKey(place)}`;
      if ((await store.message(key))?.card.title !== title) await outbox.show(key, place, card);
    }
  }
}

function noteOf(cluster: string, { name: node, shutdownSeenAt: startedAt }: Shutdown): News {
  const incident = ALERT_KEYS.node.of({ node });
  return {
    kind: 'node-shutdown',
    severity: 'notice',
    phase: 'opens',
    cluster,
    incident,
    node,
    startedAt,
    ...worded(''),
  };
}

/** A cluster that is shut down as a whole was accepted on the alert that it does not answer, which names no node. */
const isExpected = (note: News, exceptions: readonly Exception[]): boolean =>
  applyExceptions(exceptions, { news: [note] }) !== undefined ||
  exceptions.some(({ alerts, accepted }) => alerts?.includes('blind') && accepted?.some(({ isOrderly }) => isOrderly));
