import type { People } from '../../access/people.ts';
import type { Actor, CompletionChoice, FormField } from '../../core/chat/chat.ts';
import type { PeoplePicker } from '../../core/chat/form-inputs.ts';
import { PLATFORMS } from '../../core/chat/platforms.ts';
import type { Command, CompletionSource } from '../../core/commands/command.ts';
import { within } from '../../core/waiting/within.ts';

/** Decides how each field of a form is filled in: as text, from suggestions, or with a picker of people. */

/** When Slack asks for suggestions, it does not send the guest that was just picked in another field. */
const DEPENDS_ON_GUEST: readonly (CompletionSource | undefined)[] = ['path', 'version', 'snapshot', 'backup', 'unit'];
/** Few and quick to find, so a hint can name them. */
const NAMED_IN_HINT: readonly (CompletionSource | undefined)[] = ['snapshot', 'unit'];
const MAX_NAMED = 10;
/** A form must open within three seconds. */
const HINT_WITHIN_MS = 800;

/** Marks the fields that are typed. If the guest is known, the hint of an empty one says what there is. */
export function withTextFields(
  fields: readonly FormField[],
  { options }: Command,
  suggest: (option: string, limit: number) => Promise<readonly CompletionChoice[]>,
): Promise<FormField[]> {
  const mark = async (field: FormField): Promise<FormField> => {
    const { completes, isList } = options[field.name] ?? {};
    if (!isList && !DEPENDS_ON_GUEST.includes(completes)) return field;
    const text = { ...field, isText: true };
    if (field.value !== undefined || !NAMED_IN_HINT.includes(completes)) return text;
    const found = await within(HINT_WITHIN_MS, suggest(field.name, MAX_NAMED));
    if (!found?.length) return text;
    return { ...text, summary: `${field.summary}. In this guest: ${found.map(({ label }) => label).join(', ')}` };
  };
  return Promise.all(fields.map(mark));
}

/** Only mentions and the asker are picked at first: a form also opens for strangers, who must not learn who is who. */
export function withPickers<F extends { readonly name: string; readonly value?: string }>(
  fields: readonly F[],
  { options }: Command,
  { id, platform }: Actor,
  people: People,
): readonly (F & { readonly picker?: PeoplePicker })[] {
  if (platform === 'bot') return fields;
  const mention = new RegExp(`^<@!?(${PLATFORMS[platform].accountId.source})>$`);
  const ownHandle = people.handleOf(`${platform}:${id}`);
  return fields.map((field) => {
    const option = options[field.name];
    if (option?.completes !== 'person') return field;
    const isList = option.isList === true;
    const { value = '' } = field;
    const names = isList ? value.split(/[,;\s]+/) : [value];
    const accounts = names.flatMap((name) => (name === ownHandle ? id : (mention.exec(name)?.[1] ?? [])));
    return { ...field, picker: { isList, accounts: accounts.length === names.length ? [...new Set(accounts)] : [] } };
  });
}
