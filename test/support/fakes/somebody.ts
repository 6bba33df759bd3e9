import { CANCEL_REQUEST, RUN_IT } from '../../../src/core/text/common-words.ts';
import { inFields } from '../../contract/slack-driver.ts';
import { openedOnSlack } from '../platforms/opened-details.ts';
import type { FakeSlack, SlackMessage, SlackView } from '../platforms/slack.ts';
import { asksForDecision, type CardWaits, waitsByWords, waitToSee } from './card-waits.ts';
import type { GiveUp } from './standstill.ts';

export const OPS = 'C000OPS';

/** A person at the keyboard of their Slack, in #ops. */
export interface Somebody extends CardWaits {
  /** Types a command without its root and waits until Slack has its acknowledgement. */
  says(text: string): Promise<void>;
  /** Types a command that lacks something and waits for the form that asks for it. */
  opens(text: string): Promise<SlackView>;
  /**
   * Presses the newest button of that label this person can see: of any message, of one that holds this text, or
   * on an old screen.
   */
  clicks(label: string, on?: string | SlackMessage): Promise<void>;
  /** Confirms a request that needs nobody else. */
  runsIt(on?: string | SlackMessage): Promise<void>;
  /** Withdraws a request. */
  cancels(on?: string | SlackMessage): Promise<void>;
  /** Presses a button that asks for something, types it and submits. */
  types(label: string, text: string, field?: string): Promise<void>;
  /** The same with several fields; resolves what Slack shows below those that are not right. */
  fills(label: string, answers: Readonly<Record<string, string>>): Promise<Readonly<Record<string, string>>>;
  /** Presses Deny and says why, or leaves that empty. */
  denies(reason?: string, on?: string): Promise<void>;
  /** Types what their own newest card asks for to confirm it. */
  confirms(text: string): Promise<void>;
  /** Everything this person can see in #ops, oldest first, as it stands now. */
  sees(): string[];
  /** The notes "Waiting for…". `sees` leaves them out, since a busy machine brings them to any test. */
  waitingNotes(): string[];
  /** A copy of the newest message that holds all of these, as an old screen would go on showing it. */
  screen(...parts: string[]): SlackMessage;
  /** Waits until some message this person sees holds all of these; resolves that message's text. */
  reads(...parts: string[]): Promise<string>;
}

export const isWaitingNote = (text: string): boolean => /^.*Waiting for .*….*\s*$/.test(text);

export function somebody(
  slack: FakeSlack,
  id: string,
  name: string,
  logged: readonly string[],
  giveUp?: () => GiveUp | undefined,
): Somebody {
  const user = slack.user(id, { name });
  const messages = (): SlackMessage[] => slack.messages(OPS, { as: id });
  const texts = () => messages().map((message) => slack.visibleText(message));
  const sees = () => texts().filter((text) => !isWaitingNote(text));
  const watcher = { name, chat: slack, sees, logged, giveUp };
  const withButton = (wanted: string | RegExp, holds = ''): Promise<SlackMessage> => {
    const fits = (label: string) => (typeof wanted === 'string' ? label === wanted : wanted.test(label));
    const find = () => messages().findLast((one) => labels(one).some(fits) && slack.visibleText(one).includes(holds));
    return waitToSee(watcher, `a button ${wanted}`, find);
  };
  const acked = async (exchange: { acked(): Promise<{ status: string; reason?: string }> }) => {
    const outcome = await exchange.acked();
    if (outcome.status !== 'ok')
      throw new Error(`Slack shows ${name} an error: ${outcome.status} ${outcome.reason ?? ''}`);
  };
  const submits = async (message: SlackMessage, label: string, answers: Readonly<Record<string, string>>) => {
    const exchange = user.clicks(message, label);
    await acked(exchange);
    const submitted = await user.submits(await exchange.view(), inFields(answers));
    await acked(submitted);
    return submitted.errors;
  };
  const clicks = async (label: string, on?: string | SlackMessage) => {
    await acked(user.clicks(typeof on === 'object' ? on : await withButton(label, on), label));
  };
  const waitForCard = (what: string, parts: string[], among: () => string[]) => {
    const find = () => among().findLast((text) => parts.every((part) => text.includes(part)));
    return waitToSee(watcher, `${what}${JSON.stringify(parts)}`, find);
  };
  const reads = (...parts: string[]) => waitForCard('', parts, sees);
  const requests = () =>
    messages()
      .filter(({ blocks }) => asksForDecision(blocks))
      .map((message) => slack.visibleText(message));
  return {
    ...waitsByWords(reads),
    seesRequest: (...parts) => waitForCard('a request for approval with ', parts, requests),
    reads,
    clicks,
    runsIt: (on) => clicks(RUN_IT, on),
    cancels: (on) => clicks(CANCEL_REQUEST, on),
    sees,
    waitingNotes: () => texts().filter(isWaitingNote),
    screen(...parts) {
      const found = messages().findLast((one) => parts.every((part) => slack.visibleText(one).includes(part)));
      if (!found) throw new Error(`${name} sees no message with ${JSON.stringify(parts)}:\n${sees().join('\n----\n')}`);
      return found;
    },
    says: (text) => acked(user.says(`/pve ${text}`, { channel: OPS })),
    async opens(text) {
      const exchange = user.says(`/pve ${text}`, { channel: OPS });
      await acked(exchange);
      return exchange.view();
    },
    async types(label, text, field = 'typed') {
      await submits(await withButton(label), label, { [field]: text });
    },
    fills: async (label, answers) => submits(await withButton(label), label, answers),
    async denies(reason, on) {
      await submits(await withButton('Deny', on), 'Deny', reason === undefined ? {} : { reason });
    },
    async confirms(text) {
      const message = await withButton(new RegExp(`^(Confirm|${RUN_IT})…$`));
      await submits(message, labels(message).find((label) => label.endsWith('…'))!, { typed: text });
    },
  };
}

export function labels(message: SlackMessage): string[] {
  return [...message.blocks, ...openedOnSlack(message).blocks]
    .filter((block) => block.type === 'actions')
    .flatMap((block) => block.elements as { text: { text: string } }[])
    .map((element) => element.text.text);
}
