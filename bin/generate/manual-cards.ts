// The manual quotes cards as the code that posts them writes them.
import { commands } from '../../handlers/index.ts';
import type { Card } from '../../src/core/card.ts';
import { NEWS_KINDS } from '../../src/core/news.ts';
import { cardTextAsString } from '../../src/core/text/card-text.ts';
import { incidentCard, incidentOffers } from '../../src/incidents/card.ts';
import { withRoot } from '../../src/messages/command-prefix.ts';
import { failover, scene } from '../../test/incidents/failover-samples.ts';

/** The card of a node that failed: HA has started two of its guests elsewhere, and a third one waits. */
export function failoverCard(): string {
  const commandExists = (name: string) => commands.some((command) => command.name === name);
  const actions = incidentOffers(failover, scene, commandExists).map(({ label }) => ({ ref: '', label }));
  return asCodeBlock({ ...incidentCard(failover, scene), actions });
}

/** Lists what `kinds:` and `alert silence` take. Kinds of one subject share a line, and the rest share the last one. */
export function alertKindsList(): string {
  const subjects = [...Map.groupBy(NEWS_KINDS, (kind) => kind.split('-')[0]).values()];
  const withSeveralKinds = subjects.filter((kinds) => kinds.length > 1);
  const rest = subjects.filter((kinds) => kinds.length === 1).flat();
  return [...withSeveralKinds, rest].map((kinds) => `- ${kinds.map((kind) => `\`${kind}\``).join(', ')}`).join('\n');
}

function asCodeBlock({ title, lines = [], table, actions = [], details = [] }: Card): string {
  const text = [title, ...lines.map(cardTextAsString)];
  if (table) text.push(...[table.columns, ...table.rows].map((cells) => cells.join('  ')));
  text.push(actions.map(({ label }) => `[${label}]`).join(' '));
  text.push(...details.map((line) => `▸ ${cardTextAsString(line)}`));
  return `\`\`\`\n${withRoot(text.filter((line) => line !== '').join('\n'), '/pve ')}\n\`\`\``;
}
