import type { Config } from '../config/schema.ts';
import { MINUTE, toMs, toSeconds } from '../core/basics/time-units.ts';
import type { Card } from '../core/chat/card.ts';
import { formatClockTime, formatDuration, listAtMost } from '../core/text/format.ts';
import { noticeMessageKey } from '../messages/keys.ts';
import type { Outbox } from '../messages/outbox.ts';
import { noticePlaces, placeKey } from '../messages/places.ts';
import type { GapInMonitoring } from '../runs/bot-downtime.ts';

/** Says that the bot was away. Each channel gets one card, which names the monitored clusters that post there. */
export async function postMonitoringGap(
  gap: GapInMonitoring | undefined,
  config: Config,
  outbox: Pick<Outbox, 'show'>,
): Promise<void> {
  if (!gap) return;
  const routes = Object.entries(config.clusters)
    .filter(([, { watch }]) => watch.enabled)
    .flatMap(([cluster, { zone }]) => noticePlaces(config, cluster).map((place) => ({ cluster, zone, place })));
  for (const [key, here] of Map.groupBy(routes, ({ place }) => placeKey(place))) {
    const [first] = here;
    const clusters = here.map(({ cluster }) => cluster);
    if (first)
      await outbox.show(
        noticeMessageKey('gap', gap.from, key),
        first.place,
        monitoringGapCard(clusters, gap, first.zone),
      );
  }
}

export function monitoringGapCard(
  clusters: readonly string[],
  { from, until, cause, isStoreUnchecked }: GapInMonitoring,
  zone: string,
): Card {
  const began = formatClockTime(toSeconds(from), zone, until);
  const ended = formatClockTime(toSeconds(until), zone, until);
  const minutes = Math.round((until - from) / toMs(MINUTE));
  const explanations = {
    stopped: `Bascule was stopped at ${began}, and has been running again since ${ended}.`,
    crashed: `Bascule ended without being stopped at about ${began}, and has been running again since ${ended}.`,
    stalled: `Bascule stood still from ${began} to ${ended}: it was paused, or waited for its store.`,
  };
  const lines = [explanations[cause], 'What failed and recovered in between may never be posted.'];
  if (isStoreUnchecked)
    lines.push(
      'A cluster or a channel could not be read. If Bascule started from a replica or a backup, it may have forgotten denials, revoked access or read-only mode.',
    );
  if (cause === 'crashed') lines.push('Next: ask an admin to read the cause in the bot’s log, such as a full disk.');
  const which = clusters.length === 1 ? `cluster ${clusters.join()}` : `clusters ${listAtMost(clusters, 5)}`;
  return {
    title: `NOT monitored for ${formatDuration(minutes * MINUTE)}: ${which}`,
    tone: cause === 'stopped' ? 'plain' : 'warning',
    lines,
  };
}
