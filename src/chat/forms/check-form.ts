import { labelOfOption } from '../../commands/form-fields.ts';
import { isGuestOption } from '../../commands/option-kinds.ts';
import { checkOptions, type ParsedCommand, parseStructuredCommand } from '../../commands/parse.ts';
import { fixSetTime } from '../../commands/set-time.ts';
import type { FieldErrors } from '../../core/chat/chat.ts';
import { type Command, shownCommandName } from '../../core/commands/command.ts';
import { Failed, type Failure, type FailureKind, plainFailure } from '../../core/failure.ts';
import { commandPrefixAt } from '../../requests/planning.ts';
import type { ChatParts } from '../dependencies.ts';
import type { HandlerContexts } from '../dispatch/handler-contexts.ts';
import { chooseCluster } from '../targets/choose-cluster.ts';
import type { Asker } from '../targets/cluster-contents.ts';
import { toLongForm } from '../targets/long-form.ts';

export interface FilledCommand {
  readonly command: string;
  readonly options: Readonly<Record<string, string>>;
}

const FIXABLE_KINDS: ReadonlySet<FailureKind> = new Set(['bad-input', 'not-found', 'conflict']);

/** A longer error at a field would cover the form. */
const MAX_ERROR_LENGTH = 250;

/**
 * Finds what is wrong in a command's form before it is sent, by option: values that cannot be read, and values for which
 * no plan can be made. It changes nothing. A failure that concerns no field is left for the answer to the command.
 */
export async function checkCommandForm(
  { command, options }: FilledCommand,
  { person, place, isCrossing }: Asker,
  parts: ChatParts,
  contexts: HandlerContexts,
): Promise<FieldErrors> {
  const root = commandPrefixAt(place, parts.config);
  const parsed = parseStructuredCommand(command, options, parts.registry, root);
  try {
    checkOptions(parsed, root);
    const { cluster, parsed: meant = parsed } = await chooseCluster(parsed, { person, place, isCrossing }, parts);
    const long = await toLongForm(meant, { person, place, cluster }, parts, contexts);
    // Refusals are audited, so the command itself has to run into them.
    if (!('plan' in long.command) || !cluster || !contexts.mayRun(long.command, person, place, cluster)) return {};
    if (long.forOtherKind && !contexts.mayRun(long.forOtherKind, person, place, cluster)) return {};
    const at = fixSetTime(long, parts.planning.scene(person, place, cluster), root);
    await parts.planning.plan(long.command, checkOptions(long, root), { person, place, cluster, at });
    return {};
  } catch (error) {
    if (error instanceof Failed) return fieldErrorsOf(error.failure, parsed);
    throw error;
  }
}

/** Puts a failure at the fields whose values caused it. The result is empty if it concerns none of them. */
export function fieldErrorsOf(failure: Failure, { command, options }: ParsedCommand): FieldErrors {
  const { kind, next, parameters = {}, what, why } = plainFailure(failure);
  const blamed = Object.entries(parameters).filter(([name]) => Object.hasOwn(command.options, name));
  if (blamed.length > 0)
    return Object.fromEntries(blamed.map(([name, problem]) => [name, fieldError(command, name, problem)]));
  if (!FIXABLE_KINDS.has(kind)) return {};
  const optionQuotedIn = (text: string) => Object.entries(options).find(([, value]) => mentionsValue(text, value))?.[0];
  const name = optionQuotedIn(why) ?? optionQuotedIn(what);
  if (name === undefined) return {};
  const message = [why, next && `Next: ${next}`].filter(Boolean).join('. ');
  return { [name]: message.slice(0, MAX_ERROR_LENGTH) };
}

/** Whether a form with this option and the others that were typed can lead past the refusal. */
export function canBeCorrected(name: string, failure: Failure, { command, options }: ParsedCommand): boolean {
  const { kind, next, parameters, why } = plainFailure(failure);
  if (parameters?.[name] !== undefined) return true;
  const { completes, choices } = command.options[name] ?? {};
  const value = options[name] ?? '';
  const isCause = mentionsValue(why, value);
  // A name that is taken can be changed. If a guest is locked or a node is in use, the person still meant that one.
  if (kind === 'conflict') return isCause && !completes && !choices;
  if (Object.keys(options).some((other) => other !== name && Object.hasOwn(command.options, other))) return true;
  // The form would have this one field. Its value is right if the advice uses it, or if only the title names it.
  if (completes === 'person') return !mentionsValue(next, value);
  return isCause || !(completes === 'node' || isGuestOption(command.options[name]));
}

function fieldError(command: Command, name: string, problem: string): string {
  const { summary = '', example = '' } = command.options[name] ?? {};
  // Only the value is typed into a field, so the example loses the option's name.
  const exampleValue = example.slice(example.indexOf(':') + 1);
  if (problem !== 'is missing') return problem.replace(example, () => exampleValue).slice(0, MAX_ERROR_LENGTH);
  return `Fill in: ${labelOfOption(shownCommandName(command), { name, summary })}`;
}

/** The value must be a word of its own: `1033` does not mention `103`. */
function mentionsValue(text: string, value: string): boolean {
  const word = value.trim().toLowerCase().replace(/^@/, '');
  if (word.length < 2) return false;
  const words = ` ${text.toLowerCase().replaceAll(/[^\p{L}\p{N}._/-]+/gu, ' ')} `;
  return words.includes(` ${word} `) || words.includes(` ${word}. `);
}
