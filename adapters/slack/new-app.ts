import { Failed } from '../../src/core/failure.ts';
import { refusalOf, type SlackApi, slackApi } from './api.ts';
import { HELPFUL_SCOPES, SCOPES, type SlackManifest } from './manifest.ts';

/** What `bascule init` needs to make the app: a link with the manifest in it, and the tokens tried one by one. */

/** Some proxies refuse longer addresses. */
const LONGEST_LINK = 8000;

/** Opens Slack's page for new apps with the manifest filled in; undefined where it would be too long for a link. */
export function newAppLink(manifest: SlackManifest): string | undefined {
  const link = `https://api.slack.com/apps?new_app=1&manifest_json=${encodeURIComponent(JSON.stringify(manifest))}`;
  return link.length > LONGEST_LINK ? undefined : link;
}

/** A page of the settings of the app, which an app-level token names. */
export function appPage(appToken: string, page: 'oauth' | 'general' | 'install-on-team'): string {
  const [, app] = /^xapp-\d+-(A[A-Z0-9]+)-/.exec(appToken) ?? [];
  return app === undefined ? 'https://api.slack.com/apps' : `https://api.slack.com/apps/${app}/${page}`;
}

/** By how it looks: what people copy instead. */
const KINDS: readonly (readonly [RegExp, string])[] = [
  [/^xapp-/, 'the app-level token'],
  [/^xoxb-/, 'the bot token'],
  [/^xoxp-/, 'a user token, which acts as a person'],
  [/^xoxe[.-]/, 'a configuration or refresh token'],
  [/^[0-9a-f]{32}$/, 'the client secret or the signing secret'],
  [/^\d+\.\d+$/, 'the client id'],
  [/^A[A-Z0-9]{8,}$/, 'the id of the app'],
];

/** What was pasted instead of a token that begins so, in a sentence; undefined: it is one. */
function otherKind(text: string, prefix: 'xapp-' | 'xoxb-'): string | undefined {
  if (text.startsWith(prefix) && !/\s/.test(text)) return undefined;
  const [, kind] = KINDS.find(([pattern]) => pattern.test(text)) ?? [];
  const asked = prefix === 'xapp-' ? 'the app-level token' : 'the bot token';
  return `This is ${kind === undefined || kind === asked ? 'not a whole token' : kind}. Here ${asked} is needed, which begins with ${prefix}`;
}

/** What is wrong with it, in a sentence. Opens no connection: it would take events from a bot that runs. */
export async function appTokenProblem(token: string, apiUrl: string): Promise<string | undefined> {
  const other = otherKind(token, 'xapp-');
  if (other !== undefined) return other;
  return withSlack(token, apiUrl, async (api) => {
    try {
      await api.once('apps.connections.open', {});
      return undefined;
    } catch (error) {
      if (refusalOf(error) === 'missing_scope')
        return `This token lacks the scope connections:write. Make another one with it: ${appPage(token, 'general')}`;
      if (refusalOf(error) === 'invalid_auth')
        return `Slack does not know this token. Copy it again: ${appPage(token, 'general')}`;
      return words(error);
    }
  });
}

interface Self {
  readonly team?: string;
  readonly user?: string;
  readonly bot_id?: string;
  readonly response_metadata?: { readonly scopes?: readonly string[] };
}

/** Who the bot is once its token is accepted. */
export interface SlackSelf {
  readonly workspace: string;
  /** As people mention it: `bascule`. */
  readonly bot: string;
}

/** Who it is, or what is wrong with its token, in a sentence. `appToken`: the other token, of the same app. */
export async function slackSelf(
  token: string,
  { apiUrl, appToken }: { readonly apiUrl: string; readonly appToken: string },
): Promise<SlackSelf | { readonly problem: string }> {
  const other = otherKind(token, 'xoxb-');
  if (other !== undefined) return { problem: other };
  return withSlack(token, apiUrl, async (api) => {
    try {
      const self = await api.once<Self>('auth.test', {});
      const held = self.response_metadata?.scopes;
      const missing = held ? [...SCOPES, ...HELPFUL_SCOPES].filter((scope) => !held.includes(scope)) : [];
      if (missing.length > 0)
        return {
          problem: `The app lacks ${missing.join(', ')}. Add this under Bot Token Scopes, press Reinstall, and copy the token again: ${appPage(appToken, 'oauth')}`,
        };
      if (await isOtherApp(api, self.bot_id, appToken))
        return {
          problem: `This token belongs to another app than the first one. Copy it here: ${appPage(appToken, 'oauth')}`,
        };
      return { workspace: self.team ?? 'Slack', bot: self.user ?? 'bascule' };
    } catch (error) {
      const word = refusalOf(error) ?? '';
      if (/^(invalid_auth|token_revoked|account_inactive|token_expired)$/.test(word))
        return {
          problem: `Slack does not accept this token (${word}). Install the app and copy it again: ${appPage(appToken, 'install-on-team')}`,
        };
      return { problem: words(error) };
    }
  });
}

/** Commands would then never reach the bot. Where Slack does not say it, nothing is wrong. */
async function isOtherApp(api: SlackApi, bot: string | undefined, appToken: string): Promise<boolean> {
  const [, own] = /^xapp-\d+-(A[A-Z0-9]+)-/.exec(appToken) ?? [];
  if (own === undefined || bot === undefined) return false;
  try {
    const { bot: found } = await api.once<{ bot?: { app_id?: string } }>('bots.info', { bot });
    return found?.app_id !== undefined && found.app_id !== own;
  } catch (error) {
    if (refusalOf(error) === undefined) throw error;
    return false;
  }
}

export async function withSlack<T>(token: string, apiUrl: string, work: (api: SlackApi) => Promise<T>): Promise<T> {
  const api = slackApi(token, apiUrl, () => undefined);
  try {
    return await work(api);
  } finally {
    api.stop();
  }
}

/** What went wrong and what to do. Whatever is no failure of Slack is a mistake of ours. */
function words(error: unknown): string {
  if (!(error instanceof Failed)) throw error;
  const { why, next } = error.failure;
  return `${why.charAt(0).toUpperCase()}${why.slice(1)}. Next: ${next}`;
}
