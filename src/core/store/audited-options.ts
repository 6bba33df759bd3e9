import type { Command } from '../commands/command.ts';
import { maskSecrets } from '../text/mask-secrets.ts';

/**
 * The options of a command as the audit records them. Scripts read the export by the names of their own release, so a
 * renamed option stands under both. That is done before the record is sealed, since an export must verify as it is.
 * `formerNames` tells a reader which of the options only repeat another.
 */
export function auditedOptions(command: Pick<Command, 'options'>, typed: Readonly<Record<string, string>>) {
  const given = maskOptions(typed, ['notes']);
  const repeated = Object.entries(given).flatMap(([name, value]) => {
    const formerly = command.options[name]?.formerly;
    return formerly === undefined ? [] : [[formerly, value] as const];
  });
  if (repeated.length === 0) return { options: given };
  return { options: { ...given, ...Object.fromEntries(repeated) }, formerNames: repeated.map(([name]) => name) };
}

export const maskOptions = (options: Readonly<Record<string, string>>, names: readonly string[]) =>
  Object.fromEntries(
    Object.entries(options).map(([name, text]) => [name, names.includes(name) ? maskSecrets(text) : text]),
  );
