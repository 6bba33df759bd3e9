import { readFileSync } from 'node:fs';
import { dirname } from 'node:path';
import { type Document, isMap, isPair, LineCounter, parseDocument, visit } from 'yaml';
import { Failed, failure } from '../core/failure.ts';
import { fileProblem } from '../core/text/file-problem.ts';
import { crossCheck } from './cross-check.ts';
import { decodeText } from './decode.ts';
import { withEnvFile } from './env-file.ts';
import { fillSecrets } from './fill-secrets.ts';
import { closestForm, issueText } from './issues.ts';
import { withSmallLetters } from './outline.ts';
import { withPaths } from './paths.ts';
import { badConfig, explain, offsetOf } from './problems.ts';
import { remarksOn } from './remarks.ts';
import { type Config, configSchema } from './schema.ts';
import { refuseOpen, refuseOpenParts } from './secret-files.ts';
import { yamlProblems } from './yaml-problems.ts';

/**
 * Which secrets must be at hand. At a terminal those of a service are not: systemd reads them from files of root, and
 * takes them away again when it stops.
 */
export type Needed = 'all' | 'of the store' | 'none';

export interface ConfigRead {
  readonly config: Config;
  /** The file as it was written, its secrets not filled in. */
  readonly written: unknown;
  /** What is valid and probably not meant so, each with its line. */
  readonly remarks: readonly string[];
}

/** Reads the file. Throws Failed with the line and column of everything wrong. */
export function readConfig(file: string, env: NodeJS.ProcessEnv = process.env, needed: Needed = 'all'): Config {
  return examineConfig(file, env, needed).config;
}

/** The same for whoever shows the remarks, too. */
export function examineConfig(file: string, env: NodeJS.ProcessEnv = process.env, needed: Needed = 'all'): ConfigRead {
  const text = textOf(file);
  const read = examineText(text, file, withEnvFile(file, text, env), needed);
  refuseOpen(file, text, env);
  refuseOpenParts(read.config, env);
  return read;
}

function textOf(file: string): string {
  const refuse = (why: string, next: string): never => {
    throw new Failed(failure('bad-input', { what: 'The config was not read', why, next }));
  };
  let bytes: Buffer;
  try {
    bytes = readFileSync(file);
  } catch (error) {
    return refuse(
      fileProblem(file, error),
      'give its path with --config FILE, or make one with bascule init; to try Bascule without a config: bascule demo',
    );
  }
  try {
    return decodeText(bytes);
  } catch (error) {
    return refuse(`${file} ${(error as Error).message}`, 'save it as UTF-8 in your editor');
  }
}

/** Relative paths in the config are relative to the file. No message holds the value of a secret. */
export function parseConfig(text: string, file: string, env: NodeJS.ProcessEnv, needed: Needed = 'all'): Config {
  return examineText(text, file, env, needed).config;
}

export function examineText(source: string, file: string, env: NodeJS.ProcessEnv, needed: Needed = 'all'): ConfigRead {
  const text = withPlainLines(source);
  const lines = new LineCounter();
  const document = parseDocument(text, { lineCounter: lines, uniqueKeys: true, logLevel: 'error' });
  const at = (offset: number | undefined) => {
    const { line, col } = lines.linePos(offset ?? 0);
    return `${file}:${line}:${col}`;
  };
  const wrong = yamlProblems(document, text).map(({ offset, says }) => `${at(offset)}: ${says}`);
  if (env['NODE_TLS_REJECT_UNAUTHORIZED'] === '0')
    wrong.push(
      'the environment: NODE_TLS_REJECT_UNAUTHORIZED=0 turns off the check of every certificate; remove it, and name self-signed ones with fingerprints: or ca:',
    );
  const written = wrong.length > 0 ? undefined : plain(document, file);
  if (needed === 'none' && isMap(document.contents)) document.delete('store');
  const secrets = fillIn(document, (says, offset) => wrong.push(`${at(offset)}: ${says}`), { file, env, needed });
  if (wrong.length > 0) throw badConfig(wrong, secrets);
  if (written === null) throw badConfig([`${file}: is empty; bascule.example.yaml shows what stands in it`], []);
  const result = configSchema.safeParse(withSmallLetters(plain(document, file)), { error: issueText, jitless: true });
  if (!result.success)
    throw badConfig(
      result.error.issues.flatMap(closestForm).flatMap((issue) => explain(issue, document, at)),
      secrets,
    );
  const config = withPaths(result.data, dirname(file));
  // Each begins with the path of what it is about.
  const placed = (line: string) => `${at(offsetOf(document.contents, line.split(':', 1)[0]!.split('.')))}: ${line}`;
  const semantic = crossCheck(config);
  if (semantic.length > 0) throw badConfig(semantic.map(placed), secrets);
  return { config, written, remarks: remarksOn(written, config).map(placed) };
}

/** Phones and web pages put blanks that do not break, and some editors end lines with a carriage return alone. */
export const withPlainLines = (text: string): string =>
  text.replaceAll(/[\u00a0\u2007\u202f]/g, ' ').replaceAll(/\r(?!\n)/g, '\n');

interface Surroundings {
  readonly file: string;
  readonly env: NodeJS.ProcessEnv;
  readonly needed: Needed;
}

/** Fills in the secrets of a document, and returns their values. */
function fillIn(
  document: Document,
  refuse: (says: string, offset: number | undefined) => void,
  { file, env, needed }: Surroundings,
): readonly string[] {
  const secrets: string[] = [];
  visit(document, {
    Scalar(key, node, path) {
      // A secret as a key would be named by whoever finds the key unknown.
      if (key === 'key' || typeof node.value !== 'string') return;
      try {
        const mayLack = needed !== 'all' && !path.some((above) => isPair(above) && String(above.key) === 'store');
        node.value = fillSecrets(node.value, dirname(file), env, secrets, mayLack);
      } catch (error) {
        refuse((error as Error).message, node.range?.[0]);
      }
    },
  });
  return secrets;
}

/** Throws Failed for aliases of aliases that would fill the memory. */
function plain(document: Document, file: string): unknown {
  try {
    return document.toJS();
  } catch (error) {
    if (error instanceof ReferenceError) throw badConfig([`${file}: too many aliases (*name)`], []);
    throw error;
  }
}
