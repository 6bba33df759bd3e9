import type { Card } from '../src/core/card.ts';
import type { MenuEntry, MenuOption } from '../src/core/chat.ts';
import { defineCommand, type ReadContext } from '../src/core/command.ts';
import { fail } from '../src/core/failure.ts';
import { option, optional } from './parts/options.ts';

export const help = defineCommand({
  name: 'help',
  summary: 'The commands you may run, and their options',
  examples: ['help', 'help ct', 'help ct create'],
  options: {
    command: optional(
      option({
        summary: 'A command, or its first word',
        example: 'command:"ct create"',
        completes: 'command',
        read: (text) => ({ value: text }),
      }),
    ),
  },
  positional: ['command'],
  action: 'help',
  risk: 'read',
  private: true,
  needsCluster: false,
  async answer({ command }, context) {
    const wanted = (command ?? '').toLowerCase().replace(/\s+/g, ' ').trim();
    const menu = await context.menu();
    if (wanted === '') return overview(menu, context);
    const exact = menu.find((entry) => entry.name === wanted);
    const same = menu.filter((entry) => nounOf(entry) === wanted);
    if (exact && same.length <= 1) return details(exact, context);
    if (same.length > 0) return noun(wanted, same, context);
    return fail('not-found', {
      what: `No help for ${wanted.slice(0, 60)}`,
      why: 'There is no such command that you may run',
      next: `${context.root}help lists all of them`,
    });
  },
});

const nounOf = (entry: MenuEntry): string => entry.name.split(' ')[0]!;

function overview(menu: readonly MenuEntry[], { root, asker }: ReadContext): Card {
  const nouns = new Map<string, string[]>();
  for (const entry of menu) {
    const [first, ...rest] = entry.name.split(' ');
    const verbs = nouns.get(first!) ?? [];
    nouns.set(first!, rest.length > 0 ? [...verbs, rest.join(' ')] : verbs);
  }
  const summaries = new Map(menu.map((entry) => [entry.name, entry.summary]));
  return {
    title: `Commands for ${asker.name}`,
    tone: 'plain',
    lines: menu.length === 0 ? ['None yet. Next: ask an admin to give you a role'] : [],
    facts: [...nouns].map(([word, verbs]) => ({
      label: word,
      value: verbs.length > 0 ? verbs.join(', ') : (summaries.get(word) ?? ''),
    })),
    footer: `${root}help ${nouns.has('ct') ? 'ct' : ([...nouns.keys()].at(-1) ?? 'help')} shows what one of them does`,
    private: true,
  };
}

function noun(word: string, entries: readonly MenuEntry[], { root }: ReadContext): Card {
  return {
    title: `${root}${word} …`,
    tone: 'plain',
    facts: entries.map((entry) => ({ label: entry.name, value: `${entry.summary}${harm(entry.risk)}` })),
    footer: `${root}help ${entries[0]!.name} shows its options`,
    private: true,
  };
}

/** Only what can hurt is marked. */
function harm(risk: string): string {
  return risk === 'disruptive' || risk === 'destructive' ? ` (${risk})` : '';
}

function details(entry: MenuEntry, { root }: ReadContext): Card {
  return {
    title: `${root}${entry.name}`,
    tone: 'plain',
    lines: [entry.summary, RISKS[entry.risk] ?? `Risk: ${entry.risk}`],
    facts: entry.options.map((each) => ({ label: each.name, value: optionText(each) })),
    code: entry.examples.map((example) => `${root}${example}`),
    private: true,
  };
}

const RISKS: Readonly<Record<string, string>> = {
  read: 'It only reads.',
  routine: 'Routine: you see its plan before anything changes.',
  disruptive: 'Disruptive: you see its plan first, and others may have to approve it.',
  destructive: 'DESTRUCTIVE: you see its plan first, and others may have to approve it.',
  control: 'It never changes a cluster.',
};

function optionText(option: MenuOption): string {
  const choices = option.choices ? ` (${option.choices.join(' or ')})` : '';
  return `${option.summary}${choices}${option.required ? ' (required)' : ''}`;
}
