import { existsSync } from 'node:fs';
import { slackManifest } from '../../../adapters/slack/manifest.ts';
import { readConfig } from '../../config/read.ts';
import { configSchema } from '../../config/schema.ts';
import type { OptionValues } from '../option-values.ts';
import { print } from '../print.ts';
import { commandRegistryFor } from './registry.ts';

/** Runs `bascule setup slack`. The tokens come from the manifest, so neither they nor the config need to exist yet. */
export function setupSlack({ config: file }: OptionValues): void {
  const config = existsSync(file) ? readConfig(file, process.env, 'none') : configSchema.parse({ clusters: {} });
  const root = config.slack?.command ?? '/pve';
  const way = config.slack?.publicUrl ? { url: config.slack.publicUrl } : ({ socket: true } as const);
  print(JSON.stringify(slackManifest(commandRegistryFor(config).menu, root, way), null, 2));
}
