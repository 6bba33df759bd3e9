import type { App, types } from '@slack/bolt';
import type { Actor, ChatListener, FieldErrors } from '../../src/core/chat/chat.ts';
import { isThanks } from '../../src/core/text/command-surroundings.ts';
import { within } from '../../src/core/waiting/within.ts';
import type { SlackApi } from './api.ts';
import {
  COMMAND_FORM,
  commandView,
  FIELD_ID_PREFIX,
  MORE_FIELDS,
  type ModalMetadata,
  PROMPT_FORM,
  promptView,
  readFilledFields,
  readModalMetadata,
  renderSelectOptions,
  unfoldedView,
} from './forms.ts';
import { slackActor, slackPlace } from './inputs.ts';
import { FIELD_ERROR_MAX, OPTIONS_MAX } from './limits.ts';
import { redactedReason, type SlackLog } from './log.ts';
import type { MovedChannels } from './moved-channels.ts';
import { BUTTON_ID_PREFIX, homeBlocks } from './render.ts';
import type { createReplies, ReplyOrigin } from './replies.ts';
import { listenToShortcuts } from './shortcuts.ts';
import { fitPlainText, typedText, withoutOwnMention } from './text.ts';

export interface ListenerParts {
  readonly receiver: ChatListener;
  readonly api: SlackApi;
  readonly replies: ReturnType<typeof createReplies>;
  readonly root: string;
  readonly log: SlackLog;
  readonly channels: MovedChannels;
  readonly nameOf: (userId: string) => Promise<string | undefined>;
}

/** Slack waits three seconds for suggestions and for the errors of a form, and takes no later ones. */
const ANSWER_WITHIN_MS = 2_500;

/** Hands all that Slack sends to the core, as commands and clicks. Each listener acknowledges before it works. */
export function registerListeners(app: App, parts: ListenerParts): void {
  listenToCommands(app, parts);
  listenToButtons(app, parts);
  listenToForms(app, parts);
  listenToMoreFields(app, parts);
  listenToSuggestions(app, parts);
  listenToEvents(app, parts);
  listenToShortcuts(app, { ...parts, openView: (trigger, view) => openView(parts.api, trigger, view, parts.log) });
}

function listenToCommands(app: App, { receiver, api, replies, root, log }: ListenerParts): void {
  app.command(root, async ({ ack, command, context }) => {
    await ack();
    const text = withoutOwnMention(typedText(command.text ?? ''), context.botUserId).trim();
    const place = slackPlace(command.channel_id);
    const actor = slackActor({ id: command.user_id, name: command.user_name });
    const form = await receiver.form(text, { actor, place });
    if (form) {
      const metadata: ModalMetadata = { channel: place.channel, responseUrl: command.response_url };
      const opened = await openView(api, command.trigger_id, commandView(form, metadata), log);
      // Without a form the answer names what is missing.
      if (opened) return;
    }
    const origin = {
      delivery: command.trigger_id,
      user: command.user_id,
      place,
      responseUrl: command.response_url,
    };
    await receiver.command({ delivery: origin.delivery, actor, place, input: { text }, reply: replies.toAsk(origin) });
  });
}

function listenToButtons(app: App, { receiver, api, replies, log }: ListenerParts): void {
  app.action(
    { type: 'block_actions', action_id: new RegExp(`^${BUTTON_ID_PREFIX}`) },
    async ({ ack, action, body }) => {
      await ack();
      if (body.type !== 'block_actions' || action.type !== 'button' || !action.value) return;
      const { channel, thread } = locateButton(body);
      const place = slackPlace(channel, thread);
      const origin: ReplyOrigin = {
        delivery: body.trigger_id,
        user: body.user.id,
        place,
        responseUrl: body.response_url,
      };
      const ref = action.value;
      const actor = slackActor(body.user);
      const prompt = await receiver.prompt({ actor, place, ref });
      if (prompt) {
        const metadata: ModalMetadata = { channel, thread, responseUrl: body.response_url, ref };
        if (await openView(api, body.trigger_id, promptView(prompt, metadata), log)) return;
        const lines = ['Slack did not open it: often it was too late.', 'Next: press the button again'];
        await replies.privately(origin, { title: 'The form did not open', tone: 'bad', lines });
        return;
      }
      await receiver.click({ delivery: origin.delivery, actor, place, ref, reply: replies.toClick(origin) });
      if (body.view?.type === 'home') await publishHome(receiver, api, actor);
    },
  );
}

/** The channel and thread of a button. One in the home tab is answered in the person's direct messages. */
function locateButton(
  body: { readonly user: { readonly id: string }; readonly channel?: { readonly id: string } } & object,
) {
  const { container } = body as { readonly container?: Readonly<Record<string, unknown>> };
  const { thread_ts, message_ts } = container ?? {};
  // The first message of a thread stands in the channel.
  const thread = typeof thread_ts === 'string' && thread_ts !== message_ts ? thread_ts : undefined;
  return { channel: body.channel?.id ?? body.user.id, thread };
}

function listenToForms(app: App, { receiver, api, replies }: ListenerParts): void {
  app.view(COMMAND_FORM, async ({ ack, body, view }) => {
    const metadata = readModalMetadata(view.private_metadata);
    if (!metadata?.command) return await ack();
    const values = readFilledFields(view.state.values);
    const { command } = metadata;
    const origin = originOfForm(view.id, body.user.id, metadata);
    const asker = { actor: slackActor(body.user), place: origin.place };
    const errors = await findFormErrors(view.blocks, values, () =>
      receiver.check({ ...asker, command, options: values }),
    );
    if (errors) return await ack({ response_action: 'errors', errors });
    await ack();
    await receiver.command({
      ...asker,
      delivery: origin.delivery,
      input: { command, options: values },
      reply: replies.toAsk(origin),
    });
  });

  app.view(PROMPT_FORM, async ({ ack, body, view }) => {
    const answers = readFilledFields(view.state.values);
    const metadata = readModalMetadata(view.private_metadata);
    if (!metadata?.ref) return await ack();
    const origin = originOfForm(view.id, body.user.id, metadata);
    const { delivery, place } = origin;
    const click = { actor: slackActor(body.user), place, ref: metadata.ref, answers };
    const errors = await findFormErrors(view.blocks, answers, () => receiver.check(click));
    if (errors) return await ack({ response_action: 'errors', errors });
    await ack();
    await receiver.click({ ...click, delivery, reply: replies.toClick(origin) });
    // Only buttons of the home tab have no channel.
    if (metadata.channel === body.user.id) await publishHome(receiver, api, click.actor);
  });
}

function listenToMoreFields(app: App, { receiver, api, log }: ListenerParts): void {
  app.action({ type: 'block_actions', action_id: MORE_FIELDS }, async ({ ack, body }) => {
    await ack();
    if (body.type !== 'block_actions' || !body.view) return;
    const { blocks, hash, id, private_metadata } = body.view;
    const metadata = readModalMetadata(private_metadata);
    if (!metadata?.command) return;
    const place = slackPlace(metadata.channel, metadata.thread);
    const form = await receiver.form(metadata.command, { actor: slackActor(body.user), place });
    if (!form) return;
    try {
      await api.call('views.update', { view_id: id, hash, view: unfoldedView(form, metadata, blocks) });
    } catch (error) {
      // The form stays as it is, with its button.
      log({ level: 'warn', says: 'a form did not show its other fields', reason: redactedReason(error) });
    }
  });
}

function listenToSuggestions(app: App, { receiver, log }: ListenerParts): void {
  app.options<'block_suggestion'>(
    { type: 'block_suggestion', action_id: new RegExp(`^${FIELD_ID_PREFIX}`) },
    async ({ ack, body }) => {
      const metadata = readModalMetadata(body.view?.private_metadata ?? '');
      if (!metadata?.command) return await ack({ options: [] });
      const query = {
        actor: slackActor(body.user),
        place: slackPlace(metadata.channel, metadata.thread),
        command: metadata.command,
        option: body.action_id.slice(FIELD_ID_PREFIX.length),
        typed: typedText(body.value),
        options: readFilledFields(body.view?.state.values ?? {}),
        limit: OPTIONS_MAX,
      };
      const search = receiver.complete(query).catch((error: unknown) => {
        log({ level: 'error', says: 'completion failed', reason: redactedReason(error) });
        return [];
      });
      await ack({ options: renderSelectOptions((await within(ANSWER_WITHIN_MS, search)) ?? [], query.typed) });
    },
  );
}

/** A form that is submitted twice is the same delivery. */
const originOfForm = (view: string, user: string, { channel, thread, responseUrl }: ModalMetadata): ReplyOrigin => ({
  delivery: `view-${view}`,
  user,
  place: slackPlace(channel, thread),
  responseUrl,
});

/** The errors that keep a form open, by block. If the check takes too long, the answer to the command reports them. */
async function findFormErrors(
  blocks: readonly types.AnyBlock[],
  values: Readonly<Record<string, string>>,
  check: () => Promise<FieldErrors>,
): Promise<Record<string, string> | undefined> {
  const empty = findBlankFields(blocks, values);
  if (Object.keys(empty).length > 0) return empty;
  const blockIds = new Set(blocks.map((block) => block.block_id));
  const errorsByName = (await within(ANSWER_WITHIN_MS, check())) ?? {};
  const shown = Object.entries(errorsByName)
    .map(([name, text]) => [`${FIELD_ID_PREFIX}${name}`, fitPlainText(text, FIELD_ERROR_MAX, 'Not right')] as const)
    .filter(([id]) => blockIds.has(id));
  if (shown.length === 0) return undefined;
  return Object.fromEntries(shown);
}

/** Slack checks that required fields are not empty, but takes blanks for an answer. */
function findBlankFields(
  blocks: readonly types.AnyBlock[],
  values: Readonly<Record<string, string>>,
): Record<string, string> {
  const required = blocks.filter((block) => block.type === 'input' && !('optional' in block && block.optional));
  const empty = (required as types.InputBlock[]).filter(
    ({ block_id = '' }) => values[block_id.slice(FIELD_ID_PREFIX.length)] === undefined,
  );
  return Object.fromEntries(empty.map(({ block_id = '', label }) => [block_id, `Fill in: ${label.text}`]));
}

/** Takes commands from direct messages and mentions. Inside a thread, Slack runs no slash commands. */
function listenToEvents(app: App, { receiver, api, replies, log, channels, nameOf }: ListenerParts): void {
  const runTypedCommand = async (delivery: string, user: string, channel: string, typed: string, thread?: string) => {
    const text = typed.trim();
    const place = slackPlace(channel, thread);
    const origin: ReplyOrigin = { delivery, user, place };
    const actor = slackActor({ id: user, name: (await nameOf(user)) ?? user });
    await receiver.command({ delivery, actor, place, input: { text }, reply: replies.toAsk(origin) });
  };
  // A corrected typo comes as a new event with a new id: only channel and time name the message. What was typed once never
  // runs again.
  const messageId = ({ channel, ts }: { readonly channel: string; readonly ts: string }) => `message-${channel}-${ts}`;
  app.event('app_mention', async ({ context, event }) => {
    const { bot_id, edited, user } = event as typeof event & { readonly bot_id?: string; readonly edited?: object };
    if (!user || bot_id !== undefined || edited !== undefined || isThanks(event.text)) return;
    const text = withoutOwnMention(typedText(event.text), context.botUserId);
    await runTypedCommand(messageId(event), user, event.channel, text, event.thread_ts);
  });
  app.event('message', async ({ context, event }) => {
    if (event.channel_type !== 'im' || event.subtype !== undefined || event.bot_id || isThanks(event.text ?? ''))
      return;
    const text = withoutOwnMention(typedText(event.text ?? ''), context.botUserId);
    await runTypedCommand(messageId(event), event.user, event.channel, text, event.thread_ts);
  });
  app.event('channel_id_changed', async ({ event }) => channels.noteMove(event.old_channel_id, event.new_channel_id));
  app.event('app_home_opened', async ({ event }) => {
    if (event.tab !== 'home') return;
    await publishHome(receiver, api, slackActor({ id: event.user })).catch((error: unknown) =>
      log({ level: 'error', says: 'the home tab was not shown', reason: redactedReason(error) }),
    );
  });
}

async function publishHome(receiver: ChatListener, api: SlackApi, actor: Actor): Promise<void> {
  const blocks = homeBlocks(await receiver.home(actor));
  await api.callWithRateLimit('views.publish', { user_id: actor.id, view: { type: 'home', blocks } });
}

/** A trigger is good for three seconds and one view; false when Slack did not open it. */
async function openView(api: SlackApi, trigger_id: string, view: types.ModalView, log: SlackLog): Promise<boolean> {
  try {
    await api.call('views.open', { trigger_id, view });
    return true;
  } catch (error) {
    log({ level: 'warn', says: 'a form did not open', reason: redactedReason(error) });
    return false;
  }
}
