/** Removes what surrounds a command when somebody speaks to the bot, or copies the command from a terminal. */

const MENTION = /<@[^\s<>]+>|@[a-z][\w.-]*/i;
/** A chat's own form of it is taken out by its adapter, which knows the bot's id. Any other mention names a person. */
const BOT_MENTION = /^@(?:bascule|pve|bot)(?![\w.-])[\s,:!]*/i;
const GREETING = /^(?:(?:hey|hi|hello|ok|okay|please|yo|dear|and|so)\b[\s,!]*)+/i;
const THANKS =
  /^(?:ok(?:ay)?[\s,]+)?(?:many\s+)?(?:thanks?|thank you|thx|ty|cheers|merci|danke|great|nice|perfect|good (?:bot|job|work|morning|night))\b[^:/]{0,40}$/i;
/** This matches shell prompts such as `root@ovh1:~# `, `[root@ovh1 ~]# ` and `$ `. */
const PROMPT = /^(?:\[[^\]\s]+@[^\]]{1,80}\]|[\w.-]{1,64}@[\w.-]{1,64}(?::[^\s#$]{0,200})?)?\s?[#$%>❯]\s+/;

/** A message such as `thanks @bascule!` needs no answer. */
export const isThanks = (text: string): boolean => THANKS.test(text.replace(MENTION, '').replace(/\s+/g, ' ').trim());

/** Returns the command without code marks, prompt, greeting, the bot's mention and the slash command before it. */
export function stripCommandSurroundings(text: string, root: string): string {
  let rest = text.trim();
  for (let before = ''; before !== rest; ) {
    before = rest;
    rest = rest
      .replace(/^```(?:[a-z]*\n)?([^`]*)```$/s, '$1')
      .replace(/^`([^`]*)`$/s, '$1')
      .trim();
    rest = rest.replace(PROMPT, '');
    const afterGreeting = rest.replace(GREETING, '');
    if (BOT_MENTION.test(afterGreeting)) rest = afterGreeting.replace(BOT_MENTION, '');
    rest = withoutRoot(rest, root);
  }
  return rest;
}

/** Removes the beginning of `/pve ct list` and `/ct list`, in any case. `/usr/sbin/pct list` is a path and stays. */
function withoutRoot(text: string, root: string): string {
  for (const prefix of [root.trim(), '/pve']) {
    if (prefix.length <= 1 || !text.toLowerCase().startsWith(prefix.toLowerCase())) continue;
    const rest = text.slice(prefix.length);
    if (/^(?:\s|$)/.test(rest)) return rest.trimStart();
  }
  if (/^\/[a-z0-9]+(?:\s|$)/i.test(text)) return text.slice(1);
  return text;
}
