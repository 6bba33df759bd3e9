import type { Store } from './store.ts';

/** Reads a setting that the bot itself stored as JSON. An emptied one counts as absent. */
export async function readJsonSetting<T>(store: Pick<Store, 'setting'>, key: string): Promise<T | undefined> {
  const stored = await store.setting(key);
  return stored ? (JSON.parse(stored) as T) : undefined;
}

/** Names the setting in which a schedule keeps something about a cluster. */
export const scheduleSetting = (cluster: string, schedule: string, slot: string): string =>
  `automation/${cluster}/${schedule}/${slot}`;
