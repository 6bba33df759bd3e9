// Runs in the browser, and hands a captured message to the renderer of its platform.
import '@skyra/discord-components-core';
import { createElement } from 'react';
import { flushSync } from 'react-dom';
import { createRoot } from 'react-dom/client';
import { Message } from 'slack-blocks-to-jsx';

const BOT = 'Bascule';
const BUTTON_TYPES = { 1: 'primary', 2: 'secondary', 3: 'success', 4: 'destructive' };

function drawSlack(frame, { payload, names, image, at }, logo) {
  const blocks = payload.blocks.map((block) => (block.type === 'image' ? { ...block, image_url: image } : block));
  const users = Object.entries(names).map(([id, name]) => ({ id, name }));
  // The renderer ignores `emoji: false`, and would swallow the colons of `09:46:`.
  const hooks = { emoji: ({ name }) => `:${name}:` };
  const properties = { blocks, hooks, logo, name: BOT, time: new Date(at), theme: 'light', data: { users } };
  flushSync(() => createRoot(frame).render(createElement(Message, properties)));
}

function element(tag, attributes, ...children) {
  const made = document.createElement(tag);
  for (const [name, value] of Object.entries(attributes)) if (value !== undefined) made.setAttribute(name, value);
  made.append(...children);
  return made;
}

/** The renderer takes elements, not markdown. These are the marks that the bot writes. */
const MARKS = [
  /\\(?<escaped>[^\sa-zA-Z\d])/,
  /```\n(?<block>[\s\S]*?)\n```\n?/,
  /`(?<code>[^`\n]+)`/,
  /\*\*(?<bold>(?:\\.|.)+?)\*\*/,
  /^-# (?<small>.*)\n?/,
  /\[(?<link>(?:\\.|[^\]])+)\]\(\S+?\)/,
  /<@&?(?<person>\d+)>/,
  /<t:(?<seconds>\d+):(?<style>\w)>/,
  /(?<character>[\s\S])/,
];
const MARK = new RegExp(MARKS.map(({ source }) => source).join('|'), 'gmu');

function formatTime(time, style, now) {
  if (style === 'R') return new Intl.RelativeTimeFormat('en').format(Math.round((time - now) / 60_000), 'minute');
  return new Date(time).toLocaleString('en-GB', { timeStyle: 'short', dateStyle: style === 'f' ? 'long' : undefined });
}

function markdown(text, capture) {
  return [...(text ?? '').matchAll(MARK)].map(({ groups }) => {
    const { escaped, block, code, bold, small, link, person, seconds, style, character } = groups;
    if (block) return element('discord-code', { multiline: '', embed: '' }, block);
    if (code) return element('discord-code', { embed: '' }, code);
    if (bold) return element('discord-bold', {}, ...markdown(bold, capture));
    if (small) return element('discord-subscript', {}, ...markdown(small, capture));
    if (link) return element('discord-link', {}, ...markdown(link, capture));
    if (person) return element('discord-mention', {}, capture.names[person]);
    if (seconds) return element('discord-time', {}, formatTime(seconds * 1000, style, capture.at));
    return character === '\n' ? element('br', {}) : (escaped ?? character);
  });
}

function drawEmbed({ title, color, description, footer, image }, capture) {
  const attributes = {
    slot: 'embeds',
    'embed-title': element('span', {}, ...markdown(title, capture)).textContent,
    color: `#${color.toString(16).padStart(6, '0')}`,
    image: image && capture.image,
  };
  const text = element('discord-embed-description', { slot: 'description' }, ...markdown(description, capture));
  const embed = element('discord-embed', attributes, text);
  if (footer) embed.append(element('discord-embed-footer', { slot: 'footer' }, footer.text));
  return embed;
}

function drawDiscord(frame, capture, avatar) {
  const { content, embeds, components } = capture.payload;
  const drawButton = ({ style, label }) => element('discord-button', { type: BUTTON_TYPES[style] }, label);
  const rows = components.map((row) => element('discord-action-row', {}, ...row.components.map(drawButton)));
  const message = element(
    'discord-message',
    { author: BOT, bot: '', avatar },
    ...markdown(content, capture),
    ...embeds.map((embed) => drawEmbed(embed, capture)),
    element('discord-attachments', { slot: 'components' }, ...rows),
  );
  message.normalize();
  frame.append(element('discord-messages', {}, message));
}

globalThis.drawMessage = (capture, logo) => {
  const frame = element('main', { class: capture.platform });
  document.body.replaceChildren(frame);
  (capture.platform === 'slack' ? drawSlack : drawDiscord)(frame, capture, logo);
};
