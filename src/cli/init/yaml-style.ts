import { stringify } from 'yaml';
import { isRecord } from '../../core/basics/json.ts';

/** This file writes new settings as a person would: what is small on one line, and else a line for each entry. */

const STYLE = { lineWidth: 0, singleQuote: true, blockQuote: false } as const;
const MAX_FLOW_LENGTH = 80;

const entriesOf = (map: Record<string, unknown>) => Object.entries(map).filter(([, inner]) => inner !== undefined);

/** JSON's way to write a line break is YAML's too, and keeps the text on one line. */
const hasLineBreak = (value: unknown): boolean => typeof value === 'string' && /[\r\n]/.test(value);

export const scalarText = (value: unknown): string =>
  hasLineBreak(value) ? JSON.stringify(value) : stringify(value, STYLE).trimEnd();

/** Writes a value as it stands between braces, where `${env:NAME}` needs quotes. */
export function flowText(value: unknown): string {
  if (Array.isArray(value)) return `[${value.map(flowText).join(', ')}]`;
  if (isRecord(value)) {
    const entries = entriesOf(value).map(([key, inner]) => `${flowText(key)}: ${flowText(inner)}`);
    return entries.length === 0 ? '{}' : `{ ${entries.join(', ')} }`;
  }
  if (hasLineBreak(value)) return JSON.stringify(value);
  return stringify([value], { ...STYLE, collectionStyle: 'flow' })
    .trim()
    .replace(/^\[\s*|\s*\]$/g, '');
}

/** Returns undefined for what needs lines of its own. A map of maps, such as `people:`, always does. */
function oneLineText(value: unknown): string | undefined {
  if (typeof value !== 'object' || value === null) return scalarText(value);
  if (isRecord(value) && Object.values(value).some(isRecord)) return undefined;
  const text = flowText(value);
  return text.length > MAX_FLOW_LENGTH ? undefined : text;
}

/** Writes each entry of a map or list on a line of its own, or below its key. */
export function blockLines(value: unknown): readonly string[] {
  if (typeof value !== 'object' || value === null) return [scalarText(value)];
  if (Object.keys(value).length === 0) return [flowText(value)];
  if (Array.isArray(value))
    return value.flatMap((item) => {
      const line = oneLineText(item);
      const lines = line === undefined ? blockLines(item) : [line];
      return lines.map((text, index) => (index === 0 ? `- ${text}` : `  ${text}`));
    });
  return entriesOf(value as Record<string, unknown>).flatMap(([key, inner]) => {
    const line = oneLineText(inner);
    if (line !== undefined) return [`${scalarText(key)}: ${line}`];
    return [`${scalarText(key)}:`, ...blockLines(inner).map((text) => `  ${text}`)];
  });
}
