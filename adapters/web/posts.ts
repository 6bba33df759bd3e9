import type { z } from 'zod';
import { forgetOldest } from '../../src/core/basics/forget-oldest.ts';
import type { Actor, ChatListener } from '../../src/core/chat/chat.ts';
import { Failed } from '../../src/core/failure.ts';
import type { PageContext } from './context.ts';
import type { PageLog } from './conversation.ts';
import { render, toShortLine, WEB_CARD_LIMITS } from './render.ts';
import { type PageRefusal, pageRefusal } from './responses.ts';
import { CheckBody, CompleteBody, FlipBody, FormBody, HomeBody, PressBody, PromptBody, SayBody } from './schema.ts';
import type { PanelPoller } from './switches.ts';

export type PostResult = { readonly status: number; readonly body: unknown };
export type PostHandler = (body: unknown) => Promise<PostResult | PageRefusal>;

const MAX_CHOICES = 25;
const ACCEPTED: PostResult = { status: 202, body: { taken: true } };

export function createPostHandlers(context: PageContext): ReadonlyMap<string, PostHandler> {
  const { listener, conversation, panel } = context;
  /** Runs `handle` only if the body fits the schema, and the person and channel that it names exist. */
  const validated =
    <T>(
      schema: z.ZodType<T>,
      handle: (body: T, actor: Actor) => Promise<PostResult | PageRefusal> | PostResult | PageRefusal,
    ): PostHandler =>
    async (raw) => {
      const parsed = schema.safeParse(raw);
      if (!parsed.success)
        return pageRefusal(400, 'body', parsed.error.issues[0]?.message ?? 'not understood', 'reload the page');
      const named = parsed.data as { person?: string; channel?: string };
      const person = context.people.find(({ id }) => id === named.person);
      if (named.person !== undefined && !person) return unknownPersonRefusal();
      if (named.channel !== undefined && !context.channels.some(({ id }) => id === named.channel))
        return pageRefusal(404, 'channel', 'there is no such channel', 'reload the page');
      return handle(parsed.data, { platform: 'web', id: person?.id ?? '', name: person?.name ?? '' });
    };
  const flip = panel && createFlipHandler(panel, context.log);

  return new Map<string, PostHandler>([
    [
      '/api/say',
      validated(SayBody, (say, actor) => {
        conversation.say(say, actor);
        return ACCEPTED;
      }),
    ],
    [
      '/api/press',
      validated(PressBody, (press, actor) => {
        conversation.press(press, actor);
        return ACCEPTED;
      }),
    ],
    [
      '/api/form',
      validated(FormBody, async ({ channel, text }, actor) => {
        const form = await listener.form(text, { actor, place: { platform: 'web', channel } });
        return { status: 200, body: { form: form ?? null } };
      }),
    ],
    [
      '/api/check',
      validated(CheckBody, async ({ channel, filled }, actor) => {
        const errors = await listener.check({ ...filled, actor, place: { platform: 'web', channel } });
        const shown = Object.entries(errors).map(([name, text]) => [name, toShortLine(text, WEB_CARD_LIMITS.title)]);
        return { status: 200, body: { errors: Object.fromEntries(shown) } };
      }),
    ],
    [
      '/api/prompt',
      validated(PromptBody, async ({ channel, ref }, actor) => {
        const prompt = await listener.prompt({ actor, place: { platform: 'web', channel }, ref });
        return { status: 200, body: { prompt: sanitizePrompt(prompt) ?? null } };
      }),
    ],
    [
      '/api/complete',
      validated(CompleteBody, async ({ channel, person: _, ...query }, actor) => {
        const place = { platform: 'web', channel } as const;
        const choices = await listener.complete({ ...query, actor, place, limit: MAX_CHOICES });
        const shown = choices
          .slice(0, MAX_CHOICES)
          .map(({ label, value }) => ({ label: toShortLine(label, WEB_CARD_LIMITS.title), value }));
        return { status: 200, body: { choices: shown } };
      }),
    ],
    [
      '/api/home',
      validated(HomeBody, async (_, actor) => ({
        status: 200,
        body: { cards: (await listener.home(actor)).map((card) => render(card)) },
      })),
    ],
    [
      '/api/flip',
      validated(FlipBody, (body) => flip?.(body) ?? pageRefusal(404, 'panel', 'there is no panel', 'reload the page')),
    ],
  ]);
}

/** A flip that is sent again, since its answer was lost, is answered again and not repeated. */
function createFlipHandler(
  panel: PanelPoller,
  log: PageLog,
): (flip: z.infer<typeof FlipBody>) => Promise<PostResult | PageRefusal> {
  const flips = new Map<string, Promise<PostResult | PageRefusal>>();
  return ({ id, switch: name, on }) => {
    const answer = flips.get(id) ?? flipOnce(panel, name, on, log);
    flips.set(id, answer);
    forgetOldest(flips, 1_000);
    return answer;
  };
}

async function flipOnce(
  panel: PanelPoller,
  name: string,
  on: boolean,
  log: PageLog,
): Promise<PostResult | PageRefusal> {
  const { switches } = await panel.read();
  if (!switches.some(({ id }) => id === name))
    return pageRefusal(404, 'switch', 'there is no such switch', 'reload the page');
  try {
    await panel.flip(name, on);
    return { status: 200, body: { done: true } };
  } catch (error) {
    if (!(error instanceof Failed)) log.error({ err: error, switch: name }, 'a switch of the panel did not flip');
    const why = error instanceof Failed ? error.why : 'there was an error in the demo';
    return { ...pageRefusal(409, 'flip', why, 'try again'), what: 'The switch was not changed' };
  }
}

/** Prompts hold the names of guests, which are untrusted text. */
function sanitizePrompt(prompt: Awaited<ReturnType<ChatListener['prompt']>>): typeof prompt {
  if (!prompt) return undefined;
  return {
    title: toShortLine(prompt.title, WEB_CARD_LIMITS.title),
    note: prompt.note,
    fields: prompt.fields.map(({ label, hint, ...field }) => ({
      ...field,
      label: toShortLine(label, WEB_CARD_LIMITS.title),
      hint: hint === undefined ? undefined : toShortLine(hint, WEB_CARD_LIMITS.title),
    })),
  };
}

export const unknownPersonRefusal = (): PageRefusal =>
  pageRefusal(404, 'person', 'there is no such person', 'choose somebody from the list');
