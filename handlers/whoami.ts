import { defineCommand } from '../src/core/command.ts';
import { count } from '../src/core/text/format.ts';
import { moment } from './parts/time-limits.ts';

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
    return {
      title: `You are ${asker.name}`,
      tone: 'plain',
      lines: [
        ...(asker.roles.length === 0
          ? ['You have no role. Next: ask an admin to add you under people: in the config']
          : []),
        ...(asker.roles.length > 0 || changes.length > 0
          ? [
              `You may look${changes.length > 0 ? `, and ask for changes (${count(changes.length, 'command')})` : ', not ask for changes'}.`,
            ]
          : []),
      ],
      facts: [
        { label: 'Roles', value: asker.roles.join(', ') || 'none' },
        { label: 'Clusters', value: clusters.join(', ') || 'none' },
        { label: 'Second factor', value: enrolled ? `since ${moment(enrolled.at, zone)}` : 'none' },
      ],
      details: [
        `Person ${asker.id}, accounts: ${accounts.join(', ') || 'only this one'}`,
        `May look at: ${byNoun(reads)}`,
        ...(changes.length > 0 ? [`May ask to change: ${byNoun(changes)}`] : []),
      ],
      footer: `${root}help explains the commands`,
      private: true,
    };
  },
});

/** `ct list, show; quorum`: each first word once. */
function byNoun(names: readonly string[]): string {
  const nouns = Map.groupBy(names, (name) => name.split(' ')[0]!);
  return [...nouns]
    .map(([noun, all]) => [noun, all.map((name) => name.slice(noun.length + 1)).join(', ')].join(' ').trim())
    .join('; ');
}
