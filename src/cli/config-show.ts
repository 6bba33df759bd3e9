import { SECRET_REFERENCE } from '../config/file-permissions.ts';
import { configOutline, type Setting, settingsBelow } from '../config/outline.ts';
import { type ConfigWithRemarks, readConfigWithRemarks } from '../config/read.ts';
import { formatDuration } from '../core/text/format.ts';
import { SecretMasker } from '../core/text/mask-secrets.ts';
import { visibleLine } from '../core/text/untrusted.ts';
import type { OptionValues } from './option-values.ts';
import { print } from './print.ts';

/** `bascule config show`: every setting as the bot reads it, for who has just edited the file. */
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

/** The settings of one block, each in its line. */
function blockLines(value: object, written: unknown, settings: readonly Setting[], indent: string): readonly string[] {
  return Object.entries(value).flatMap(([key, item]) =>
    item === undefined ? [] : settingLines(key, item, childOf(written, key), settingsBelow(settings, key), indent),
  );
}

const childOf = (written: unknown, key: string): unknown =>
  typeof written === 'object' && written !== null ? (written as Readonly<Record<string, unknown>>)[key] : undefined;

function settingLines(
  key: string,
  value: unknown,
  written: unknown,
  settings: readonly Setting[],
  indent: string,
): readonly string[] {
  const defaultMark = written === undefined ? ' (default)' : '';
  if (Array.isArray(value) && value.some((item) => typeof item === 'object'))
    return [
      `${indent}${key}:`,
      ...value.flatMap((item: object, index) => {
        const lines = blockLines(
          item,
          childOf(written, String(index)),
          settingsBelow(settings, String(index)),
          `${indent}    `,
        );
        return lines.map((line, lineIndex) => (lineIndex === 0 ? `${indent}  - ${line.trimStart()}` : line));
      }),
    ];
  if (Array.isArray(value)) {
    const described = value.map((item, index) =>
      describeValue(item, childOf(written, String(index)), settingsBelow(settings, String(index))[0]),
    );
    return [`${indent}${key}: ${described.join(', ') || (settings[0]?.['x-empty'] ?? 'none')}${defaultMark}`];
  }
  if (typeof value !== 'object' || value === null)
    return [`${indent}${key}: ${describeValue(value, written, settings[0])}${defaultMark}`];
  const lines = blockLines(value, written, settings, `${indent}  `);
  return lines.length > 0 ? [`${indent}${key}:`, ...lines] : [`${indent}${key}: none${defaultMark}`];
}

/**
 * Shows one value with its unit. A value from the environment or a file is named by its source, whatever the
 * setting.
 */
function describeValue(value: unknown, written: unknown, definition: Setting | undefined): string {
  const sources = typeof written === 'string' ? (written.match(SECRET_REFERENCE) ?? []) : [];
  if (sources.length > 0) return `${sources.join(' ')} (hidden)`;
  if (definition?.writeOnly) return '(hidden; it stands in the file itself)';
  if (typeof value !== 'number') return visibleLine(new SecretMasker().mask(String(value)));
  const unit = definition?.['x-unit'];
  if (unit === 's') return formatDuration(value);
  return unit ? `${value} ${unit}` : String(value);
}
