import type { App, types } from '@slack/bolt';
import type { ChatListener } from '../../src/core/chat/chat.ts';
import { ACKNOWLEDGE_LABEL } from '../../src/core/text/common-words.ts';
import { commandView, FIELD_ID_PREFIX, type ModalMetadata, promptView, readFilledFields } from './forms.ts';
import { slackActor, slackPlace } from './inputs.ts';
import { BUTTON_ID_PREFIX } from './render.ts';
import type { createReplies, ReplyOrigin } from './replies.ts';
import { typedText } from './text.ts';

/** What Slack offers without a command: in its menu of shortcuts, and on each message. */

const ASK = 'ask-bascule';
const ACKNOWLEDGE_ALERT = 'acknowledge-alert';
const ASK_FORM = 'ask-form';
const QUESTION = 'question';

/** These go into the manifest; an app that was made without them never sends them. */
export const SHORTCUTS = [
  { name: 'Ask Bascule', type: 'global', callback_id: ASK, description: 'The answer comes in your direct messages' },
  {
    name: ACKNOWLEDGE_LABEL,
    type: 'message',
    callback_id: ACKNOWLEDGE_ALERT,
    description: 'Tell the others that you take care of this alert',
  },
] as const;

interface ShortcutParts {
  readonly receiver: ChatListener;
  readonly replies: ReturnType<typeof createReplies>;
  readonly root: string;
  readonly openView: (trigger: string, view: types.ModalView) => Promise<boolean>;
}

export function listenToShortcuts(app: App, parts: ShortcutParts): void {
  app.shortcut({ type: 'shortcut', callback_id: ASK }, async ({ ack, shortcut }) => {
    await ack();
    await parts.openView(shortcut.trigger_id, questionView(shortcut.user.id));
  });
  listenToQuestionForm(app, parts);
  listenToAcknowledge(app, parts);
}

function questionView(user: string): types.ModalView {
  const hint = 'For example: quorum, backup list, ct show 103, help';
  const fields = [{ name: QUESTION, label: 'What do you want to know or do?', hint }];
  return { ...promptView({ title: 'Ask Bascule', fields }, { channel: user }), callback_id: ASK_FORM };
}

function listenToQuestionForm(app: App, { receiver, replies, root }: ShortcutParts): void {
  app.view(ASK_FORM, async ({ ack, body, view }) => {
    const typed = readFilledFields(view.state.values)[QUESTION] ?? '';
    const withoutRoot = typed.startsWith(`${root} `) ? typed.slice(root.length) : typed;
    const text = typedText(withoutRoot).trim();
    if (text === '')
      return await ack({ response_action: 'errors', errors: { [FIELD_ID_PREFIX + QUESTION]: 'Try: help' } });
    const actor = slackActor({ id: body.user.id, name: body.user.name });
    // This shortcut has no channel, so it is answered in the person's direct messages.
    const place = slackPlace(actor.id);
    const form = await receiver.form(text, { actor, place });
    const metadata: ModalMetadata = { channel: actor.id };
    // What is missing is asked for in the same window.
    if (form) return await ack({ response_action: 'update', view: commandView(form, metadata) });
    await ack();
    const origin: ReplyOrigin = { delivery: `view-${view.id}`, user: actor.id, place };
    await receiver.command({ delivery: origin.delivery, actor, place, input: { text }, reply: replies.toAsk(origin) });
  });
}

/** Counts as a click on the button of the message, and is allowed or refused like one. */
function listenToAcknowledge(app: App, { receiver, replies, root }: ShortcutParts): void {
  app.shortcut({ type: 'message_action', callback_id: ACKNOWLEDGE_ALERT }, async ({ ack, shortcut }) => {
    await ack();
    if (shortcut.type !== 'message_action') return;
    const { channel, message, response_url: responseUrl, trigger_id: delivery, user } = shortcut;
    const thread: unknown = message['thread_ts'];
    const place = slackPlace(channel.id, typeof thread === 'string' ? thread : undefined);
    const origin: ReplyOrigin = { delivery, user: user.id, place, responseUrl };
    const ref = findAcknowledgeRef(message['blocks']);
    if (ref !== undefined) {
      const actor = slackActor({ id: user.id, name: user.name });
      return await receiver.click({ delivery, actor, place, ref, reply: replies.toClick(origin) });
    }
    await replies.privately(origin, {
      title: 'Nothing to acknowledge on this message',
      tone: 'warning',
      lines: ['Its alert is acknowledged or over already, or it is no alert of Bascule.', `Next: ${root} alert list`],
    });
  });
}

/** The reference behind the button of a message that acknowledges its alert. */
function findAcknowledgeRef(blocks: unknown): string | undefined {
  if (!Array.isArray(blocks)) return undefined;
  const elements: types.Button[] = [];
  for (const block of blocks as readonly { readonly elements?: unknown }[]) {
    if (Array.isArray(block?.elements)) elements.push(...(block.elements as types.Button[]));
  }
  return elements.find(
    ({ action_id, text }) => action_id?.startsWith(BUTTON_ID_PREFIX) && text?.text === ACKNOWLEDGE_LABEL,
  )?.value;
}
