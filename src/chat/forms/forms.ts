import { formFields, hintOfOption, labelOfOption } from '../../commands/form-fields.ts';
import { missingOptions, type ParsedCommand, parseCommandText } from '../../commands/parse.ts';
import { CLUSTER_OPTION, commandNamed, menuEntry } from '../../commands/registry.ts';
import type { ButtonForm, CardButton } from '../../core/chat/card.ts';
import type {
  Actor,
  ButtonClick,
  ButtonPress,
  ChatPlace,
  CommandForm,
  FieldErrors,
  FilledForm,
  IncomingCommand,
} from '../../core/chat/chat.ts';
import { commandAsUsed, shownCommandName } from '../../core/commands/command.ts';
import { Failed, type Failure } from '../../core/failure.ts';
import { storedRecords } from '../../core/store/kept-records.ts';
import type { StoredOffer } from '../../core/store/store.ts';
import { withoutSecondFactorCode } from '../../requests/forms.ts';
import { checkButtonForm, requestButtonPrompt } from '../buttons/request-buttons.ts';
import type { Completer } from '../completion/complete.ts';
import type { ChatParts } from '../dependencies.ts';
import type { HandlerContexts } from '../dispatch/handler-contexts.ts';
import { clusterOfChannel, onlyClusterName } from '../targets/choose-cluster.ts';
import { crossesClusters } from '../targets/crossing-button.ts';
import { canBeCorrected, checkCommandForm, type FilledCommand, fieldErrorsOf } from './check-form.ts';
import { applyCorrections, correctionForm, FormDrafts } from './drafts.ts';
import { withPickers, withTextFields } from './field-inputs.ts';
import { prefilledOptions } from './prefill.ts';

/** What a button stands for once its form is filled: a command, or a click on a request's button with its answers. */
export type ButtonMeaning =
  | ButtonCommand
  | { readonly ref: string; readonly answers?: Readonly<Record<string, string>> };
export type ButtonCommand = FilledCommand & { readonly offer?: StoredOffer };

/** Opens the forms of commands and buttons, checks them before they are sent, and opens them again for corrections. */
export class ChatForms {
  readonly #parts: ChatParts;
  readonly #contexts: HandlerContexts;
  readonly #drafts: FormDrafts;
  readonly #complete: Completer;

  constructor(parts: ChatParts, contexts: HandlerContexts, complete: Completer) {
    this.#complete = complete;
    this.#parts = parts;
    this.#contexts = contexts;
    this.#drafts = new FormDrafts(parts.clock);
  }

  /** The form for a typed command that lacks required options. */
  async open(text: string, origin: Pick<IncomingCommand, 'actor' | 'place'>): Promise<CommandForm | undefined> {
    const { aliases, registry } = this.#parts;
    try {
      const parsed = parseCommandText(text, registry, aliases, '');
      if (missingOptions(parsed).length === 0) return undefined;
      if (await this.#isImpossible(parsed, origin.place)) return undefined;
      const entry = menuEntry(parsed.command);
      const values = { ...(await prefilledOptions(parsed.command, origin, this.#parts)), ...parsed.options };
      const { command } = parsed;
      const fields = await withTextFields(
        formFields(entry, command.positional ?? [], values),
        command,
        (option, limit) =>
          this.#complete({ ...origin, command: entry.name, option, typed: '', options: values, limit }),
      );
      return {
        command: entry.name,
        title: entry.name,
        fields: withPickers(fields, command, origin.actor, this.#parts.people),
      };
    } catch (error) {
      // Text that cannot be parsed gets no form. The receiver's `command` answers it and says why.
      if (error instanceof Failed) return undefined;
      throw error;
    }
  }

  /** Nobody fills a form for a command that this set-up refuses. The command itself answers why. */
  async #isImpossible({ command, options }: ParsedCommand, place: ChatPlace): Promise<boolean> {
    const { clusters, setups } = this.#parts;
    const named = options[CLUSTER_OPTION]?.toLowerCase();
    const cluster = named ?? clusterOfChannel(place, this.#parts) ?? onlyClusterName(clusters);
    // Otherwise the form is still to ask which cluster is meant.
    if (cluster === undefined || !clusters.has(cluster)) return false;
    return (await setups.currentObstacle(cluster, command)) !== undefined;
  }

  /** The form that a button opens, if it has one. */
  async prompt(press: ButtonPress): Promise<ButtonForm | undefined> {
    const draft = this.#drafts.find(press.ref, press.actor);
    if (draft && 'command' in draft) return this.#correctionPrompt(draft, press);
    if (draft) {
      const prompt = await requestButtonPrompt({ ...press, ref: draft.ref }, this.#parts);
      return prompt && withEarlierAnswers(prompt, draft.answers);
    }
    const offer = await this.#parts.store.offer(press.ref);
    if (offer) return this.#offerPrompt(offer, press.actor);
    return requestButtonPrompt(press, this.#parts);
  }

  async #correctionPrompt(
    draft: FilledCommand & { readonly errors: FieldErrors },
    origin: Pick<IncomingCommand, 'actor' | 'place'>,
  ): Promise<ButtonForm | undefined> {
    if (Object.keys(draft.errors).length === 0) return undefined;
    const command = commandNamed(this.#parts.registry, draft.command);
    if (!command) return undefined;
    const form = correctionForm(draft, menuEntry(command), await prefilledOptions(command, origin, this.#parts));
    return { ...form, fields: withPickers(form.fields, command, origin.actor, this.#parts.people) };
  }

  /** The form for the options that an offer leaves empty. */
  async #offerPrompt(offer: StoredOffer, actor: Actor): Promise<ButtonForm | undefined> {
    const command = commandNamed(this.#parts.registry, offer.command);
    if (!command) return undefined;
    const emptyOptions = menuEntry(command).options.filter(({ name }) => offer.options[name] === '');
    if (emptyOptions.length === 0) return undefined;
    // The button may be from before the set-up changed.
    if (await this.#parts.setups.currentObstacle(offer.cluster, commandAsUsed(command, offer.options)))
      return undefined;
    const { store, clock } = this.#parts;
    const words = await command.buttonForm?.(offer.options, {
      alert: (id) => store.incident(id),
      kept: storedRecords(store),
      now: clock.now(),
    });
    const { title = offer.command.slice(0, 24), note, required: needed, values } = words ?? {};
    const fields = emptyOptions.map(({ name, summary, required }) => ({
      name,
      label: labelOfOption(offer.command, { name, summary }),
      hint: hintOfOption(offer.command, { name, summary }),
      optional: !required && !needed?.includes(name),
      ...(values?.[name] && { value: values[name] }),
    }));
    fields.sort((a, b) => Number(a.optional) - Number(b.optional));
    return { title, note, fields: withPickers(fields, command, actor, this.#parts.people) };
  }

  /** What a click on a button means, with all that was typed for it. */
  async meaningOf({
    actor,
    answers,
    place,
    ref,
  }: Pick<ButtonClick, 'actor' | 'answers' | 'place' | 'ref'>): Promise<ButtonMeaning> {
    const draft = this.#drafts.find(ref, actor);
    if (draft && 'command' in draft) {
      const prompt = await this.#correctionPrompt(draft, { actor, place });
      return applyCorrections(draft, prompt?.fields ?? [], answers ?? {});
    }
    if (draft) return { ref: draft.ref, answers: { ...draft.answers, ...answers } };
    const offer = await this.#parts.store.offer(ref);
    if (!offer) return answers ? { ref, answers } : { ref };
    const options: Record<string, string> = {};
    for (const [name, offered] of Object.entries(offer.options)) {
      const value = offered || answers?.[name]?.trim();
      if (value) options[name] = value;
    }
    if (this.#parts.clusters.size > 1) options[CLUSTER_OPTION] = offer.cluster;
    return { command: offer.command, options, offer };
  }

  async check(filled: FilledForm): Promise<FieldErrors> {
    const { actor, place } = filled;
    const meaning = 'command' in filled ? filled : await this.meaningOf(filled);
    if (!('command' in meaning))
      return checkButtonForm({ actor, place, ref: meaning.ref }, meaning.answers ?? {}, this.#parts);
    const { person, doubt } = await this.#parts.people.identify(actor);
    if (doubt) return {};
    const isCrossing = 'offer' in meaning && crossesClusters(meaning.offer);
    return checkCommandForm(meaning, { person, place, isCrossing }, this.#parts, this.#contexts);
  }

  /** Returns the ref of a button with which this person sends the line. If it has empty values, a form asks for them. */
  saveLine({ command, options }: ParsedCommand, actor: Actor): string {
    const given = Object.entries(options).filter(([, value]) => value !== '');
    const gaps = Object.entries(command.options).filter(([name]) => options[name] === '');
    const errors = Object.fromEntries(gaps.map(([name, { summary }]) => [name, summary]));
    const draft = { command: shownCommandName(command), options: Object.fromEntries(given), errors };
    return this.#drafts.saveAsButton(draft, actor).ref;
  }

  /** A button to correct what was typed, if that caused the failure. */
  retryButtons(failure: Failure, actor: Actor, typed: IncomingCommand['input'] | ButtonMeaning): readonly CardButton[] {
    if ('ref' in typed) {
      const { answers, ref } = typed;
      if (!answers || !failure.parameters) return [];
      return [
        this.#drafts.saveAsButton(
          { ref, answers: withoutSecondFactorCode(answers), errors: failure.parameters },
          actor,
        ),
      ];
    }
    const parsed = this.#tryParse(typed);
    if (!parsed) return [];
    const errors = fieldErrorsOf(failure, parsed);
    const meant = Object.keys(errors).flatMap((name) => this.#buttonsForMeanings(parsed, name, actor));
    if (meant.length > 0) return meant;
    if (!Object.keys(errors).some((name) => canBeCorrected(name, failure, parsed))) return [];
    const command = shownCommandName(parsed.command);
    return [this.#drafts.saveAsButton({ command, options: parsed.options, errors }, actor)];
  }

  #buttonsForMeanings({ command, options }: ParsedCommand, name: string, actor: Actor): readonly CardButton[] {
    const meanings = command.options[name]?.meanings?.(options[name] ?? '') ?? [];
    return meanings.map(({ label, value }) => ({
      label,
      ref: this.saveLine({ command, options: { ...options, [name]: value } }, actor),
    }));
  }

  #tryParse(typed: IncomingCommand['input'] | FilledCommand) {
    const { aliases, registry } = this.#parts;
    try {
      if ('text' in typed) return parseCommandText(typed.text, registry, aliases, '');
    } catch (error) {
      // Nothing of it could be read, so there is no form for it.
      if (error instanceof Failed) return undefined;
      throw error;
    }
    const command = commandNamed(registry, typed.command);
    return command && { command, options: typed.options };
  }
}

function withEarlierAnswers(prompt: ButtonForm, answers: Readonly<Record<string, string>>): ButtonForm {
  const fields = prompt.fields.map((field) => {
    const value = answers[field.name];
    return value ? { ...field, value } : field;
  });
  return { ...prompt, fields };
}
