import { chmodSync, copyFileSync, existsSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { envFileOf, parseEnvFile, readEnvText } from '../../config/env-file.ts';
import { fillSecrets } from '../../config/fill-secrets.ts';
import { fail } from '../../core/failure.ts';
import type { ConfigDraft } from './types.ts';
import { settingAt, withSetting } from './yaml-text.ts';

const BYTE_ORDER_MARK = '\uFEFF';

const NEW_CONFIG = `# The config of Bascule. docs/reference/settings.md explains every setting; bascule init adds more.
`;

export interface RevertibleDraft extends ConfigDraft {
  /** Returns a function that puts the config and its secrets back as they are now. */
  mark(): () => void;
  /** Puts the config, its copy and its secrets back as they were when it was opened, and removes what `file` made. */
  discard(): void;
  /** Replaces the whole config. An empty text stands for a new one. */
  startFrom(text: string): void;
}

/**
 * Opens `bascule.yaml` and the secrets in `bascule.env`. The previous version of the config is saved once, as
 * `bascule.yaml.old`. yaml-text.ts keeps its comments.
 */
export function openConfigDraft(file: string, env: NodeJS.ProcessEnv, say: (text: string) => void): RevertibleDraft {
  const written = existsSync(file) ? readUtf8(file) : undefined;
  const mark = written?.startsWith(BYTE_ORDER_MARK) ? BYTE_ORDER_MARK : '';
  const original = written?.slice(mark.length);
  let saved = original;
  let text = original ?? NEW_CONFIG;
  let isCopied = false;
  const secretsFile = envFileOf(file);
  const changedVariables = new Set<string>();
  const atOpening = new Map([file, copyOf(file), secretsFile].map((path) => [path, readIfThere(path)]));
  const overwritten: [path: string, bytes: Buffer | undefined][] = [];
  const draft: RevertibleDraft = {
    discard() {
      for (const [path, bytes] of atOpening) putBack(path, bytes);
    },
    secretFile(path, secret) {
      const bytes = readIfThere(path);
      if (!atOpening.has(path)) atOpening.set(path, bytes);
      overwritten.push([path, bytes]);
      writeFileSync(path, `${secret.trimEnd()}\n`, { mode: 0o600 });
    },
    storedSecret: (name) => readSecretsFile(secretsFile)[name],
    mark() {
      const before = {
        text,
        env: { ...env },
        secrets: readIfThere(secretsFile),
        overwritten: overwritten.length,
      };
      return () => {
        for (const name of changedVariables) {
          if (before.env[name] === undefined) delete env[name];
          else env[name] = before.env[name];
        }
        putBack(secretsFile, before.secrets);
        for (const [path, bytes] of overwritten.splice(before.overwritten).reverse()) putBack(path, bytes);
        text = before.text;
        if (saved !== undefined) draft.save();
      };
    },
    takeSecret(name) {
      const value = readSecretsFile(secretsFile)[name];
      if (value !== undefined) writeFileSync(secretsFile, linesWithout(secretsFile, name).join(''));
      return value;
    },
    startFrom(earlier) {
      text = earlier.replace(BYTE_ORDER_MARK, '') || NEW_CONFIG;
      if (saved !== undefined) draft.save();
    },
    get: (path) => settingAt(text, path),
    set(path, value) {
      text = withSetting(text, path, value);
    },
    secret(name, value) {
      writeSecret(secretsFile, name, value);
      // What a shell still has from the last time would win over the file.
      env[name] = value;
      changedVariables.add(name);
      return `\${env:${name}}`;
    },
    reveal(setting) {
      if (typeof setting !== 'string') return undefined;
      const variables = readSecretsFile(secretsFile);
      try {
        return fillSecrets(setting, {
          // A variable is named after its setting, as PVE_TOKEN is.
          setting: setting.replace(/\}$/, ''),
          folder: file.replace(/[^/\\]*$/, '') || '.',
          env: { ...variables, ...env },
          secrets: [],
          mayBeUnavailable: false,
          remark: () => undefined,
        });
      } catch {
        // A secret that cannot be read counts as missing, and is asked for again.
        return undefined;
      }
    },
    file(name, content) {
      const [, stem = name, extension = ''] = /^(.+?)(\.\w+)?$/.exec(name) ?? [];
      for (let n = 1; ; n++) {
        const candidate = n === 1 ? name : `${stem}-${n}${extension}`;
        const path = join(dirname(file), candidate);
        if (!existsSync(path)) {
          writeFileSync(path, content, { mode: 0o644 });
          atOpening.set(path, undefined);
        } else if (readFileSync(path, 'utf8') !== content) continue;
        return candidate;
      }
    },
    save() {
      if (text === saved) return;
      if (original !== undefined && !isCopied) say(`Your config as it was is kept as ${saveCopy(file)}.`);
      isCopied = true;
      writeFileSync(file, `${mark}${text}`);
      saved = text;
    },
  };
  return draft;
}

const readIfThere = (file: string): Buffer | undefined => (existsSync(file) ? readFileSync(file) : undefined);

function putBack(path: string, bytes: Buffer | undefined): void {
  if (bytes === undefined) rmSync(path, { force: true });
  else if (!readIfThere(path)?.equals(bytes)) writeFileSync(path, bytes, { mode: 0o600 });
}

const copyOf = (file: string): string => `${file}.old`;

function readSecretsFile(file: string): Record<string, string> {
  if (!existsSync(file)) return {};
  return Object.fromEntries(parseEnvFile(readEnvText(file)));
}

function readUtf8(file: string): string {
  const bytes = readFileSync(file);
  const text = bytes.toString('utf8');
  if (Buffer.from(text).equals(bytes) && !text.includes('\0')) return text;
  return fail('bad-input', {
    what: 'Nothing was changed',
    why: `${file} is not UTF-8`,
    next: 'save it as UTF-8 in your editor, then run bascule init again',
  });
}

/** There is one copy, which holds the config before the last run that changed it. Returns its name. */
function saveCopy(file: string): string {
  const copy = copyOf(file);
  copyFileSync(file, copy);
  return basename(copy);
}

/** Only its owner can read `bascule.env`, from its first byte on. */
export function writeSecret(file: string, name: string, value: string): void {
  if (/[\r\n\0]/.test(value))
    fail('internal', { what: `${name} was not written`, why: 'it has several lines', next: 'report this' });
  const otherLines = linesWithout(file, name);
  if (existsSync(file)) chmodSync(file, 0o600);
  writeFileSync(file, [...otherLines, `${name}=${quoted(value)}\n`].join(''), { mode: 0o600 });
}

/** Returns the other lines of the secrets' file, each with its line end. */
function linesWithout(file: string, name: string): readonly string[] {
  const text = existsSync(file) ? readFileSync(file, 'utf8') : '';
  const isNamed = (line: string) => new RegExp(`^\\s*(?:export\\s+)?${name}\\s*=`).test(line);
  const lines = text.split('\n').filter((line) => !isNamed(line));
  while (lines.at(-1) === '') lines.pop();
  return lines.map((line) => `${line}\n`);
}

/** Both a shell and Docker read the file: what means something to a shell stands in quotes, which the bot takes off. */
function quoted(value: string): string {
  if (/^[\w@%+=:,./!~^-]+$/.test(value)) return value;
  return value.includes("'") ? `"${value}"` : `'${value}'`;
}
