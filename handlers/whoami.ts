import { defineCommand } from '../src/core/command.ts';
import { countOf } from '../src/core/text/format.ts';
import { fullDateText } from './options/time-limits.ts';

export const whoami = defineCommand({
  name: 'whoami',
  summary: 'How the bot knows you, your roles and what you may do',
  examples: ['whoami'],
  options: {},
  action: 'whoami',
  risk: 'read',
  private: true,
  needsCluster: false,
  async answer(_options, { asker, menu, clusters, factor, root, zone }) {
    const enrolled = await factor(asker.id);
    const entries = await menu();
    const accounts = Object.entries(asker.accounts).map(([platform, id]) => `${platform} ${id}`);
    const commands = (risks: readonly string[]) =>
      entries.filter((entry) => risks.includes(entry.risk)).map((entry) => entry.name);
    const reads = commands(['read']);
    const changes = commands(['routine', 'disruptive', 'destructive']);
    const lines: string[] = [];
    if (asker.roles.length === 0)
      lines.push('You have no role. Next: ask an admin to add you under people: in the config');
    if (changes.length > 0) lines.push(`You may look, and ask for changes (${countOf(changes.length, 'command')}).`);
    else if (asker.roles.length > 0) lines.push('You may look, not ask for changes.');
    const details = [
      `Person ${asker.id}, accounts: ${accounts.join(', ') || 'only this one'}`,
      `May look at: ${byNoun(reads)}`,
    ];
    if (changes.length > 0) details.push(`May ask to change: ${byNoun(changes)}`);
    return {
      title: `You are ${asker.name}`,
      tone: 'plain',
      lines,
      facts: [
        { label: 'Roles', value: asker.roles.join(', ') || 'none' },
        { label: 'Clusters', value: clusters.join(', ') || 'none' },
        { label: 'Second factor', value: enrolled ? `since ${fullDateText(enrolled.at, zone)}` : 'none' },
      ],
      details,
      footer: `${root}help explains the commands`,
      private: true,
    };
  },
});

/** The text names each first word once: `ct list, show; quorum`. */
function byNoun(names: readonly string[]): string {
  const nouns = Map.groupBy(names, (name) => name.replace(/ .*/, ''));
  return [...nouns]
    .map(([noun, all]) => [noun, all.map((name) => name.slice(noun.length + 1)).join(', ')].join(' ').trim())
    .join('; ');
}
