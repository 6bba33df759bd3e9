import about from '../../package.json' with { type: 'json' };
import { type Option, type Verb, verbs } from './verbs.ts';

/** What `bascule --version` prints. */
export const version = (): string => `${about.name} ${about.version}`;

/** What `bascule --help` prints: every verb with one sentence. */
export function allVerbs(): string {
  const rows = [...verbs].map(([name, verb]) => ({ ...verb, call: usageOf(name, verb) }));
  const width = Math.max(...rows.map(({ call }) => call.length));
  const groups = [...Map.groupBy(rows, ({ group }) => group)];
  return [
    'Bascule: chat-ops for Proxmox VE',
    ...groups.map(([group, list]) =>
      [`${group}:`, ...list.map(({ call, says }) => `  ${call.padEnd(width)}  ${says}`)].join('\n'),
    ),
    'Options of one command: for example bascule start --help',
  ].join('\n\n');
}

/** What `bascule setup pve --help` prints; of a first word alone, such as `setup`, all that begin with it. */
export function helpFor(names: readonly string[]): string {
  return names.map((name) => verbHelp(name, verbs.get(name))).join('\n\n\n');
}

function verbHelp(name: string, verb: Verb | undefined): string {
  if (!verb) throw new Error(`there is no verb ${name}`);
  const options = Object.entries(verb.options).map(([option, about]) => ({ option: optionText(option, about), about }));
  const width = Math.max(0, ...options.map(({ option }) => option.length));
  const lines = options.map(
    ({ option, about }) =>
      `  ${option.padEnd(width)}  ${about.says}${about.many ? ' You can give it several times.' : ''}`,
  );
  const usage = options.length > 0 ? `${usageOf(name, verb)} [options]` : usageOf(name, verb);
  const description = verb.more ? `${verb.says}\n${verb.more}` : verb.says;
  const paragraphs = [usage, description];
  if (lines.length > 0) paragraphs.push(['Options:', ...lines].join('\n'));
  paragraphs.push(['Examples:', ...verb.examples.map((example) => `  ${example}`)].join('\n'));
  return paragraphs.join('\n\n');
}

const usageOf = (name: string, { words }: Verb): string => `bascule ${name}${words ? ` ${words}` : ''}`;

export const optionText = (name: string, { value }: Option): string => `--${name}${value ? ` ${value}` : ''}`;
