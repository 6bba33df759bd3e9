import type { types } from '@slack/bolt';
import { parseJson } from '../../src/core/basics/json.ts';
import type { ButtonForm, ButtonFormField } from '../../src/core/chat/card.ts';
import type { CommandForm, CompletionChoice, FormField } from '../../src/core/chat/chat.ts';
import {
  BESIDE_PICKER,
  type PeoplePicker,
  pickerId,
  withPickedPeople,
  withTypedValue,
} from '../../src/core/chat/form-inputs.ts';
import { truncate } from '../../src/core/text/untrusted.ts';
import {
  BUTTON_TEXT_MAX,
  INPUT_TEXT_MAX,
  OPTION_TEXT_MAX,
  OPTION_VALUE_MAX,
  OPTIONS_MAX,
  PLACEHOLDER_MAX,
  PRIVATE_METADATA_MAX,
  TYPED_MAX,
  VIEW_BLOCKS_MAX,
  VIEW_TITLE_MAX,
} from './limits.ts';
import { fitPlainText } from './text.ts';

/** What a modal remembers between opening and submitting, as `private_metadata`, which Slack keeps and signs. */
export interface ModalMetadata {
  readonly channel: string;
  readonly thread?: string;
  readonly responseUrl?: string;
  /** The form of a command has its name. */
  readonly command?: string;
  /** The form of a button has its reference. */
  readonly ref?: string;
}

export const COMMAND_FORM = 'command-form';
export const PROMPT_FORM = 'prompt-form';
/** Block and action ids of form fields are these plus the option's name. */
export const FIELD_ID_PREFIX = 'field-';
/** The id of the button that shows the folded fields of a form, and of its block. */
export const MORE_FIELDS = 'more-fields';

const plainText = (value: string, max: number, otherwise: string): types.PlainTextElement => ({
  type: 'plain_text',
  text: fitPlainText(value, max, otherwise),
  emoji: false,
});

/** The form of a command with what was typed already filled in, and a button for its folded fields. */
export function commandView(form: CommandForm, memory: ModalMetadata): types.ModalView {
  const blocks: types.AnyBlock[] = form.fields.filter(({ isFolded }) => !isFolded).flatMap(optionInputs);
  const folded = form.fields.filter(({ isFolded }) => isFolded).length;
  if (folded > 0) {
    const text = plainText(`${folded} more options`, BUTTON_TEXT_MAX, 'More options');
    blocks.push({
      type: 'actions',
      block_id: MORE_FIELDS,
      elements: [{ type: 'button', action_id: MORE_FIELDS, text }],
    });
  }
  return {
    type: 'modal',
    callback_id: COMMAND_FORM,
    private_metadata: encodeMetadata({ ...memory, command: form.command }),
    title: plainText(form.command, VIEW_TITLE_MAX, 'Command'),
    submit: plainText('Go', VIEW_TITLE_MAX, 'Go'),
    close: plainText('Cancel', VIEW_TITLE_MAX, 'Cancel'),
    blocks: blocks.slice(0, VIEW_BLOCKS_MAX),
  };
}

/**
 * An open form with the fields that it lacks in place of their button. Its own blocks stay as they are: Slack keeps what
 * was typed into a block whose ids do not change.
 */
export function unfoldedView(
  form: CommandForm,
  memory: ModalMetadata,
  open: readonly types.AnyBlock[],
): types.ModalView {
  const kept = open.filter(({ block_id }) => block_id !== MORE_FIELDS);
  const keptIds = new Set(kept.map(({ block_id }) => block_id));
  const added = form.fields.flatMap(optionInputs).filter(({ block_id }) => !keptIds.has(block_id));
  return { ...commandView(form, memory), blocks: [...kept, ...added].slice(0, VIEW_BLOCKS_MAX) };
}

/** The form of a button, whose fields have no suggestions. */
export function promptView(prompt: ButtonForm, memory: ModalMetadata): types.ModalView {
  const note = prompt.note ? [{ type: 'section', text: { type: 'plain_text', text: prompt.note } } as const] : [];
  return {
    type: 'modal',
    callback_id: PROMPT_FORM,
    private_metadata: encodeMetadata(memory),
    title: plainText(prompt.title, VIEW_TITLE_MAX, 'Confirm'),
    submit: plainText('OK', VIEW_TITLE_MAX, 'OK'),
    close: plainText('Cancel', VIEW_TITLE_MAX, 'Cancel'),
    blocks: [...note, ...prompt.fields.flatMap((field) => withPicker(field, promptInput))].slice(0, VIEW_BLOCKS_MAX),
  };
}

const optionInputs = (field: FormField): types.InputBlock[] => withPicker(field, optionInput);

function withPicker<F extends FormField | ButtonFormField>(
  field: F,
  input: (field: F) => types.InputBlock,
): types.InputBlock[] {
  const { name, picker } = field;
  if (!picker) return [input(field)];
  const block = { ...input(picker.accounts.length > 0 ? { ...field, value: undefined } : field), optional: true };
  const { label, hint } = BESIDE_PICKER;
  return [
    { ...block, block_id: `picker-${name}`, element: pickerElement(name, picker) },
    { ...block, label: plainText(label, INPUT_TEXT_MAX, label), hint: plainText(hint, INPUT_TEXT_MAX, hint) },
  ];
}

function pickerElement(field: string, picker: PeoplePicker): types.UsersSelect | types.MultiUsersSelect {
  const action_id = pickerId(field, picker);
  const [first] = picker.accounts;
  if (picker.isList)
    return { type: 'multi_users_select', action_id, ...(first && { initial_users: [...picker.accounts] }) };
  return { type: 'users_select', action_id, ...(first && { initial_user: first }) };
}

function promptInput(field: ButtonFormField): types.InputBlock {
  const { name, label, hint, optional = false, long = false, most = TYPED_MAX, value } = field;
  const id = `${FIELD_ID_PREFIX}${name}`;
  const max_length = Math.min(most, TYPED_MAX);
  const input: types.PlainTextInput = { type: 'plain_text_input', action_id: id, max_length, multiline: long };
  if (value) input.initial_value = truncate(value, max_length);
  return {
    type: 'input',
    block_id: id,
    label: plainText(label, INPUT_TEXT_MAX, 'Your answer'),
    ...(hint?.trim() && { hint: plainText(hint, INPUT_TEXT_MAX, '–') }),
    optional,
    element: input,
  };
}

function optionInput(field: FormField): types.InputBlock {
  return {
    type: 'input',
    block_id: `${FIELD_ID_PREFIX}${field.name}`,
    label: plainText(field.label, INPUT_TEXT_MAX, 'Option'),
    ...(field.summary && { hint: plainText(field.summary, INPUT_TEXT_MAX, field.name) }),
    optional: !field.required,
    element: inputElement(field),
  };
}

/** A closed list that fits is a menu, values the bot knows are looked up while typing, all else is typed. */
function inputElement(field: FormField): types.InputBlock['element'] {
  const action_id = `${FIELD_ID_PREFIX}${field.name}`;
  const { choices = [], value } = field;
  const fitsMenu = choices.length > 0 && choices.length <= OPTIONS_MAX && choices.every(fitsOption);
  if (fitsMenu && (value === undefined || choices.includes(value))) {
    const menu: types.StaticSelect = { type: 'static_select', action_id, options: choices.map(optionOfValue) };
    if (value !== undefined) menu.initial_option = optionOfValue(value);
    return menu;
  }
  if (field.completes && !field.isText && (value === undefined || fitsOption(value))) {
    const placeholder = plainText('Type to find', PLACEHOLDER_MAX, 'Type to find');
    const search: types.ExternalSelect = { type: 'external_select', action_id, min_query_length: 0, placeholder };
    if (value !== undefined) search.initial_option = optionOfValue(value);
    return search;
  }
  const textInput: types.PlainTextInput = { type: 'plain_text_input', action_id, max_length: TYPED_MAX };
  if (value) textInput.initial_value = truncate(value, TYPED_MAX);
  return textInput;
}

const optionOfValue = (value: string): types.PlainTextOption => renderOption({ label: value, value });

const fitsOption = (value: string): boolean => value.trim() !== '' && value.length <= OPTION_VALUE_MAX;

const renderOption = ({ label, value }: CompletionChoice): types.PlainTextOption => ({
  text: plainText(label, OPTION_TEXT_MAX, value),
  value,
});

/** Slack takes at most a hundred choices, and each value once. A value too long for Slack cannot be offered. */
export function renderSelectOptions(choices: readonly CompletionChoice[], typed: string): types.PlainTextOption[] {
  const byValue = new Map(choices.filter(({ value }) => fitsOption(value)).map((choice) => [choice.value, choice]));
  return withTypedValue([...byValue.values()], fitsOption(typed) ? typed : '', OPTIONS_MAX).map(renderOption);
}

function encodeMetadata(memory: ModalMetadata): string {
  const json = JSON.stringify(memory);
  if (json.length <= PRIVATE_METADATA_MAX) return json;
  // The address is the only long part, and answers find another way without it.
  return JSON.stringify({ ...memory, responseUrl: undefined });
}

/** Reads back what {@link commandView} or {@link promptView} stored; undefined for anything else. */
export function readModalMetadata(metadata: string): ModalMetadata | undefined {
  const value = parseJson(metadata) as ModalMetadata | undefined;
  return typeof value?.channel === 'string' ? value : undefined;
}

interface FieldState {
  readonly value?: string | null;
  readonly selected_option?: { readonly value: string } | null;
  readonly selected_user?: string | null;
  readonly selected_users?: readonly string[];
}

/** What stands in a form: values of filled fields by option name. */
export function readFilledFields(
  values: Readonly<Record<string, Readonly<Record<string, FieldState>>>>,
): Record<string, string> {
  const filledValues: Record<string, string> = {};
  const picked = new Map<string, readonly string[]>();
  for (const fields of Object.values(values))
    for (const [action, state] of Object.entries(fields ?? {})) {
      const accounts = [state?.selected_users ?? state?.selected_user].flat();
      picked.set(
        action,
        accounts.filter((account) => typeof account === 'string'),
      );
      const value: unknown = state?.selected_option?.value ?? state?.value;
      if (action.startsWith(FIELD_ID_PREFIX) && typeof value === 'string' && value.trim() !== '')
        filledValues[action.slice(FIELD_ID_PREFIX.length)] = value.trim();
    }
  return withPickedPeople(filledValues, picked);
}
