import { menuEntry } from '../../commands/registry.ts';
import type { MenuEntry } from '../../core/chat/chat.ts';
import { PLATFORMS, type Platform } from '../../core/chat/platforms.ts';
import type { Command } from '../../core/commands/command.ts';
import { namesOutsideShortMenu } from '../../core/commands/short-menu.ts';
import type { ChatParts } from '../dependencies.ts';

/**
 * The commands that the policies allow a person, with their short forms. Those that none of the clusters is set up for say
 * what they lack.
 */
export async function personalMenu(
  allowed: readonly Command[],
  clusters: readonly string[],
  platform: Platform,
  { config, registry, setups }: Pick<ChatParts, 'config' | 'registry' | 'setups'>,
): Promise<readonly MenuEntry[]> {
  const entryOf = async (command: Command): Promise<MenuEntry[]> => {
    const found = await Promise.all(clusters.map((cluster) => setups.obstacle(cluster, command, { asksNodes: true })));
    const obstacle = found.includes(undefined) ? undefined : found[0];
    const lacking = await Promise.all(clusters.map((cluster) => setups.lacksTopic(cluster, command)));
    const isIrrelevant = found.length > 0 && found.every((one, index) => one?.isOfCluster || lacking[index]);
    // Where the bot only watches, the policies refuse every change to everybody. People should learn the real reason.
    return allowed.includes(command) || obstacle?.steps.includes('changes')
      ? [{ ...menuEntry(command), obstacle, isIrrelevant }]
      : [];
  };
  const entries = (await Promise.all([...registry.commands.values()].map(entryOf))).flat();
  const shortForms = [...registry.shortForms.values()].flatMap((shortForm) => {
    const long = entries.filter(({ name }) => shortForm.shortFor?.includes(name));
    const best = long.find(({ obstacle }) => !obstacle) ?? long[0];
    return best ? [{ ...menuEntry(shortForm), obstacle: best.obstacle, isIrrelevant: best.isIrrelevant }] : [];
  });
  if (!PLATFORMS[platform].hasShortMenu(config)) return [...entries, ...shortForms];
  const shortNames = namesOutsideShortMenu(registry.menu);
  return [...entries.map((entry) => ({ ...entry, typedAs: shortNames.get(entry.name) })), ...shortForms];
}
