import { renderEmbedMessage } from '../../../adapters/discord/render.ts';
import { commands } from '../../../handlers/index.ts';
import { makeShortForms } from '../../../src/commands/short-forms.ts';
import type { Card, CardText } from '../../../src/core/chat/card.ts';
import { cardWithPrefix } from '../../../src/messages/command-prefix.ts';

const byName = new Map(commands.map((command) => [command.name, command]));
const shortForms = makeShortForms(byName);
const findCommand = (name: string) => byName.get(name) ?? shortForms.get(name);

export const marked = (card: Partial<Card>, root: string) =>
  cardWithPrefix({ title: 'Title', tone: 'plain', ...card }, root, { findCommand });
export const asMarkdown = (line: CardText, root: string) =>
  renderEmbedMessage(marked({ lines: [line] }, root)).embeds[0]?.description;
