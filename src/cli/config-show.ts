import { SECRET_REFERENCE } from '../config/file-permissions.ts';
import { configOutline, type Setting, settingsBelow } from '../config/outline.ts';
import { type ConfigWithRemarks, readConfigWithRemarks } from '../config/read.ts';
import { formatDuration } from '../core/text/format.ts';
import { maskSecrets } from '../core/text/mask-secrets.ts';
import { visibleLine } from '../core/text/untrusted.ts';
import type { OptionValues } from './option-values.ts';
import { print } from './print.ts';

/** Runs `bascule config show`, with which somebody who has edited the file sees every setting as the bot reads it. */
export function showConfig({ config: file }: OptionValues): void {
  const read = readConfigWithRemarks(file, process.env, 'none');
  const lines = [
    `# ${file}, as Bascule reads it. (default): not in the file. Secrets are hidden.`,
    ...configLines(read),
  ];
  if (read.remarks.length > 0) lines.push('', '# Look at these again:', ...read.remarks.map((remark) => `# ${remark}`));
  print(lines.join('\n'));
}

export function configLines({ config, written }: Pick<ConfigWithRemarks, 'config' | 'written'>): readonly string[] {
  const inFile = (written ?? {}) as Readonly<Record<string, unknown>>;
  // At a terminal the store is not read, since its secret may not be at hand.
  const store = inFile['store'] ?? config.store;
  return blockLines({ ...config, store }, inFile, configOutline(), '');
}

function blockLines(value: object, written: unknown, settings: readonly Setting[], indent: string): readonly string[] {
  return Object.entries(value)
    .filter(([, item]) => item !== undefined)
    .flatMap(([key, item]) => settingLines(key, item, childOf(written, key), settingsBelow(settings, key), indent));
}

function childOf(written: unknown, key: string): unknown {
  if (typeof written !== 'object' || written === null) return undefined;
  return (written as Readonly<Record<string, unknown>>)[key];
}

/** Writes a list whose items are blocks, with a dash before the first line of each. */
function blockListLines(items: readonly object[], written: unknown, settings: readonly Setting[], indent: string) {
  return items.flatMap((item, index) => {
    const key = String(index);
    const [first, ...rest] = blockLines(item, childOf(written, key), settingsBelow(settings, key), `${indent}    `);
    if (first === undefined) return [];
    return [`${indent}  - ${first.trimStart()}`, ...rest];
  });
}

function settingLines(
  key: string,
  value: unknown,
  written: unknown,
  settings: readonly Setting[],
  indent: string,
): readonly string[] {
  const defaultMark = written === undefined ? ' (default)' : '';
  if (Array.isArray(value) && value.some((item) => typeof item === 'object'))
    return [`${indent}${key}:`, ...blockListLines(value, written, settings, indent)];
  if (Array.isArray(value)) {
    const described = value.map((item, index) =>
      describeValue(item, childOf(written, String(index)), settingsBelow(settings, String(index))[0]),
    );
    return [`${indent}${key}: ${described.join(', ') || (settings[0]?.['x-empty'] ?? 'none')}${defaultMark}`];
  }
  if (typeof value !== 'object' || value === null)
    return [`${indent}${key}: ${describeValue(value, written, settings[0])}${defaultMark}`];
  const lines = blockLines(value, written, settings, `${indent}  `);
  if (lines.length === 0) return [`${indent}${key}: none${defaultMark}`];
  return [`${indent}${key}:`, ...lines];
}

/**
 * Shows one value with its unit. A value from the environment or a file is named by its source, whatever the
 * setting.
 */
function describeValue(value: unknown, written: unknown, definition: Setting | undefined): string {
  const sources = typeof written === 'string' ? (written.match(SECRET_REFERENCE) ?? []) : [];
  if (sources.length > 0) return `${sources.join(' ')} (hidden)`;
  if (definition?.writeOnly) return '(hidden; it stands in the file itself)';
  if (typeof value !== 'number') return visibleLine(maskSecrets(String(value)));
  const unit = definition?.['x-unit'];
  if (unit === 's') return Number.isFinite(value) ? formatDuration(value) : 'never';
  return unit ? `${value} ${unit}` : String(value);
}
