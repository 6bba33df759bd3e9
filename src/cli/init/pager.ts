import { readFileSync } from 'node:fs';
import { isOneWayChat } from '../../config/schema-pagers.ts';
import { asText } from '../../core/basics/json.ts';
import { CHAT_SERVICES, PLATFORMS } from '../../core/chat/platforms.ts';
import type { PagerTarget } from '../../incidents/pagers/services/format.ts';
import { isServiceSetUp } from './chat-services.ts';
import { type PagerTrial, tryPager } from './pager-trial.ts';
import { freeName } from './proxmox-questions.ts';
import type { ConfigDraft, InitStep, Prompter } from './types.ts';

const ADD_LATER = 'You can add one later: bascule init --wake';

const ADDRESS_HELP = `
Paste one of these. A test alert goes there at once.
  ntfy        https://ntfy.sh/ and your topic, or that of your own server
  Gotify      https://your-server/message?token= and the token of an application
  PagerDuty   the integration key of a service with Events API v2
  Telegram    the token of a bot, from @BotFather
  Matrix      the address of a room, #alerts:example.org
  Mattermost  the address of an incoming webhook
  Teams       the address of a webhook from Workflows
  other       an https:// address that takes a POST with JSON`;

export const hasPagers = (draft: ConfigDraft): boolean => pagerNamesIn(draft).length > 0;

const pagerNamesIn = (draft: ConfigDraft): readonly string[] => Object.keys(draft.get(['pagers']) ?? {});

/** Asks whether alerts should also reach a pager, a phone or another chat, unless the config has one. */
export async function askForPager(prompter: Prompter, draft: ConfigDraft): Promise<void> {
  if (draft.get(['pagers']) !== undefined) return;
  const isWanted = await prompter.confirm({
    name: 'wake',
    asks: 'Chat wakes nobody at night. Should critical alerts also go to a pager or phone service?',
    initial: false,
  });
  if (isWanted) await addPager(prompter, draft);
  else prompter.say(ADD_LATER);
}

/** `--wake` adds a service where the questions about the chat no longer ask for one. */
export const addPagerStep = (wasAsked = () => false): InitStep => ({
  name: 'wake',
  heading: 'Pager',
  isDone: wasAsked,
  run: addPager,
});

/** Asks for a service, tries it with a test alert, and writes it beside those that the config has. */
export async function addPager(prompter: Prompter, draft: ConfigDraft): Promise<void> {
  if (hasPagers(draft)) prompter.say(`These stay as they are: ${pagerNamesIn(draft).join(', ')}.`);
  const trial = await askUntilServiceAnswers(prompter, draft);
  if (!trial || 'problem' in trial) return prompter.say(ADD_LATER);
  if ('configuredAs' in trial)
    return prompter.say(
      `Alerts go there already, as pagers.${trial.configuredAs}. Nothing was added; a new login goes into that entry.`,
    );

  const { service = 'webhook' } = trial.target;
  const name = freeName(isOneWayChat(service) ? service : 'phone', pagerNamesIn(draft));
  draft.set(['pagers', name], pagerSettings(draft, trial.target));
  prompter.say(`The service has taken the test alert: ${trial.says}.`);
  if (isOneWayChat(service)) prompter.say(`It gets warnings and worse. To change that: pagers.${name}.severity.`);
  const rang = await prompter.confirm({ name: 'pager-rang', asks: 'Did it ring?', initial: true });
  if (rang) return;
  const command = asText(draft.get(['slack', 'command']) ?? '/pve');
  const chat = CHAT_SERVICES.findLast((one) => isServiceSetUp(draft, one)) ?? 'slack';
  const root = PLATFORMS[chat].commandPrefix({ slack: { command } });
  const advice =
    service === 'teams'
      ? 'A workflow answers before it posts, so look at its run history'
      : 'Then check the settings of its app: sound, do not disturb, and who is on call';
  prompter.say(`${advice}. To try again later: ${root}alert test severity:critical`);
}

async function askUntilServiceAnswers(prompter: Prompter, draft: ConfigDraft): Promise<PagerTrial | undefined> {
  let trial: PagerTrial | undefined;
  await prompter.secret({
    name: 'pager',
    asks: 'Address or key',
    help: ADDRESS_HELP,
    canBeLeft: true,
    async check(text) {
      trial = await tryPager(prompter, text, (target) => findConfiguredPager(draft, target));
      return 'problem' in trial ? trial.problem : undefined;
    },
  });
  return trial;
}

/** Returns the name of the entry that sends to the same place. A script that runs twice must not ring twice each night. */
function findConfiguredPager(draft: ConfigDraft, { url, fields }: PagerTarget): string | undefined {
  const places = Object.entries(fields).filter(([field]) => field !== 'priority');
  return pagerNamesIn(draft).find((name) => {
    const written = (...path: string[]) => draft.reveal(asText(draft.get(['pagers', name, ...path])));
    const isSameAddress = URL.parse(written('url') ?? '')?.href === new URL(url).href;
    return isSameAddress && places.every(([field, value]) => written('fields', field) === String(value));
  });
}

/** Each service has variables of its own. None is PAGER_LOGIN, which a script sets to answer the question for a login. */
function freeVariablePrefix(draft: ConfigDraft): string {
  const config = JSON.stringify(draft.get([]));
  const isUsed = (prefix: string) => new RegExp(`\\b${prefix}_(URL|KEY|HEADER)\\b`).test(config);
  let prefix = 'PAGER';
  for (let number = 2; isUsed(prefix); number++) prefix = `PAGER_${number}`;
  return prefix;
}

/** An address with more than a host is a secret as a whole. So are a topic, a routing key and a login. */
function pagerSettings(draft: ConfigDraft, { service, url, fields, headers, ca }: PagerTarget): object {
  const prefix = freeVariablePrefix(draft);
  const isPublic = service === 'pagerduty' || url.replace(/\/$/, '') === new URL(url).origin;
  const settings: Record<string, unknown> = { service, url: isPublic ? url : draft.secret(`${prefix}_URL`, url) };
  for (const [name, value] of Object.entries(headers))
    settings['headers'] = { [name]: draft.secret(`${prefix}_HEADER`, value) };
  const written = Object.entries(fields).map(([name, value]) => {
    const isSecret = name === 'topic' || name === 'routing_key';
    return [name, isSecret ? draft.secret(`${prefix}_KEY`, String(value)) : value];
  });
  if (written.length > 0) settings['fields'] = Object.fromEntries(written);
  if (ca !== undefined) settings['ca'] = draft.file('pager-ca.pem', readFileSync(ca, 'utf8'));
  return settings;
}
