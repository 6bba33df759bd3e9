import { readdirSync, readFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { finalNews, readRecording, replay } from '../../../src/cli/replay.ts';

/** Recordings built after public reports: what the channel must say of them, and must not. */

const folder = fileURLToPath(new URL('../../fixtures/cases/watch', import.meta.url));

/** `error opens backup-failed: <text>` of each piece of news, as it stands in the end. */
export function saidOf(number: string): string[] {
  const name = readdirSync(folder).find((one) => one.startsWith(`${number}-`));
  if (!name) throw new Error(`there is no case ${number}`);
  const recording = readRecording(readFileSync(`${folder}/${name}/input.json`, 'utf8'), name);
  return finalNews(replay(recording)).map(({ severity, phase, kind, text }) => `${severity} ${phase} ${kind}: ${text}`);
}
