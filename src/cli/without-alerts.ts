import type { Config } from '../config/schema.ts';
import type { Finding } from '../core/finding.ts';
import { configuredServices, PLATFORMS } from '../core/platforms.ts';
import { places } from '../messages/places.ts';

/** Clusters about which the bot would never post anything by itself, with the line to add. */
export function withoutAlerts(config: Config): readonly Finding[] {
  const [service = 'slack'] = configuredServices(config);
  const example = `${service}: ${PLATFORMS[service].exampleChannel}`;
  return Object.keys(config.clusters)
    .filter((name) => places(config, name).length === 0)
    .map((name) => ({
      about: `${name}: alerts`,
      state: 'warning',
      says: 'it has no channel for alerts, so the bot posts nothing when a node fails or a backup is missing',
      remedy: `run bascule init, or add this line under clusters.${name} with the id of your channel: alerts: [{ ${example} }]`,
    }));
}
