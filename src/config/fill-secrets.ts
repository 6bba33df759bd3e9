import { accessSync, constants, readFileSync } from 'node:fs';
import { resolve } from 'node:path';
import { decodeText } from '../core/text/decode-text.ts';
import { describeFileError } from '../core/text/file-problem.ts';
import { SECRET_REFERENCE, whySecretFileIsUnsafe } from './file-permissions.ts';
import { mayEndInComment, readFileValue, readVariableValue, whyNotAValue } from './pasted-secrets.ts';
import { UNAVAILABLE_SECRET_PREFIX } from './syntax/secret.ts';

/** It stands in for a secret that cannot be read here, and is long enough for every setting's minimum. */
const UNAVAILABLE_SECRET = `${UNAVAILABLE_SECRET_PREFIX}-at-this-terminal`;

/** Shells, Compose and GitHub write a variable like this. The bot would take it for the value itself. */
const SHELL_VARIABLE = /\$\{(?!\s*(?:env|file)\s*:)([^}]*)\}|^\$([A-Z][A-Z0-9_]{2,})$/i;

export class UnsetVariable extends Error {}

interface SecretContext {
  /** The last key before the text, such as `botToken`. */
  readonly setting: string;
  /** Paths are relative to it. */
  readonly folder: string;
  readonly env: NodeJS.ProcessEnv;
  readonly secrets: string[];
  readonly mayBeUnavailable: boolean;
  /** Takes what is valid but probably not meant. */
  readonly remark: (text: string) => void;
}

/**
 * Replaces `${env:NAME}` and `${file:/path}` in a text by their values, and adds each value to `secrets`. References
 * inside those values are not replaced. Throws an Error whose message is meant for people.
 */
export function fillSecrets(text: string, context: SecretContext): string {
  const { setting, folder, env, secrets, mayBeUnavailable } = context;
  const problem = whyNotAValue(setting, text);
  if (problem) throw new Error(problem);
  const [whole, braced, bare] = SHELL_VARIABLE.exec(text) ?? [];
  if (whole !== undefined) {
    // Only what looks like a variable's name is repeated, since anything else may be the secret itself.
    const name = [braced, bare].find((candidate) => /^[A-Z][A-Z0-9_]*$/.test(candidate ?? '')) ?? 'NAME';
    throw new Error(`this is the text itself, not a variable: write \${env:${name}}, in quotes inside { } or [ ]`);
  }
  return text.replace(SECRET_REFERENCE, (_all, kind: string, name: string) => {
    const isVariable = kind.toLowerCase() === 'env';
    if (mayBeUnavailable) {
      const isAvailable = isVariable ? Boolean(env[name]) : canRead(resolve(folder, name));
      if (!isAvailable) return UNAVAILABLE_SECRET;
    }
    const written = isVariable ? (env[name] ?? '') : readSecretFile(name, folder);
    const value = isVariable ? readVariableValue(setting, written) : readFileValue(setting, written);
    if (isVariable && value === '') throw new UnsetVariable(`the environment has no ${name}`);
    const why = whyNotAValue(setting, value);
    if (why) throw new Error(`in ${name}, ${why}`);
    if (mayEndInComment(setting, written))
      context.remark(
        `in ${name}, the # and what follows it count as a part of the value. A comment has no place there`,
      );
    if (value !== '') secrets.push(value);
    return value;
  });
}

function canRead(path: string): boolean {
  try {
    accessSync(path, constants.R_OK);
    return true;
  } catch {
    return false;
  }
}

function readSecretFile(name: string, folder: string): string {
  const path = resolve(folder, name);
  let text: string;
  try {
    text = decodeText(readFileSync(path));
  } catch (error) {
    const isSystemError = (error as NodeJS.ErrnoException).code?.startsWith('E');
    if (isSystemError) throw new Error(describeFileError(name, error));
    throw new Error(`${name} ${(error as Error).message}`);
  }
  const problem = whySecretFileIsUnsafe(path);
  if (problem) throw new Error(problem);
  return text;
}
