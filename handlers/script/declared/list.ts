import type { Guest } from '../../../src/core/cluster/cluster.ts';
import { type Command, defineCommand } from '../../../src/core/commands/command.ts';
import { SCRIPT_LIST_COMMAND, type SiteScript } from '../../../src/core/site/site-scripts.ts';
import { asCode, cardText } from '../../../src/core/text/card-text.ts';
import { countOf, listAtMost } from '../../../src/core/text/format.ts';

export function scriptListCommand(scripts: readonly SiteScript[]): Command {
  return defineCommand({
    ...SCRIPT_LIST_COMMAND,
    summary: 'The scripts of this site: what each does, and where it may run',
    examples: ['script list'],
    options: {},
    async answer(_options, { reader, root }) {
      const here = scripts.filter(({ clusters }) => clusters.includes(reader.name));
      const guests = await reader.guests();
      const facts = here.map((script) => ({
        label: script.name,
        value: `${script.summary} (${script.risk}; ${describeTargets(script, guests)})`,
      }));
      const [first] = here;
      return {
        title: `${countOf(here.length, 'script')} on cluster ${reader.name}`,
        tone: 'plain',
        facts,
        hints: first && [cardText`${asCode(`${root}help script ${first.name}`)} shows its options`],
      };
    },
  });
}

const MAX_NAMED_GUESTS = 8;

/** It names only the guests that the asker may see. */
function describeTargets({ guests, nodes }: SiteScript, visible: readonly Guest[]): string {
  if (guests === 'all') return 'in any guest';
  if (nodes === 'all') return 'on any node';
  if (nodes) return `on ${nodes.join(', ')}`;
  const names = visible.filter(({ vmid }) => guests?.includes(vmid)).map(({ vmid, name }) => `${vmid} ${name}`);
  if (names.length === 0) return 'in no guest that you see';
  return `in ${listAtMost(names, MAX_NAMED_GUESTS)}`;
}
