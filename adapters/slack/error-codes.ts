import type { CardText } from '../../src/core/chat/card.ts';
import type { FailureKind } from '../../src/core/failure.ts';
import { asCode, cardText } from '../../src/core/text/card-text.ts';

/**
 * What becomes of a call that Slack refuses, by its error code. `why` is for people. A code that is not listed counts
 * as refused, and is shown as it is.
 */
export interface SlackRefusal {
  /** `unavailable`: worth another try. `not-found`: deleted. `conflict`: it stands, but cannot be edited any more. */
  readonly kind: FailureKind;
  readonly why?: string;
  readonly next?: CardText;
  /** Nobody can read an answer in that place, so the asker gets it privately. */
  readonly isPlaceClosed?: true;
  /** Slack does not take the form of the message: its text alone may pass. */
  readonly isAboutBlocks?: true;
  /** No try with this token will ever work. */
  readonly isAboutToken?: true;
  /** Slack may have done it all the same. */
  readonly mayHaveWorked?: true;
}

const temporary = (why: string): SlackRefusal => ({ kind: 'unavailable', why, next: 'try again later' });
const UNKNOWN_OUTCOME: SlackRefusal = { kind: 'unavailable', next: 'try again later', mayHaveWorked: true };
const closedPlace = (why: string, next: string): SlackRefusal => ({ kind: 'refused', why, next, isPlaceClosed: true });
const BAD_BLOCKS: SlackRefusal = { kind: 'refused', next: 'report this with the log', isAboutBlocks: true };
const badSetup = (next: CardText): SlackRefusal => ({ kind: 'refused', next });
const badToken = (next: CardText): SlackRefusal => ({ ...badSetup(next), isAboutToken: true });

const ASK_MANAGER = 'ask a manager of that channel to let the app post, or use another channel';
const INVITE = 'invite the app into that channel';

export const REFUSALS: Readonly<Record<string, SlackRefusal>> = {
  fatal_error: UNKNOWN_OUTCOME,
  internal_error: UNKNOWN_OUTCOME,
  request_timeout: UNKNOWN_OUTCOME,
  service_unavailable: UNKNOWN_OUTCOME,
  update_failed: UNKNOWN_OUTCOME,
  ratelimited: temporary('too many requests'),
  rate_limited: temporary('too many messages'),
  message_limit_exceeded: temporary('the workspace posts too many messages'),
  accesslimited: temporary('access is limited on this network'),
  team_added_to_org: temporary('the workspace is being moved'),
  org_login_required: temporary('the workspace is being moved'),
  ekm_access_denied: temporary('an administrator has suspended posting'),

  message_not_found: { kind: 'not-found', why: 'the message was deleted', next: 'nothing' },
  thread_not_found: { kind: 'not-found', why: 'the thread was deleted', next: 'nothing' },
  cant_update_message: { kind: 'conflict', why: 'the message cannot be edited', next: 'see the newer message' },
  edit_window_closed: {
    kind: 'conflict',
    why: 'the workspace allows no edits after some time',
    next: 'in the workspace settings, allow editing at any time',
  },

  not_in_channel: closedPlace('the app is not in that channel', INVITE),
  channel_not_found: closedPlace('the channel does not exist, or the app is not in it', `check the id, and ${INVITE}`),
  is_archived: closedPlace('the channel is archived', 'unarchive it, or name another channel in the config'),
  is_inactive: closedPlace('the channel is archived', 'unarchive it, or name another channel in the config'),
  restricted_action: closedPlace('the workspace does not let the app post there', ASK_MANAGER),
  restricted_action_read_only_channel: closedPlace('the channel is read-only for the app', ASK_MANAGER),
  restricted_action_thread_only_channel: closedPlace('the channel takes replies in threads only', ASK_MANAGER),
  restricted_action_non_threadable_channel: closedPlace('the channel has no threads', ASK_MANAGER),
  restricted_action_thread_locked: closedPlace('the thread is locked', 'ask in the channel instead'),
  cannot_reply_to_message: closedPlace('that message takes no replies', 'ask in the channel instead'),
  posting_to_channel_denied: closedPlace('the channel does not let the app post', ASK_MANAGER),
  no_permission: closedPlace('the workspace does not let the app post there', ASK_MANAGER),
  user_not_in_channel: closedPlace('the person is not in that channel', 'ask in a channel you are in'),

  block_mismatch: BAD_BLOCKS,
  invalid_blocks: BAD_BLOCKS,
  invalid_blocks_format: BAD_BLOCKS,
  msg_blocks_too_long: BAD_BLOCKS,
  msg_too_long: BAD_BLOCKS,

  invalid_auth: badToken(cardText`enter a new token: ${asCode('bascule init --replace slack')}`),
  not_authed: badToken(cardText`enter a new token: ${asCode('bascule init --replace slack')}`),
  not_allowed_token_type: badToken('botToken begins with xoxb-, appToken with xapp-: put each in its place'),
  account_inactive: badToken(
    cardText`the app was removed: install it again and enter the bot token: ${asCode('bascule init --replace slack.botToken')}`,
  ),
  token_revoked: badToken(
    cardText`install the app again and enter the bot token: ${asCode('bascule init --replace slack.botToken')}`,
  ),
  token_expired: badToken(
    cardText`install the app again and enter the bot token: ${asCode('bascule init --replace slack.botToken')}`,
  ),
  missing_scope: badToken(
    cardText`update the app with the manifest of ${asCode('bascule setup slack')} and install it again`,
  ),
  plan_upgrade_required: badSetup('user groups need a paid Slack plan: list people under roles in the config instead'),
  no_such_subteam: badSetup('check the user group id in the config'),
};

/** These refusals of a reply hold for its whole thread. */
const NO_REPLIES = new Set([
  'restricted_action_non_threadable_channel',
  'restricted_action_thread_locked',
  'cannot_reply_to_message',
]);

export const takesNoReplies = (code: string | undefined): boolean => code !== undefined && NO_REPLIES.has(code);

export function slackRefusal(code: string | undefined): SlackRefusal | undefined {
  if (code === undefined || !Object.hasOwn(REFUSALS, code)) return undefined;
  return REFUSALS[code];
}
