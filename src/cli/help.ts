import about from '../../package.json' with { type: 'json' };
import type { CliOption } from './option-values.ts';
import { CLI_VERBS, type CliVerb } from './verbs.ts';

/** `bascule --version` prints this. */
export const versionText = (): string => `${about.name} ${about.version}`;

/** `bascule --help` prints this list of all verbs, with one sentence for each. */
export function generalHelp(): string {
  const rows = [...CLI_VERBS].map(([name, verb]) => ({ ...verb, call: usageOf(name, verb) }));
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

/** `bascule setup pve --help` prints this. A first word alone, such as `setup`, stands for several verbs. */
export function helpForVerbs(names: readonly string[]): string {
  return names.map((name) => verbHelp(name, CLI_VERBS.get(name))).join('\n\n\n');
}

function verbHelp(name: string, verb: CliVerb | undefined): string {
  if (!verb) throw new Error(`there is no verb ${name}`);
  const options = Object.entries(verb.options).map(([option, about]) => ({
    option: optionUsage(option, about),
    about,
  }));
  const width = Math.max(0, ...options.map(({ option }) => option.length));
  const lines = options.map(({ option, about }) => {
    const line = `  ${option.padEnd(width)}  ${about.says}`;
    return about.many ? `${line} You can give it several times.` : line;
  });
  const usage = options.length > 0 ? `${usageOf(name, verb)} [options]` : usageOf(name, verb);
  const description = verb.more ? `${verb.says}\n${verb.more}` : verb.says;
  const paragraphs = [usage, description];
  if (lines.length > 0) paragraphs.push(['Options:', ...lines].join('\n'));
  paragraphs.push(['Examples:', ...verb.examples.map((example) => `  ${example}`)].join('\n'));
  return paragraphs.join('\n\n');
}

const usageOf = (name: string, { words }: CliVerb): string => (words ? `bascule ${name} ${words}` : `bascule ${name}`);

export const optionUsage = (name: string, { value }: CliOption): string => (value ? `--${name} ${value}` : `--${name}`);
