import { defineCommand } from '../../src/core/commands/command.ts';
import { asCode, cardText } from '../../src/core/text/card-text.ts';
import { quoted } from '../../src/core/text/parts.ts';

export const readonlyShow = defineCommand({
  name: 'readonly show',
  summary: 'Which clusters are in read-only mode, who turned it on, why and until when',
  examples: ['readonly show'],
  options: {},
  action: 'readonly.show',
  risk: 'read',
  needsCluster: false,
  async answer(_options, { readOnlyHolds, root }) {
    if (readOnlyHolds.length === 0)
      return {
        title: 'Read-only mode is off',
        tone: 'good',
        hints: [cardText`${asCode(`${root}readonly on`)} stops all changes`],
      };
    return {
      title: 'Read-only mode is ON',
      tone: 'warning',
      facts: readOnlyHolds.map(({ cluster, says }) => ({ label: cluster ?? 'Every cluster', value: [quoted(says)] })),
      hints: [cardText`An admin can end what was turned on in chat: ${asCode(`${root}readonly off`)}`],
    };
  },
});
