import {
  type APIInteraction,
  type APIMessageComponentInteraction,
  type APIModalSubmitInteraction,
  InteractionResponseType,
  InteractionType,
} from 'discord.js';
import type { Card } from '../../src/core/card.ts';
import type { Actor, Choice, MenuEntry, Place, Receiver } from '../../src/core/chat.ts';
import type { Clock } from '../../src/core/clock.ts';
import { visible } from '../../src/core/text/untrusted.ts';
import { type Answers, isBlind } from './answers.ts';
import { type Calls, EPHEMERAL } from './api.ts';
import { finder, PERSON_COMMAND } from './commands.ts';
import { codeOf } from './errors.ts';
import { actorOf, answersIn, isSlash, personIn, placeOf, wordsOf } from './inputs.ts';
import { CHOICE_MAX, COMMAND_CHOICES_MAX } from './limits.ts';
import { plain } from './markdown.ts';
import { personForm, personOf } from './person-form.ts';
import type { Poster } from './posts.ts';
import { ALREADY_ACKNOWLEDGED } from './refusals.ts';
import { body, form, refOf } from './render.ts';
import { asides, type Deferral, repliesTo } from './replies.ts';
import { canBeFound } from './thinking.ts';

/** Discord gives up on a first answer after 3 s; what we wait for before it must come sooner. */
const ANSWER_WITHIN_MS = 2000;

export interface Counter {
  readonly desk: Receiver;
  readonly calls: Calls;
  readonly post: Poster;
  readonly answers: Answers;
  readonly guildId: string;
  readonly clock: Clock;
  readonly warn: (what: string, error: unknown) => void;
}

interface Arrived {
  readonly actor: Actor;
  readonly place: Place;
}

const WRONG_SERVER: Card = {
  title: 'Nothing was done',
  tone: 'bad',
  lines: ['This bot works on another Discord server.', 'Next: use it there, or correct discord.guild in its config'],
};

const NO_FORM: Card = {
  title: 'The form did not open',
  tone: 'bad',
  lines: ['Next: type /ssh grant'],
};

/** Handles one interaction of the gateway to its end; resolves always. */
export function interactionHandler(counter: Counter): (interaction: APIInteraction) => Promise<void> {
  const find = finder(counter.desk.menu);
  return async (interaction) => {
    try {
      await handle(counter, find, interaction);
    } catch (error) {
      counter.warn(`an interaction of type ${interaction.type} was not answered`, error);
    }
  };
}

type Find = (root: string, verb?: string) => MenuEntry | undefined;

async function handle(counter: Counter, find: Find, interaction: APIInteraction): Promise<void> {
  const actor = actorOf(interaction);
  const place = placeOf(interaction);
  if (!actor || !place) return;
  if (interaction.guild_id !== counter.guildId) return await elsewhere(counter, interaction);
  const who = { actor, place };
  switch (interaction.type) {
    case InteractionType.ApplicationCommand:
      return await command(counter, find, interaction, who);
    case InteractionType.ApplicationCommandAutocomplete:
      return await complete(counter, find, interaction, who);
    case InteractionType.MessageComponent:
      return await press(counter, interaction, who);
    case InteractionType.ModalSubmit:
      return await submit(counter, interaction, who);
  }
}

/** Roles and channels are those of one server; somebody may still have invited the bot into another. */
async function elsewhere({ calls }: Counter, interaction: APIInteraction): Promise<void> {
  if (interaction.type === InteractionType.ApplicationCommandAutocomplete) {
    const type = InteractionResponseType.ApplicationCommandAutocompleteResult;
    await calls.answer(interaction, { type, data: { choices: [] } });
    return;
  }
  const type = InteractionResponseType.ChannelMessageWithSource;
  await calls.answer(interaction, { type, data: { ...body(WRONG_SERVER), flags: EPHEMERAL } });
}

async function command(counter: Counter, find: Find, interaction: APIInteraction, who: Arrived): Promise<void> {
  const about = personIn(interaction);
  if (about !== undefined) return await askAbout(counter, interaction, about, who);
  if (!isSlash(interaction)) return;
  const words = wordsOf(interaction);
  const entry = find(words.root, words.verb);
  const name = entry?.name ?? [words.root, words.verb].filter(Boolean).join(' ');
  // A command we no longer have is refused by the core; the refusal is for the asker alone.
  await run(counter, interaction, who, { command: name, options: words.options }, entry?.private ?? true);
}

/** Opens the form for somebody, who is named in its id. */
async function askAbout({ calls, desk }: Counter, interaction: APIInteraction, person: string, who: Arrived) {
  const asked = await desk.form(`${PERSON_COMMAND} person:<@${person}>`, who);
  if (asked) {
    const data = personForm(person, asked);
    await acknowledged(calls.answer(interaction, { type: InteractionResponseType.Modal, data }));
    return;
  }
  const type = InteractionResponseType.ChannelMessageWithSource;
  await calls.answer(interaction, { type, data: { ...body(NO_FORM), flags: EPHEMERAL } });
}

type Given = { readonly command: string; readonly options: Readonly<Record<string, string>> };

async function run(
  counter: Counter,
  interaction: APIInteraction,
  who: Arrived,
  input: Given,
  isPrivate: boolean,
): Promise<void> {
  const deferral = await deferred(counter, interaction, isPrivate);
  const { answers, calls, post, warn, desk } = counter;
  const talk = {
    to: interaction,
    place: who.place,
    deferral,
    calls,
    post,
    answers,
    isBlind: isBlind(interaction),
    warn,
  };
  const reply = repliesTo(talk);
  await desk.command({ ...who, delivery: interaction.id, input, reply });
}

/** Acknowledges before anything else is done. When that fails the person was told so, and the command must not run. */
async function deferred({ calls }: Counter, to: APIInteraction, isPrivate: boolean): Promise<Deferral> {
  const type = InteractionResponseType.DeferredChannelMessageWithSource;
  const data = isPrivate ? { flags: EPHEMERAL } : {};
  const message = await acknowledged(calls.answer(to, { type, data }, !isPrivate && !canBeFound(to)));
  return { private: isPrivate, ...(message && { message: message.id }) };
}

/** discord.js repeats a call that got a 5xx although it worked; the second try is then told so. */
async function acknowledged<T>(answer: Promise<T>): Promise<T | undefined> {
  return await answer.catch((error: unknown) => {
    if (codeOf(error) === ALREADY_ACKNOWLEDGED) return undefined;
    throw error;
  });
}

async function complete(counter: Counter, find: Find, interaction: APIInteraction, who: Arrived): Promise<void> {
  if (!isSlash(interaction)) return;
  const { root, verb, options, focused } = wordsOf(interaction);
  const entry = find(root, verb);
  const found = entry && focused ? await choices(counter, entry, focused, options, who) : [];
  const type = InteractionResponseType.ApplicationCommandAutocompleteResult;
  await counter.calls.answer(interaction, { type, data: { choices: found.flatMap(shownChoice) } });
}

/** Completion must never hold up typing: too late or failed is an empty list. */
async function choices(
  { desk, clock, warn }: Counter,
  entry: MenuEntry,
  focused: { readonly name: string; readonly value: string },
  options: Readonly<Record<string, string>>,
  who: Arrived,
): Promise<readonly Choice[]> {
  const option = entry.options.find((one) => one.name === focused.name);
  if (option && !option.completes) return near(option.choices ?? [], focused.value);
  const query = { ...who, command: entry.name, option: focused.name, typed: focused.value, options };
  const asked = desk.complete({ ...query, limit: COMMAND_CHOICES_MAX }).catch((error: unknown) => {
    warn('completion failed', error);
    return [];
  });
  const found = (await within(asked, clock)) ?? [];
  return found.slice(0, COMMAND_CHOICES_MAX);
}

function near(values: readonly string[], typed: string): Choice[] {
  const fits = values.filter((value) => value.toLowerCase().includes(typed.toLowerCase()));
  return fits.slice(0, COMMAND_CHOICES_MAX).map((value) => ({ label: value, value }));
}

/** A value cannot be cut without becoming another one, so a too long one is not offered. */
function shownChoice({ label, value }: Choice): { name: string; value: string }[] {
  if (value === '' || value.length > CHOICE_MAX) return [];
  return [{ name: plain(label, CHOICE_MAX) || plain(value, CHOICE_MAX) || visible(value), value }];
}

/** What `promise` brings, or undefined when it takes longer than Discord waits for us. */
async function within<T>(promise: Promise<T>, clock: Clock): Promise<T | undefined> {
  const answered = new AbortController();
  const late = clock.wait(ANSWER_WITHIN_MS, answered.signal).then(() => undefined);
  try {
    return await Promise.race([promise, late]);
  } finally {
    answered.abort();
  }
}

type FromMessage = APIMessageComponentInteraction | APIModalSubmitInteraction;

/** A form must be the very first answer to a click, so the Desk has to say quickly whether there is one. */
async function press(counter: Counter, interaction: APIMessageComponentInteraction, who: Arrived): Promise<void> {
  const ref = refOf(interaction.data.custom_id);
  if (!ref) return await noted(counter, interaction);
  const prompting = counter.desk.prompt({ ...who, ref }).then((prompt) => ({ prompt }));
  const told = await within(prompting, counter.clock);
  if (told?.prompt) {
    const data = form(ref, told.prompt);
    await acknowledged(counter.calls.answer(interaction, { type: InteractionResponseType.Modal, data }));
    return;
  }
  await noted(counter, interaction);
  const { prompt } = told ?? (await prompting);
  const reply = asides(interaction, counter.calls);
  if (prompt) {
    await reply({
      title: 'Nothing was done',
      tone: 'warning',
      lines: ['The form was open for too long.', 'Next: press the button again'],
    });
    return;
  }
  await counter.desk.click({ ...who, delivery: interaction.id, ref, reply });
}

/** Takes note of a click or a form; with its token the message it came from can be edited for another 15 minutes. */
async function noted({ answers, calls }: Counter, interaction: FromMessage): Promise<void> {
  await acknowledged(calls.answer(interaction, { type: InteractionResponseType.DeferredMessageUpdate }));
  const answer = { to: interaction, name: '@original', isBlind: isBlind(interaction) };
  if (interaction.message) answers.remember(interaction.message.id, answer);
}

async function submit(counter: Counter, interaction: APIModalSubmitInteraction, who: Arrived): Promise<void> {
  const person = personOf(interaction.data.custom_id);
  if (person !== undefined) {
    const filled = Object.entries(answersIn(interaction)).filter(([, value]) => value.trim() !== '');
    const options = { person: `<@${person}>`, ...Object.fromEntries(filled) };
    return await run(counter, interaction, who, { command: PERSON_COMMAND, options }, false);
  }
  const ref = refOf(interaction.data.custom_id);
  // Without a message there is nothing a form could update; its answer is then a message of its own.
  if (interaction.message) await noted(counter, interaction);
  else await deferred(counter, interaction, true);
  if (!ref) return;
  const reply = asides(interaction, counter.calls);
  await counter.desk.click({ ...who, delivery: interaction.id, ref, answers: answersIn(interaction), reply });
}
