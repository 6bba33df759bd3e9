import type { Site } from '../core/command.ts';
import type { Config } from './schema.ts';

/** The places in which a cluster's nodes stand, from `sites:` in the config. */
export const sitesOf = ({ clusters }: Pick<Config, 'clusters'>, cluster: string): readonly Site[] =>
  Object.entries(clusters[cluster]?.sites ?? {}).map(([name, nodes]) => ({ name, nodes }));
