import { botTokenProblem, createDiscordSetupClient } from '../../../../adapters/discord/setup-client.ts';
import { GithubHttp, isGithubUnavailable } from '../../../../adapters/github/http.ts';
import { resolveGithubUrls } from '../../../../adapters/github/urls.ts';
import { slackErrorCode } from '../../../../adapters/slack/api.ts';
import {
  appIdIn,
  appTokenProblem,
  DEAD_TOKEN_CODE,
  identifySlackBot,
  withSlack,
} from '../../../../adapters/slack/token-checks.ts';
import { tryPostgresLogin } from '../../../../adapters/store/postgres-login.ts';
import { lazyKubernetesConnection } from '../../../app.ts';
import { readCaCertificate } from '../../../config/file-permissions.ts';
import { readVariableValue } from '../../../config/pasted-secrets.ts';
import type { Config } from '../../../config/schema.ts';
import { systemClock } from '../../../core/clock.ts';
import { Failed } from '../../../core/failure.ts';
import { requestStatus } from '../../../core/network/http.ts';
import { sendTestAlert } from '../pager-trial.ts';
import { explainInitError } from '../proxmox-questions.ts';
import { configWithSecret, currentSecret, referenceIn } from './storage.ts';
import { trialFromStatus, whyNotAccepted, whyNotNew } from './trials.ts';
import type { Replacing, SecretKind, SecretPlace, SecretTrial } from './types.ts';

/** People make and revoke these secrets at another service, and paste the new one. */

interface PastedSecret {
  readonly name: string;
  readonly howToMake: string;
  readonly howToRevoke: string;
  /** Tries the secret of this config. It must disturb nobody, because `doctor` tries old secrets too. */
  attempt?(config: Config, place: SecretPlace): Promise<SecretTrial>;
  /** Says what is wrong with the new secret of this config. By default, `attempt` decides. */
  examine?(config: Config, replacing: Replacing): Promise<string | undefined>;
}

function pastedKind({ name, howToMake, howToRevoke, attempt, examine }: PastedSecret): SecretKind {
  async function findProblem(replacing: Replacing, secret: string): Promise<string | undefined> {
    if (/[\r\n]/.test(secret)) return 'This has several lines. Paste only the secret.';
    const config = configWithSecret(replacing, secret);
    if (examine) return examine(config, replacing);
    return attempt && whyNotAccepted([await attempt(config, replacing)]);
  }
  return {
    name,
    async obtain(replacing, question) {
      const typed = await replacing.prompter.secret({
        name: question,
        asks: `New ${name}`,
        help: `\n${howToMake}`,
        async check(text) {
          if (text === '') return 'It is empty.';
          const secret = wholeSetting(replacing, text);
          return whyNotNew(replacing, secret) ?? findProblem(replacing, secret).catch(explainInitError);
        },
      });
      if (!attempt && !examine)
        replacing.prompter.say('Only its form was checked, since it cannot be tried from here.');
      return wholeSetting(replacing, typed);
    },
    tryOld: async (place, old) => (attempt && old ? [await attempt(configWithSecret(place, old), place)] : []),
    howToRevoke: () => howToRevoke,
  };
}

/** People paste only the token, also where the setting has more around it, such as `Bearer`. */
function wholeSetting(place: SecretPlace, typed: string): string {
  const text = readVariableValue(place.path.at(-1) ?? '', typed);
  const { before = '', after = '' } = referenceIn(place) ?? {};
  if (/^(\w+:\/\/|(Basic|Bearer|Token) )/i.test(text)) return before === '' ? `${text}${after}` : text;
  const scheme = /^(Basic|Bearer|Token) /i.exec(currentSecret(place) ?? '')?.[0] ?? '';
  const isLogin = /^basic/i.test(scheme) && text.includes(':');
  return `${before || scheme}${isLogin ? Buffer.from(text).toString('base64') : text}${after}`;
}

function section<T>(settings: T | undefined): T {
  if (settings === undefined) throw new Error('the config lacks the section of one of its secrets');
  return settings;
}

async function trialOfCall(
  where: string,
  call: Promise<unknown>,
  isRefusal: (error: unknown) => boolean,
): Promise<SecretTrial> {
  try {
    await call;
    return { where, state: 'accepted' };
  } catch (error) {
    const why = error instanceof Failed ? error.why : explainInitError(error);
    return { where, state: isRefusal(error) ? 'refused' : 'unknown', why };
  }
}

function trySlack({ slack }: Config, token: 'botToken' | 'appToken'): Promise<SecretTrial> {
  const method = token === 'botToken' ? 'auth.test' : 'apps.connections.open';
  const call = withSlack(section(slack?.[token]), section(slack).apiUrl, (api) => api.call(method, {}));
  return trialOfCall('Slack', call, (error) => DEAD_TOKEN_CODE.test(slackErrorCode(error) ?? ''));
}

/** The message of an error is not shown, because it may hold an address that is secret. */
async function tryAddress(where: string, url: string): Promise<SecretTrial> {
  try {
    return trialFromStatus(where, { status: await requestStatus(url, { signal: AbortSignal.timeout(15_000) }) });
  } catch (error) {
    const { code, name } = error as NodeJS.ErrnoException;
    return { where, state: 'unknown', why: `no answer (${typeof code === 'string' ? code : name})` };
  }
}

const SLACK_APP = 'https://api.slack.com/apps, your app';
const DISCORD_BOT = 'https://discord.com/developers/applications, your application, Bot';
const MAKE_RANDOM = 'Make one with: openssl rand -hex 24';

export const slackBotTokenKind = pastedKind({
  name: 'Slack bot token',
  howToMake: `Open ${SLACK_APP}, OAuth & Permissions. Revoke the tokens there, install the app again, and copy the Bot User OAuth Token. Then invite the bot to its channels again.`,
  howToRevoke: `revoke it at ${SLACK_APP}, OAuth & Permissions`,
  attempt: (config) => trySlack(config, 'botToken'),
  async examine({ slack }) {
    const { botToken, appToken = '', apiUrl } = section(slack);
    const self = await identifySlackBot(botToken, { apiUrl, appToken });
    return 'problem' in self ? self.problem : undefined;
  },
});

export const slackAppTokenKind = pastedKind({
  name: 'Slack app-level token',
  howToMake: `Open ${SLACK_APP}, Basic Information, App-Level Tokens. Generate one with the scope connections:write.`,
  howToRevoke: `revoke it at ${SLACK_APP}, Basic Information, App-Level Tokens`,
  attempt: (config) => trySlack(config, 'appToken'),
  async examine({ slack }, replacing) {
    const { appToken = '', apiUrl } = section(slack);
    const problem = await appTokenProblem(appToken, apiUrl);
    const oldApp = appIdIn(currentSecret(replacing) ?? '');
    const bringsBotToken = replacing.run.flags['slack-bot-token-file'] !== undefined;
    if (problem || bringsBotToken || oldApp === undefined || oldApp === appIdIn(appToken)) return problem;
    return 'This token belongs to another app. To change the app, give --slack-app-token-file and --slack-bot-token-file together.';
  },
});

export const slackSigningSecretKind = pastedKind({
  name: 'Slack signing secret',
  howToMake: `Open ${SLACK_APP}, Basic Information, and regenerate the Signing Secret.`,
  howToRevoke: 'the bot refuses it from its restart on. Type a command in Slack to try the new one',
});

function listDiscordServers({ discord }: Config) {
  const bot = createDiscordSetupClient(section(discord).botToken, section(discord).apiUrl);
  return bot.servers().finally(() => bot.close());
}

export const discordTokenKind = pastedKind({
  name: 'Discord bot token',
  howToMake: `Open ${DISCORD_BOT}, and press Reset Token. That also revokes the old one.`,
  howToRevoke: `press Reset Token for the old bot at ${DISCORD_BOT}`,
  attempt: (config) =>
    trialOfCall(
      'Discord',
      listDiscordServers(config),
      (error) => error instanceof Failed && error.failure.status === 401,
    ),
  async examine(config) {
    const { botToken, guild } = section(config.discord);
    const problem = botTokenProblem(botToken);
    if (problem || (await listDiscordServers(config)).some(({ id }) => id === guild)) return problem;
    return 'This token belongs to a bot that is not on your server.';
  },
});

export const githubTokenKind = pastedKind({
  name: 'GitHub token',
  howToMake: 'Make one without permissions on GitHub: Settings, Developer settings, Personal access tokens.',
  howToRevoke: 'delete it on GitHub: Settings, Developer settings, Personal access tokens',
  async attempt({ github: { apiUrl, webUrl, token, ca } }) {
    const http = new GithubHttp(systemClock, ca && readCaCertificate(ca));
    const url = `${resolveGithubUrls(apiUrl, webUrl).api}/rate_limit`;
    const answer = await http.get(url, { authorization: `Bearer ${section(token)}` }).finally(() => http.close());
    if (isGithubUnavailable(answer)) return { where: 'GitHub', state: 'unknown', why: `its API ${answer.out}` };
    // An Enterprise Server without a rate limit answers 404 to a token that it accepts.
    return trialFromStatus('GitHub', answer.status === 404 ? { status: 200 } : answer);
  },
});

export const kubernetesTokenKind = pastedKind({
  name: 'Kubernetes token',
  howToMake: 'Make another Secret for the service account, as docs/reference/alerts.md shows, and copy its token.',
  howToRevoke: 'delete its Secret with kubectl delete secret. A token without a Secret ends with its service account',
  async attempt({ clusters }, { path: [, cluster = ''] }) {
    const connection = lazyKubernetesConnection(section(clusters[cluster]?.systems.kubernetes));
    return trialFromStatus('Kubernetes', await connection.read('pods').finally(() => connection.close()));
  },
});

export const databaseUrlKind = pastedKind({
  name: 'database URL',
  howToMake: 'Change the password in psql with \\password USER, and paste the URL with the new one.',
  howToRevoke: 'change the password of its user in psql with \\password USER, and check that pg_hba.conf asks for one',
  attempt: async ({ store }) => ({
    where: 'PostgreSQL',
    ...(await tryPostgresLogin(section('url' in store ? store.url : undefined))),
  }),
});

export const pagerSecretKind = pastedKind({
  name: 'pager secret',
  howToMake: 'Make a new one at that service. A test alert goes there at once.',
  howToRevoke: 'delete the old token, key or webhook at that service, or unsubscribe from the old topic',
  async examine({ pagers }, { path: [, name = ''] }) {
    const { isTaken, says } = await sendTestAlert(section(pagers[name]));
    return isTaken ? undefined : `The test alert did not arrive: ${says}.`;
  },
});

export const whyHeartbeatFails = async (url: string) =>
  whyNotAccepted([await tryAddress('the heartbeat service', url)]);

export const heartbeatUrlKind = pastedKind({
  name: 'heartbeat address',
  howToMake: 'Make a new check at the heartbeat service, and copy its address. It is called once now.',
  howToRevoke: 'delete the old check at the heartbeat service, which otherwise raises its alarm',
  examine: ({ deadMan }) => whyHeartbeatFails(section(deadMan).url),
});

export const webhookSecretKind = pastedKind({
  name: 'webhook secret',
  howToMake: MAKE_RANDOM,
  howToRevoke:
    'the bot refuses it from its restart on. Enter the new one in Proxmox, under Notifications, as the secret of the webhook',
});

export const sharedSecretKind = pastedKind({
  name: 'shared secret',
  howToMake: MAKE_RANDOM,
  howToRevoke: 'enter the new one in its place at the service that checks it',
});
