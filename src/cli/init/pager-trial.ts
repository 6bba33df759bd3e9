import { randomUUID } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { homedir } from 'node:os';
import { z } from 'zod';
import { isHttpsOrLoopback, PAGER_SERVICES } from '../../config/schema-pagers.ts';
import { parseJson } from '../../core/basics/json.ts';
import { describeFileError } from '../../core/text/file-problem.ts';
import { visibleLine } from '../../core/text/untrusted.ts';
import { callPager, type PagerResult, sendPagerRequest } from '../../incidents/pager-call.ts';
import type { PagerTarget } from '../../incidents/pagers/services/format.ts';
import { matrixEndpointUrl } from '../../incidents/pagers/services/matrix.ts';
import { telegramMethodUrl } from '../../incidents/pagers/services/telegram.ts';
import { readPager, readPagerLogin } from './pager-address.ts';
import type { Prompter } from './types.ts';

/** A service that has taken the test alert, with what it answered; why there is none; or its name in the config. */
export type PagerTrial =
  | { readonly target: PagerTarget; readonly says: string }
  | { readonly problem: string }
  | { readonly configuredAs: string };

type CompletedTarget = { readonly target: PagerTarget } | { readonly problem: string };

const GONE_BACK = { problem: 'Nothing was sent.' };

/** Asks for what the pasted text lacks, and sends a test alert. Enter at a question goes back to the address. */
export async function tryPager(
  prompter: Prompter,
  text: string,
  findConfigured: (target: PagerTarget) => string | undefined,
): Promise<PagerTrial> {
  let pasted = readPager(text);
  if (!('problem' in pasted) && pasted.service === undefined) pasted = readPager(text, await askForService(prompter));
  if ('problem' in pasted) return pasted;

  const completed = await withChatOrRoom(prompter, { ...pasted, headers: {}, mentions: [] });
  if ('problem' in completed) return completed;
  const { target } = completed;
  const configuredAs = findConfigured(target);
  if (configuredAs !== undefined) return { configuredAs };

  const tried = await callWithLoginAndCa(prompter, target, sendTestAlert);
  if (tried.result.isTaken) return { target: tried.target, says: tried.result.says };
  return {
    problem: `The test alert did not arrive: ${tried.result.says}. Check what you pasted, and that this machine may connect there.`,
  };
}

async function withChatOrRoom(prompter: Prompter, target: PagerTarget): Promise<CompletedTarget> {
  if (target.service === 'telegram') return withTelegramChat(prompter, target);
  if (target.service === 'matrix') return joinMatrixRoom(prompter, target);
  return { target };
}

async function askForService(prompter: Prompter) {
  const findService = (typed: string) => PAGER_SERVICES.find((name) => name === typed.toLowerCase());
  const typed = await prompter.text({
    name: 'pager-service',
    asks: 'Which service is that: ntfy, gotify, matrix, mattermost, teams or webhook?',
    initial: 'webhook',
    canBeLeft: true,
    check: async (answer) => (findService(answer) ? undefined : 'Type one of these names.'),
  });
  return findService(typed) ?? 'webhook';
}

/** Repeats a call that failed for lack of a CA or a login, once that is given. */
async function callWithLoginAndCa(
  prompter: Prompter,
  first: PagerTarget,
  call: (target: PagerTarget) => Promise<PagerResult>,
) {
  let target = first;
  let result = await call(target);
  if (result.needsCa) {
    target = { ...target, ca: await askForCa(prompter, result) };
    if (target.ca !== undefined) result = await call(target);
  }
  const takesLogin = ['ntfy', 'gotify', 'webhook'].some((service) => service === target.service);
  if (takesLogin && (result.status === 401 || result.status === 403)) {
    const help = `The service wants a login: ${result.says}.`;
    const headers = await askForLogin(prompter, 'Token, user:password, or a header as Name: value', help);
    if (headers) target = { ...target, headers };
    if (headers) result = await call(target);
  }
  return { target, result };
}

async function askForCa(prompter: Prompter, { says }: PagerResult): Promise<string | undefined> {
  prompter.say(`The service is not trusted: ${says}.`);
  const path = await prompter.text({
    name: 'pager-ca',
    asks: 'File with the certificate of its CA',
    canBeLeft: true,
    async check(typed) {
      try {
        if (readFileSync(withHomeFolder(typed), 'utf8').includes('-----BEGIN CERTIFICATE-----')) return undefined;
        return `${typed} holds no certificate in PEM.`;
      } catch (error) {
        return describeFileError(typed, error);
      }
    },
  });
  return withHomeFolder(path) || undefined;
}

/** No shell stands between this question and the person. */
const withHomeFolder = (path: string): string => path.replace(/^~(?=\/)/, () => homedir());

async function askForLogin(prompter: Prompter, asks: string, help: string) {
  prompter.say(help);
  const fitsHeader = (typed: string) => Object.values(readPagerLogin(typed)).every((value) => /^[ -~]+$/.test(value));
  const typed = await prompter.secret({
    name: 'pager-login',
    asks,
    canBeLeft: true,
    check: async (answer) => (fitsHeader(answer) ? undefined : 'This has characters that no token has. Copy it again.'),
  });
  return typed === '' ? undefined : readPagerLogin(typed);
}

const chatHolder = z.object({
  chat: z.object({ id: z.number(), title: z.string().optional(), first_name: z.string().optional() }),
});
const updatesSchema = z.object({ result: z.array(z.record(z.string(), z.unknown())) });

/** Telegram's apps do not show the id of a chat, so this lists those of which the bot has heard. */
async function withTelegramChat(prompter: Prompter, pasted: PagerTarget): Promise<CompletedTarget> {
  if ('chat_id' in pasted.fields) return { target: pasted };
  const { target, result } = await callWithLoginAndCa(prompter, pasted, (tried) =>
    sendPagerRequest(tried, { method: 'GET', url: telegramMethodUrl(tried.url, 'getUpdates') }),
  );
  const { body, says, isTaken, status } = result;
  if (status === undefined) return { problem: `Telegram was not reached: ${says}.` };
  if (status === 401) return { problem: `Telegram does not know this token: ${says}. Copy it again from @BotFather.` };
  const chats = (updatesSchema.safeParse(parseJson(body ?? '')).data?.result ?? [])
    .flatMap((update) => Object.values(update))
    .flatMap((event) => chatHolder.safeParse(event).data?.chat ?? []);
  const rows = new Set(chats.map(({ id, title, first_name }) => `  ${id}  ${visibleLine(title ?? first_name ?? '')}`));
  if (!isTaken) prompter.say(`Telegram does not list the chats of this bot: ${says}.`);
  else if (rows.size > 0) prompter.say(['The bot knows these chats:', ...rows].join('\n'));
  else prompter.say('The bot knows no chat yet. Add it to a group or write to it, then press Enter and paste again.');
  const chat = await prompter.text({
    name: 'pager-room',
    asks: 'Id of the chat, or @name of a public channel',
    canBeLeft: true,
    check: async (typed) => (/^(-?\d+|@\w+)$/.test(typed) ? undefined : 'An id looks like -1001234567890.'),
  });
  return chat === '' ? GONE_BACK : { target: { ...target, fields: { chat_id: chat } } };
}

/** Joining accepts the invitation, and turns an alias into the id of the room. */
async function joinMatrixRoom(prompter: Prompter, pasted: PagerTarget): Promise<CompletedTarget> {
  const url = pasted.url || (await askForHomeserver(prompter));
  if (url === '') return GONE_BACK;
  const room = String(pasted.fields['room'] ?? (await askForRoom(prompter)));
  if (room === '') return GONE_BACK;
  let headers: PagerTarget['headers'] | undefined = {};
  if (!new URL(url).searchParams.has('access_token')) {
    const help = 'The bot needs an account of its own, which you have invited to the room.';
    headers = await askForLogin(prompter, 'Access token of that account', help);
  }
  if (!headers) return GONE_BACK;

  const { target, result } = await callWithLoginAndCa(prompter, { ...pasted, url, headers }, (tried) =>
    sendPagerRequest(tried, { url: matrixEndpointUrl(url, 'join', room), json: {} }),
  );
  const roomId = z.object({ room_id: z.string() }).safeParse(parseJson(result.body ?? '')).data?.room_id;
  if (roomId === undefined) return { problem: `The room was not joined: ${result.says}.${adviceForJoin(result)}` };
  return { target: { ...target, fields: { room: roomId } } };
}

function adviceForJoin({ status, says }: PagerResult): string {
  if (says.includes('M_FORBIDDEN')) return ' Invite the account of the bot to the room, then paste again.';
  if (status !== undefined && status !== 429 && !/\bM_[A-Z]/.test(says))
    return ' The homeserver often has another address than its name: Element shows it under Settings, Help & About.';
  return '';
}

async function askForHomeserver(prompter: Prompter): Promise<string> {
  const asAddress = (typed: string) => (typed.includes('://') ? typed : `https://${typed}`);
  const typed = await prompter.text({
    name: 'pager-server',
    asks: 'Address of the homeserver, such as https://matrix.example.org',
    canBeLeft: true,
    check: async (answer) => (isHttpsOrLoopback(asAddress(answer)) ? undefined : 'It must begin with https://'),
  });
  return typed && asAddress(typed);
}

function askForRoom(prompter: Prompter): Promise<string> {
  return prompter.text({
    name: 'pager-room',
    asks: 'Address or id of the room, such as #alerts:example.org',
    canBeLeft: true,
    check: async (typed) => (/^[!#]\S+$/.test(typed) ? undefined : 'It begins with # or !'),
  });
}

/** Sends a test alert and resolves it at once. */
export async function sendTestAlert(target: PagerTarget): Promise<PagerResult> {
  const page = {
    id: 'init-test',
    title: 'TEST ALERT of Bascule: nothing is wrong',
    lines: ['If this wakes you, critical alerts will too.'],
    code: [],
    footer: 'Sent by bascule init',
    severity: 'critical',
    cluster: 'test',
    round: 0,
    at: Date.now(),
  } as const;
  const alarm = await callPager(target, { ...page, callId: randomUUID(), state: 'alerting', tone: 'bad' });
  if (!alarm.isTaken) return alarm;
  const title = `Resolved: ${page.title}`;
  const end = await callPager(target, { ...page, callId: randomUUID(), state: 'ok', tone: 'good', title, lines: [] });
  return end.isTaken ? alarm : end;
}
