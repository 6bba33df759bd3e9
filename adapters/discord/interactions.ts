import {
  type ChatInputCommandInteraction,
  type Interaction,
  type MessageComponentInteraction,
  MessageFlags,
  type ModalSubmitInteraction,
  type RepliableInteraction,
  type UserContextMenuCommandInteraction,
} from 'discord.js';
import type { Card } from '../../src/core/chat/card.ts';
import type { IncomingCommand } from '../../src/core/chat/chat.ts';
import { within } from '../../src/core/waiting/within.ts';
import { acknowledge, deferAnswer, FIRST_ANSWER_MS } from './acknowledge.ts';
import { createCommandFinder, optionWithPicker, PERSON_COMMAND, PICKER_OPTION, splitOffOptions } from './commands.ts';
import { completeOption } from './completion.ts';
import { cannotViewChannel } from './edit-tokens.ts';
import { discordActor, discordPlace, readModalAnswers, readSlashCommand } from './inputs.ts';
import type { InteractionContext, InteractionParts } from './interaction-context.ts';
import { renderModal } from './modal.ts';
import { OfferedLabels } from './offered-labels.ts';
import { personOfForm, renderPersonForm } from './person-form.ts';
import { refInCustomId, renderEmbedMessage } from './render.ts';
import { createClickReply, createCommandReply } from './replies.ts';

/** Acknowledges commands, clicks and forms, and hands them to the core. */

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

const FORM_TOO_LATE: Card = {
  title: 'Nothing was done',
  tone: 'warning',
  lines: ['The form was open for too long.', 'Next: press the button again'],
};

const PERSON_TWICE: Card = {
  title: 'Nothing was done',
  tone: 'bad',
  lines: ['Both member and person say who is meant.', 'Next: ask again with one of them'],
};

/** The handler resolves when the interaction has been answered, and never rejects. */
export function interactionHandler(parts: InteractionParts): (interaction: Interaction) => Promise<void> {
  const findCommand = createCommandFinder(parts.receiver.menu);
  const labels = new OfferedLabels();
  return async (interaction) => {
    try {
      const place = discordPlace(interaction);
      if (!place) return;
      await route({ ...parts, findCommand, labels, origin: { actor: discordActor(interaction), place } }, interaction);
    } catch (error) {
      parts.warn(`an interaction of type ${interaction.type} was not answered`, error);
    }
  };
}

async function route(context: InteractionContext, interaction: Interaction): Promise<void> {
  if (interaction.guildId !== context.guildId) await refuseOtherServer(interaction);
  else if (interaction.isChatInputCommand()) await handleSlashCommand(context, interaction);
  else if (interaction.isUserContextMenuCommand()) await openPersonForm(context, interaction);
  else if (interaction.isAutocomplete()) await completeOption(context, interaction);
  else if (interaction.isMessageComponent()) await handleClick(context, interaction);
  else if (interaction.isModalSubmit()) await handleForm(context, interaction);
}

/** Roles and channels are those of one server, but somebody may have invited the bot into another. */
async function refuseOtherServer(interaction: Interaction): Promise<void> {
  if (interaction.isAutocomplete()) await interaction.respond([]);
  else await replyPrivately(interaction, WRONG_SERVER);
}

async function replyPrivately(interaction: RepliableInteraction, card: Card): Promise<void> {
  await interaction.reply({ embeds: renderEmbedMessage(card).embeds, flags: MessageFlags.Ephemeral });
}

async function handleSlashCommand(context: InteractionContext, interaction: ChatInputCommandInteraction) {
  const { root, verb, options: sent } = readSlashCommand(interaction);
  const given = context.labels.toValues(interaction.user.id, sent);
  const entry = context.findCommand(root, verb);
  const command = entry?.name ?? [root, verb].filter(Boolean).join(' ');
  let options = entry ? splitOffOptions(entry, given) : given;
  const { [PICKER_OPTION]: member, ...typed } = options;
  const personOption = entry && optionWithPicker(entry);
  if (personOption !== undefined && member !== undefined) {
    if (personOption in typed) return replyPrivately(interaction, PERSON_TWICE);
    options = { ...typed, [personOption]: `<@${member}>` };
  }
  // The core refuses a command that we no longer have, and only the asker needs to see that.
  await runCommand(context, interaction, { command, options }, entry?.private ?? true);
}

async function openPersonForm(context: InteractionContext, interaction: UserContextMenuCommandInteraction) {
  const person = interaction.targetId;
  const fields = await context.receiver.form(`${PERSON_COMMAND} person:<@${person}>`, context.origin);
  if (fields) await acknowledge(interaction.showModal(renderPersonForm(person, fields)));
  else await replyPrivately(interaction, NO_FORM);
}

async function runCommand(
  { api, origin, post, receiver, tokens, warn }: InteractionContext,
  interaction: RepliableInteraction,
  input: IncomingCommand['input'],
  isPrivate: boolean,
): Promise<void> {
  const deferral = await deferAnswer(interaction, isPrivate);
  const reply = createCommandReply({
    interaction,
    place: origin.place,
    deferral,
    api,
    post,
    tokens,
    isBlind: cannotViewChannel(interaction),
    warn,
  });
  await receiver.command({ ...origin, delivery: interaction.id, input, reply });
}

/** A form must be the very first answer to a click, so the core has to say quickly whether the button has one. */
async function handleClick(context: InteractionContext, interaction: MessageComponentInteraction): Promise<void> {
  const { api, clock, origin, receiver } = context;
  const ref = refInCustomId(interaction.customId);
  if (!ref) {
    await deferUpdate(context, interaction);
    return;
  }
  const lookup = receiver.prompt({ ...origin, ref });
  const promptInTime = await within(FIRST_ANSWER_MS, lookup, clock);
  if (promptInTime) {
    await acknowledge(interaction.showModal(renderModal(ref, promptInTime)));
    return;
  }
  await deferUpdate(context, interaction);
  const reply = createClickReply(interaction, api);
  const latePrompt = await lookup;
  if (latePrompt) await reply(FORM_TOO_LATE);
  else await receiver.click({ ...origin, delivery: interaction.id, ref, reply });
}

/** Acknowledges a click or a form. Its token can edit the message that it came from for another 15 minutes. */
async function deferUpdate(
  { tokens }: InteractionContext,
  interaction: MessageComponentInteraction | ModalSubmitInteraction,
): Promise<void> {
  await acknowledge(interaction.deferUpdate());
  if (!interaction.message) return;
  tokens.remember(interaction.message.id, { interaction, name: '@original', isBlind: cannotViewChannel(interaction) });
}

async function handleForm(context: InteractionContext, interaction: ModalSubmitInteraction): Promise<void> {
  const answers = readModalAnswers(interaction);
  const person = personOfForm(interaction.customId);
  if (person !== undefined) {
    const filled = Object.entries(answers).filter(([, value]) => value.trim() !== '');
    const options = { person: `<@${person}>`, ...Object.fromEntries(filled) };
    await runCommand(context, interaction, { command: PERSON_COMMAND, options }, false);
    return;
  }
  // A form that came from no message has nothing to update, so its answer is a message of its own.
  if (interaction.message) await deferUpdate(context, interaction);
  else await deferAnswer(interaction, true);
  const ref = refInCustomId(interaction.customId);
  if (!ref) return;
  const reply = createClickReply(interaction, context.api);
  await context.receiver.click({ ...context.origin, delivery: interaction.id, ref, answers, reply });
}
