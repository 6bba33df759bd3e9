import { existsSync, lstatSync, readdirSync, readFileSync } from 'node:fs';
import { dirname, resolve } from 'node:path';
import { z } from 'zod';
import { envFileOf, parseEnvFile, withEnvFile } from '../../../config/env-file.ts';
import { SECRET_REFERENCE } from '../../../config/file-permissions.ts';
import { parseConfig } from '../../../config/read.ts';
import type { Config } from '../../../config/schema.ts';
import { asText } from '../../../core/basics/json.ts';
import { fail } from '../../../core/failure.ts';
import { serviceWithConfig } from '../../systemd/installed.ts';
import { isInside } from '../../systemd/places.ts';
import { neededBy, otherConfigsBeside } from '../../systemd/secret-files.ts';
import { envVariableAt } from '../missing-secrets.ts';
import { freeName } from '../proxmox-questions.ts';
import type { ConfigDraft, Prompter } from '../types.ts';
import { withSetting } from '../yaml-text.ts';
import type { SecretPlace } from './types.ts';

/** This file saves a new secret where the bot will read it, and keeps the old one until it is known to be revoked. */

export const currentSecret = ({ draft, path }: SecretPlace): string | undefined => draft.reveal(draft.get(path));

/** Reads the config as it would be with this secret. Throws Failed if the setting does not take it. */
export function configWithSecret({ file, path }: SecretPlace, secret: string): Config {
  const variable = 'NEW_SECRET';
  const text = withSetting(readFileSync(file, 'utf8').replace(/^\uFEFF/, ''), path, `\${env:${variable}}`);
  const env = withEnvFile(file, text, { ...process.env, [variable]: secret });
  return parseConfig(text, file, env, path[0] === 'store' ? 'of the store' : 'none');
}

/** The list stands in the secrets' file, so that it is protected, moved and taken back together with the new secret. */
export const REPLACED_VARIABLE = 'BASCULE_REPLACED';

const replacedSchema = z.array(z.object({ path: z.array(z.string()), old: z.string().optional() }));

export interface ReplacedSecret {
  readonly path: readonly string[];
  readonly old?: string | undefined;
}

/** A secret that is in use again must not be revoked, so it is left out. */
export function readReplacedSecrets(draft: ConfigDraft): readonly ReplacedSecret[] {
  const written = draft.storedSecret(REPLACED_VARIABLE);
  if (!written) return [];
  try {
    const all = replacedSchema.parse(JSON.parse(Buffer.from(written, 'base64url').toString()));
    return all.filter(({ path, old }) => old !== draft.reveal(draft.get(path)));
  } catch {
    return fail('bad-input', {
      what: 'The list of replaced secrets cannot be read',
      why: `${REPLACED_VARIABLE} in the secrets' file beside the config is damaged`,
      next: 'delete that line, and check yourself that the old secrets are revoked',
    });
  }
}

export function writeReplacedSecrets(draft: ConfigDraft, secrets: readonly ReplacedSecret[]): void {
  if (secrets.length === 0) draft.takeSecret(REPLACED_VARIABLE);
  else draft.secret(REPLACED_VARIABLE, Buffer.from(JSON.stringify(secrets)).toString('base64url'));
}

/** Splits a setting with one reference, such as `Bearer ${env:NAME}`. */
export function referenceIn({ draft, path }: SecretPlace) {
  const [before = '', source, name, after = '', another] = asText(draft.get(path)).trim().split(SECRET_REFERENCE);
  if (name === undefined || another !== undefined) return undefined;
  return { before, isFile: source?.toLowerCase() === 'file', name, after };
}

/** Saves the secret for settings that share it. The old one is noted first, so that no stop can lose it. */
export function saveNewSecret(prompter: Prompter, places: readonly SecretPlace[], secret: string): void {
  const [first] = places;
  if (!first) return;
  const { draft } = first;
  const replaced = places.map((place) => ({ path: place.path, old: secretBefore(place, secret) }));
  writeReplacedSecrets(draft, [...readReplacedSecrets(draft), ...replaced.filter(({ old }) => old !== secret)]);
  let reference: string | undefined;
  for (const place of places) {
    if (overwriteSource(place, secret)) continue;
    const former = referenceIn(place)?.name;
    reference ??= saveBesideConfig(place, secret);
    draft.set(place.path, reference);
    prompter.say(`${place.path.join('.')} is now ${reference}${former ? `, and no longer reads ${former}` : ''}.`);
  }
  draft.save();
}

/** A script may bring the new secret in the setting's own variable, which then hides the old one in the file. */
function secretBefore(place: SecretPlace, secret: string): string | undefined {
  const current = currentSecret(place);
  if (current !== secret) return current;
  return place.draft.storedSecret(envVariableAt(place.draft, place.path) ?? '') ?? current;
}

/** Returns false for a source that somebody else fills, such as systemd or Docker, which would bring the old secret back. */
function overwriteSource(place: SecretPlace, secret: string): boolean {
  const reference = referenceIn(place);
  if (!reference || !secret.startsWith(reference.before) || !secret.endsWith(reference.after)) return false;
  const part = secret.slice(reference.before.length, secret.length - reference.after.length);
  if (reference.isFile) {
    const folder = resolve(dirname(place.file));
    const path = resolve(folder, reference.name);
    const isLink = lstatSync(path, { throwIfNoEntry: false })?.isSymbolicLink();
    if (!isInside(path, folder) || isLink || !existsSync(dirname(path))) return false;
    // The servers of another bot do not know the new secret.
    if (neededBy(otherConfigsBeside(place.file))(path)) return false;
    place.draft.secretFile(path, part);
    return true;
  }
  if (part.includes('\n') || isSetElsewhere(place, reference.name, part)) return false;
  place.draft.secret(reference.name, part);
  return true;
}

/** The environment wins over the secrets' file. */
function isSetElsewhere({ file, draft }: SecretPlace, variable: string, secret: string): boolean {
  const { environment = {}, environmentFiles = [] } = serviceWithConfig(file) ?? {};
  const otherFiles = environmentFiles.filter((path) => path !== resolve(envFileOf(file)) && existsSync(path));
  if (variable in environment || otherFiles.some((path) => parseEnvFile(readFileSync(path, 'utf8')).has(variable)))
    return true;
  return ![undefined, secret, draft.storedSecret(variable)].includes(draft.reveal(`\${env:${variable}}`));
}

export const BOT_KEY_FILE = 'bascule_ed25519';

/** Only an SSH key has several lines. Returns the reference for the config. */
function saveBesideConfig(place: SecretPlace, secret: string): string {
  const { file, draft, path } = place;
  if (secret.includes('\n')) {
    const name = freeName(BOT_KEY_FILE, readdirSync(dirname(file)));
    draft.secretFile(resolve(dirname(file), name), secret);
    return `\${file:${name}}`;
  }
  const stem = path
    .join('_')
    .replaceAll(/\W|(?<=[a-z])(?=[A-Z])/g, '_')
    .toUpperCase();
  const config = JSON.stringify(draft.get([]));
  let variable = stem;
  while (config.includes(variable) || isSetElsewhere(place, variable, secret)) variable = `NEW_${variable}`;
  return draft.secret(variable, secret);
}
