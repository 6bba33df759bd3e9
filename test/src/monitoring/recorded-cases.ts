import { readdirSync, readFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { finalNews, readRecording, replay } from '../../../src/cli/replay.ts';
import type { News } from '../../../src/core/alerts/news.ts';

/** Recordings built after public reports: what the channel must say of them, and must not. */

const folder = fileURLToPath(new URL('../../fixtures/cases/watch', import.meta.url));

/** `names` replaces names and numbers in the recording. */
export function newsOfCase(number: string, names: Record<string, string | undefined> = {}, pick = finalNews): News[] {
  const name = readdirSync(folder).find((one) => one.startsWith(`${number}-`));
  if (!name) throw new Error(`there is no case ${number}`);
  let text = readFileSync(`${folder}/${name}/input.json`, 'utf8');
  for (const [from, to] of Object.entries(names)) text = text.replaceAll(from, to ?? from);
  return pick(replay(readRecording(text, name)));
}

/** `error opens backup-failed: <text>` of each piece of news, as it stands in the end. */
export const saidOf = (number: string): string[] =>
  newsOfCase(number).map(({ severity, phase, kind, text }) => `${severity} ${phase} ${kind}: ${text}`);

export const worst = (news: readonly News[]) => news.filter(({ severity }) => !/^(info|notice)$/.test(severity));
