import type { StoredDetails } from '../../../src/core/store/store.ts';
import { cardTextAsString, cardTextParts } from '../../../src/core/text/card-text.ts';
import { blocksIn } from '../../../src/core/text/folded.ts';
import { visibleBlock, visibleLine } from '../../../src/core/text/untrusted.ts';
import { noteText } from './garbled-text.ts';

/**
 * Most tests ask what a person can learn from a card, or must not, wherever on it that stands. So the stand-ins read and
 * press a card as if its button Details were opened in place. The messages themselves stay as they were sent, and
 * test/src/messages/details.slow.test.ts presses the real button. Of a bot in another process, only that button is seen.
 */

type Json = Record<string, unknown>;

interface OpenedDetails extends Pick<StoredDetails, 'actions'> {
  readonly lines: readonly string[];
  /** What is set as code in them. */
  readonly code: readonly string[];
}

const byRef = new Map<unknown, OpenedDetails>();

export function noteDetails({ ref, details, actions }: StoredDetails): void {
  const lines = details.flatMap((line) => {
    const words = cardTextAsString(line);
    return blocksIn(line).length > 0 ? visibleBlock(words).split('\n') : visibleLine(words);
  });
  noteText(lines.join(' '));
  const code = details
    .flatMap(cardTextParts)
    .flatMap((part) => (typeof part === 'object' && 'isCode' in part ? part.says : []));
  byRef.set(ref, { lines, code, actions });
}

export const detailsBehind = (ref: unknown): OpenedDetails | undefined => byRef.get(ref);

function openedSlackBlocks(blocks: readonly Json[]): Json[] {
  const plain = (text: string) => ({ type: 'plain_text', text });
  return blocks.flatMap((block) => {
    const buttons = block.type === 'actions' ? (block.elements as Json[]) : [];
    const button = buttons.find(({ value }) => byRef.has(value));
    if (!button) return [block];
    const { lines, actions } = byRef.get(button.value)!;
    return [
      { ...block, elements: buttons.filter((other) => other !== button) },
      { type: 'context', elements: [plain(lines.join('\n'))] },
      { ...block, elements: actions.map(({ ref, label }) => ({ ...button, value: ref, text: plain(label) })) },
    ].filter(({ elements }) => elements.length > 0);
  });
}

export function openedOnSlack<T extends { blocks: Json[] } | { body: Json }>(on: T): T {
  if ('blocks' in on) return { ...on, blocks: openedSlackBlocks(on.blocks) };
  return { ...on, body: { ...on.body, blocks: openedSlackBlocks(on.body.blocks as Json[]) } };
}

export function openedOnDiscord<T extends { components: Json[] }>(message: T): T {
  const behind = ({ custom_id }: Json) => byRef.get(String(custom_id).slice('b:'.length).split('|')[0]);
  const components = message.components.flatMap((row) => {
    const buttons = (row.components ?? []) as Json[];
    const button = buttons.find(behind);
    if (!button) return [row];
    const { lines, actions } = behind(button)!;
    return [
      { ...row, components: buttons.filter((other) => other !== button) },
      { type: 10, content: lines.join('\n').replace(/[!-/:-@[-`{-~]/g, '\\$&') },
      { ...row, components: actions.map(({ ref, label }) => ({ ...button, custom_id: `b:${ref}`, label })) },
    ];
  });
  return { ...message, components };
}
