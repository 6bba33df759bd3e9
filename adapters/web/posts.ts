import type { z } from 'zod';
import type { Actor, Receiver } from '../../src/core/chat.ts';
import { Failed } from '../../src/core/failure.ts';
import { type Refused, refused } from './answers.ts';
import type { Log } from './conversation.ts';
import type { Parts } from './parts.ts';
import { LIMITS, render, short } from './render.ts';
import { Check, Complete, Flip, FormOf, HomeOf, Press, PromptOf, Say } from './schema.ts';
import type { PanelWatch } from './switches.ts';

export type Answer = { readonly status: number; readonly body: unknown };
export type Post = (body: unknown) => Promise<Answer | Refused>;

const MAX_CHOICES = 25;
const ACCEPTED: Answer = { status: 202, body: { taken: true } };

/** Returns the handlers of the page's POST requests, by path. */
export function createPosts(context: Parts): ReadonlyMap<string, Post> {
  const { desk, talk, panel } = context;
  /** Runs `handle` only if the body fits the schema, and the person and channel that it names exist. */
  const validated =
    <T>(schema: z.ZodType<T>, handle: (body: T, actor: Actor) => Promise<Answer | Refused> | Answer | Refused): Post =>
    async (raw) => {
      const parsed = schema.safeParse(raw);
      if (!parsed.success)
        return refused(400, 'body', parsed.error.issues[0]?.message ?? 'not understood', 'reload the page');
      const named = parsed.data as { person?: string; channel?: string };
      const person = context.people.find(({ id }) => id === named.person);
      if (named.person !== undefined && !person) return nobody();
      if (named.channel !== undefined && !context.channels.some(({ id }) => id === named.channel))
        return refused(404, 'channel', 'there is no such channel', 'reload the page');
      return handle(parsed.data, { platform: 'web', id: person?.id ?? '', name: person?.name ?? '' });
    };
  const flip = panel && createFlipHandler(panel, context.log);

  return new Map<string, Post>([
    [
      '/api/say',
      validated(Say, (say, actor) => {
        talk.say(say, actor);
        return ACCEPTED;
      }),
    ],
    [
      '/api/press',
      validated(Press, (press, actor) => {
        talk.press(press, actor);
        return ACCEPTED;
      }),
    ],
    [
      '/api/form',
      validated(FormOf, async ({ channel, text }, actor) => {
        const form = await desk.form(text, { actor, place: { platform: 'web', channel } });
        return { status: 200, body: { form: form ?? null } };
      }),
    ],
    [
      '/api/check',
      validated(Check, async ({ channel, filled }, actor) => {
        const errors = await desk.check({ ...filled, actor, place: { platform: 'web', channel } });
        const shown = Object.entries(errors).map(([name, text]) => [name, short(text, LIMITS.title)]);
        return { status: 200, body: { errors: Object.fromEntries(shown) } };
      }),
    ],
    [
      '/api/prompt',
      validated(PromptOf, async ({ channel, ref }, actor) => {
        const prompt = await desk.prompt({ actor, place: { platform: 'web', channel }, ref });
        return { status: 200, body: { prompt: sanitizePrompt(prompt) ?? null } };
      }),
    ],
    [
      '/api/complete',
      validated(Complete, async ({ channel, person: _, ...query }, actor) => {
        const place = { platform: 'web', channel } as const;
        const choices = await desk.complete({ ...query, actor, place, limit: MAX_CHOICES });
        const shown = choices
          .slice(0, MAX_CHOICES)
          .map(({ label, value }) => ({ label: short(label, LIMITS.title), value }));
        return { status: 200, body: { choices: shown } };
      }),
    ],
    [
      '/api/home',
      validated(HomeOf, async (_, actor) => ({
        status: 200,
        body: { cards: (await desk.home(actor)).map((card) => render(card)) },
      })),
    ],
    [
      '/api/flip',
      validated(Flip, (body) => flip?.(body) ?? refused(404, 'panel', 'there is no panel', 'reload the page')),
    ],
  ]);
}

/** A flip that is sent again, since its answer was lost, is answered again and not repeated. */
function createFlipHandler(panel: PanelWatch, log: Log): (flip: z.infer<typeof Flip>) => Promise<Answer | Refused> {
  const flips = new Map<string, Promise<Answer | Refused>>();
  return ({ id, switch: name, on }) => {
    const answer = flips.get(id) ?? flipOnce(panel, name, on, log);
    flips.set(id, answer);
    for (const oldest of flips.keys()) {
      if (flips.size <= 1_000) break;
      flips.delete(oldest);
    }
    return answer;
  };
}

async function flipOnce(panel: PanelWatch, name: string, on: boolean, log: Log): Promise<Answer | Refused> {
  const { switches } = await panel.read();
  if (!switches.some(({ id }) => id === name))
    return refused(404, 'switch', 'there is no such switch', 'reload the page');
  try {
    await panel.flip(name, on);
    return { status: 200, body: { done: true } };
  } catch (error) {
    if (!(error instanceof Failed)) log.error({ err: error, switch: name }, 'a switch of the panel did not flip');
    const why = error instanceof Failed ? error.failure.why : 'there was an error in the demo';
    return { ...refused(409, 'flip', why, 'try again'), what: 'The switch was not changed' };
  }
}

/** Prompts hold the names of guests, which are untrusted text. */
function sanitizePrompt(prompt: Awaited<ReturnType<Receiver['prompt']>>): typeof prompt {
  if (!prompt) return undefined;
  return {
    title: short(prompt.title, LIMITS.title),
    fields: prompt.fields.map(({ label, hint, ...field }) => ({
      ...field,
      label: short(label, LIMITS.title),
      hint: hint === undefined ? undefined : short(hint, LIMITS.title),
    })),
  };
}

export const nobody = (): Refused => refused(404, 'person', 'there is no such person', 'choose somebody from the list');
