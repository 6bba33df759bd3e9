import { hintOfOption, labelOfOption } from '../../commands/form-fields.ts';
import { HOUR, toMs } from '../../core/basics/time-units.ts';
import type { ButtonForm, ButtonFormField, CardButton } from '../../core/chat/card.ts';
import type { Actor, FieldErrors, MenuEntry } from '../../core/chat/chat.ts';
import type { Clock } from '../../core/clock.ts';
import { truncate } from '../../core/text/untrusted.ts';
import { newRequestId } from '../../requests/draft.ts';
import type { FilledCommand } from './check-form.ts';

/** What somebody typed into a command or into the form of a button, and what was wrong with it. */
export type FormDraft = { readonly errors: FieldErrors } & (
  | FilledCommand
  | { readonly ref: string; readonly answers: Readonly<Record<string, string>> }
);

interface SavedDraft {
  readonly draft: FormDraft;
  readonly account: string;
  readonly savedAt: number;
}

const DRAFT_LIFETIME_MS = toMs(HOUR);
const MAX_DRAFTS = 1_000;
const REF_PREFIX = 'again.';

/** Discord takes no more fields in a form. */
const MAX_FIELDS = 5;
const MAX_HINT_LENGTH = 100;
/** A longer value gets no field, and stays as it was typed. */
const MAX_VALUE_LENGTH = 1_000;

/**
 * Keeps refused input, so that a person can correct it with a button instead of typing it again on a phone. It stays in
 * memory only, since it may hold a secret that somebody typed into the wrong place.
 */
export class FormDrafts {
  readonly #clock: Pick<Clock, 'now'>;
  readonly #byRef = new Map<string, SavedDraft>();

  constructor(clock: Pick<Clock, 'now'>) {
    this.#clock = clock;
  }

  /** Saves the draft, and returns the button that opens its form again for the person who typed it. */
  saveAsButton(draft: FormDraft, actor: Actor): CardButton {
    const now = this.#clock.now();
    for (const [ref, { savedAt }] of this.#byRef) {
      if (this.#byRef.size < MAX_DRAFTS && now - savedAt < DRAFT_LIFETIME_MS) break;
      this.#byRef.delete(ref);
    }
    const ref = `${REF_PREFIX}${newRequestId()}`;
    this.#byRef.set(ref, { draft, account: accountOf(actor), savedAt: now });
    const typed = 'command' in draft ? draft.options : draft.answers;
    const hasWrongValue = Object.keys(draft.errors).some((name) => typed[name] !== undefined);
    return { ref, label: hasWrongValue ? 'Correct it…' : 'Fill in…', style: 'primary' };
  }

  find(ref: string, actor: Actor): FormDraft | undefined {
    const saved = this.#byRef.get(ref);
    if (!saved || saved.account !== accountOf(actor)) return undefined;
    if (this.#clock.now() - saved.savedAt >= DRAFT_LIFETIME_MS) return undefined;
    return saved.draft;
  }
}

const accountOf = ({ id, platform }: Actor): string => `${platform}:${id}`;

/** The command with the values that are in the form now. An option whose field was emptied is dropped. */
export function applyCorrections(
  { command, options }: FilledCommand,
  fields: ButtonForm['fields'],
  answers: Readonly<Record<string, string>>,
): FilledCommand {
  const shown = new Set(fields.map(({ name }) => name));
  const optionsWithoutField = Object.entries(options).filter(([name]) => !shown.has(name));
  return { command, options: { ...Object.fromEntries(optionsWithoutField), ...answers } };
}

/** The form in which a command is corrected. Wrong options come first, then the others that were typed. */
export function correctionForm(
  { command, errors, options }: FilledCommand & FormDraft,
  entry: MenuEntry,
  prefill: Readonly<Record<string, string>>,
): ButtonForm {
  const isWrong = ({ name }: { readonly name: string }) => errors[name] !== undefined;
  const typed = entry.options.filter((option) => !isWrong(option) && options[option.name] !== undefined);
  const fields = [...entry.options.filter(isWrong), ...typed].map(
    ({ name, required, summary }): ButtonFormField => ({
      name,
      label: labelOfOption(entry.name, { name, summary }),
      hint: truncate(errors[name] ?? hintOfOption(entry.name, { name, summary }), MAX_HINT_LENGTH),
      // A wrong value of an option that is not required may be removed.
      optional: !required && (!errors[name] || options[name] !== undefined),
      value: options[name] ?? prefill[name] ?? '',
    }),
  );
  const editable = fields.filter(({ value = '' }) => value.length <= MAX_VALUE_LENGTH);
  return { title: command, fields: editable.slice(0, MAX_FIELDS) };
}
