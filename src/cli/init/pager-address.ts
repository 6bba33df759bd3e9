import { chatOfAddress, isHttpsOrLoopback, type PagerService } from '../../config/schema-pagers.ts';
import type { PagerTarget } from '../../incidents/pagers/services/format.ts';

/** What a pasted text says about its service. Without `service`, the address could be of any. */
export type PastedPager = Pick<PagerTarget, 'service' | 'url' | 'fields'> | { readonly problem: string };

const TELEGRAM_API = 'https://api.telegram.org';

/** Reads what people have at hand from their service: an address to subscribe to, a key, a room or a webhook. */
export function readPager(pasted: string, service?: PagerService): PastedPager {
  const text = pasted.trim().replace(/^<(.*)>$/, '$1');
  if (/^[0-9a-z]{32}$/i.test(text))
    return { service: 'pagerduty', url: 'https://events.pagerduty.com/v2/enqueue', fields: { routing_key: text } };
  const [, botToken] = /^(?:bot)?(\d{5,}:[\w-]{30,})$/.exec(text) ?? [];
  if (botToken) return { service: 'telegram', url: `${TELEGRAM_API}/bot${botToken}`, fields: {} };
  const [, room] = /^(?:https:\/\/[^#]*#\/(?:room\/)?)?((?:[!#]|%2[13])[^\s/?]+)(?:[/?]\S*)?$/.exec(text) ?? [];
  if (room) return { service: 'matrix', url: '', fields: { room: decodeRoom(room) } };
  if (!isHttpsOrLoopback(text))
    return {
      problem: 'This is neither an address that begins with https:// nor a key, token or room as listed above.',
    };

  const url = new URL(text);
  if (/(^|\.)(webhook|outlook)\.office(365)?\.com$/.test(url.hostname))
    return {
      problem: 'Microsoft has retired these connectors. Make a webhook with Workflows in the menu of the channel.',
    };
  return readAddress(url, service ?? chatOfAddress(url) ?? guessPager(url));
}

const decodeRoom = (room: string): string => room.replace(/%(2[13]|3A)/gi, (encoded) => decodeURIComponent(encoded));

function guessPager({ hostname, pathname, searchParams }: URL): PagerService | undefined {
  if (/(^|\.)ntfy\./.test(hostname)) return 'ntfy';
  if (/(^|\.)gotify\./.test(hostname) || (/\/message\/?$/.test(pathname) && searchParams.has('token'))) return 'gotify';
  return undefined;
}

function readAddress(url: URL, service: PagerService | undefined): PastedPager {
  if (service === 'ntfy') return readNtfyAddress(url);
  if (service === 'gotify') return { service, url: url.href, fields: { priority: 10 } };
  if (service === 'pagerduty') return { problem: 'For PagerDuty, paste the integration key instead of an address.' };
  if (service === 'teams' && !url.searchParams.has('sig'))
    return {
      problem: 'The end of the address is missing, with sig=. Copy it again, and let anyone trigger the workflow.',
    };
  if (service === 'telegram') {
    if (!/\/bot\d+:[\w-]+/.test(url.pathname)) return { problem: 'For Telegram, paste the token from @BotFather.' };
    const chat = url.searchParams.get('chat_id');
    url.search = '';
    return { service, url: url.href, fields: chat ? { chat_id: chat } : {} };
  }
  const [, room] = /\/_matrix\/client\/\w+\/rooms\/([^/]+)/.exec(url.pathname) ?? [];
  if (service === 'matrix' && room) return { service, url: url.href, fields: { room: decodeRoom(room) } };
  return { service, url: url.href, fields: {} };
}

/** The login stays in the address, whether it is `user:password@` or `?auth=`. */
function readNtfyAddress(url: URL): PastedPager {
  const [, topic] = /^\/([\w-]{1,64})(?:\/(?:json|sse|ws|publish))?\/?$/.exec(url.pathname) ?? [];
  if (topic === undefined)
    return { problem: 'The topic is missing: write it behind the address, as https://ntfy.sh/my-topic' };
  url.pathname = '/';
  return { service: 'ntfy', url: url.href.replace(/\/$/, ''), fields: { topic, priority: 5 } };
}

/** Reads a login as people have it: a whole header, the value of one, `user:password`, or a token. */
export function readPagerLogin(text: string): Record<string, string> {
  const [, name, value] = /^([\w-]+): +(\S.*)$/.exec(text) ?? [];
  if (name && value) return { [name]: value };
  if (/^(Basic|Bearer|Token) /i.test(text)) return { Authorization: text };
  if (text.includes(':')) return { Authorization: `Basic ${Buffer.from(text).toString('base64')}` };
  return { Authorization: `Bearer ${text}` };
}
