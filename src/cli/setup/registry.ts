import { commands } from '../../../handlers/index.ts';
import { sharedOptions } from '../../../handlers/options/index.ts';
import { makeRegistry } from '../../commands/registry.ts';
import type { Config } from '../../config/schema.ts';

/** Builds the commands with their menu, as Slack and Discord are to show them. */
export const commandRegistryFor = ({ clusters }: Pick<Config, 'clusters'>, all = commands) =>
  makeRegistry(all, Object.keys(clusters), sharedOptions);
