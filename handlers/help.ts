import type { Card } from '../src/core/card.ts';
import type { MenuEntry, MenuOption } from '../src/core/chat.ts';
import { defineCommand, type ReadContext } from '../src/core/command.ts';
import { fail } from '../src/core/failure.ts';
import { defineOption, optional } from './options/index.ts';

export const help = defineCommand({
  name: 'help',
  summary: 'The commands you may run, and their options',
  examples: ['help', 'help ct', 'help ct create'],
  options: {
    command: optional(
      defineOption({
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
    if (wanted === '') return overviewCard(menu, context);
    const exact = menu.find((entry) => entry.name === wanted);
    const ofNoun = menu.filter((entry) => nounOf(entry) === wanted);
    if (exact && ofNoun.length <= 1) return commandCard(exact, context);
    const [first] = ofNoun;
    if (first) return nounCard(wanted, ofNoun, first, context);
    return fail('not-found', {
      what: `No help for ${wanted.slice(0, 60)}`,
      why: 'There is no such command that you may run',
      next: `${context.root}help lists all of them`,
    });
  },
});

const nounOf = (entry: MenuEntry): string => entry.name.replace(/ .*/, '');

function overviewCard(menu: readonly MenuEntry[], { root, asker }: ReadContext): Card {
  const nouns = new Map<string, string[]>();
  for (const entry of menu) {
    const verbs = nouns.get(nounOf(entry)) ?? [];
    const verb = entry.name.slice(nounOf(entry).length + 1);
    if (verb !== '') verbs.push(verb);
    nouns.set(nounOf(entry), verbs);
  }
  const summaries = new Map(menu.map((entry) => [entry.name, entry.summary]));
  const example = nouns.has('ct') ? 'ct' : ([...nouns.keys()].at(-1) ?? 'help');
  return {
    title: `Commands for ${asker.name}`,
    tone: 'plain',
    lines: menu.length === 0 ? ['None yet. Next: ask an admin to give you a role'] : [],
    facts: [...nouns].map(([word, verbs]) => ({
      label: word,
      value: verbs.length > 0 ? verbs.join(', ') : (summaries.get(word) ?? ''),
    })),
    footer: `${root}help ${example} shows what one of them does`,
    private: true,
  };
}

function nounCard(word: string, entries: readonly MenuEntry[], example: MenuEntry, { root }: ReadContext): Card {
  return {
    title: `${root}${word} …`,
    tone: 'plain',
    facts: entries.map((entry) => ({ label: entry.name, value: `${entry.summary}${riskMark(entry.risk)}` })),
    footer: `${root}help ${example.name} shows its options`,
    private: true,
  };
}

/** Only what can hurt is marked. */
function riskMark(risk: string): string {
  return risk === 'disruptive' || risk === 'destructive' ? ` (${risk})` : '';
}

function commandCard(entry: MenuEntry, { root }: ReadContext): Card {
  return {
    title: `${root}${entry.name}`,
    tone: 'plain',
    lines: [entry.summary, RISK_TEXTS[entry.risk] ?? `Risk: ${entry.risk}`],
    facts: entry.options.map((menuOption) => ({ label: menuOption.name, value: optionText(menuOption) })),
    code: entry.examples.map((example) => `${root}${example}`),
    private: true,
  };
}

const RISK_TEXTS: Readonly<Record<string, string>> = {
  read: 'It only reads.',
  routine: 'Routine: you see its plan before anything changes.',
  disruptive: 'Disruptive: you see its plan first, and others may have to approve it.',
  destructive: 'DESTRUCTIVE: you see its plan first, and others may have to approve it.',
  control: 'It never changes a cluster.',
};

function optionText(option: MenuOption): string {
  let text = option.summary;
  if (option.choices) text += ` (${option.choices.join(' or ')})`;
  if (option.required) text += ' (required)';
  return text;
}
