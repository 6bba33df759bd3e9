import { asText } from '../../core/json.ts';
import { CHAT_SERVICES, PLATFORMS } from '../../core/platforms.ts';
import { callPager, type Pager } from '../../incidents/pager-call.ts';
import { isServiceSetUp } from './services.ts';
import type { ConfigDraft, Prompter } from './types.ts';

/** Asks whether critical alerts should also reach a pager or phone, and tries the service with a test alert. */
export async function askForPager(prompter: Prompter, draft: ConfigDraft): Promise<void> {
  if (draft.get(['pagers']) !== undefined) return;
  const isWanted = await prompter.confirm({
    name: 'wake',
    asks: 'Chat wakes nobody at night. Should critical alerts also go to a pager or phone service?',
    initial: false,
  });
  if (!isWanted) return prompter.say('You can add one later: pagers: in the config, as docs/alerts.md shows.');
  const typed = await prompter.secret({
    name: 'pager',
    asks: 'Address or key',
    help: `
Paste one of these. A test alert goes there at once.
  ntfy       https://ntfy.sh/ and your topic
  PagerDuty  the integration key of a service with Events API v2
  Gotify     https://your-server/message?token= and the token of an application
  other      an https:// address that takes a POST with JSON`,
    check: async (text) => {
      const target = readPager(text);
      if ('problem' in target) return target.problem;
      const failed = await sendTestAlert(target);
      return (
        failed &&
        `The test alert did not arrive: ${failed}. Check what you pasted, and that this machine may connect there.`
      );
    },
  });
  const target = readPager(typed);
  if ('problem' in target) throw new Error('a pager was taken without a look at it');
  draft.set(['pagers', 'phone'], pagerSettings(draft, target));
  const rang = await prompter.confirm({
    name: 'pager-rang',
    asks: 'The test alert was sent. Did it ring?',
    initial: true,
  });
  const command = asText(draft.get(['slack', 'command']) ?? '/pve');
  const service = CHAT_SERVICES.findLast((name) => isServiceSetUp(draft, name)) ?? 'slack';
  const root = PLATFORMS[service].commandPrefix({ slack: { command } });
  if (!rang)
    prompter.say(
      `The service has taken it, so check the settings of its app: sound, do not disturb, and who is on call. To try again later: ${root}alert test severity:critical`,
    );
}

type PagerTarget = Pick<Pager, 'url' | 'fields'>;

/** A field with text, such as a topic or a routing key, is the secret. Without one, the address itself is. */
function pagerSettings(draft: ConfigDraft, { url, fields }: PagerTarget): Record<string, unknown> {
  const secretField = Object.keys(fields).find((name) => typeof fields[name] === 'string');
  if (secretField !== undefined) {
    const secret = draft.secret('PAGER_KEY', String(fields[secretField]));
    return { url, fields: { ...fields, [secretField]: secret } };
  }
  const secretUrl = draft.secret('PAGER_URL', url);
  if (Object.keys(fields).length === 0) return { url: secretUrl };
  return { url: secretUrl, fields: { ...fields } };
}

/** Reads what people have at hand from their service: an address to subscribe to, a key, or a webhook. */
export function readPager(text: string): PagerTarget | { readonly problem: string } {
  if (/^[0-9a-z]{32}$/i.test(text))
    return { url: 'https://events.pagerduty.com/v2/enqueue', fields: { routing_key: text } };
  const url = URL.canParse(text) ? new URL(text) : undefined;
  const isLocalHttp = url?.protocol === 'http:' && /^(localhost|127\.\d+\.\d+\.\d+)$/.test(url.hostname);
  if (!url || (url.protocol !== 'https:' && !isLocalHttp))
    return { problem: 'This is neither an address that begins with https:// nor an integration key of 32 characters.' };
  const [, topic] = /^\/([\w-]{1,64})$/.exec(url.pathname) ?? [];
  if (topic !== undefined && /(^|\.)ntfy\./.test(url.hostname))
    return { url: url.origin, fields: { topic, priority: 5 } };
  if (url.hostname === 'ntfy.sh')
    return { problem: 'The topic is missing: write it behind the address, as https://ntfy.sh/my-topic' };
  const isGotify = url.pathname.endsWith('/message') && url.searchParams.has('token');
  if (isGotify) return { url: text, fields: { priority: 10 } };
  return { url: text, fields: {} };
}

/** Sends a test alert and resolves it at once. Returns why that failed, if it did. */
async function sendTestAlert(pager: PagerTarget): Promise<string | undefined> {
  const page = {
    id: 'init-test',
    title: 'TEST ALERT of Bascule: nothing is wrong',
    message: 'If this wakes you, critical alerts will too.',
    severity: 'critical',
    cluster: 'test',
    round: 0,
    at: Date.now(),
  } as const;
  const failed = await callPager(pager, { ...page, state: 'alerting' });
  return failed ?? callPager(pager, { ...page, state: 'ok' });
}
