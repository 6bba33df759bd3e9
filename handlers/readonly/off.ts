import { defineCommand } from '../../src/core/commands/command.ts';
import { fail } from '../../src/core/failure.ts';
import { asCode, cardText } from '../../src/core/text/card-text.ts';
import { quoted } from '../../src/core/text/parts.ts';
import { clusterOrAllOption, optional, reasonOption } from '../options/index.ts';

export const readonlyOff = defineCommand({
  name: 'readonly off',
  summary: 'End read-only mode: changes are possible again',
  examples: ['readonly off', 'readonly off cluster:all'],
  options: { reason: optional(reasonOption), cluster: optional(clusterOrAllOption) },
  action: 'readonly.off',
  risk: 'control',
  needsCluster: false,
  async switchMode({ reason = '' }, { cluster, readOnly, root }) {
    const where = cluster ?? 'every cluster';
    const wasEnded = await readOnly.off(reason);
    const remainingHold = readOnly.hold;
    if (!wasEnded) {
      let next = cardText`see where it is on: ${asCode(`${root}readonly show`)}`;
      if (remainingHold?.by !== undefined)
        next = cardText`it is on for every cluster: ${asCode(`${root}readonly off cluster:all`)}`;
      fail('conflict', {
        what: 'Read-only mode was not ended',
        why: remainingHold?.says ?? `Read-only mode was not on for ${where}`,
        next,
      });
    }
    if (remainingHold)
      return { title: `Still read-only: ${where}`, tone: 'warning', lines: [[quoted(remainingHold.says)]] };
    const others = cluster === undefined ? readOnly.holds : [];
    if (others.length > 0)
      return {
        title: `Still read-only: ${[...new Set(others.map((hold) => hold.cluster))].join(', ')}`,
        tone: 'warning',
        lines: [...others.map(({ says }) => [quoted(says)]), 'Any other cluster can be changed again.'],
      };
    return {
      title: `Read-only mode OFF: ${where} can be changed again`,
      tone: 'good',
      lines: ['Waiting requests can be approved again. Refused ones must be asked for again.'],
    };
  },
});
